import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  asLogIndex,
  asRevision,
  asTerm,
  asWallClockTime,
  type Revision,
} from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { StoreModel } from '../../../src/lab/sim/clients/store-model.ts';
import type { RevisionHistoryLimits } from '../../../src/protocol/keys/history.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../../../src/protocol/keys/key-value.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { DEFAULT_RANGE_LIMITS } from '../../../src/store/kv/range.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../../src/store/kv/snapshot.ts';
import { anyText, byBytes, fewKeys } from './text-arbitraries.ts';

const values = fc.constantFrom('', 'x', 'yyyy', 'z'.repeat(30));
const request = fc.constant(null);
const command: fc.Arbitrary<KvCommand> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('put' as const),
      key: fewKeys,
      value: values,
      request,
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ type: fc.constant('delete' as const), key: fewKeys, request }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('cas' as const),
      key: fewKeys,
      expect: fc.option(values),
      value: values,
      request,
    }),
  },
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
const limits: fc.Arbitrary<RevisionHistoryLimits> = fc.record({
  changes: fc.nat({ max: 70 }),
  units: fc.nat({ max: 1_800 }),
});
const KEYS = ['a', 'ab', 'b', '\uffff', '😀', '😀a'];
const EVERYTHING: RangeQuery = {
  start: '',
  end: null,
  prefix: null,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};

/**
 * One log, applied by the store and by the model; the store may be built anew from a snapshot on
 * the way.
 */
class Pair {
  machine = new KvMachine();
  readonly model = new StoreModel(true);
  #index = 0;

  constructor(limited: RevisionHistoryLimits) {
    this.machine.limitHistory(limited);
  }

