import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asRevision } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { SessionRequestId } from '../../../src/protocol/calls/session-numbers.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../../../src/protocol/keys/key-value.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand, KvCommandReply } from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { anyText, byBytes, fewKeys } from './text-arbitraries.ts';

/** A machine with its own log. */
function machine() {
  const store = new KvMachine();
  let index = 0;
  const run = (command: KvCommand): KvCommandReply => {
    index += 1;
    return store.apply(asLogIndex(index), encodeKvCommand(command)).reply;
  };

  return {
    store,
    run,
    raw: (text: string) => {
      index += 1;
      return store.apply(asLogIndex(index), text);
    },
    put: (key: string, value = '', request: SessionRequestId | null = null) =>
      run({ type: 'put', key, value, request }),
    del: (key: string, request: SessionRequestId | null = null) =>
      run({ type: 'delete', key, request }),
    cas: (
      key: string,
      expected: string | null,
      value: string,
      request: SessionRequestId | null = null,
    ) => run({ type: 'cas', key, expect: expected, value, request }),
    open: () => {
      const reply = run({ type: 'open-session' });
      return reply.type === 'session' ? reply.session : -1;
    },
  };
}

const ALL: RangeQuery = {
  start: '',
  end: null,
  prefix: null,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};
const keysOf = ({ kvs }: RangeResult<unknown>): string[] => kvs.map(({ key }) => key);

const values = fc.constantFrom('', 'x', 'y');
type PlainWrite = Extract<KvCommand, { type: 'put' | 'delete' | 'cas' }>;
const command: fc.Arbitrary<PlainWrite> = fc.oneof(
  fc.record({
    type: fc.constant('put' as const),
    key: fewKeys,
    value: values,
    request: fc.constant(null),
  }),
  fc.record({ type: fc.constant('delete' as const), key: fewKeys, request: fc.constant(null) }),
  fc.record({
    type: fc.constant('cas' as const),
    key: fewKeys,
    expect: fc.option(values),
    value: values,
    request: fc.constant(null),
  }),
);
const query: fc.Arbitrary<RangeQuery> = fc.record({
  start: fc.oneof(fc.constant(''), fewKeys, anyText),
  end: fc.option(fc.oneof(fewKeys, anyText)),
  prefix: fc.option(fc.oneof(fc.constant(''), fewKeys, anyText)),
  limit: fc.nat({ max: 5 }),
  reverse: fc.boolean(),
  keysOnly: fc.boolean(),
  countOnly: fc.boolean(),
});

/** What the machine should be: a plain Map and arrays. */
class Model {
  readonly kvs = new Map<string, KeyValue>();
  at = 0;

  apply(command: PlainWrite): KvCommandReply {
    const current = this.kvs.get(command.key)?.value ?? null;
    switch (command.type) {
      case 'put':
        return { type: 'put', revision: asRevision(this.put(command.key, command.value)) };
      case 'delete':
        if (this.kvs.delete(command.key)) this.at += 1;
        return { type: 'delete', deleted: current !== null, revision: asRevision(this.at) };
      case 'cas': {
        const swapped = current === command.expect;
        if (swapped) this.put(command.key, command.value);
        return {
          type: 'cas',
          swapped,
          current: swapped ? command.value : current,
          revision: asRevision(this.at),
        };
      }
    }
  }

  put(key: string, value: string): number {
    this.at += 1;
    const old = this.kvs.get(key);
    this.kvs.set(key, {
      key,
      value,
      createRevision: old?.createRevision ?? asRevision(this.at),
      modRevision: asRevision(this.at),
      version: (old?.version ?? 0) + 1,
    });
    return this.at;
  }

  range({ start, end, prefix, limit, reverse, keysOnly, countOnly }: RangeQuery): RangeResult {
    const inside = [...this.kvs.values()]
      .filter(
        ({ key }) =>
          byBytes(key, start) >= 0 &&
          (end === null || byBytes(key, end) < 0) &&
          key.startsWith(prefix ?? ''),
      )
      .toSorted((a, b) => byBytes(a.key, b.key) * (reverse ? -1 : 1));

    const kvs = countOnly ? [] : inside.slice(0, limit === 0 ? inside.length : limit);
    return {
      kvs: kvs.map((kv) => (keysOnly ? { ...kv, value: '' } : kv)),
      count: inside.length,
      more: !countOnly && kvs.length < inside.length,
      revision: asRevision(this.at),
    };
  }
}

