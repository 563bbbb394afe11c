import { describe, expect, it, vi } from 'vitest';
import { asLogIndex, asWallClockTime } from '../../../src/base/brand.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { PackedChanges } from '../../../src/store/kv/memory/packed-changes.ts';
import { AppliedStore } from '../../support/applied-store.ts';

const KEYS = 3_000;
const REVOKE: KvCommand = { type: 'revoke-lease', lease: 1, request: null };
const deleteFrom = (start: string): KvCommand => ({
  type: 'transaction',
  compares: [],
  success: [{ type: 'delete', start, end: null }],
  failure: [],
  request: null,
});

function filledStore(changes = 50_000): AppliedStore {
  const store = new AppliedStore();
  store.machine.limitHistory({ changes, units: 1e9 });
  store.apply({ type: 'grant-lease', ttlMs: 5_000, request: null });
  for (let from = 0; from < KEYS; from += 100) {
    const keys = Array.from({ length: 100 }, (_, at) => `${from + at}`);
    store.put(keys, from % 200 === 0 ? `${from}` : `\udcff${from}`, 1);
  }
  return store;
}

describe.each([
  ['a revocation', REVOKE],
  ['a delete', deleteFrom('')],
])('%s of thousands of keys', (_, command) => {
  it('is packed slice by slice, while a watch still reads the written values', () => {
    const { machine } = filledStore();
    const written = JSON.stringify(filledStore().machine.history.changesOf(2));
    using push = vi.spyOn(PackedChanges.prototype, 'push');
    machine.beginEntry(asLogIndex(99), encodeKvCommand(command), asWallClockTime(0), 512);
    machine.continueRevision(512);
    expect(push).toHaveBeenCalledTimes(512);
    expect(JSON.stringify(machine.history.changesOf(2))).toBe(written);
  });

  it('can be dropped from the history', () => {
    const store = filledStore(KEYS);
    store.apply(command);
    const { history, revision } = store.machine;
    for (let round = 1; round <= 300; round += 1) store.put([`a${round}`], '');
    expect(history.compactedBelow).toBe(revision);
    for (let round = 1; round <= 300; round += 1) {
      expect(history.keysOf(revision + round)).toEqual([`a${round}`]);
    }
  });
});

it.each([
  [1, 12_000],
  [1_500, 0],
])(
  'an unbounded delete of values of %i bytes leaves %i changes in the history',
  (bytes, changes) => {
    const store = new AppliedStore();
    store.put(['quiet'], '');
    for (const group of 'ab') {
      store.put(
        Array.from({ length: 6_000 }, (_, at) => `${group}${at}`),
        'v'.repeat(bytes),
      );
    }

    const range = { start: 'a', end: 'c' };
    const success = [{ type: 'delete', ...range }] as const;
    const data = encodeKvCommand({
      type: 'etcd-transaction',
      isUnbounded: true,
      compares: [],
      success,
      failure: [],
      request: null,
    });

    const { machine } = store;
    machine.history.hold(3);
    expect(machine.beginEntry(asLogIndex(4), data, asWallClockTime(0), 512)).toMatchObject([
      { revision: 4, results: [{ deleted: 12_000 }] },
    ]);

    expect(machine.isBusy).toBe(true);
    machine.continueRevision(2_000);
    expect(machine.isBusy).toBe(false);
    for (let at = 0; at < 300; at += 1) store.put([`x${at}`, 'y'], '');
    expect([machine.history.countOf(4), machine.history.keysOf(5), machine.size]).toEqual([
      changes,
      ['x0', 'y'],
      302,
    ]);

    machine.limitHistory({ changes: 10, units: 1e9 });
    store.restart();
    expect([range, { start: 'q', end: 'r' }].map((it) => store.machine.droppedPuts(it, 4))).toEqual(
      [null, []],
    );
  },
);
