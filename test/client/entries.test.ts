import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RpcError } from '../../src/base/errors.ts';
import { readEntries } from '../../src/client/entries.ts';
import type { KvClient } from '../../src/client/kv-client.ts';

const PAGE_ROWS = 3;

interface Version {
  readonly key: string;
  readonly value: string;
  readonly modRevision: number;
}

/** A store with short pages that keeps every revision, and refuses the compacted ones. */
class Model {
  readonly states: (readonly Version[])[] = [[]];
  compactedBelow = 0;
  rowsRead = 0;
  beforeRead = () => {};

  get present(): readonly Version[] {
    return this.states.at(-1) ?? [];
  }

  write(key: string, isDelete = false): void {
    const modRevision = this.states.length;
    const others = this.present.filter((each) => each.key !== key);
    const written = isDelete ? [] : [{ key, value: `v${modRevision}`, modRevision }];
    this.states.push([...others, ...written].sort((a, b) => (a.key < b.key ? -1 : 1)));
  }

  compact(): void {
    this.compactedBelow = this.states.length - 1;
  }

  readonly range: KvClient['range'] = async ({ prefix, start = '', end, keysOnly }, options) => {
    this.beforeRead();
    const revision = options?.revision ?? this.states.length - 1;
    if (revision < this.compactedBelow) throw new RpcError('COMPACTED');

    const all = (this.states[revision] ?? []).filter(
      ({ key }) => key.startsWith(prefix ?? '') && key >= start && (end == null || key < end),
    );
    const kvs = all.slice(0, PAGE_ROWS).map((kv) => (keysOnly ? { ...kv, value: '' } : kv));
    this.rowsRead += kvs.length;
    return { kvs, count: all.length, more: all.length > PAGE_ROWS, revision } as never;
  };
}

const keyOf = (id: number): string => `p/${String(id).padStart(3, '0')}`;

describe('entries()', () => {
  it('outlasts a loop that rewrites, deletes and adds keys, in linear time', async () => {
    const model = new Model();
    for (let id = 0; id < 100; id += 1) model.write(keyOf(id));
    const expected = model.present;

    const seen = [];
    for await (const kv of readEntries(model, 'p/', {})) {
      seen.push(kv);
      model.write(kv.key, seen.length % 2 === 0);
      model.write(`p/new${kv.key}`);
      model.compact();
    }

    expect(seen).toEqual(expected);
    expect(model.rowsRead).toBeLessThan(3 * expected.length);
  });

  it('shows one revision, or throws before a wrong entry if an unread key changes', async () => {
    const change = fc.record({ id: fc.nat(24), isDelete: fc.boolean(), compacts: fc.boolean() });
    const changesPerRead = fc.array(fc.array(change, { maxLength: 2 }), { size: 'medium' });
    const ends = { finished: 0, threw: 0 };

    const property = fc.property(
      fc.array(fc.nat(24), { minLength: 8, maxLength: 20 }),
      changesPerRead,
      async (ids, changes) => {
        const model = new Model();
        for (const id of ids) model.write(keyOf(id));
        model.write('q/outside');
        const expected = model.present.slice(0, -1);

        let reads = 0;
        model.beforeRead = () => {
          for (const { id, isDelete, compacts } of changes[reads++ - 1] ?? []) {
            model.write(keyOf(id), isDelete);
            if (compacts) model.compact();
          }
        };

        const seen = [];
        try {
          for await (const kv of readEntries(model, 'p/', {})) seen.push(kv);
        } catch (error) {
          expect(error).toMatchObject({ kind: 'COMPACTED' });
          expect(seen).toEqual(expected.slice(0, seen.length));
          expect(expected.slice(seen.length).some((kv) => !model.present.includes(kv))).toBe(true);
          ends.threw += 1;
          return;
        }

        expect(seen).toEqual(expected);
        if (model.compactedBelow > ids.length + 1) ends.finished += 1;
      },
    );

    await fc.assert(property, { numRuns: 400 });
    expect(Math.min(ends.finished, ends.threw)).toBeGreaterThan(10);
  });
});
