import { expect, it } from 'vitest';
import { resolveKeyRange } from '../../../src/protocol/keys/key-range.ts';

it('folds a prefix into the bounds', () => {
  expect(resolveKeyRange({ prefix: 'a' })).toEqual({ start: 'a', end: 'b' });
  expect(resolveKeyRange({ prefix: 'a', start: 'ab' })).toEqual({ start: 'ab', end: 'b' });
  expect(resolveKeyRange({ prefix: 'a', end: 'aa' })).toEqual({ start: 'a', end: 'aa' });
  expect(resolveKeyRange({})).toEqual({ start: '', end: null });
});
