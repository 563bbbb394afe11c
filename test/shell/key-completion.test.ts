import { expect, it } from 'vitest';
import { completedWord } from '../../src/shell/completion.ts';
import { completeKey } from '../../src/shell/key-completion.ts';
import { FakeKv } from '../support/fake-kv.ts';

const kv = new FakeKv();
for (let i = 100; i < 600; i += 1) {
  for (const start of ['app/cache/', 'flat-a']) kv.set(`${start}${i}`, '');
}
for (const key of ['app/users/1', 'flat-b', 'x😀', 'x😁']) kv.set(key, '');

it.each([
  ['ap', 'app/'],
  ['app/', null],
  ['app/u', 'app/users/'],
  ['app/users/', 'app/users/1 '],
  ['fl', 'flat-'],
  ['x', null],
])('completes %s to %s', async (typed, word) => {
  expect(
    completedWord({ from: 0, to: typed.length, candidates: await completeKey(kv, typed) }, typed),
  ).toBe(word);
});

it('offers the folder after a large one', async () => {
  expect((await completeKey(kv, 'app/')).map(({ text }) => text)).toEqual([
    'app/cache/',
    'app/users/',
  ]);
});