describe('the machine', () => {
  it('answers every command and every range as the model does', async () => {
    await fc.assert(
      fc.property(
        fc.array(command, { maxLength: 60 }),
        fc.array(query, { maxLength: 10 }),
        (commands, queries) => {
          const { store, run } = machine();
          const model = new Model();
          for (const each of commands) {
            expect(run(each)).toEqual(model.apply(each));
            expect(store.get(each.key)).toEqual(model.kvs.get(each.key) ?? null);
          }
          expect([store.size, store.revision]).toEqual([model.kvs.size, model.at]);
          for (const each of queries) expect(store.range(each)).toEqual(model.range(each));
        },
      ),
      { numRuns: 500 },
    );
  });

  it('has the same hash on every replica after each command', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(command, fc.constant<KvCommand>({ type: 'open-session' })), {
          maxLength: 40,
        }),
        (commands) => {
          const a = machine();
          const b = machine();
          for (const each of commands) {
            expect(a.run(each)).toEqual(b.run(each));
            expect(a.store.hash()).toBe(b.store.hash());
          }
        },
      ),
      { numRuns: 100 },
    );
  });

  it('keeps its hash equal to the recomputed one, with sessions, retries and evicted replies', async () => {
    const request = fc.option(
      fc.record({
        session: fc.integer({ min: 1, max: 4 }),
        sequence: fc.integer({ min: 1, max: 6 }),
        acknowledged: fc.nat({ max: 5 }),
      }),
    );

    const named = fc.tuple(command, request).map(([each, name]): KvCommand => {
      return name === null ? each : { ...each, request: name };
    });

    await fc.assert(
      fc.property(
        fc.array(
          fc.oneof(
            { weight: 6, arbitrary: named },
            fc.constant<KvCommand>({ type: 'open-session' }),
          ),
          { maxLength: 60 },
        ),
        (commands) => {
          const { store, run } = machine();
          for (const each of commands) {
            run(each);
            expect(store.hash()).toBe(store.recomputedHash());
          }
        },
      ),
      { numRuns: 300 },
    );
  });

  it('has a different hash after every change of keys, values, versions or sessions', () => {
    const { store, put, del, open, run } = machine();
    const seen = [store.hash()];
    const observe = (): void => {
      seen.push(store.hash());
      expect(new Set(seen).size).toBe(seen.length);
    };

    put('a', 'bc');
    observe();
    put('a', 'bc');
    observe();
    put('ab', 'c');
    observe();
    del('ab');
    observe();
    const session = open();
    observe();
    run({ type: 'delete', key: 'none', request: { session, sequence: 1, acknowledged: 0 } });
    observe();
  });

  it('counts revisions and versions as etcd does', () => {
    const { store, put, del } = machine();
    put('k', '1');
    put('k', '1');
    expect(store.get('k')).toEqual({
      key: 'k',
      value: '1',
      createRevision: 1,
      modRevision: 2,
      version: 2,
    });

    del('other');
    expect(store.revision).toBe(2);
    del('k');
    put('k', '2');
    expect(store.get('k')).toEqual({
      key: 'k',
      value: '2',
      createRevision: 4,
      modRevision: 4,
      version: 1,
    });
  });

  it('reports exactly the changes of each command', () => {
    const { raw } = machine();
    const changesOf = (each: KvCommand) => raw(encodeKvCommand(each)).changes;
    const put = { type: 'put', revision: 1, kv: { value: '1' }, previous: null };
    expect(changesOf({ type: 'put', key: 'k', value: '1', request: null })).toMatchObject([put]);
    const swap = { type: 'put', revision: 2, kv: { value: '2' }, previous: { value: '1' } };
    expect(
      changesOf({ type: 'cas', key: 'k', expect: '1', value: '2', request: null }),
    ).toMatchObject([swap]);

    expect(changesOf({ type: 'cas', key: 'k', expect: '1', value: '3', request: null })).toEqual(
      [],
    );

    expect(changesOf({ type: 'delete', key: 'k', request: null })).toMatchObject([
      { type: 'delete', revision: 3, key: 'k' },
    ]);

    expect(changesOf({ type: 'delete', key: 'k', request: null })).toEqual([]);
  });

  it('applies a retried request once, and a retry changes nothing', () => {
    const { store, put, cas, open, raw } = machine();
    const session = open();
    const request = { session, sequence: 1, acknowledged: 0 };
    expect(put('k', '1', request)).toEqual({ type: 'put', revision: 1 });
    put('k', 'mine');
    const retry = raw(encodeKvCommand({ type: 'put', key: 'k', value: '1', request }));
    expect(retry).toEqual({ reply: { type: 'put', revision: 1 }, changes: [] });
    expect(store.get('k')?.value).toBe('mine');
    const failed = { session, sequence: 2, acknowledged: 1 };
    const answer = cas('k', '1', '2', failed);
    put('k', '1');
    expect(cas('k', '1', '2', failed)).toEqual(answer);
    expect(store.get('k')?.value).toBe('1');
    expect(put('k', '1', { session: 999, sequence: 1, acknowledged: 0 })).toEqual({
      type: 'session-expired',
    });

    expect(store.sessionCount).toBe(1);
  });

  it('changes nothing for an unreadable entry', () => {
    const { store, put, raw } = machine();
    put('k', '1');
    const before = store.hash();
    for (const text of ['', 'x', 'p 0 0 0 9 k', '{"type":"put"}', 'p 0 0 0 1 \ud800']) {
      expect(raw(text)).toEqual({ reply: { type: 'session-expired' }, changes: [] });
    }
    expect(store.hash()).toBe(before);
  });

  it('stores keys that are property names of JavaScript objects', () => {
    const { store, put } = machine();
    for (const key of ['__proto__', 'constructor', 'toString']) put(key, key);
    expect(keysOf(store.range(ALL))).toEqual(['__proto__', 'constructor', 'toString']);
    expect(store.get('hasOwnProperty')).toBeNull();
  });

  it('orders keys by bytes in ranges, where UTF-16 would not', () => {
    const { store, put } = machine();
    for (const key of ['\u{10000}', '\uffff', 'z']) put(key);
    expect(keysOf(store.range(ALL))).toEqual(['z', '\uffff', '\u{10000}']);
    expect(keysOf(store.range({ ...ALL, start: '\uffff\0' }))).toEqual(['\u{10000}']);
  });
});

