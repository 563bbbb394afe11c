import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asRevision, asWallClockTime } from '../../../src/base/brand.ts';
import { bytesToText, textToBytes } from '../../../src/base/byte-text.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { RevisionHistoryLimits } from '../../../src/protocol/keys/history.ts';
import { singleKeyRange } from '../../../src/protocol/keys/key-order.ts';
import type { KeyValue, RangeQuery } from '../../../src/protocol/keys/key-value.ts';
import { getChangedKey, type KeyChange } from '../../../src/store/kv/change.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import {
  isReadOnlyTransaction,
  type KvCommand,
  type KvCommandReply,
  type TransactionKeyComparison,
  type TransactionOperation,
} from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../../src/store/kv/snapshot.ts';
import { searchSize } from '../../support/search-size.ts';
import { EtcdModel } from './etcd-model.ts';
import { fewKeys } from './text-arbitraries.ts';

const KEYS = ['a', 'ab', 'b', '\uffff', '😀', '😀a'];
const request = fc.constant(null);
const values = fc.constantFrom(
  '',
  'x',
  'y',
  'ü'.repeat(20),
  ...[[0xff], [0xed, 0xa0, 0x80], [0xc3], [0xef, 0xbf, 0xbd, 0xff, 0]].map((bytes) =>
    bytesToText(Uint8Array.from(bytes)),
  ),
);
/** Each run begins with leases 1 to 3. */
const leaseId = fc.integer({ min: 1, max: 4 });
const lease = fc.option(
  fc.oneof({ weight: 8, arbitrary: fc.integer({ min: 1, max: 3 }) }, leaseId),
  { freq: 2 },
);
const result = fc.constantFrom<TransactionKeyComparison['result'][]>(
  'equal',
  'not-equal',
  'greater',
  'less',
);
const numbers = fc.constantFrom(
  'version' as const,
  'create-revision' as const,
  'mod-revision' as const,
  'lease' as const,
);
const comparison: fc.Arbitrary<TransactionKeyComparison> = fc.oneof(
  fc.record({ key: fewKeys, result, target: fc.constant('value' as const), operand: values }),
  fc.record({ key: fewKeys, result, target: numbers, operand: fc.nat({ max: 6 }) }),
);
const bounds = fc.oneof(
  fewKeys.map((key) => singleKeyRange(key)),
  fc.record({ start: fc.oneof(fc.constant(''), fewKeys), end: fc.option(fewKeys) }),
);
const query: fc.Arbitrary<RangeQuery> = fc
  .tuple(
    bounds,
    fc.option(fewKeys),
    fc.nat({ max: 3 }),
    fc.tuple(fc.boolean(), fc.boolean(), fc.boolean()),
  )
  .map(([range, prefix, limit, [reverse, keysOnly, countOnly]]) => ({
    ...range,
    prefix,
    limit,
    reverse,
    keysOnly,
    countOnly,
  }));
const operation: fc.Arbitrary<TransactionOperation> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({ type: fc.constant('put' as const), key: fewKeys, value: values, lease }),
  },
  { weight: 2, arbitrary: bounds.map((range) => ({ type: 'delete' as const, ...range })) },
  { weight: 2, arbitrary: query.map((each) => ({ type: 'range' as const, query: each })) },
);
const transaction: fc.Arbitrary<KvCommand> = fc.record({
  type: fc.constant('transaction' as const),
  compares: fc.array(comparison, { maxLength: 2 }),
  success: fc.array(operation, { maxLength: 5 }),
  failure: fc.array(operation, { maxLength: 3 }),
  request,
});
const command: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 8, arbitrary: transaction },
  {
    weight: 3,
    arbitrary: fc.record({
      type: fc.constant('put' as const),
      key: fewKeys,
      value: fc.constantFrom('x', 'z'),
      request,
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('delete' as const), key: fewKeys, request }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      type: fc.constant('grant-lease' as const),
      ttlMs: fc.constantFrom(1_000, 5_000),
      request,
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('revoke-lease' as const), lease: leaseId, request }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('compact' as const),
      revision: fc.nat({ max: 20 }).map(asRevision),
      request,
    }),
  },
);
const limits: fc.Arbitrary<RevisionHistoryLimits> = fc.record({
  changes: fc.nat({ max: 40 }),
  units: fc.oneof(fc.constant(1e9), fc.nat({ max: 800 })),
});

