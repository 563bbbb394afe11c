import { expect, it } from 'vitest';
import { runVitest } from './support/run-vitest.ts';

// The bug: a suite whose `beforeAll` failed was counted as no failure, and continuous integration
// goes by the count.
it('counts and names failed tests and failed hooks', () => {
  const source = `
    it('passes', () => {});
    it('fails', () => { throw new Error('wrong\\n  value'); });
    describe('a suite', () => { beforeAll(() => { throw new Error('no cluster'); }); it('never runs', () => {}); });`;
  expect(runVitest({ a: source })).toEqual([
    'FAILED a.test.js: no cluster',
    'FAILED a.test.js > fails: wrong value',
    '1 passed, 2 failed',
  ]);
});

it('names the tests and suites that lack a program, and no other skipped test', () => {
  const source = `
    import { needs } from '${import.meta.dirname}/support/programs.ts';
    const { PATH } = process.env;
    process.env.PATH = '/nowhere';
    const [model, etcd] = [needs('spin', 'cc'), needs('etcd')];
    process.env.PATH = PATH;
    describe('a model', () => { it.runIf(true)('holds', model, () => {}); it('passes', needs(), () => {}); });
    describe('etcd', etcd, () => { it('starts', () => {}); it('stops', () => {}); });
    it.skip('is slow', () => {});`;

  expect(runVitest({ a: source })).toEqual([
    'SKIPPED without spin, cc: a.test.js > a model > holds',
    'SKIPPED without etcd: a.test.js > etcd',
    expect.stringContaining('.ci/install-programs'),
    '1 passed, 0 failed',
  ]);
});

it('names the tests that lack root or its rights, and advises no installation for them', () => {
  const source = `
    import { needsRoot } from '${import.meta.dirname}/support/programs.ts';
    process.getuid = () => 1000;
    it('changes an owner', needsRoot(), () => {});
    it('is allowed to this user', needsRoot([], true), () => {});
    process.getuid = () => 0;
    it('runs as root', needsRoot(), () => {});
    describe('hosts', needsRoot([], false), () => { it('start', () => {}); });`;

  expect(runVitest({ a: source })).toEqual([
    'SKIPPED without root: a.test.js > changes an owner',
    'SKIPPED without the right to create namespaces: a.test.js > hosts',
    '2 passed, 0 failed',
  ]);
});