describe('a range', () => {
  it('returns at most the row limit, and reports that there are more', () => {
    const { store, put } = machine();
    for (let i = 0; i <= LIMITS.rangeRows; i += 1) put(`k${String(i).padStart(5, '0')}`);
    for (const limit of [0, LIMITS.rangeRows, LIMITS.rangeRows + 1]) {
      const page = store.range({ ...ALL, limit });
      expect([page.kvs.length, page.count, page.more]).toEqual([
        LIMITS.rangeRows,
        LIMITS.rangeRows + 1,
        true,
      ]);
    }
    expect(store.range({ ...ALL, start: 'k00001' }).more).toBe(false);
  });

  it('stops before it exceeds a frame, but returns at least one row', () => {
    const { store, put } = machine();
    for (const key of ['a', 'b', 'c']) put(key, 'v'.repeat(40));
    const limits = { rows: 10, bytes: 82 };
    expect(keysOf(store.range(ALL, limits))).toEqual(['a', 'b']);
    expect(store.range(ALL, limits)).toMatchObject({ count: 3, more: true });
    expect(keysOf(store.range({ ...ALL, reverse: true }, limits))).toEqual(['c', 'b']);
    expect(keysOf(store.range({ ...ALL, keysOnly: true }, limits))).toEqual(['a', 'b', 'c']);
    expect(keysOf(store.range(ALL, { rows: 10, bytes: 1 }))).toEqual(['a']);
  });

  it('counts plain text exactly, one to four bytes a character', () => {
    const { store, put } = machine();
    for (const key of ['a', 'b']) put(key, 'xé€😀');
    expect(store.range(ALL, { rows: 10, bytes: 22 }).more).toBe(false);
    expect(store.range(ALL, { rows: 10, bytes: 21 }).more).toBe(true);
  });

  it('counts a value by its JSON', async () => {
    await fc.assert(
      fc.property(anyText, (value) => {
        const { store, put } = machine();
        put('a', value);
        put('b', value);
        const exact = 2 * (Buffer.byteLength(JSON.stringify(value)) - 2 + 1);
        expect(store.range(ALL, { rows: 10, bytes: exact + 10 * value.length }).more).toBe(false);
        // Two quotes are not counted; short escapes are counted as long ones, so it never says less
        // than there is.
        expect(store.range(ALL, { rows: 10, bytes: exact - 1 }).more).toBe(true);
      }),
    );
  });
});
