import { expect, it } from 'vitest';
import { ProgressBar } from '../../../src/ops/terminal/progress-bar.ts';

it.each([
  [1, 'records', '1 record '],
  [2, 'records', '2 records '],
  [1, 'keys filled in', '1 key filled in '],
])('counts %i of %s in plain English', (count, noun, expected) => {
  const shown: string[] = [];
  let now = 0;
  const bar = new ProgressBar({ write: (text) => shown.push(String(text)) > 0, once: () => {} }, false, () => now);
  now = 60_000;
  bar.update({ done: 0, total: null, count, noun });
  expect(shown.join('')).toContain(expected);
});
