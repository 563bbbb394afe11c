import { expect, it } from 'vitest';
import { encodeBatch, splitBatch } from '../../../src/store/kv/batch-text.ts';

it('keeps the stored form of a batch', () => {
  const commands = ['p 2 1 0 1 a😀 3 ', 'd 2 2 0 b'];
  expect(encodeBatch(commands)).toBe('b 16 p 2 1 0 1 a😀 3 9 d 2 2 0 b');
  expect(splitBatch(encodeBatch(commands))).toEqual(commands);
});

it.each(['d 2 2 0 b', 'b ', 'b 10 d 2 2 0 b', 'b 9 d 2 2 0 bx', 'b 1 o', 'b 13 b 9 d 2 2 0 b'])(
  'does not split "%s"',
  (text) => {
    expect(splitBatch(text)).toEqual([text]);
  },
);
