import { type FileHandle, open, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { pause } from '../../../base/wait.ts';
import type { DamagedFile, FileCheckReport } from '../../../protocol/status/status.ts';
import type { NeededFile } from '../../storage/open-log-store.ts';
import { historyFileName } from '../../storage/snapshots/history-file.ts';
import {
  LOG_SEGMENT_HEADER_BYTES,
  logSegmentFileName,
  parseLogSegmentNumber,
} from '../../storage/wal/segment.ts';
import type { NodeLogger } from '../log/node-log.ts';
import {
  type ReadPiece,
  readSegmentStart,
  type SegmentEnd,
  verifyHardState,
  verifySegment,
  verifySnapshot,
} from './file-verifiers.ts';

export interface FileCheckPace {
  /** The pause between two passes. */
  readonly restMs: number;
  /** The least pause between two pieces of a file. */
  readonly pieceMs: number;
  /**
   * The pause before damage is confirmed. A write that the first reading overlapped has ended by
   * then.
   */
  readonly confirmMs: number;
}

const DEFAULT_PACE: FileCheckPace = { restMs: 5_000, pieceMs: 30, confirmMs: 500 };
/**
 * After each piece the check pauses this many times as long as it has computed, so it takes at most
 * 1 % of a processor.
 */
const PAUSE_FACTOR = 100;
/** A piece that seems to take longer was interrupted by other processes. */
const MAX_COUNTED_MS = 10;
/** A file whose size and times are unchanged is read again after this long. */
const REPEAT_MS = 3_600_000;

interface Verdict {
  /** The file's inode, size and times before it was read. */
  readonly stamp: string;
  readonly at: number;
  readonly damage: string | null;
}

/**
 * Reads the files that the node's next start needs, slowly and in the background, and reports those
 * whose checksums are wrong.
 *
 * Log records and snapshots never change once they are written, and only the written part of the
 * log is read. The term and the vote are overwritten in place, and files are replaced and deleted.
 * Damage therefore counts only if a second reading of the same file finds it too, and the node
 * still needs that file.
 */
export class FileChecker {
  readonly #needed: () => readonly NeededFile[];
  readonly #log: NodeLogger;
  readonly #pace: FileCheckPace;
  readonly #verdicts = new Map<string, Verdict>();
  readonly #stopped = new AbortController();
  #checkedAt: number | undefined;

  constructor(
    needed: () => readonly NeededFile[],
    log: NodeLogger,
    pace: FileCheckPace = DEFAULT_PACE,
  ) {
    this.#needed = needed;
    this.#log = log;
    this.#pace = pace;
  }

  get report(): FileCheckReport {
    const damaged = [...this.#verdicts].flatMap(([file, { damage }]): DamagedFile[] =>
      damage === null ? [] : [{ file, detail: damage }],
    );
    return {
      checkedAt: this.#checkedAt,
      damaged: damaged.filter(({ file }) => this.#isNeeded(file)),
    };
  }

  /** Repeats the check until `stop`. Never rejects. */
  async run(): Promise<void> {
    const { signal } = this.#stopped;
    for (
      await pause(this.#pace.restMs, signal);
      !signal.aborted;
      await pause(this.#pace.restMs, signal)
    ) {
      await this.checkAll();
    }
  }

  stop(): void {
    this.#stopped.abort();
  }

  async checkAll(): Promise<void> {
    for (const path of this.#verdicts.keys()) {
      if (!this.#isNeeded(path)) this.#verdicts.delete(path);
    }
    // A file that cannot be examined, for lack of descriptors for example, keeps its last verdict.
    for (const file of this.#listFiles()) await this.#check(file).catch(() => {});
    this.#checkedAt = Date.now();
  }

  #listFiles(): readonly NeededFile[] {
    return this.#needed().flatMap((file) =>
      file.path.endsWith('.snap')
        ? [file, { path: historyFileName(file.path), isOpen: false }]
        : [file],
    );
  }

  #isNeeded(path: string): boolean {
    return this.#listFiles().some((file) => file.path === path);
  }

  async #check(file: NeededFile): Promise<void> {
    const { path } = file;
    const stamp = await stampOf(path);
    const known = this.#verdicts.get(path);
    if (known?.stamp === stamp && performance.now() - known.at < REPEAT_MS) return;

    const damage = await this.#verify(file);
    if (damage !== null) {
      await pause(this.#pace.confirmMs, this.#stopped.signal);
      if ((await this.#verify(file)) !== damage) return;
      // Only the last segment of the log may change and still keep its damage.
      const isGrowing = file.isOpen && file.endBytes !== undefined;
      if (!isGrowing && (await stampOf(path)) !== stamp) return;
      if (damage !== known?.damage) {
        this.#log('error', 'a data file is damaged; run doctor before you restart this node', {
          file: path,
          damage,
        });
      }
    }

    // A write that was under way has changed the stamp already, but its records were not read.
    const isBehind = this.#needed().some(
      (each) => each.path === path && each.endBytes !== file.endBytes,
    );

    this.#verdicts.set(path, { stamp: isBehind ? '' : stamp, at: performance.now(), damage });
  }

  async #verify({ endBytes, path }: NeededFile): Promise<string | null> {
    const handle = await open(path, 'r');
    const read = this.#createReader(handle, path);
    const segment = parseLogSegmentNumber(basename(path));
    try {
      if (segment !== null) {
        return await verifySegment(
          read,
          path,
          endBytes === undefined ? await findEnd(path, segment) : { bytes: endBytes },
        );
      }
      return await (/\.(?:snap|history)$/.test(path)
        ? verifySnapshot(read)
        : verifyHardState(read));
    } catch (error) {
      if (systemErrorCodeOf(error) === 'EIO') return 'the disk cannot read it (EIO)';
      throw error;
    } finally {
      await handle.close();
    }
  }

  /** The time between two reads is the time that the verification of a piece has taken. */
  #createReader(handle: FileHandle, path: string): ReadPiece {
    const { signal } = this.#stopped;
    let buffer = Buffer.alloc(0);
    let readAt: number | null = null;
    return async (position, count) => {
      const computedMs = readAt === null ? 0 : Math.min(performance.now() - readAt, MAX_COUNTED_MS);
      if (readAt !== null && this.#pace.pieceMs > 0) {
        await pause(Math.max(this.#pace.pieceMs, PAUSE_FACTOR * computedMs), signal);
      }

      // An open file would keep the space of a compacted one.
      if (signal.aborted || !this.#isNeeded(path)) {
        throw new Error('the check of this file was abandoned');
      }

      if (buffer.length < count) buffer = Buffer.allocUnsafeSlow(count);
      const { bytesRead } = await handle.read(buffer, 0, count, position);
      readAt = performance.now();
      return buffer.subarray(0, bytesRead);
    };
  }
}

async function stampOf(path: string): Promise<string> {
  const { ctimeNs, ino, size } = await stat(path, { bigint: true });
  return `${ino} ${size} ${ctimeNs}`;
}

/** A closed segment ends with the record that the header of the next one names. */
async function findEnd(path: string, segment: number): Promise<SegmentEnd> {
  const next = join(dirname(path), logSegmentFileName(segment + 1));
  const handle = await open(next, 'r');
  const { buffer } = await handle
    .read(Buffer.alloc(LOG_SEGMENT_HEADER_BYTES), 0, LOG_SEGMENT_HEADER_BYTES, 0)
    .finally(() => handle.close());
  const start = readSegmentStart(buffer, next);
  return start === null ? null : { chain: start.chain };
}
