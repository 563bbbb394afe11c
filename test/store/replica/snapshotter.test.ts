import { describe, expect, it, vi } from 'vitest';
import {
  asLogIndex,
  asNodeId,
  asRevision,
  asTerm,
  type LogIndex,
} from '../../../src/base/brand.ts';
import type { SentSnapshot, SnapshotMetadata } from '../../../src/protocol/raft/log-entry.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommandReply } from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import type { StoredSnapshot } from '../../../src/store/raft/stored-state.ts';
import type { SnapshotStore } from '../../../src/store/replica/ports.ts';
import {
  frequentSnapshotPolicy,
  type SnapshotPolicy,
  Snapshotter,
  staggeredSnapshotPolicy,
  trimLogToSnapshot,
} from '../../../src/store/replica/snapshotter.ts';

const configuration = { voters: [asNodeId('n1')], outgoing: [], learners: [] };
/** Time stands still, so writes never pause. */
const NEVER_QUIET = { now: () => 0 } as never;

/**
 * The indices at which a node takes its snapshots while it applies so many entries, each on its
 * disk at once; up to the entry `busyTo` it has more urgent things to do.
 */
function takenAt(
  policy: Partial<SnapshotPolicy>,
  entries: number,
  busyTo = 0,
  replies: readonly KvCommandReply[] = [],
  keys = 0,
  dataAt = (_index: number): string => 'x'.repeat(10),
): number[] {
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
    write: (
      { last }: SnapshotMetadata,
      _cut: unknown,
      done: (error: null, snapshot: StoredSnapshot) => void,
    ) => {
      taken.push(last.index);
      newest = {
        last,
        configuration,
        sizeBytes: 160,
        historyBytes: 60,
        checksum: 0,
      } as unknown as StoredSnapshot;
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
  const snapshotter = new Snapshotter({
    ...parts,
    isBusy: () => applied <= busyTo,
    quiet: NEVER_QUIET,
    appendNoop: () => null,
    send: nothing,
    accept: nothing,
    onSnapshotError: nothing,
    onHistoryLost: nothing,
  });

  const machine = new KvMachine();
  vi.spyOn(machine, 'size', 'get').mockReturnValue(keys);
  for (let index = 1; index <= entries; index += 1) {
    applied = asLogIndex(index);
    snapshotter.applied(
      { index: applied, term: asTerm(1), type: 'command', data: dataAt(index) } as never,
      replies,
    );
    snapshotter.takeIfDue(machine, applied);
  }

  return taken;
}

describe('members with staggered snapshots', () => {
  it('take their first snapshots at different log lengths, and later ones at the usual interval', () => {
    const all = [0, 1, 2].map((place) =>
      takenAt({ entries: 30, ...staggeredSnapshotPolicy(place, 3) }, 95),
    );
    expect(all).toEqual([
      [30, 60, 90],
      [20, 50, 80],
      [10, 40, 70],
    ]);
  });

  it('are also staggered when the size of the log triggers the snapshot', () => {
    const all = [0, 1].map((place) =>
      takenAt(
        { entries: 1_000, logBytes: 200, share: 0, ...staggeredSnapshotPolicy(place, 2) },
        65,
      ),
    );
    expect(all).toEqual([
      [20, 40, 60],
      [10, 30, 50],
    ]);
  });
});

describe('entries that change many keys', () => {
  const revision = asRevision(1);
  it.each<[string, KvCommandReply]>([
    [
      'puts',
      { type: 'transaction', succeeded: true, revision, results: Array(100).fill({ type: 'put' }) },
    ],
    [
      'a deleted range',
      {
        type: 'transaction',
        succeeded: true,
        revision,
        results: [{ type: 'delete', deleted: 100 }],
      },
    ],
    ['an ended lease', { type: 'revoked', revoked: true, revision, deleted: 100 }],
  ])('make a snapshot due through %s, unless snapshotEntries is set', (_, reply) => {
    expect(takenAt({}, 4_500, 0, [reply])).toEqual([2_000, 4_000]);
    expect(takenAt({}, 4_500, 0, [reply], 120_000), 'a large store waits longer').toEqual([3_600]);
    expect(takenAt(frequentSnapshotPolicy(3_000), 4_500, 0, [reply])).toEqual([3_000]);
  });
});

describe('a busy member', () => {
  it('takes snapshots half as often, and takes one that is due as soon as it is no longer busy', () => {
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

  it('is busy from the first entry of an import until its next snapshot, and counts each put', () => {
    const puts = Array.from({ length: 10 }, (_, at) => ({ key: `k${at}`, value: 'v' }));
    const bulk = encodeKvCommand({
      type: 'put-all',
      puts,
      perRevision: 1,
      lease: null,
      request: null,
    });
    const reply = { type: 'put', revision: asRevision(1) } as const;
    const dataAt = (index: number) => (index <= 40 ? bulk : 'x');
    expect(takenAt({ entries: 100, share: 0 }, 150, 0, [reply], 0, dataAt)).toEqual([20, 40, 140]);
  });
});

describe('snapshots and the log', () => {
  const snapshot = { last: { index: 20, term: 1 }, sizeBytes: 10 } as StoredSnapshot;
  const machine = new KvMachine();
  const error = new Error('EIO');

  /**
   * A manager whose disk operations wait until `finish` completes the oldest one. Each entry has 10
   * units.
   */
  function manual(policy: Partial<SnapshotPolicy> = {}) {
    const pending: { readonly name: string; readonly args: unknown[] }[] = [];
    const later =
      (name: string) =>
      (...args: unknown[]) => {
        pending.push({ name, args });
        return () => {};
      };

    const out: unknown[] = [];
    const tell = (what: unknown): number => out.push(what);
    const log = {
      commitIndex: 0,
      durableIndex: 40,
      unitsAt: () => 10,
      snapshotHead: (index: number): object | null => ({ last: { index } }),
    };

    const store = {
      newest: null,
      write: later('write'),
      offer: (offered: SentSnapshot, wantsHistory: boolean) =>
        wantsHistory ? offered : { ...offered, sizeBytes: 5 },
      read: later('read'),
      verify: later('verify'),
      receive: later('receive'),
      retire: later('retire'),
    };

    const manager = new Snapshotter({
      store,
      log,
      logStore: { compact: later('compact') },
      policy: { entries: 20, ...policy },
      isBusy: () => false,
      quiet: NEVER_QUIET,
      send: tell,
      accept: tell,
      onSnapshotError: tell,
      onHistoryLost: tell,
    } as never);

    const finish = (name: string, ...result: unknown[]): unknown => {
      const { args = [], name: oldest } = pending.shift() ?? {};
      expect(oldest).toBe(name);
      (args.findLast((arg) => typeof arg === 'function') as (...result: unknown[]) => void)(
        ...result,
      );
      return args[0];
    };

    return {
      manager,
      store,
      log,
      out,
      pending,
      finish,
      consider: (index: number) => manager.takeIfDue(machine, asLogIndex(index)),
    };
  }

  it('takes one at a time, of durable entries with a known configuration, and deletes nothing if it fails', () => {
    const { consider, finish, log, out, pending } = manual();
    for (const index of [20, 40]) consider(index);
    finish('write', error, null);
    expect([out, pending]).toEqual([[error], []]);
    consider(41);
    expect(pending).toEqual([]);
    log.durableIndex = asLogIndex(41);
    consider(50);
    finish('write', error, null);
    log.durableIndex = asLogIndex(100);
    log.snapshotHead = () => null;
    consider(100);
    expect(pending).toEqual([]);
  });

  it.each([
    [{ tailEntries: 5 }, 15],
    [{ tailBytes: 30 }, 17],
  ])('keeps the tail %j in memory, and on disk what the older snapshot needs', (policy, upTo) => {
    const { consider, finish, out } = manual(policy);
    consider(20);
    finish('write', null, snapshot);
    finish('retire', null, 7);
    expect(finish('compact', error)).toBe(7);
    expect(out).toEqual([{ type: 'snapshot-taken', snapshot, upTo }, error]);
  });

  it('keeps a received state until the commit index passes it, and keeps the log if old snapshots cannot be removed', () => {
    const { consider, finish, log, manager, out, pending } = manual();
    for (const result of [
      [error],
      [null, { loaded: null, next: 3 }],
      [null, { loaded: { snapshot, machine } }],
    ]) {
      manager.receivePiece({ snapshot, data: '' } as never);
      finish('receive', ...result);
    }

    consider(0);
    expect(manager.restored(snapshot)).toBe(machine);
    finish('retire', error, null);
    expect([out, pending]).toMatchObject([
      [error, { next: 3 }, { type: 'snapshot-received' }, error],
      [],
    ]);

    log.commitIndex = 20;
    consider(20);
    expect(manager.restored(snapshot)).toBeNull();
  });

  it('takes a snapshot on request, and then releases the pinned revision', () => {
    const { consider, finish, manager, pending } = manual();
    const { versions } = machine.parts();
    const { pins } = versions;
    manager.request();
    consider(1);
    finish('write', null, null);
    consider(2);
    expect([pending, versions.pins]).toEqual([[], pins]);
  });

  it('sends pieces in order, and drops those that are short or were read after a stop', () => {
    const { finish, manager, out, pending } = manual();
    for (const offset of [0, 2, 4]) manager.sendPiece({ snapshot, offset, count: 2 } as never);
    expect(pending).toHaveLength(1);
    finish('read', null, Buffer.alloc(2));
    expect(pending[0]?.args[1]).toBe(2);
    finish('read', null, Buffer.alloc(1));
    finish('verify', null);
    manager.stop();
    finish('read', null, Buffer.alloc(2));
    expect(out).toMatchObject([
      { offset: 0, data: Buffer.alloc(2) },
      expect.any(Error),
      { type: 'snapshot-unreadable' },
    ]);
  });

  // A leader sent its damaged snapshot again and again, so that no follower could be filled.
  it('writes a damaged snapshot again from memory, also after a failed attempt, and then sends that', () => {
    const { consider, finish, manager, out, pending, store } = manual();
    const send = (): void =>
      manager.sendPiece({ to: 'n2', snapshot, offset: 0, count: 5 } as never);
    consider(20);
    finish('write', null, snapshot);
    finish('retire', null, 0);
    finish('compact', null);
    Object.assign(store, { newest: snapshot });
    send();
    finish('read', null, Buffer.alloc(5));
    send();
    finish('verify', error);
    finish('read', null, Buffer.alloc(5));
    out.length = 0;
    for (const result of [
      [error, null],
      [null, snapshot],
    ]) {
      send();
      consider(20);
      finish('write', ...result);
    }

    expect(out).toMatchObject([
      error,
      { type: 'snapshot-taken' },
      { type: 'snapshot-unreadable', to: 'n2' },
    ]);

    send();
    expect(pending.map(({ name }) => name)).toEqual(['retire', 'read']);
  });

  it.each([
    [0, 20],
    [3, 17],
    [15, 10],
  ])('starts with a tail of %i entries after index %i', (tailEntries, index) => {
    const all = Array.from({ length: 21 }, (_, i) => ({ index: i, term: i }));
    const recovered = { offset: all[10], entries: all.slice(11), snapshot: { snapshot } };
    expect(trimLogToSnapshot(recovered as never, { tailEntries })).toEqual({
      offset: all[index],
      entries: all.slice(index + 1),
    });
  });
});
