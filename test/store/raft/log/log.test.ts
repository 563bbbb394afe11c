import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { InvariantViolation } from '../../../../src/base/assert.ts';
import { asLogIndex, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import type { LogEntry } from '../../../../src/protocol/raft/log-entry.ts';
import { RaftLog } from '../../../../src/store/raft/log/log.ts';
import { PackedEntries } from '../../../../src/store/raft/log/packed-entries.ts';
import { PackedRow } from '../../../../src/store/raft/log/packed-row.ts';
import { anyCodePoint } from '../../../support/code-points.ts';

const entriesOf = (terms: readonly number[], data = ''): LogEntry[] =>
  terms.map((at, place) => ({
    index: asLogIndex(place + 1),
    term: asTerm(at),
    time: asWallClockTime(0),
    kind: 'command',
    data,
  }));
const risingTerms = fc
  .array(fc.integer({ min: 1, max: 9 }), { maxLength: 30 })
  .map((terms) => terms.sort((a, b) => a - b));

describe('log', () => {
  it('starts before its first entry, which every log holds', () => {
    const log = new RaftLog([]);
    expect(log.last).toEqual({ index: 0, term: 0 });
    expect(log.holds({ index: asLogIndex(0), term: asTerm(0) })).toBe(true);
    expect(log.termAt(asLogIndex(1))).toBe(null);
  });

  it('refuses a recovered log with a gap or a falling term', () => {
    const [first, second] = entriesOf([2, 1]);
    if (first === undefined || second === undefined) throw new Error('two entries');
    expect(() => new RaftLog([first, second])).toThrow(InvariantViolation);
    expect(() => new RaftLog([{ ...second, index: asLogIndex(2) }])).toThrow(InvariantViolation);
  });

  it('finds the last position whose term is not above a given one', async () => {
    await fc.assert(
      fc.property(risingTerms, fc.nat(35), fc.nat(10), (terms, index, maxTerm) => {
        let expected = Math.min(index, terms.length);
        while (expected > 0 && (terms[expected - 1] ?? 0) > maxTerm) expected -= 1;
        const found = new RaftLog(entriesOf(terms)).lastUpTo(asLogIndex(index), asTerm(maxTerm));
        expect(found).toEqual({ index: expected, term: terms[expected - 1] ?? 0 });
      }),
    );
  });

  it('two logs that agree up to some place find it in few rounds, never below it (Raft §5.3)', async () => {
    await fc.assert(
      fc.property(risingTerms, risingTerms, (ours, theirs) => {
        const leader = new RaftLog(entriesOf(ours));
        const follower = new RaftLog(entriesOf(theirs));
        let agreed = 0;
        while (agreed < Math.min(ours.length, theirs.length) && ours[agreed] === theirs[agreed]) {
          agreed += 1;
        }

        let previous = leader.last;
        let rounds = 0;
        while (!follower.holds(previous)) {
          const hint = follower.lastUpTo(previous.index, previous.term);
          const next = leader.lastUpTo(hint.index, hint.term);
          expect(next.index).toBeLessThan(previous.index);
          expect(next.index).toBeGreaterThanOrEqual(agreed);
          previous = next;
          rounds += 1;
        }

        expect(rounds).toBeLessThanOrEqual(new Set([...ours, ...theirs]).size + 1);
      }),
    );
  });

  it('is more up to date by its last term first, by length second (Raft §5.4.1)', () => {
    const log = new RaftLog(entriesOf([1, 1, 3]));
    const isCovered = (index: number, at: number) =>
      log.isCovered({ index: asLogIndex(index), term: asTerm(at) });
    expect([isCovered(1, 4), isCovered(3, 3), isCovered(4, 3)]).toEqual([true, true, true]);
    expect([isCovered(9, 2), isCovered(2, 3)]).toEqual([false, false]);
  });

  it('cuts batches by number and by bytes, but never to nothing', () => {
    const log = new RaftLog(entriesOf([1, 1, 1, 1], 'x'.repeat(10)));
    const sizes = (count: number, bytes: number) =>
      log.batch(asLogIndex(2), count, bytes).entries.map(({ index }) => index);
    expect(sizes(2, 100)).toEqual([2, 3]);
    expect(sizes(9, 20)).toEqual([2, 3]);
    expect(sizes(9, 1)).toEqual([2]);
    expect(sizes(9, 100)).toEqual([2, 3, 4]);
  });
});

/** Texts of all kinds: half characters, and some that fill a page or more. */
const texts = fc.oneof(
  { weight: 10, arbitrary: fc.string({ unit: anyCodePoint }) },
  { weight: 1, arbitrary: fc.string().map((text) => `${text}\ud800`) },
  {
    weight: 1,
    arbitrary: fc.integer({ min: 0, max: 150_000 }).map((length) => 'é'.repeat(length)),
  },
);
const kinds = fc.constantFrom('noop', 'command', 'config');
const contents = fc.record({ data: texts, kind: kinds, time: fc.maxSafeNat(), more: fc.nat(2) });

describe('packed entries', () => {
  it('come out as they were put in, whatever went before and behind them', async () => {
    const actions = fc.oneof(
      { weight: 6, arbitrary: contents },
      { weight: 1, arbitrary: fc.record({ drop: fc.nat(20) }) },
      { weight: 1, arbitrary: fc.record({ cut: fc.nat(20) }) },
    );

    await fc.assert(
      fc.property(fc.array(actions, { maxLength: 60 }), (all) => {
        const packed = new PackedEntries();
        let model: LogEntry[] = [];
        for (const action of all) {
          if ('drop' in action) {
            packed.drop(action.drop);
            model = model.slice(action.drop);
          } else if ('cut' in action) {
            packed.cut(action.cut);
            model = model.slice(0, action.cut);
          } else {
            const { data, kind, time, more } = action;
            const last = model.at(-1)?.term ?? 2 ** 40;
            const entry: LogEntry = {
              index: asLogIndex(7),
              term: asTerm(last + more),
              time: asWallClockTime(time),
              kind,
              data,
            };
            packed.push(entry);
            model.push(entry);
          }
          expect(packed.length).toBe(model.length);
          for (const [place, entry] of model.entries()) {
            expect(packed.get(place, asLogIndex(7))).toEqual(entry);
            expect([packed.termAt(place), packed.unitsAt(place)]).toEqual([
              entry.term,
              entry.data.length,
            ]);
          }
        }
      }),
      { numRuns: 30 },
    );
  });

  it('are the same when their texts come as bytes', async () => {
    await fc.assert(
      fc.property(fc.array(contents, { maxLength: 8 }), fc.nat(9), (all, gap) => {
        const asText = new PackedEntries();
        const asBytes = new PackedEntries();
        for (const { data: text, kind, time, more } of all) {
          const data = text.toWellFormed();
          const head = { term: asTerm(more), time: asWallClockTime(time), kind };
          const bytes = Buffer.concat([
            Buffer.alloc(gap, 0xff),
            Buffer.from(data),
            Buffer.alloc(gap, 0xff),
          ]);
          const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
          asText.push({ ...head, data });
          asBytes.pushBytes(head, { bytes, view }, gap, bytes.length - gap);
        }

        expect(asBytes.bytes).toBe(asText.bytes);
        for (const place of all.keys()) {
          expect(asBytes.get(place, asLogIndex(1))).toEqual(asText.get(place, asLogIndex(1)));
          expect([asBytes.unitsAt(place), asBytes.kindAt(place)]).toEqual([
            asText.unitsAt(place),
            all[place]?.kind,
          ]);
        }
      }),
      { numRuns: 100 },
    );
  });

  it('take no more memory than the most that there were at a time', () => {
    const packed = new PackedEntries();
    const [entry] = entriesOf([1], 'x'.repeat(1_000));
    if (entry === undefined) throw new Error('an entry');

    const fill = (): void => {
      for (let count = 0; count < 2_000; count += 1) packed.push(entry);
    };

    fill();
    const most = packed.bytes;
    for (let round = 0; round < 5; round += 1) {
      packed.drop(2_000);
      fill();
    }

    expect(packed.bytes).toBeLessThanOrEqual(most + 512 * 1_024);
  });
});

describe('a log that begins packed', () => {
  const packedFrom = (entries: readonly LogEntry[], before = 0): PackedRow => {
    const packed = new PackedEntries();
    for (const entry of entries) packed.push(entry);
    return new PackedRow(packed, asLogIndex(before));
  };

  it('answers like one that does not', async () => {
    await fc.assert(
      fc.property(risingTerms, fc.nat(30), (terms, at) => {
        const entries = entriesOf(terms, 'text');
        const packed = new RaftLog(packedFrom(entries));
        const plain = new RaftLog(entries);
        const index = asLogIndex(at);
        expect([packed.last.term, packed.lastIndex, packed.entry(index)]).toEqual([
          plain.last.term,
          plain.lastIndex,
          plain.entry(index),
        ]);

        const next = entriesOf([...terms, 9], 'more').slice(terms.length);
        for (const log of [packed, plain]) for (const entry of next) log.append(entry);
        expect(packed.slice(index, 40)).toEqual(plain.slice(index, 40));
      }),
    );
  });

  it('refuses a gap, and terms that fall', () => {
    const offset = { index: asLogIndex(4), term: asTerm(3) };
    expect(() => new RaftLog(packedFrom(entriesOf([3, 3]), 5), offset)).toThrow(InvariantViolation);
    expect(() => new RaftLog(packedFrom(entriesOf([2]), 4), offset)).toThrow(InvariantViolation);
    expect(() => new RaftLog(packedFrom(entriesOf([3, 5, 4]), 4), offset)).toThrow(
      InvariantViolation,
    );
    expect(new RaftLog(packedFrom(entriesOf([3, 5]), 4), offset).last).toMatchObject({
      index: 6,
      term: 5,
    });
  });

  it('is left without its first entries', () => {
    const row = packedFrom(entriesOf([1, 1, 2, 3]));
    const { entries, offset } = row.without(2);
    expect([offset, Array.from(entries, ({ index, term: at }) => [index, at])]).toEqual([
      { index: 2, term: 1 },
      [
        [3, 2],
        [4, 3],
      ],
    ]);
  });

  it('names its configurations', () => {
    const entries = entriesOf([1, 1, 1]).map((entry, place) =>
      place === 1 ? { ...entry, kind: 'config' as const } : entry,
    );
    expect(Array.from(packedFrom(entries).configurations(), ({ index }) => index)).toEqual([2]);
  });
});

type LogStep =
  | { readonly append: number; readonly data: string }
  | { readonly pack: number; readonly loose: number }
  | { readonly truncate: number }
  | { readonly compact: number }
  | { readonly restore: number };

/** Both logs take the step, except that `plain` is never packed. */
function applyToBoth(step: LogStep, packed: RaftLog, plain: RaftLog): void {
  const { last, offset } = plain;
  if ('append' in step) {
    const at = {
      index: asLogIndex(last.index + 1),
      term: asTerm(last.term + step.append),
      time: asWallClockTime(last.index),
    };
    for (const log of [packed, plain]) log.append({ ...at, kind: 'command', data: step.data });
  } else if ('pack' in step) {
    packed.pack(asLogIndex(Math.min(last.index, step.pack)), step.loose);
  } else if ('truncate' in step) {
    const place = asLogIndex(offset.index + 1 + step.truncate);
    expect(packed.truncate(place)).toEqual(plain.truncate(place));
  } else if ('compact' in step) {
    for (const log of [packed, plain]) log.compact(asLogIndex(offset.index + step.compact));
  } else {
    for (const log of [packed, plain]) {
      log.restore(
        { index: asLogIndex(last.index + step.restore), term: last.term },
        asWallClockTime(9),
      );
    }
  }
}

describe('a log that is packed on the way', () => {
  it('answers like one that is not', async () => {
    const steps = fc.oneof(
      {
        weight: 6,
        arbitrary: fc.record({ append: fc.nat(1), data: fc.string({ maxLength: 20 }) }),
      },
      { weight: 3, arbitrary: fc.record({ pack: fc.nat(40), loose: fc.nat(6) }) },
      { weight: 1, arbitrary: fc.record({ truncate: fc.nat(40) }) },
      { weight: 1, arbitrary: fc.record({ compact: fc.nat(40) }) },
      { weight: 1, arbitrary: fc.record({ restore: fc.nat(3) }) },
    );

    await fc.assert(
      fc.property(
        fc.array(steps, { maxLength: 80 }),
        fc.nat(40),
        fc.nat(12),
        fc.nat(60),
        (all, from, count, bytes) => {
          const packed = new RaftLog([]);
          const plain = new RaftLog([]);
          for (const step of all) {
            const { offset } = plain;
            applyToBoth(step, packed, plain);
            const seen = (log: RaftLog): unknown => [
              [log.offset, log.last, log.lastIndex, log.lastTime, log.bytesAfter(asLogIndex(from))],
              log.slice(asLogIndex(from), count),
              [
                log.slice(asLogIndex(1), 100),
                log
                  .slice(asLogIndex(1), 100)
                  .map(({ index }) => [log.termAt(index), log.unitsAt(index)]),
              ],
              from > offset.index ? log.batch(asLogIndex(from), count, bytes) : null,
              [
                log.lastUpTo(asLogIndex(from), asTerm(count)),
                log.termAt(asLogIndex(from)),
                log.entry(asLogIndex(from)),
              ],
            ];
            expect(seen(packed)).toEqual(seen(plain));
          }
        },
      ),
    );
  });
});

it('keeps the packed entries after a second compaction', () => {
  const entries = entriesOf([1, 2, 3, 4, 5, 6]);
  const log = new RaftLog(entries);
  log.pack(asLogIndex(6), 0);
  for (const upTo of [1, 3]) log.compact(asLogIndex(upTo));
  expect([log.entry(asLogIndex(4)), log.lastIndex]).toEqual([entries[3], 6]);
});

it.each([false, true])('counts the writes of its entries (packed: %s)', (isPacked) => {
  const entries = [1, 5, 1, 3, 1].map((writes, at) => ({
    index: asLogIndex(at + 1),
    term: asTerm(1),
    time: asWallClockTime(0),
    kind: 'command' as const,
    data: 'w'.repeat(writes),
  }));
  const log = new RaftLog(entries.slice(0, 2), undefined, undefined, ({ length }) => length);
  for (const entry of entries.slice(2)) log.append(entry);
  if (isPacked) log.pack(asLogIndex(5), 0);
  expect([log.writesAfter(0), log.writesAfter(2), log.writesAfter(1, 2)]).toEqual([11, 5, 5]);

  log.compact(asLogIndex(2));
  expect(log.writesAfter(2, 7)).toBe(7);
  log.truncate(asLogIndex(4));
  expect(log.writesAfter(2, 7)).toBe(5);
});