function copyOf(machine: KvMachine, chunkBytes: number): KvMachine {
  using cut = createSnapshotChunkSource(machine, chunkBytes);
  const restorer = new SnapshotRestorer();
  for (let chunk = cut.next(); chunk !== null; chunk = cut.next()) restorer.add(Buffer.from(chunk));
  return restorer.finish(cut.counts);
}

/**
 * A machine and the model, which apply the same log. The machine may be built anew from its
 * snapshot on the way.
 */
class Pair {
  machine = new KvMachine();
  readonly model = new EtcdModel();
  readonly #limits: RevisionHistoryLimits;
  #index = 0;

  constructor(historyLimits: RevisionHistoryLimits = { changes: 1_000, units: 1e9 }) {
    this.#limits = historyLimits;
    this.machine.limitHistory(historyLimits);
    for (let i = 0; i < 3; i += 1) this.apply({ type: 'grant-lease', ttlMs: 1_000, request: null });
  }

  apply(each: KvCommand): {
    readonly reply: KvCommandReply;
    readonly changes: readonly KeyChange[];
  } {
    this.#index += 1;
    const before = this.model.revision;
    this.machine.history.hold(this.machine.revision);
    const applied = this.machine.apply(
      asLogIndex(this.#index),
      encodeKvCommand(each),
      asWallClockTime(this.#index),
    );

    this.machine.history.hold(null);

    expect(applied.reply).toEqual(this.model.apply(this.#index, each));
    expect(this.machine.revision).toBe(this.model.revision);
    expect(applied.changes.length > 0).toBe(this.model.revision > before);
    if (each.type === 'transaction' && each.request === null && isReadOnlyTransaction(each)) {
      expect(this.machine.readTransaction(each)).toEqual(applied.reply);
    }

    return applied;
  }

  restart(): void {
    this.machine = copyOf(this.machine, 100);
    this.machine.limitHistory(this.#limits);
  }
}

const pairs = fc
  .tuple(
    fc.array(
      fc.oneof(
        { weight: 25, arbitrary: command },
        { weight: 1, arbitrary: fc.constant('restart' as const) },
      ),
      {
        maxLength: 50,
      },
    ),
    limits,
  )
  .map(([steps, historyLimits]) => {
    const pair = new Pair(historyLimits);
    for (const step of steps) {
      if (step === 'restart') pair.restart();
      else pair.apply(step);
    }
    return pair;
  });

function unitsOfVersion(version: KeyValue<unknown> | null): number {
  if (version === null) return 0;
  const value = String(version.value);
  return version.key.length + (value.isWellFormed() ? value : textToBytes(value)).length;
}

function unitsOfChange(change: KeyChange): number {
  return unitsOfVersion(change.previous) + (change.type === 'put' ? unitsOfVersion(change.kv) : 0);
}

describe('a store with transactions, leases and values of any bytes', () => {
  it('is what the rules of etcd say, now and at every revision that is kept', async () => {
    await fc.assert(
      fc.property(pairs, fc.array(query, { maxLength: 3 }), ({ machine, model }, queries) => {
        const leases = [...machine.leases.values()].map(({ id, ttlMs, keys }) => [
          id,
          ttlMs,
          [...keys].sort(),
        ]);

        const keysOf = (id: number) =>
          [...model.now.values()].filter((kv) => kv.lease === id).map(({ key }) => key);
        expect(leases).toEqual(
          [...model.leases].map(([id, ttlMs]) => [id, ttlMs, keysOf(id).sort()]),
        );

        for (let at: number = machine.compactedBelow; at <= machine.revision; at += 1) {
          for (const key of KEYS) {
            expect(machine.getAt(key, asRevision(at))).toEqual(model.states[at]?.get(key) ?? null);
          }
          for (const each of queries) {
            expect(machine.rangeAt(each, asRevision(at))).toEqual(model.range(each, at));
          }
        }

        for (const each of queries) {
          expect(machine.range(each)).toEqual(model.range(each, model.revision));
        }

        expect(machine.hash()).toBe(machine.recomputedHash());
      }),
      { numRuns: searchSize(500) },
    );
  });

  it('keeps whole revisions, each with all its changes in order', async () => {
    const run = fc.tuple(fc.array(command, { maxLength: 60 }), limits);
    await fc.assert(
      fc.property(run, ([commands, historyLimits]) => {
        const pair = new Pair(historyLimits);
        const made = new Map<number, readonly KeyChange[]>();
        for (const each of commands) {
          const { changes } = pair.apply(each);
          if (changes.length > 0) made.set(pair.machine.revision, changes);
        }

        const { history } = pair.machine;
        let changes = 0;
        let units = 0;
        for (let at = history.compactedBelow + 1; at <= history.newest; at += 1) {
          expect(history.changesOf(at)).toEqual(made.get(at));
          expect(history.countOf(at)).toBe(made.get(at)?.length);
          changes += history.countOf(at);
          for (const change of history.changesOf(at)) units += unitsOfChange(change);
        }

        expect(history.changesOf(history.compactedBelow)).toEqual([]);
        const isOneRevision = history.newest - history.compactedBelow === 1;
        expect(changes <= historyLimits.changes || isOneRevision).toBe(true);
        expect(history.units).toBe(units);
        const listed = [...history.recentChanges()].map((change) => [
          getChangedKey(change),
          change.origin,
        ]);

        const all = [...made]
          .filter(([at]) => at > history.compactedBelow)
          .flatMap(([, each]) => each);

        expect(listed).toEqual(
          all.map((change) => [getChangedKey(change), change.origin]).reverse(),
        );
      }),
      { numRuns: searchSize(400) },
    );
  });

  it('lists every known version of a key, whatever else changed in its revisions', async () => {
    await fc.assert(
      fc.property(pairs, ({ machine, model }) => {
        for (const key of KEYS) {
          const { versions } = machine.keyHistory({ key, limit: 0, before: null });
          const known: (KeyValue | null)[] = [];
          for (let at = model.revision; at > machine.history.compactedBelow; at -= 1) {
            const now = model.states[at]?.get(key) ?? null;
            const before = model.states[at - 1]?.get(key) ?? null;
            if (now?.modRevision !== before?.modRevision) known.push(now);
          }
          const oldest = model.states[machine.history.compactedBelow]?.get(key);
          // What a user's compaction has replaced in its own revision is gone too.
          const isReadable =
            model.states[machine.compactedBelow]?.get(key)?.modRevision === oldest?.modRevision;
          expect(versions.map((version) => (version.type === 'put' ? version.kv : null))).toEqual(
            oldest === undefined || !isReadable ? known : [...known, oldest],
          );
        }
      }),
      { numRuns: searchSize(300) },
    );
  });

  it('is the same after a snapshot as without one, changes and hashes included', async () => {
    await fc.assert(
      fc.property(
        fc.array(command, { maxLength: 40 }),
        fc.array(command, { maxLength: 20 }),
        (before, after) => {
          const pair = new Pair();
          for (const each of before) pair.apply(each);
          const first = before.length + 4;
          const copy = copyOf(pair.machine, 60);
          expect(copy.hash()).toBe(pair.machine.hash());

          const at = copy.revision;
          after.forEach((each, i) => {
            const own = pair.apply(each);
            const other = copy.apply(
              asLogIndex(first + i),
              encodeKvCommand(each),
              asWallClockTime(first + i),
            );

            expect(other.reply).toEqual(own.reply);
            // A snapshot holds no history: what was deleted before it is simply not there.
            const asKnown = (change: KeyChange) =>
              change.type === 'put' && (change.deletedAt ?? 0) <= at
                ? { ...change, deletedAt: null }
                : change;

            expect(other.changes).toEqual(own.changes.map(asKnown));
            expect(copy.hash()).toBe(pair.machine.hash());
          });

          const bytes = (machine: KvMachine): readonly string[] => {
            using cut = createSnapshotChunkSource(machine, 80);
            const chunks: string[] = [];
            for (let chunk = cut.next(); chunk !== null; chunk = cut.next()) {
              chunks.push(chunk.toString('latin1'));
            }
            return chunks;
          };

          expect(bytes(copy)).toEqual(bytes(pair.machine));
        },
      ),
      { numRuns: searchSize(300) },
    );
  });
});

const put = (key: string, value = '', id: number | null = null): TransactionOperation => ({
  type: 'put',
  key,
  value,
  lease: id,
});
const everything = { start: '', end: null };
const whole: RangeQuery = {
  ...everything,
  prefix: null,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};

function store() {
  const machine = new KvMachine();
  let index = 0;
  const run = (each: KvCommand) => {
    index += 1;
    return machine.apply(asLogIndex(index), encodeKvCommand(each));
  };

  const transact = (...success: TransactionOperation[]) =>
    run({ type: 'transaction', compares: [], success, failure: [], request: null }).reply;
  const fill = (count: number, id: number | null = null): void => {
    for (let from = 0; from < count; from += 1_000) {
      transact(
        ...Array.from({ length: Math.min(1_000, count - from) }, (_, i) =>
          put(`k${String(from + i).padStart(6, '0')}`, '', id),
        ),
      );
    }
  };

  return { machine, run, transact, fill };
}

describe('a transaction', () => {
  it('is applied once, however often its session retries it', () => {
    const { machine, run } = store();
    run({ type: 'open-session' });
    const each: KvCommand = {
      type: 'transaction',
      compares: [],
      success: [put('a', bytesToText(Uint8Array.of(0xff))), { type: 'range', query: whole }],
      failure: [],
      request: { session: 1, sequence: 1, acknowledged: 0 },
    };

    const first = run(each);
    run({ type: 'delete', key: 'a', request: null });
    expect(run(each)).toEqual({ reply: first.reply, changes: [] });
    expect(copyOf(machine, 50).apply(asLogIndex(9), encodeKvCommand(each)).reply).toEqual(
      first.reply,
    );

    expect([machine.revision, machine.size]).toEqual([2, 0]);
  });

  it('is refused as a whole if it changes too many keys', () => {
    const { machine, transact, fill } = store();
    fill(LIMITS.changesPerRevision);
    const before = machine.hash();
    expect(transact(put('a'), { type: 'delete', ...everything, start: 'k' })).toMatchObject({
      type: 'refused',
      reason: 'too-many-changes',
    });

    expect(machine.hash()).toBe(before);
    expect(
      transact({ type: 'delete', ...everything }, { type: 'delete', ...everything }),
    ).toMatchObject({
      results: [{ deleted: LIMITS.changesPerRevision }, { deleted: 0 }],
    });

    expect(machine.size).toBe(0);
  });

  it('is refused instead of returning a partial read', () => {
    const { machine, transact, fill } = store();
    fill(LIMITS.transactionRows + 1);
    const refused = { type: 'refused', reason: 'reads-too-large', revision: machine.revision };
    expect(transact({ type: 'range', query: whole }, { type: 'delete', ...everything })).toEqual(
      refused,
    );

    expect(
      transact({ type: 'range', query: { ...whole, limit: LIMITS.transactionRows } }),
    ).toMatchObject({
      results: [{ more: true }],
    });

    expect(transact({ type: 'range', query: { ...whole, countOnly: true } })).toMatchObject({
      results: [{ count: LIMITS.transactionRows + 1 }],
    });

    const large = 'v'.repeat(LIMITS.valueBytes);
    for (const key of ['a', 'b', 'c', 'd', 'e']) transact(put(key, large));
    const read = (key: string): TransactionOperation => ({
      type: 'range',
      query: { ...whole, ...singleKeyRange(key) },
    });

    expect(transact(read('a'), read('b'), read('c'))).toMatchObject({ type: 'transaction' });
    expect(transact(read('a'), read('b'), read('c'), read('d'), read('e'))).toMatchObject({
      reason: 'reads-too-large',
    });
  });
});

describe('the hash of the state', () => {
  it('covers leases, their keys, and the compacted revision', () => {
    const { machine, run, transact } = store();
    const seen = new Set([machine.hash()]);
    const observe = (): void => {
      expect(seen).not.toContain(machine.hash());
      seen.add(machine.hash());
    };

    run({ type: 'grant-lease', ttlMs: 1_000, request: null });
    observe();
    run({ type: 'grant-lease', ttlMs: 1_000, request: null });
    observe();
    transact(put('k', 'v', 1));
    observe();
    run({ type: 'compact', revision: asRevision(1), request: null });
    observe();
    run({ type: 'revoke-lease', lease: 2, request: null });
    observe();
    const one = store();
    const other = store();
    for (const each of [one, other]) each.run({ type: 'grant-lease', ttlMs: 1_000, request: null });
    one.transact(put('k', 'v', 1));
    other.transact(put('k', 'v'));
    expect(one.machine.hash()).not.toBe(other.machine.hash());
  });
});

describe('a lease', () => {
  it('accepts no more keys than one revision can delete', () => {
    const { machine, run, transact, fill } = store();
    run({ type: 'grant-lease', ttlMs: 1_000, request: null });
    fill(LIMITS.changesPerRevision, 1);
    expect(transact(put('one-more', '', 1))).toMatchObject({
      type: 'refused',
      reason: 'too-many-changes',
    });

    expect(transact(put('k000000', 'again', 1))).toMatchObject({ type: 'transaction' });
    const { changes, reply } = run({ type: 'revoke-lease', lease: 1, request: null });
    expect(reply).toMatchObject({ revoked: true, deleted: LIMITS.changesPerRevision });
    const keys = changes.map(getChangedKey);
    expect(keys).toEqual([...keys].sort());
    expect([machine.size, machine.leases.size]).toEqual([0, 0]);
  });

  it('gets the next free id if a restored lease has the index of its entry', () => {
    const { machine, run } = store();
    run({ type: 'grant-lease', ttlMs: 1_000, request: null });
    run({ type: 'grant-lease', ttlMs: 2_000, request: null });
    const restored = copyOf(machine, 100);
    const grant = encodeKvCommand({ type: 'grant-lease', ttlMs: 3_000, request: null });
    expect(restored.apply(asLogIndex(1), grant).reply).toMatchObject({ lease: 3 });
    expect(restored.apply(asLogIndex(2), grant).reply).toMatchObject({ lease: 4 });
  });

  it('is refused when there are too many', () => {
    const { machine, run } = store();
    for (let i = 0; i < LIMITS.leases; i += 1) {
      run({ type: 'grant-lease', ttlMs: 1_000, request: null });
    }

    expect(run({ type: 'grant-lease', ttlMs: 1_000, request: null }).reply).toMatchObject({
      reason: 'too-many-leases',
    });

    run({ type: 'revoke-lease', lease: 7, request: null });
    expect(run({ type: 'grant-lease', ttlMs: 1_000, request: null }).reply).toMatchObject({
      type: 'lease',
    });

    expect(machine.leases.size).toBe(LIMITS.leases);
  });
});

describe('a compaction', () => {
  it('refuses reads of earlier revisions, and keeps the changes of its own revision for watches', () => {
    const { machine, run } = store();
    for (let i = 1; i <= 9; i += 1) run({ type: 'put', key: 'k', value: String(i), request: null });
    expect(run({ type: 'compact', revision: asRevision(5), request: null }).reply).toEqual({
      type: 'compacted',
      compactedBelow: 5,
      revision: 9,
    });

    expect(machine.getAt('k', asRevision(5))?.value).toBe('5');
    expect(() => machine.getAt('k', asRevision(4))).toThrow(
      expect.objectContaining({
        kind: 'COMPACTED',
        data: expect.objectContaining({ compactedBelow: 5 }),
      }),
    );

    expect(machine.history.changesOf(5)).toHaveLength(1);
    expect(machine.history.changesOf(4)).toEqual([]);
  });

  it('hides many revisions at once, and frees their memory during later writes', () => {
    const { machine, run } = store();
    for (let i = 0; i < 5_000; i += 1) run({ type: 'put', key: 'k', value: 'v', request: null });
    run({ type: 'delete', key: 'k', request: null });
    run({ type: 'compact', revision: asRevision(5_001), request: null });
    expect([machine.compactedBelow, machine.history.countOf(4_999)]).toEqual([5_001, 0]);
    for (let i = 0; i < 5; i += 1) run({ type: 'put', key: 'k', value: 'v', request: null });
    expect(machine.history.units).toBe(2 + 5 * 2 + 4 * 2);
    expect(machine.getAt('k', asRevision(5_002))).toMatchObject({ version: 1 });
  });
});

describe('the steps of a transaction together', () => {
  const puts = (
    count: number,
    from = 0,
    value = '',
    lease: number | null = null,
  ): TransactionOperation[] =>
    Array.from({ length: count }, (_, i) => ({ type: 'put', key: `k${from + i}`, value, lease }));
  const readAll: TransactionOperation = {
    type: 'range',
    query: {
      start: '',
      end: null,
      prefix: null,
      limit: 0,
      reverse: false,
      keysOnly: false,
      countOnly: false,
    },
  };

  /**
   * A store with lease 1. Returns whether a transaction's comparisons held, or why it was refused.
   */
  function open(): (
    success: TransactionOperation[],
    compares?: TransactionKeyComparison[],
  ) => unknown {
    const machine = new KvMachine();
    let index = 0;
    const apply = (each: KvCommand): KvCommandReply =>
      machine.apply(asLogIndex(++index), encodeKvCommand(each), asWallClockTime(0)).reply;
    apply({ type: 'grant-lease', ttlMs: 1_000, request: null });
    return (success, compares = []) => {
      const reply = apply({ type: 'transaction', compares, success, failure: [], request: null });
      return reply.type === 'refused'
        ? reply.reason
        : reply.type === 'transaction' && reply.succeeded;
    };
  }

  it.each([
    ['rows', 100, 0, 10],
    ['bytes', 1, 1_000_000, 4],
  ])('share one budget of %s', (_, keys, bytes, fitting) => {
    const run = open();
    run(puts(keys, 0, 'x'.repeat(bytes)));
    expect([fitting, fitting + 1].map((reads) => run(Array(reads).fill(readAll)))).toEqual([
      true,
      'reads-too-large',
    ]);
  });

  it('attach no more keys to a lease than one revision can delete', () => {
    const run = open();
    for (let from = 0; from < LIMITS.changesPerRevision; from += 100) {
      run(puts(from === 0 ? 99 : 100, from, '', 1));
    }
    expect([2, 1].map((count) => run(puts(count, -2, '', 1)))).toEqual(['too-many-changes', true]);
  });

  it('distinguish the creation of a key from its last change', () => {
    const run = open();
    run(puts(1));
    run(puts(1));
    expect(run([], [{ key: 'k0', target: 'create-revision', result: 'equal', operand: 1 }])).toBe(
      true,
    );
  });
});
