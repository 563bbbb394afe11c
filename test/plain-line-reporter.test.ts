import { expect, it } from 'vitest';
import { runVitest } from './support/run-vitest.ts';

// The bug: a suite whose `beforeAll` failed was counted as no failure, and continuous integration goes by the count.
it('counts and names failed tests and failed hooks', () => {
  const source = `
    it('passes', () => {});
    it('fails', () => { throw new Error('wrong value'); });
    describe('a suite', () => { beforeAll(() => { throw new Error('no cluster'); }); it('never runs', () => {}); });`;
  expect(runVitest({ a: source })).toEqual([
    'FAILED a.test.js: no cluster',
    'FAILED a.test.js > fails: wrong value',
    '1 passed, 2 failed',
  ]);
});
