import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import type { KvClient } from '../../../src/client/kv-client.ts';
import {
  type PageOptions,
  pinRanges,
  readRangePages,
} from '../../../src/client/reading/range-reader.ts';
import type { KeyValue, RangeQuery } from '../../../src/protocol/keys/key-value.ts';
import { fakeCluster } from '../../commands/fake-cluster.ts';
import { withPageRows } from '../../support/short-pages.ts';

const PAGE_ROWS = 3;

interface Version {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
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
    const { createRevision = modRevision } = this.present.find((each) => each.key === key) ?? {};
    const written = isDelete
      ? []
      : [{ key, value: `v${modRevision}`, createRevision, modRevision }];
    this.states.push([...others, ...written].sort((a, b) => (a.key < b.key ? -1 : 1)));
  }

  compact(): void {
    this.compactedBelow = this.states.length - 1;
  }

  readonly call: KvClient['call'] = () => Promise.reject(new RpcError('METHOD_NOT_FOUND'));

  readonly range: KvClient['range'] = async (query, options) => {
    const { prefix, start = '', end, keysOnly, limit, reverse } = query;
    this.beforeRead();
    const revision = options?.revision ?? this.states.length - 1;
    if (revision < this.compactedBelow) throw new RpcError('COMPACTED');

    const all = (this.states[revision] ?? []).filter(
      ({ key }) => key.startsWith(prefix ?? '') && key >= start && (end == null || key < end),
    );
    const rows = Math.min(limit || PAGE_ROWS, PAGE_ROWS);
    const kvs = (reverse ? all.toReversed() : all)
      .slice(0, rows)
      .map((kv) => (keysOnly ? { ...kv, value: '' } : kv));
    this.rowsRead += kvs.length;
    return { kvs, count: all.length, more: all.length > rows, revision } as never;
  };
}

const keyOf = (id: number): string => `p/${String(id).padStart(3, '0')}`;

async function* readEntries(
  model: Model,
  query: Partial<RangeQuery> = {},
  options: PageOptions = {},
): AsyncGenerator<KeyValue> {
  for await (const { kvs } of readRangePages(model, { prefix: 'p/', ...query }, options)) {
    yield* kvs;
  }
}

describe('a read of several pages', () => {
  it('gives every key once, whatever the page size, in both directions', async () => {
    const { kv } = fakeCluster();
    const keys = ['a', 'a\0', 'ab', 'b', 'é', '\uffff', '😀', '\u{10ffff}'];
    for (const key of keys) await kv.put(key, 'v');
    for (const reverse of [false, true]) {
      for (let size = 1; size <= keys.length + 1; size += 1) {
        const pages = await Array.fromAsync(readRangePages(withPageRows(kv, size), { reverse }));
        const seen = pages.flatMap(({ kvs }) => kvs.map(({ key }) => key));
        expect(seen).toEqual(reverse ? keys.toReversed() : keys);
      }
    }
  });

  it('needs no history for ranges that were counted at one revision', async () => {
    const model = new Model();
    for (let id = 0; id < 10; id += 1) model.write(keyOf(id));
    const expected = model.present;
    model.beforeRead = () => model.write('other');
    const [pin, emptyPin] = await pinRanges(model, [{ prefix: 'p/' }, { prefix: 'q/' }], {});
    expect([pin, emptyPin]).toEqual([
      { revision: 11, count: 10 },
      { revision: 11, count: 0 },
    ]);

    model.compact();
    expect(await Array.fromAsync(readEntries(model, {}, pin))).toEqual(expected);
    expect(await Array.fromAsync(readRangePages(model, { prefix: 'q/' }, emptyPin))).toEqual([
      { kvs: [], count: 0, more: false, revision: 11 },
    ]);
    await expect(Array.fromAsync(readEntries(model, {}, { revision: 11 }))).rejects.toThrow(
      'The requested history has been compacted.',
    );
  });

  it('ignores a key beyond its limit that is overwritten', async () => {
    const model = new Model();
    for (let id = 0; id < 10; id += 1) model.write(keyOf(id));
    const expected = model.present.slice(0, 8);
    model.beforeRead = () => {
      model.write(keyOf(8));
      model.compact();
    };
    expect(await Array.fromAsync(readEntries(model, { limit: 8 }))).toEqual(expected);
  });

  it('outlasts a loop that rewrites, deletes and adds keys, in linear time', async () => {
    const model = new Model();
    for (let id = 0; id < 100; id += 1) model.write(keyOf(id));
    const expected = model.present;

    const seen = [];
    for await (const kv of readEntries(model)) {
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
      fc.record({ reverse: fc.boolean(), limit: fc.constantFrom(0, 0, 7) }),
      async (ids, changes, query) => {
        const model = new Model();
        for (const id of ids) model.write(keyOf(id));
        model.write('q/outside');
        const all = model.present.slice(0, -1);
        if (query.reverse) all.reverse();
        const expected = all.slice(0, query.limit || all.length);

        let reads = 0;
        model.beforeRead = () => {
          for (const { id, isDelete, compacts } of changes[reads++ - 1] ?? []) {
            model.write(keyOf(id), isDelete);
            if (compacts) model.compact();
          }
        };

        const seen = [];
        try {
          for await (const kv of readEntries(model, query)) seen.push(kv);
        } catch (error) {
          expect(error).toMatchObject({
            kind: 'COMPACTED',
            message: expect.stringContaining('the keys changed faster than they were read'),
          });
          expect(seen).toEqual(expected.slice(0, seen.length));
          expect(all.slice(seen.length).some((kv) => !model.present.includes(kv))).toBe(true);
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
