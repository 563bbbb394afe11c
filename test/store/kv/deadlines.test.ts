import { expect, it } from 'vitest';
import { asClusterTime, asLogIndex, asWallClockTime } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { deadlineOf, idOfDeadline } from '../../../src/protocol/keys/deadline.ts';
import { decodeKvCommand, encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { EtcdPut, KvCommand } from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../../src/store/kv/snapshot.ts';
import { encodeMachine } from '../../../src/store/offline/data-folder.ts';
import {
  BackupLoader,
  BackupVerifier,
} from '../../../src/store/storage/snapshots/backup-format.ts';

class Store {
  machine = new KvMachine();
  #index = 0;

  constructor(level: 6 | 7 = 7) {
    if (level === 7) this.apply({ type: 'raise-level', level, request: null });
  }

  apply(command: KvCommand) {
    const text = encodeKvCommand(command);
    expect(decodeKvCommand(text)).toEqual(command);
    this.#index += 1;
    return this.machine.apply(asLogIndex(this.#index), text, asWallClockTime(0));
  }

  putAll(reading: number, ttlsMs: Record<string, number>) {
    const puts = Object.entries(ttlsMs).map(([key, ttlMs]) => ({ key, value: 'v', ttlMs }));
    const command = { type: 'put-all', puts, perRevision: 1, lease: null, request: null } as const;
    this.apply({ ...command, reading: asClusterTime(reading) });
  }

  put(put: Partial<EtcdPut>, type: 'transaction' | 'etcd-transaction' = 'transaction') {
    const success = [{ type: 'put', key: 'k', value: 'w', lease: null, ...put } as const];
    return this.apply({ type, compares: [], success, failure: [], request: null }).reply;
  }

  expire(reading: number): string[] {
    const { changes } = this.apply({
      type: 'expire',
      reading: asClusterTime(reading),
      request: null,
    });
    return changes.map((change) => (change.type === 'delete' ? change.key : 'a put'));
  }
}

/** Its encoder wrote this for the key `k` with a deadline of 5,000. */
const OLD_BACKUP =
  'M1JTTqyiS8YCAAAAAAAAAAAAAAAAAOC0AAAAAAAA4LQAAAAAAADgtAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAEgAAAAJNRDTAQEAAAAAAIWIk/rKc/kfAAEAAAAAAAAAAQAAAAAAAAABAAAAAAAAAAEAAQAAAGt2BgAAAAAAAIeIk/rKc/kfAOgDAAAAAAAA0AAAgC/3CjN7ImluZGV4IjowLCJ0ZXJtIjowLCJ0aW1lIjowLCJjb25maWd1cmF0aW9uIjp7InZvdGVycyI6W10sIm91dGdvaW5nIjpbXSwibGVhcm5lcnMiOltdfSwia2V5cyI6MSwic2Vzc2lvbnMiOjAsInN0YXRlIjozODM4MjgyNzg0NDA2MDQ0LCJoYXNoIjoiZjNjMDNkMTU0MzQ3N2M4YjQ2OGQwMDM4OTRlZDc2OGJiMGIyYzhkYWJmOGI2Zjk2NWRkZTNmODA1NDkzNDg1YSJ9';

const idOf = (deadline: number) => idOfDeadline(asClusterTime(deadline));

it('deletes the keys that are due in their order, but not one that was written again', () => {
  const store = new Store();
  store.putAll(100, { c: 1_000, b: 2_000, a: 1_500, k: 1_000, late: 9_000 });
  store.put({});
  expect(store.expire(1_100)).toEqual([]);
  expect(store.expire(2_101)).toEqual(['a', 'b', 'c']);
  expect([store.machine.size, store.machine.deadlines.size]).toEqual([2, 1]);
  expect(store.machine.hash()).toBe(store.machine.recomputedHash());
});

it('deletes at most as many keys as a revision holds', () => {
  const store = new Store();
  const keys = Array.from({ length: LIMITS.changesPerRevision + 3 }, (_, at) => [`k${at}`, 1_000]);
  store.putAll(1, Object.fromEntries(keys));
  expect([store.expire(5_000).length, store.expire(5_000).length]).toEqual([10_000, 3]);
});

it.each([
  ['a past deadline', 7, idOf(5), 'transaction'],
  ['a deadline beyond the longest time to live', 7, idOf(2 * LIMITS.maxLeaseTtlMs), 'refused'],
  ['a deadline at the first level', 6, idOf(5), 'refused'],
] as const)('answers a put with %s', (_, level, lease, type) => {
  const store = new Store(level);
  if (level === 7) store.expire(50);
  expect(store.put({ lease }).type).toBe(type);
  expect(store.put({ publicLease: String(lease) }, 'etcd-transaction').type).toBe(type);
});

it("grants no lease under a deadline's id, from level 7 on", () => {
  const grant = { type: 'grant-lease', ttlMs: 1_000, alias: `${idOf(5)}`, request: null } as const;
  expect([6, 7].map((level) => new Store(level as 6 | 7).apply(grant).reply.type)).toEqual([
    'lease',
    'refused',
  ]);
});

function fromSnapshot(machine: KvMachine): KvMachine {
  using source = createSnapshotChunkSource(machine, 64);
  const restorer = new SnapshotRestorer();
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) restorer.add(chunk);
  return restorer.finish(source.counts);
}

function fromBackup(parts: Iterable<Buffer>): KvMachine {
  const loader = new BackupLoader();
  for (const bytes of parts) loader.push(bytes);
  return loader.end().machine;
}

it.each([
  ['a snapshot', fromSnapshot],
  ['a backup', (machine: KvMachine) => fromBackup(encodeMachine(machine, 0))],
])('keeps the clock, the deadlines and the level in %s', (_, copy) => {
  const store = new Store();
  store.putAll(7_000, { a: 3_000, '😀': 1_000, '\uffff': 1_000, b: 2_000 });
  const hash = store.machine.hash();
  store.machine = copy(store.machine);

  const { deadlines, leases, level } = store.machine;
  expect([deadlines.clock, deadlines.first, leases.size, level]).toEqual([7_000, 8_001, 0, 7]);
  expect(store.machine.hash()).toBe(hash);
  expect(store.expire(9_001)).toEqual(['b', '\uffff', '😀']);
});

it('names the level that a backup needs', () => {
  const levelOf = (parts: Iterable<Buffer>) => {
    const verifier = new BackupVerifier();
    for (const bytes of parts) verifier.push(bytes);
    return verifier.end().level;
  };

  const store = new Store();
  store.put({});
  expect(levelOf(encodeMachine(store.machine, 0))).toBe(6);
  store.putAll(1, { a: 1_000 });
  expect(levelOf(encodeMachine(store.machine, 0))).toBe(7);
  expect(levelOf([Buffer.from(OLD_BACKUP, 'base64')])).toBe(7);
});

it('restores a backup in which release 0.15.0 took a deadline for a lease', () => {
  const machine = fromBackup([Buffer.from(OLD_BACKUP, 'base64')]);
  expect([machine.deadlines.clock, machine.leases.size, machine.level]).toEqual([0, 0, 7]);
  expect(deadlineOf(machine.get('k')?.lease)).toBe(5_000);
  expect(machine.hash()).toBe(machine.recomputedHash());
});
