import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { StoredKeyValue } from '../../../src/store/kv/commands.ts';
import { changingStore } from '../../support/changing-store.ts';

const ALL = {
  start: '',
  end: null,
  prefix: null,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};
const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c', '\0'), minLength: 1, maxLength: 2 });
const writes = fc.array(fc.tuple(key, fc.option(fc.string(), { freq: 3 })), {
  maxLength: 20,
  size: 'max',
});

it('shows its revision, whatever is written before it opens and between its pages', async () => {
  await fc.assert(
    fc.property(
      writes,
      writes,
      writes,
      fc.integer({ min: 1, max: 4 }),
      (first, before, during, rows) => {
        const { machine, write } = changingStore(20, () => {});
        const range = { start: 'a', end: 'c' };
        for (const change of first) write(...change);
        const { kvs, revision } = machine.range({ ...ALL, ...range });
        for (const change of before) write(...change);
        using view = machine.view(range, revision);
        const seen: StoredKeyValue[] = [];
        for (let start: string | null = ''; start !== null;) {
          for (const change of during) write(...change);
          const page = view.page(start, { rows, bytes: 16 });
          seen.push(...page.kvs);
          start = page.next;
        }

        expect(seen).toEqual(kvs);
      },
    ),
  );
});

it('keeps one version of a key, and ends a page early among many newer keys', () => {
  const { machine, write } = changingStore(1, () => {});
  write('z', 'old');
  const view = machine.view(ALL, machine.revision);
  for (let i = 0; i < 1_500; i += 1) for (const name of [`k${i}`, 'z']) write(name, 'new');
  const first = view.page('');
  expect([first.kvs, view.page(first.next ?? '')]).toMatchObject([
    [],
    { kvs: [{ value: 'old' }], next: null },
  ]);

  expect(machine.parts().versions.pastVersions).toBe(1);
  view[Symbol.dispose]();
  expect(machine.parts().versions.pastVersions).toBe(0);
});

it('loads an old revision in steps between writes, and fails if the history overtakes it', () => {
  const { machine, write } = changingStore(1_000, () => {});
  const writeAll = (count: number, value: string | null): void => {
    for (let i = 0; i < count; i += 1) write(`k${i}`, value);
  };

  writeAll(900, 'old');
  const { kvs, revision } = machine.range(ALL);
  writeAll(900, 'new');
  using view = machine.view(ALL, revision);
  using late = machine.view(ALL, revision);
  expect(view.isLoaded).toBe(false);
  writeAll(600, null);
  view.load();
  writeAll(900, 'newer');
  expect([view.isLoaded, view.page('').kvs]).toEqual([true, kvs]);
  expect(() => late.load()).toThrow('compacted');
});