  apply(command: KvCommand): void {
    this.#index += 1;
    const index = asLogIndex(this.#index);
    const time = asWallClockTime(this.#index * 10);
    const data = encodeKvCommand(command);
    this.machine.apply(index, data, time);
    this.model.apply({ index, term: asTerm(1), time, kind: 'command', data });
  }

  restart(limited: RevisionHistoryLimits): void {
    using cut = createSnapshotChunkSource(this.machine, 1_000);
    const restore = new SnapshotRestorer();
    for (let chunk = cut.next(); chunk !== null; chunk = cut.next()) restore.add(chunk);
    this.machine = restore.finish(cut.counts);
    this.machine.limitHistory(limited);
  }
}

function logs() {
  const steps = fc.array(
    fc.oneof(
      { weight: 30, arbitrary: command },
      { weight: 1, arbitrary: fc.constant('restart' as const) },
    ),
    {
      maxLength: 160,
    },
  );

  return fc.tuple(steps, limits).map(([todo, limited]) => {
    const pair = new Pair(limited);
    for (const step of todo) {
      if (step === 'restart') pair.restart(limited);
      else pair.apply(step);
    }
    return pair;
  });
}

function naiveRange(
  model: StoreModel,
  { start, end, prefix, reverse, keysOnly, countOnly, limit }: RangeQuery,
  at: Revision,
): RangeResult {
  const found = model
    .allAt(at)
    .filter(
      ({ key }) =>
        byBytes(key, start) >= 0 &&
        (end === null || byBytes(key, end) < 0) &&
        key.startsWith(prefix ?? ''),
    )
    .toSorted((a, b) => (reverse ? byBytes(b.key, a.key) : byBytes(a.key, b.key)))
    .map((kv) => (keysOnly ? { ...kv, value: '' } : kv));

  const kvs = countOnly ? [] : found.slice(0, limit === 0 ? found.length : limit);
  return { kvs, count: found.length, more: !countOnly && kvs.length < found.length, revision: at };
}

const kindOf = (run: () => unknown): unknown => {
  try {
    run();
    return null;
  } catch (error) {
    return error instanceof RpcError ? [error.kind, error.data.compactedBelow] : error;
  }
};

interface Version {
  readonly since: number;
  readonly kv: KeyValue<unknown> | null;
}

/**
 * The versions after `compactedBelow`, and the one that the key had at that revision, if it
 * existed.
 */
function retainedVersions(
  model: StoreModel,
  key: string,
  compactedBelow: number,
): readonly Version[] {
  const all = model.versionsOf(key);
  const oldest = all.findIndex(({ since }) => since <= compactedBelow);
  return oldest < 0 ? all : all.slice(0, all[oldest]?.kv === null ? oldest : oldest + 1);
}

/** Reads all pages of a key's history, and checks each page. */
function readVersions(
  machine: KvMachine,
  key: string,
  limit: number,
  expectedCount: number,
): readonly Version[] {
  const { compactedBelow, newest } = machine.history;
  const listed: Version[] = [];
  let page: ReturnType<typeof machine.keyHistory>;
  do {
    page = machine.keyHistory({
      key,
      limit,
      before: (listed.at(-1)?.since as Revision | undefined) ?? null,
    });
    expect([page.compactedBelow, page.revision]).toEqual([compactedBelow, newest]);
    expect(page.versions.length).toBeLessThanOrEqual(limit === 0 ? expectedCount : limit);
    for (const version of page.versions) {
      listed.push({ since: version.revision, kv: version.type === 'put' ? version.kv : null });
      expect(version.origin === null).toBe(version.revision <= compactedBelow);
      if (version.origin !== null) expect(version.origin.time).toBe(version.origin.index * 10);
    }
  } while (page.more);

  return listed;
}

describe('the history of the store', () => {
  it('matches the log at every retained revision', async () => {
    await fc.assert(
      fc.property(
        logs(),
        fc.array(query, { minLength: 1, maxLength: 4 }),
        ({ machine, model }, queries) => {
          const { compactedBelow, newest } = machine.history;
          for (let at: number = compactedBelow; at <= newest; at += 1) {
            for (const key of KEYS) {
              expect(machine.getAt(key, asRevision(at))).toEqual(model.at(key, at));
            }
            for (const each of queries) {
              expect(machine.rangeAt(each, asRevision(at))).toEqual(
                naiveRange(model, each, asRevision(at)),
              );
            }
          }
        },
      ),
      { numRuns: 400 },
    );
  });

  it('lists the versions and deletions of each key, back to the oldest retained revision', async () => {
    await fc.assert(
      fc.property(logs(), fc.nat({ max: 4 }), ({ machine, model }, limit) => {
        for (const key of KEYS) {
          const known = retainedVersions(model, key, machine.history.compactedBelow);
          expect(readVersions(machine, key, limit, known.length)).toEqual(known);
        }
      }),
      { numRuns: 300 },
    );
  });

  it('has one change for each revision, with the version that it replaced', async () => {
    await fc.assert(
      fc.property(logs(), ({ machine: { history }, model }) => {
        expect(history.changesOf(history.compactedBelow)).toEqual([]);
        expect(history.changesOf(history.newest + 1)).toEqual([]);
        for (let at = history.compactedBelow + 1; at <= history.newest; at += 1) {
          const [change, ...others] = history.changesOf(at);
          expect(others).toEqual([]);
          const key = change?.type === 'put' ? change.kv.key : (change?.key ?? '');
          expect(change?.revision).toBe(at);
          expect(change?.type === 'put' ? change.kv : null).toEqual(model.at(key, at));
          expect(change?.previous).toEqual(model.at(key, at - 1));
        }
      }),
      { numRuns: 200 },
    );
  });

  it('is equal for equal logs and limits, and stays within the limits', async () => {
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 80 }), limits, (todo, limited) => {
        const one = new Pair(limited);
        const other = new Pair(limited);
        for (const each of todo) one.apply(each);
        for (const each of todo) other.apply(each);
        const { compactedBelow, newest, units } = one.machine.history;
        expect(other.machine.history.compactedBelow).toBe(compactedBelow);
        expect(newest - compactedBelow).toBeLessThanOrEqual(Math.max(1, limited.changes));
        expect(units).toBeLessThanOrEqual(limited.units);
        let kept = 0;
        for (let at = compactedBelow + 1; at <= newest; at += 1) {
          const [change] = one.machine.history.changesOf(at);
          for (const kv of [change?.previous, change?.type === 'put' ? change.kv : null]) {
            if (kv !== null && kv !== undefined) kept += kv.key.length + kv.value.length;
          }
        }

        expect(units).toBe(kept);
      }),
    );
  });
});

