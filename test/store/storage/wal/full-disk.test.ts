/**
 * Fails each disk operation of a log in turn with ENOSPC, writes more, and opens the log again
 * after every later append.
 */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { encodeBatch } from '../../../../src/store/kv/batch-text.ts';
import { KvMachine } from '../../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource } from '../../../../src/store/kv/snapshot.ts';
import type { RaftPersistBatch } from '../../../../src/store/raft/effects.ts';
import type { StoredSnapshot } from '../../../../src/store/raft/stored-state.ts';
import {
  bytesInFullSectors,
  CrashableMemoryDisk,
  createSimFileSystemError,
  type SimDiskOperationKind,
} from '../../../../src/store/storage/memory/memory-disk.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
} from '../../../../src/store/storage/open-log-store.ts';
import { CLUSTER, DIR, NODE, openOn } from '../../../support/log-world.ts';

const LIMITS = { segmentBytes: 6_000, aheadBytes: 2_048 };
/**
 * A small entry may use the room that the log keeps for deletes. A large one needs more than one
 * extension of the file.
 */
const SMALL = 10;
const MEDIUM = 1_400;
const LARGE = 5_000;
const MAX_RETRIES = 100;

/**
 * Whether an operation fails. `count` is the number of operations since `first`, which always does.
 */
type Shortage = (
  count: number,
  operation: SimDiskOperationKind,
  first: SimDiskOperationKind,
) => boolean;

const SHORTAGES: Readonly<Record<string, Shortage>> = {
  once: () => false,
  'with the next operation': (count) => count < 2,
  'with the next five operations': (count) => count < 6,
  'with later operations of its kind': (count, operation, first) =>
    count < 25 && operation === first,
};

class LogUnderTest {
  readonly disk = new CrashableMemoryDisk();
  readonly #opened: OpenedRaftLogStore;
  readonly #retries: (() => void)[] = [];
  readonly #random = createSeededRandom(1);
  /** The data of the acknowledged entries, by index. */
  readonly #stored = new Map<number, string>();
  #lastIndex = 0;
  #term = asTerm(0);
  /** Names the operation that failed first. */
  failedAt: string | null = null;

  constructor() {
    const { disk } = this;
    const results: OpenedRaftLogStore[] = [];
    const pause = (retry: () => void): void => void this.#retries.push(retry);
    openRaftLogStore(
      { disk, dir: DIR, clusterId: CLUSTER, nodeId: NODE, limits: LIMITS, pause, probesRoom: true },
      (error, opened) => error === null && results.push(opened),
    );
    disk.run();
    disk.shortWrite = bytesInFullSectors;
    this.#opened = results[0] ?? expect.fail('the log does not open');
  }

  vote(): void {
    this.#term = asTerm(this.#term + 1);
    this.#append({ hardState: { term: this.#term, votedFor: NODE, repairFrom: null } });
    this.#checkRestarts();
  }

