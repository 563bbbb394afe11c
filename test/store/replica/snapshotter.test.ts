import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, type LogIndex } from '../../../src/base/brand.ts';
import { KvStateMachine } from '../../../src/store/kv/machine.ts';
import type { SnapshotMetadata, StoredSnapshot } from '../../../src/store/raft/stored-state.ts';
import type { SnapshotStore } from '../../../src/store/replica/ports.ts';
import { SnapshotManager, type SnapshotPolicy, staggeredSnapshotPolicy } from '../../../src/store/replica/snapshotter.ts';

const configuration = { voters: [asNodeId('n1')], outgoing: [], learners: [] };

/**
 * The indices at which a node takes its snapshots while it applies so many entries, each on its disk at once; up to the entry `busyTo` it
 * has more urgent things to do.
 */
function takenAt(policy: Partial<SnapshotPolicy>, entries: number, busyTo = 0): number[] {
  const taken: number[] = [];
  let applied = asLogIndex(0);
  let newest: StoredSnapshot | null = null;
  const head = (index: LogIndex): SnapshotMetadata => ({
    last: { index, term: asTerm(1) },
    time: 0 as SnapshotMetadata['time'],
    configuration,
  });
  const store = {
    get newest() {
      return newest;
    },
    write: ({ last }: SnapshotMetadata, _cut: unknown, done: (error: null, snapshot: StoredSnapshot) => void) => {
      taken.push(last.index);
      newest = { last, configuration, sizeBytes: 100, checksum: 0 } as unknown as StoredSnapshot;
      done(null, newest);
      return () => {};
    },
    retire: () => {},
  } as unknown as SnapshotStore;
  const log = {
    get commitIndex() {
      return applied;
    },
    get durableIndex() {
      return applied;
    },
    unitsAt: () => null,
    snapshotHead: head,
  };
  const nothing = (): void => {};
  const parts = { id: asNodeId('n1'), store, logStore: { compact: nothing }, policy, log };
  const snapshotter = new SnapshotManager({
    ...parts,
    isBusy: () => applied <= busyTo,
    send: nothing,
    accept: nothing,
    onTrouble: nothing,
  });
  const machine = new KvStateMachine();
  for (let index = 1; index <= entries; index += 1) {
    applied = asLogIndex(index);
    snapshotter.applied({ index: applied, term: asTerm(1), type: 'command', data: 'x'.repeat(10) } as never);
    snapshotter.consider(machine, applied);
  }
  return taken;
}

describe('members that take their snapshots in turn', () => {
  it('take the first one after different parts of the growth, and then each after all of it', () => {
    const all = [0, 1, 2].map((place) => takenAt({ entries: 30, ...staggeredSnapshotPolicy(place, 3) }, 95));
    expect(all).toEqual([
      [30, 60, 90],
      [20, 50, 80],
      [10, 40, 70],
    ]);
  });

  it('do so by bytes as well', () => {
    const all = [0, 1].map((place) =>
      takenAt({ entries: 1_000, logBytes: 200, share: 0, ...staggeredSnapshotPolicy(place, 2) }, 65),
    );
    expect(all).toEqual([
      [20, 40, 60],
      [10, 30, 50],
    ]);
  });
});

describe('a member with more urgent things to do', () => {
  it('takes its snapshots half as often, and one that is due as soon as it is free', () => {
    const all = [0, 100, 50].map((busyTo) => takenAt({ entries: 20, share: 0 }, 100, busyTo));
    expect(all).toEqual([
      [20, 40, 60, 80, 100],
      [40, 80],
      [40, 60, 80, 100],
    ]);
    expect(takenAt({ entries: 20, share: 0 }, 100, 25)).toEqual([26, 46, 66, 86]);
    expect(takenAt({ entries: 1_000, logBytes: 200, share: 0 }, 45, 100)).toEqual([40]);
    expect(takenAt({ entries: 10, share: 2 }, 85, 100)).toEqual([20, 60]);
  });
});