it.each([
  { valueBytes: 1, writes: 50_010, kept: 50_000 },
  // Each change counts its key and value twice, as the old and the new version.
  { valueBytes: 4_095, writes: 3_000, kept: (16 * 2 ** 20) / (2 * 4_096) },
])(
  'keeps $kept changes by default, with values of $valueBytes bytes',
  ({ valueBytes, writes, kept }) => {
    const machine = new KvMachine();
    const data = encodeKvCommand({
      type: 'put',
      key: 'k',
      value: 'v'.repeat(valueBytes),
      request: null,
    });
    for (let index = 1; index <= writes; index += 1) machine.apply(asLogIndex(index), data);
    expect(machine.history.newest - machine.history.compactedBelow).toBe(kept);
  },
);

describe('a revision that cannot be read', () => {
  const pair = new Pair({ changes: 3, units: 1_000 });
  for (let i = 0; i < 10; i += 1) {
    pair.apply({ type: 'put', key: 'k', value: String(i), request: null });
  }
  const { machine } = pair;

  it('is refused with the oldest readable revision', () => {
    expect(kindOf(() => machine.getAt('k', asRevision(6)))).toEqual(['COMPACTED', 7]);
    expect(kindOf(() => machine.rangeAt(EVERYTHING, asRevision(6)))).toEqual(['COMPACTED', 7]);
    expect(machine.getAt('k', asRevision(7))?.value).toBe('6');
  });

  it('is refused if it is in the future', () => {
    expect(kindOf(() => machine.getAt('k', asRevision(11)))).toEqual(['INVALID_PARAMS', undefined]);
    expect(kindOf(() => machine.rangeAt(EVERYTHING, asRevision(11)))).toEqual([
      'INVALID_PARAMS',
      undefined,
    ]);
    expect(machine.getAt('k', asRevision(10))?.value).toBe('9');
  });
});

describe('a page of versions', () => {
  it('is limited in bytes, and has at least one version', () => {
    const pair = new Pair({ changes: 100, units: 1e9 });
    for (let i = 0; i < 5; i += 1) {
      pair.apply({ type: 'put', key: 'k', value: '\0'.repeat(100), request: null });
    }

    const few = pair.machine.keyHistory(
      { key: 'k', limit: 0, before: null },
      { rows: 10, bytes: 1_300 },
    );

    expect([few.versions.length, few.more]).toEqual([2, true]);
    const one = pair.machine.keyHistory(
      { key: 'k', limit: 0, before: null },
      { rows: 10, bytes: 10 },
    );

    expect([one.versions.length, one.more]).toEqual([1, true]);
    const rows = pair.machine.rangeAt(EVERYTHING, asRevision(3), {
      ...DEFAULT_RANGE_LIMITS,
      bytes: 10,
    });

    expect([rows.kvs.length, rows.more]).toEqual([1, false]);
  });

  it('names the session that wrote a version', () => {
    const pair = new Pair({ changes: 100, units: 1e9 });
    pair.apply({ type: 'open-session' });
    pair.apply({
      type: 'put',
      key: 'k',
      value: '1',
      request: { session: 1, sequence: 1, acknowledged: 0 },
    });

    pair.apply({ type: 'delete', key: 'k', request: null });
    const { versions } = pair.machine.keyHistory({ key: 'k', limit: 0, before: null });
    expect(versions.map(({ type, origin }) => [type, origin?.session, origin?.index])).toEqual([
      ['delete', null, 3],
      ['put', 1, 2],
    ]);
  });
});
