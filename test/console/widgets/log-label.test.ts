import { expect, it } from 'vitest';
import { labelEntry } from '../../../src/console/widgets/log-label.ts';
import { describeBatch } from '../../../src/store/kv/command-description.ts';

const label = (text: string): string => labelEntry({ kind: 'command', text });
const batch = (...puts: readonly (readonly [string, string])[]): string =>
  label(
    describeBatch(
      puts.map(([key, value]) => ({ type: 'put', key, value, request: null })),
      120,
    ),
  );

it("begins a batch with a key and its value, and prefers the user's write", () => {
  expect(batch(['a', '1'], ['b', '2'], ['c', '3'])).toBe('a=1 +2');
  expect(batch(['traffic/1fce/k1', '#418'], ['color', 'red'])).toBe('color=red +1');
  expect(batch(['a', 'x'.repeat(200)], ['b', '2'])).toMatch(/^a="x+.* \+1$/);
});

it.each([
  ['3 writes: put traffic/1fce/k1 "#418" with lease 7, put traffic/1fce/k2 "#419" with lease 7, put traf…', 'k1=#418 +2'],
  ['2 writes: delete a, delete b', 'delete a +1'],
  ['put name "Ann Lee"', 'name="Ann Lee"'],
  ['put photo (900 bytes)', 'photo=(900 bytes)'],
  ['put a=b "c"', 'put a=b "c"'],
])('shortens %s', (text, expected) => expect(label(text)).toBe(expected));