  /** Returns whether the entry was stored. */
  write(size: number, data = String(this.disk.steps).padEnd(size, 'x')): boolean {
    const index = asLogIndex(this.#lastIndex + 1);
    const isStored = this.#append({
      entries: [{ index, term: this.#term, time: asWallClockTime(1), kind: 'command', data }],
    });
    if (isStored) this.#stored.set(++this.#lastIndex, data);
    this.#checkRestarts();
    return isStored;
  }

  compact(): void {
    if (this.#lastIndex === 0) return;
    this.#opened.store.compact(this.#takeSnapshot(this.#lastIndex).last.index, () => {});
    this.disk.run();
    this.#checkRestarts();
  }

  installSnapshot(): void {
    this.#lastIndex += 10;
    this.#append({ reset: this.#takeSnapshot(this.#lastIndex) });
    this.#checkRestarts();
  }

  /**
   * Appends an entry, a snapshot and two committed entries without waiting. The log may store no
   * entry after a refused one.
   */
  installSnapshotAmidWrites(): void {
    const reset = this.#takeSnapshot(this.#lastIndex + 10);
    const { index } = reset.last;
    const entryAt = (at: number, size: number): RaftPersistBatch => ({
      hardState: null,
      entries: [
        {
          index: asLogIndex(at),
          term: this.#term,
          time: asWallClockTime(1),
          kind: 'command',
          data: 'x'.repeat(size),
        },
      ],
      commit: asLogIndex(at),
    });

    const batches = [
      entryAt(this.#lastIndex + 1, LARGE),
      { ...entryAt(index + 1, SMALL), reset },
      entryAt(index + 2, SMALL),
    ];

    let isRefused = false;
    this.#lastIndex = index;
    for (const batch of batches) {
      if (isRefused && batch.reset === undefined) break;
      this.#opened.store.append(
        isRefused ? { ...batch, entries: [], commit: index } : batch,
        (_error, lacksRoom) => {
          isRefused ||= lacksRoom === true;
          if (!isRefused && batch.commit > index) {
            this.#stored.set(++this.#lastIndex, 'x'.repeat(SMALL));
          }
        },
      );
    }

    this.#append({});
    this.#checkRestarts();
  }

  /** Lets the log look for room again. */
  retry(): void {
    for (const retry of this.#retries.splice(0)) retry();
    this.disk.run();
  }

  #takeSnapshot(index: number): StoredSnapshot {
    const configuration = { voters: [NODE], outgoing: [], learners: [] };
    const head = {
      last: { index: asLogIndex(index), term: this.#term },
      time: asWallClockTime(1),
      configuration,
    };

    const { snapshots } = this.#opened;
    snapshots.write(head, createSnapshotChunkSource(new KvMachine(), 512), (error, _snapshot) =>
      expect(error).toBeNull(),
    );

    this.disk.run();
    this.#stored.clear();
    return snapshots.newest ?? expect.fail('there is no snapshot');
  }

  #append(batch: Partial<RaftPersistBatch>): boolean {
    let isStored: boolean | undefined;
    this.#opened.store.append(
      { hardState: null, entries: [], commit: asLogIndex(this.#lastIndex), ...batch },
      (error, lacksRoom) => {
        expect(error, `after ${this.failedAt}`).toBeNull();
        isStored = lacksRoom !== true;
      },
    );
    this.disk.run();
    for (let tries = 0; isStored === undefined && tries < MAX_RETRIES; tries += 1) this.retry();
    return isStored ?? expect.fail(`an append never ends after ${this.failedAt}`);
  }

  #checkRestarts(): void {
    if (this.failedAt === null) return;
    for (const disk of [this.disk.copy(), this.disk.afterPowerLoss(this.#random)]) {
      const { error, recovered } = openOn(disk, NODE, CLUSTER, { limits: LIMITS });
      if (recovered === null) expect.fail(`after ${this.failedAt}: ${error?.message}`);
      const found = new Map(
        Array.from(recovered.entries, ({ index, data }) => [Number(index), data]),
      );
      const lost = [...this.#stored.keys()].filter(
        (index) => found.get(index) !== this.#stored.get(index),
      );
      expect({ lost, term: recovered.hardState.term }, `after ${this.failedAt}`).toEqual({
        lost: [],
        term: this.#term,
      });
    }
  }
}

function exercise(log: LogUnderTest): void {
  const writeEach = (...sizes: readonly number[]): void => {
    for (const size of sizes) {
      if (log.write(size)) continue;
      log.write(SMALL);
      log.retry();
    }
  };

  log.vote();
  writeEach(SMALL, LARGE, MEDIUM, MEDIUM);
  log.write(0, encodeBatch(['first', 'second']));
  writeEach(LARGE, LARGE, SMALL);
  log.compact();
  log.vote();
  writeEach(MEDIUM);
  log.installSnapshot();
  writeEach(SMALL, MEDIUM);
  log.installSnapshotAmidWrites();
  writeEach(SMALL);
}

describe('a log whose disk reports ENOSPC', () => {
  it.each(Object.entries(SHORTAGES))(
    'keeps every acknowledged entry and continues if any operation fails %s',
    (_, alsoFails) => {
      const failed: SimDiskOperationKind[] = [];
      for (let failAt = 0; failed.length === failAt; failAt += 1) {
        const log = new LogUnderTest();
        let count = -failAt - 1;
        log.disk.fault = (operation, path) => {
          if (path.includes('/snap') || ++count < 0) return null;
          failed[failAt] ??= operation;
          log.failedAt ??= `operation ${failAt}, ${operation} ${path}`;
          return count === 0 || alsoFails(count, operation, failed[failAt] ?? operation)
            ? createSimFileSystemError('ENOSPC')
            : null;
        };
        exercise(log);
        log.disk.fault = () => null;
        log.retry();
        expect(log.write(LARGE), `after ${log.failedAt}`).toBe(true);
      }

      expect(failed).toEqual(
        expect.arrayContaining(['create', 'write', 'sync', 'rename', 'syncDir', 'unlink', 'close']),
      );
    },
    60_000,
  );
});
