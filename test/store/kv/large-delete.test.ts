import { describe, expect, it, vi } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { PackedKeyChanges } from '../../../src/store/kv/memory/packed-changes.ts';
import { ALL_KEYS, AppliedStore } from '../../support/applied-store.ts';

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

/** Returns the number of turns before the one that may apply the command. */
function prepare({ machine }: AppliedStore, command: KvCommand): number {
  const data = encodeKvCommand(command);
  let turns = 0;
  while (!machine.prepare(data)) turns += 1;
  return turns;
}

describe.each([
  ['a revocation', REVOKE],
  ['a delete', deleteFrom('')],
])('%s of thousands of keys', (_, command) => {
  it('is prepared in several turns, with the same state meanwhile and the same result', () => {
    const [prepared, plain] = [filledStore(), filledStore()];
    expect(prepare(prepared, command)).toBeGreaterThan(2);
    expect(prepared.machine.hash()).toBe(plain.machine.hash());
    expect(prepared.machine.range(ALL_KEYS)).toEqual(plain.machine.range(ALL_KEYS));
    const apply = ({ machine }: AppliedStore) => machine.apply(asLogIndex(100), encodeKvCommand(command));
    expect(apply(prepared)).toEqual(apply(plain));
    expect(prepared.machine.hash()).toBe(plain.machine.hash());
  });

  it('does not use what was prepared before another command', () => {
    const [prepared, plain] = [filledStore(), filledStore()];
    prepare(prepared, command);
    for (const store of [prepared, plain]) {
      store.put(['7', 'new'], 'later', 1);
      store.apply(command);
    }
    const { revision } = plain.machine;
    expect(prepared.machine.history.changesOf(revision)).toEqual(plain.machine.history.changesOf(revision));
  });

  it('is packed by several writes, and reads the same after each', () => {
    const store = filledStore();
    using push = vi.spyOn(PackedKeyChanges.prototype, 'push');
    store.apply(command);
    expect(push.mock.calls.length).toBeLessThanOrEqual(1_024);
    const { history, revision } = store.machine;
    const changes = JSON.stringify(history.changesOf(revision));
    for (let round = 0; round < 4; round += 1) {
      store.put(['a'], '');
      expect(JSON.stringify(history.changesOf(revision))).toBe(changes);
    }
    expect(push.mock.calls.length).toBeGreaterThan(KEYS);
  });

  it('leaves the history while it is partly packed', () => {
    const store = filledStore(KEYS);
    store.apply(command);
    const { history, revision } = store.machine;
    for (let round = 1; round <= 300; round += 1) store.put([`a${round}`], '');
    expect(history.compactedBelow).toBe(revision);
    for (let round = 1; round <= 300; round += 1) expect(history.keysOf(revision + round)).toEqual([`a${round}`]);
  });
});

it('a delete of a few keys needs no turn of preparation', () => {
  const store = filledStore();
  expect(prepare(store, deleteFrom('99'))).toBe(0);
  expect(store.apply(deleteFrom('99'))).toMatchObject({ results: [{ deleted: 11 }] });
});
