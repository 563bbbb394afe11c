import { diffArrays } from 'diff';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { PagedText } from '../../../src/base/text/paged-text.ts';
import { diffTexts, foldUnchanged, MAX_CHANGED_LINES } from '../../../src/base/text/text-diff.ts';

const diffOf = (before: readonly string[], after: readonly string[]): PagedText =>
  diffTexts({ lines: before, wrapping: 'value' }, { lines: after, wrapping: 'value' });

const numbered = (prefix: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`);

it('leads from one text to the other', async () => {
  const anyLines = fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 12 });
  await fc.assert(
    fc.property(anyLines, anyLines, (before, after) => {
      const { lines, marks } = diffOf(before, after);
      expect(lines.filter((_, i) => marks?.[i] !== '+')).toEqual(before);
      expect(lines.filter((_, i) => marks?.[i] !== '-')).toEqual(after);
    }),
  );
});

it('marks only what has changed, and any number of lines that were added in one place', () => {
  expect(diffOf(['a', 'b', 'c'], ['a', 'x', 'c']).marks?.join('')).toBe(' -+ ');
  expect(diffOf(['a', 'z'], ['a', ...numbered('b', 2_000), 'z']).marks?.join('')).toBe(
    ` ${'+'.repeat(2_000)} `,
  );
});

it('shows the plain new text if the two are unrelated, and says so', () => {
  const diff = diffOf(numbered('a', 600), numbered('b', 600));
  expect(diff.marks).toBeUndefined();
  expect(diff).toMatchObject({
    lines: numbered('b', 600),
    notes: [expect.stringContaining('too many to mark')],
  });
});

it('marks the changes exactly if they are few enough, also among lines that repeat', () => {
  const lines = fc.array(fc.constantFrom('on', 'off', 'auto'), { minLength: 830, maxLength: 930 });
  const property = fc.property(fc.noBias(lines), fc.noBias(lines), (before, after) => {
    const isFew = diffArrays(before, after, { maxEditLength: MAX_CHANGED_LINES }) !== undefined;
    const { marks } = diffTexts(
      { wrapping: 'value', lines: before },
      { wrapping: 'value', lines: after },
    );
    expect(marks !== undefined).toBe(isFew);
  });
  fc.assert(property, { numRuns: 25 });

  for (const added of [MAX_CHANGED_LINES - 1, MAX_CHANGED_LINES]) {
    const after = ['kept', ...Array.from({ length: added }, () => 'new')];
    const { marks } = diffTexts(
      { wrapping: 'value', lines: ['old', 'kept'] },
      { wrapping: 'value', lines: after },
    );
    expect(marks !== undefined).toBe(added < MAX_CHANGED_LINES);
  }
});

it('finds the first change within a long line, without splitting a character', () => {
  const around = (middle: string): string[] => ['x'.repeat(5_000) + middle + 'y'.repeat(5_000)];
  expect(diffOf(around('😀'), around('😁')).changes).toEqual([
    { line: 1, offset: 5_000, end: 5_002 },
  ]);
});

it('folds the lines that are more than three away from a change, unless that saves no room', () => {
  const before = numbered('a', 30);
  const folded = foldUnchanged(diffOf(before, before.with(5, 'x').with(13, 'y')));
  expect(folded.marks?.join('')).toBe('@   -+       -+   @');
  expect([folded.lines[0], folded.lines.at(-1)]).toEqual([
    '2 unchanged lines',
    '13 unchanged lines',
  ]);
  expect(folded.changes?.map(({ line }) => line)).toEqual([4, 13]);
  expect(folded.unfoldedLines?.slice(0, 3)).toEqual([0, 2, 3]);
});
