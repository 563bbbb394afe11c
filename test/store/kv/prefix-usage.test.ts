import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';

function storeOf(writes: readonly (readonly [key: string, value: string, session?: number])[]) {
  const machine = new KvMachine();
  let index = 0;
  const apply = (command: Parameters<typeof encodeKvCommand>[0]) => {
    index += 1;
    machine.apply(asLogIndex(index), encodeKvCommand(command));
  };

  const sequences = new Map<number, number>();
  for (const session of new Set(writes.map(([, , each]) => each))) {
    if (session !== undefined) apply({ type: 'open-session' });
  }

  for (const [key, value, session] of writes) {
    const sequence = (sequences.get(session ?? 0) ?? 0) + 1;
    sequences.set(session ?? 0, sequence);
    apply({
      type: 'put',
      key,
      value,
      request: session === undefined ? null : { session, sequence, acknowledged: 0 },
    });
  }

  return machine;
}

describe('the usage of prefixes', () => {
  it('shows one level of the tree, the largest first', () => {
    const machine = storeOf([
      ['config', 'x'],
      ['user:1', 'ann'],
      ['user:2:name', 'bob'],
      ['photo/1', 'y'.repeat(1_000)],
    ]);

    expect(
      machine
        .prefixUsage({ prefix: '', separators: '/:' })
        .rows.map(({ bytes, keys, prefix }) => [prefix, keys, bytes]),
    ).toEqual([
      ['photo/', 1, 1_007],
      ['user:', 2, 23],
      ['config', 1, 7],
    ]);

    expect(
      machine.prefixUsage({ prefix: 'user:', separators: '/:' }).rows.map(({ prefix }) => prefix),
    ).toEqual(['user:2:', 'user:1']);
  });

  it('takes a separator beyond the basic plane as one character', () => {
    // These characters have the same first half in UTF-16.
    const machine = storeOf([
      ['a😀1', 'x'],
      ['a😀2', 'x'],
      ['b😁1', 'x'],
    ]);

    const { rows } = machine.prefixUsage({ prefix: '', separators: '😀😂' });

    expect(rows.map(({ keys, prefix }) => [prefix, keys])).toEqual([
      ['a😀', 2],
      ['b😁1', 1],
    ]);
  });

  it('names the sessions that write, the busiest first', () => {
    const writes = Array.from({ length: 9 }, (_, i) => [`a:${i}`, 'v', i < 6 ? 1 : 2] as const);
    const { recentWrites, rows } = storeOf([...writes, ['b:1', 'v']]).prefixUsage({
      prefix: '',
      separators: ':',
    });
    expect(recentWrites).toBe(10);
    const a = rows.find(({ prefix }) => prefix === 'a:');
    expect(a?.writers).toEqual([
      { session: 1, writes: 6 },
      { session: 2, writes: 3 },
    ]);
    expect(rows.find(({ prefix }) => prefix === 'b:')?.writers).toEqual([
      { session: null, writes: 1 },
    ]);
  });

  it('counts every key once, however many prefixes there are', () => {
    const machine = storeOf(
      Array.from({ length: 3_000 }, (_, i) => [`k${i}${i % 3 === 0 ? ':' : ''}`, 'v'] as const),
    );
    const { keys, rows } = machine.prefixUsage({ prefix: '', separators: ':' });
    expect(keys).toBe(3_000);
    expect(rows.reduce((sum, row) => sum + row.keys, 0)).toBe(3_000);
    expect(rows.length).toBeLessThanOrEqual(257);
  });
});
