/**
 * What a start makes of a snapshot and a log that a crash has left together
 * (docs/decisions/0006-snapshots.md, 4 and 5).
 */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { LogEntry } from '../../../src/protocol/raft/log-entry.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource } from '../../../src/store/kv/snapshot.ts';
import { CrashableMemoryDisk } from '../../../src/store/storage/memory/memory-disk.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
} from '../../../src/store/storage/open-log-store.ts';
import { snapshotFileName } from '../../../src/store/storage/snapshots/snapshot-format.ts';
import { CLUSTER, DIR, NODE, SMALL } from '../../support/log-world.ts';

function open(
  disk: CrashableMemoryDisk,
  limits = SMALL,
  freeMemoryBytes = () => Number.POSITIVE_INFINITY,
): OpenedRaftLogStore {
  const opened: OpenedRaftLogStore[] = [];
  openRaftLogStore(
    { disk, dir: DIR, clusterId: CLUSTER, nodeId: NODE, limits, freeMemoryBytes, alone: false },
    (error, log) => {
      if (error !== null) throw error;
      opened.push(log);
    },
  );

  disk.run();
  const [log] = opened;
  if (log === undefined) throw new Error('the log was not opened');

  return log;
}

const entry = (index: number): LogEntry => ({
  index: asLogIndex(index),
  term: asTerm(1),
  time: asWallClockTime(0),
  kind: 'command',
  data: 'o'.repeat(500),
});

/** A log of so many entries of term 1, in several segments. */
function logOf(count: number): {
  readonly disk: CrashableMemoryDisk;
  readonly log: OpenedRaftLogStore;
} {
  const disk = new CrashableMemoryDisk();
  const log = open(disk);
  for (let index = 1; index <= count; index += 1) {
    const hardState = { term: asTerm(2), votedFor: null, repairFrom: null };
    log.store.append({ hardState, entries: [entry(index)], commit: asLogIndex(0) }, (error) =>
      expect(error).toBeNull(),
    );
    disk.run();
  }
  return { disk, log };
}

function addSnapshot(
  disk: CrashableMemoryDisk,
  { snapshots }: OpenedRaftLogStore,
  index: number,
  inTerm: number,
): void {
  const configuration = { voters: [NODE, asNodeId('n2')], outgoing: [], learners: [] };
  const head = {
    last: { index: asLogIndex(index), term: asTerm(inTerm) },
    time: asWallClockTime(0),
    configuration,
  };
  using cut = createSnapshotChunkSource(new KvMachine(), 100);
  snapshots.write(head, cut, (...[error]) => expect(error).toBeNull());
  disk.run();
}

function startOf(disk: CrashableMemoryDisk) {
  const { offset, entries, commitHint, snapshot, damage } = open(disk.copy()).recovered;
  const indexes = Array.from(entries, ({ index }) => index);
  return {
    offset,
    indexes,
    commitHint,
    snapshot: snapshot?.snapshot.last.index ?? null,
    isDamaged: damage !== null,
  };
}

describe('a start with a snapshot', () => {
  it('keeps the log that holds its end, and what follows', () => {
    const { disk, log } = logOf(6);
    addSnapshot(disk, log, 4, 1);
    expect(startOf(disk)).toEqual({
      offset: { index: 0, term: 0 },
      indexes: [1, 2, 3, 4, 5, 6],
      commitHint: 4,
      snapshot: 4,
      isDamaged: false,
    });
  });

  it('begins the log anew when another entry stands at its end: what follows belongs to another log (openraft#559)', () => {
    const { disk, log } = logOf(6);
    addSnapshot(disk, log, 4, 2);
    const anew = {
      offset: { index: 4, term: 2 },
      indexes: [],
      commitHint: 4,
      snapshot: 4,
      isDamaged: false,
    };

    expect(startOf(disk)).toEqual(anew);
    open(disk);
    expect(startOf(disk), 'once more').toEqual(anew);
  });

  it('reads only a limited size of the log that the snapshot covers', () => {
    const { disk, log } = logOf(60);
    addSnapshot(disk, log, 58, 1);
    // With this size, the tail is one segment.
    const { offset, entries, damage } = open(disk.copy(), {
      ...SMALL,
      segmentBytes: LIMITS.logTailKeptBytes,
    }).recovered;
    expect(offset.index).toBeGreaterThan(20);
    expect(offset.index).toBeLessThan(58);
    expect([offset.index + entries.length, damage]).toEqual([60, null]);
  });

  it('keeps none of that log if the memory is short, but every entry after it', () => {
    const { disk, log } = logOf(60);
    addSnapshot(disk, log, 58, 1);
    const startWith = (freeBytes: number) => {
      const { offset, entries, damage } = open(disk.copy(), SMALL, () => freeBytes).recovered;
      return { first: offset.index + 1, last: offset.index + entries.length, damage };
    };
    expect(startWith(1e6)).toEqual({ first: 1, last: 60, damage: null });
    expect(startWith(10_000)).toEqual({ first: 58, last: 60, damage: null });
  });

  it('begins the log anew when it ends before the snapshot', () => {
    const { disk, log } = logOf(3);
    addSnapshot(disk, log, 6, 2);
    const anew = {
      offset: { index: 6, term: 2 },
      indexes: [],
      commitHint: 6,
      snapshot: 6,
      isDamaged: false,
    };
    expect(startOf(disk)).toEqual(anew);
  });

  it('uses no log that begins beyond it (redisraft#43)', () => {
    const { disk, log } = logOf(40);
    addSnapshot(disk, log, 4, 1);
    addSnapshot(disk, log, 30, 1);
    log.store.compact(asLogIndex(30), (error) => expect(error).toBeNull());
    disk.run();
    expect(startOf(disk)).toMatchObject({ snapshot: 30, isDamaged: false });
    disk.unlink(`${DIR}/snap/${snapshotFileName(30, 1)}`, () => {});
    disk.run();
    expect(startOf(disk)).toEqual({
      offset: { index: 4, term: 1 },
      indexes: [],
      commitHint: 4,
      snapshot: 4,
      isDamaged: true,
    });
  });
});
