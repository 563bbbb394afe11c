/**
 * A client that writes binary keys now and then, and follows them with watches that it leaves and
 * resumes. The other clients push their revisions out of the history meanwhile. The keys sort
 * before those of the callers, whose ranges do not include them.
 */
import { assert } from '../../../base/assert.ts';
import { textToBytes } from '../../../base/byte-text.ts';
import { sleep } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { drawMs, type MillisecondRange } from '../machine/disk.ts';
import { ClientMachine } from './client-machine.ts';
import type { StoreModel } from './store-model.ts';

const PREFIX = 'Bytes/';
/** In the order of their bytes, which is not that of their UTF-16 units. */
const KEYS = ['\udc80', '\udcc3a', 'é', '\udcc3\udcff', '\udcff'].map((name) => PREFIX + name);
const WATCHED = [PREFIX, `${PREFIX}\udcc3`, `${PREFIX}\udcff`];
const WRITE_PAUSE: MillisecondRange = [20, 800];
const WATCH_PAUSE: MillisecondRange = [100, 2_000];
const CALL = { deadlineMs: 1_000 };

const hexOf = (key: string): string => textToBytes(key).toString('hex');

export class BinaryKeyLoad {
  readonly #machine: ClientMachine;
  readonly #kv: ClusterClient;
  readonly #model: StoreModel;
  readonly #random: RandomSource;

  constructor(cluster: SimCluster, random: RandomSource) {
    this.#machine = new ClientMachine(cluster, 'bytes', random.fork('client'));
    this.#kv = this.#machine.connect();
    this.#model = cluster.referee.model;
    this.#random = random;
    Promise.all([this.#write(), ...WATCHED.map((prefix) => this.#follow(prefix))]).catch((error) =>
      cluster.queue.fail(error),
    );
  }

  /** Ends the client's process, and with it the timers for which its loops wait. */
  stop(): void {
    this.#machine.simProcess.end();
  }

  #pause(range: MillisecondRange): Promise<void> {
    return sleep(this.#machine.runtime.clock, drawMs(this.#random, range));
  }

  async #write(): Promise<void> {
    for (let count = 0; ; count += 1) {
      await this.#pause(WRITE_PAUSE);
      const key = KEYS[this.#random.integer(0, KEYS.length)] ?? PREFIX;
      try {
        await this.#kv.put(key, `bytes.${count}`, CALL);
        if (this.#random.next() < 0.5) await this.#kv.delete(key, CALL);
        const { kvs, revision } = await this.#kv.range({ prefix: PREFIX }, CALL);
        const expected = KEYS.filter((each) => this.#model.at(each, revision) !== null);
        assert(
          kvs.map((kv) => kv.key).join() === expected.join(),
          'keys are in the order of their bytes',
          () => ({
            kvs,
            expected,
          }),
        );
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
      }
    }
  }

  async #follow(prefix: string): Promise<void> {
    const keys = KEYS.filter((key) => hexOf(key).startsWith(hexOf(prefix)));
    for (let last = 0; ;) {
      await this.#pause(WATCH_PAUSE);
      const leave = new AbortController();
      void this.#pause(WATCH_PAUSE).then(() => leave.abort());
      try {
        for await (const event of this.#kv.watch(
          { prefix, fromRevision: last + 1 },
          { ...CALL, signal: leave.signal },
        )) {
          const revisions = keys.flatMap((key) =>
            this.#model.versionsOf(key).map(({ since }) => since),
          );
          const next = Math.min(...revisions.filter((revision) => revision > last));
          assert(event.revision === next, 'a watch delivers each change once and in order', () => ({
            event,
            next,
          }));
          last = next;
        }
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        if (error.kind === 'COMPACTED') last = this.#model.revision;
      }
    }
  }
}
