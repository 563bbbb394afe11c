import { expect, it } from 'vitest';
import { ProgressBar } from '../../../src/commands/terminal/progress-bar.ts';

it.each([
  [1, 'records', '1 record '],
  [2, 'records', '2 records '],
  [1, 'keys filled in', '1 key filled in '],
])('counts %i of %s in plain English', (count, noun, expected) => {
  const shown: string[] = [];
  let now = 0;
  const bar = new ProgressBar(
    { write: (text) => shown.push(String(text)) > 0, once: () => {} },
    false,
    () => now,
  );
  now = 60_000;
  bar.update({ done: 0, total: null, count, noun });
  expect(shown.join('')).toContain(expected);
});

it('measures the rate from its first update, and shows none until then', () => {
  const shown: string[] = [];
  let now = 0;
  const bar = new ProgressBar(
    { write: (text) => shown.push(String(text)) > 0, once: () => {} },
    false,
    () => now,
  );

  for (const count of [2_000, 4_000]) {
    now += 5_000;
    bar.update({ done: count, total: null, count, noun: 'records' });
  }

  expect(shown.join('').match(/\d+\/s/g)).toEqual(['400/s']);
});
