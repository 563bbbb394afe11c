import { expect, it } from 'vitest';
import { asRevision } from '../../../src/base/brand.ts';
import { parseKeySearch } from '../../../src/commands/keys/key-search.ts';

const revision = asRevision(1);
const kv = {
  key: 'users/42/mail',
  value: 'Ann@example.org (x)',
  createRevision: revision,
  modRevision: revision,
  version: 1,
};

it.each([
  ['users/', { name: [0, 6], value: null }],
  ['ann@ 42', { name: [6, 8], value: [0, 4] }],
  ['(x)', { name: null, value: [16, 19] }],
  ['users/?2*mail', { name: [9, 13], value: null }],
  ['users/*/ma', null],
  ['sers/*', null],
  ['ann !example', null],
  ['a.n', null],
])('matches %s', (text, why) => {
  expect(parseKeySearch(text).match(kv)).toEqual(why);
});

it('reads only the prefix of a pattern', () => {
  expect(parseKeySearch('ann !a/* users/?2*').prefix).toBe('users/');
});
