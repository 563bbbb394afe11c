import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { asLogIndex, asTerm } from '../../../../src/base/brand.ts';
import type { LogEntry } from '../../../../src/protocol/raft/log-entry.ts';
import {
  areInConflict,
  type CommittedLog,
  cutAfter,
  extend,
  MAX_SPANS,
} from '../../../../src/store/net/peers/lineage.ts';
import { LineageKeeper } from '../../../../src/store/net/peers/lineage-keeper.ts';

/** A committed log with these terms, whose entries were written at `time`. */
const logOf = (terms: readonly number[], compacted = 0, time = 0): CommittedLog => ({
  compactedIndex: asLogIndex(compacted),
  commitIndex: asLogIndex(terms.length),
  termAt: (index) => (index < compacted ? null : asTerm(terms[index - 1] ?? 0)),
  entries: (index) =>
    index > compacted
      ? [{ index, time, data: '' } as LogEntry]
      : expect.fail('the entry is compacted'),
});

it.each([
  ['a prefix', logOf([1, 1, 2]), false],
  ['a continuation', logOf([1, 1, 2, 2, 2, 5]), false],
  ['a term that began earlier', logOf([1, 1, 2, 3]), true],
  ['a term that lasted longer', logOf([1, 1, 1]), true],
  ['the same terms, written at another time', logOf([1, 1, 2, 2], 0, 7), true],
])('compares a history with %s', (_, log, isConflict) => {
  const own = extend([], logOf([1, 1, 2, 2]));
  const other = extend([], log);
  expect([areInConflict(own, other), areInConflict(other, own)]).toEqual([isConflict, isConflict]);
});

it('inherits the names of a snapshot from the leader, but nothing that it has not committed', () => {
  const keeper = new LineageKeeper([], () => {});
  const installed = logOf([1, 1, 2, 2], 4);
  keeper.follow(installed);
  keeper.inherit(extend([], logOf([1, 1, 2, 2, 2, 3])), installed);
  expect(keeper.current).toEqual(extend([], logOf([1, 1, 2, 2])));
});

it('stays bounded and true to its history, whatever is compacted, skipped or lost in a crash', async () => {
  const step = fc.constantFrom('write', 'write', 'elect', 'elect', 'follow', 'compact', 'crash');
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
      const terms = [1];
      let compacted = 0;
      let keeper = new LineageKeeper([], () => {});
      for (const does of steps) {
        if (does === 'write' || does === 'elect') {
          terms.push((terms.at(-1) ?? 0) + Number(does === 'elect'));
        }
        if (does === 'compact') compacted = terms.length;
        if (does === 'crash') {
          keeper = new LineageKeeper(cutAfter(keeper.current, terms.length - 3), () => {});
        }
        if (does !== 'follow') continue;
        keeper.follow(logOf(terms, compacted));
        expect(areInConflict(keeper.current, extend([], logOf(terms)))).toBe(false);
        expect(keeper.current.length).toBeLessThanOrEqual(MAX_SPANS);
      }
    }),
  );
});
