/**
 * Users keep saved runs and replay texts, which only repeat if every random delay stays the same.
 * Each disk operation draws such a delay, so a node that writes one file more or fewer shifts all
 * that follows. The machines of scenarios, the debugger and `explore` even out two differences from
 * the disk operations that those runs expect:
 *
 * - They expect no format mark to be written or read, so it is there already and takes no time.
 * - They expect a write when a folder's node first gets a peer's hello, so a scratch file is written.
 */

import type { NodeId } from '../../../base/brand.ts';
import { LatestFile } from '../../../store/node/data/latest-file.ts';
import type { MessageObserver } from '../../../store/replica/message-observer.ts';
import type { Disk } from '../../../store/storage/disk.ts';
import {
  encodeFormatMark,
  FORMAT_FILE,
  STORED_FORMAT,
} from '../../../store/storage/format-mark.ts';
import { DATA_DIR, type SimDisk } from './disk.ts';

const SCRATCH_FILE = 'hellos.json';

type Hellos = Record<NodeId, readonly string[]>;

export class SavedTiming {
  readonly #disk: SimDisk;
  #hellos: Hellos = {};
  #scratch: LatestFile | null = null;

  constructor(disk: SimDisk) {
    this.#disk = disk;
    disk.preload(`${DATA_DIR}/${FORMAT_FILE}`, encodeFormatMark(STORED_FORMAT));
  }

  /** Call it at each start of the node. `port` is its disk with the injected faults. */
  start(port: Disk): void {
    this.#hellos = this.#readHellos();
    this.#scratch = new LatestFile(port, DATA_DIR, SCRATCH_FILE, () => {});
  }

  /** Returns an observer that notes the hellos, and passes everything on to `tracer`. */
  observe(tracer: MessageObserver | undefined): MessageObserver {
    return {
      sent: (message) => tracer?.sent(message),
      happened: (event) => tracer?.happened(event),
      receiving: (message, status) => {
        if (message.type === 'hello' && !(message.from in this.#hellos)) {
          this.#hellos[message.from] = message.features;
          this.#scratch?.set(`${JSON.stringify(this.#hellos)}\n`);
        }
        return tracer?.receiving(message, status) ?? null;
      },
    };
  }

  /** A missing or damaged file counts as empty. */
  #readHellos(): Hellos {
    try {
      return JSON.parse(this.#disk.files.read(`${DATA_DIR}/${SCRATCH_FILE}`).toString());
    } catch {
      return {};
    }
  }
}
