import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource } from '../../../src/store/kv/snapshot.ts';
import { SnapshotPace } from '../../../src/store/replica/snapshot-pace.ts';
import {
  CrashableMemoryDisk,
  type PendingSimDiskOperation,
} from '../../../src/store/storage/memory/memory-disk.ts';
import { SnapshotFileStore } from '../../../src/store/storage/snapshots/snapshot-file-store.ts';
import { CLUSTER } from '../../support/log-world.ts';

const KIB = 1_024;
const KEYS = 1_000;
const HEAD = {
  last: { index: asLogIndex(KEYS), term: asTerm(1) },
  time: asWallClockTime(1),
  configuration: { voters: [asNodeId('n1')], outgoing: [], learners: [] },
};

const machine = new KvMachine();
for (let index = 1; index <= KEYS; index += 1) {
  const put = { type: 'put', key: `k${index}`, value: 'x'.repeat(8 * KIB), request: null } as const;
  machine.apply(asLogIndex(index), encodeKvCommand(put));
}

/** Takes a snapshot of 8 MiB, while the log grows by these amounts during each disk operation. */
function takeSnapshot(growth: { readonly usual: number; readonly inSync: number }) {
  const disk = new CrashableMemoryDisk();
  disk.keepsTrace = false;
  disk.makeDir('/snap', () => {});
  disk.run();
  const store = new SnapshotFileStore({
    marker: { raise: (_, done) => done(null) },
    disk,
    dir: '/snap',
    clusterId: CLUSTER,
    names: [],
    newest: null,
  });

  const pace = new SnapshotPace(machine.dataBytes, 0);
  const waiting: PendingSimDiskOperation[] = [];
  disk.onStep = (step) => waiting.push(step);
  using cut = createSnapshotChunkSource(machine, LIMITS.snapshotChunkBytes);
  const state = { ...cut, history: null, next: () => cut.next(), [Symbol.dispose]: () => {} };
  store.write(HEAD, state, (error, _) => expect(error).toBeNull(), null, pace);

  let logBytes = 0;
  for (const step of waiting) {
    const bytes = step.operation === 'sync' ? growth.inSync : growth.usual;
    logBytes += bytes;
    pace.onLogGrown(bytes);
    disk.carryOut(step);
  }

  return {
    logShare: logBytes / machine.dataBytes,
    steps: waiting.length,
    hash: store.newest?.hash,
  };
}

describe('a snapshot under writes', () => {
  const idle = takeSnapshot({ usual: 0, inSync: 0 });

  it.each([
    ['steadily', { usual: 48 * KIB, inSync: 48 * KIB }],
    ['mostly during slow syncs', { usual: 16 * KIB, inSync: 256 * KIB }],
  ])('ends when a log that grows %s has half its size, and has the same bytes', (_, growth) => {
    const { hash, logShare } = takeSnapshot(growth);
    expect(logShare).toBeGreaterThan(0.4);
    expect(logShare).toBeLessThan(0.6);
    expect(hash).toHaveLength(64);
    expect(hash).toBe(idle.hash);
  });

  it('keeps its small portions beside small writes', () => {
    expect(takeSnapshot({ usual: 8 * KIB, inSync: 8 * KIB }).steps).toBe(idle.steps);
  });
});

it('hurries a small snapshot only as much as its allowance demands', () => {
  const pace = new SnapshotPace(1_000, 15_000);
  pace.onLogGrown(5_000);
  expect(pace.bytesToWrite).toBe(500);
});

it('spreads the work after a long stall over several turns', () => {
  const pace = new SnapshotPace(2 ** 30, 0);
  pace.onLogGrown(64 * KIB * KIB);
  expect([pace.overdueBytes, pace.bytesToWrite]).toEqual([192 * KIB * KIB, 8 * KIB * KIB]);
});
