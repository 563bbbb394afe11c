import { expect, it, vi } from 'vitest';
import { asMillis } from '../../../src/base/brand.ts';
import { lookup } from '../../../src/protocol/connection/real-lookup.ts';
import { shareLookups } from '../../../src/protocol/connection/shared-lookup.ts';

it.each([
  [0, 0, 2],
  [5_000, 1_000, 1],
  [5_000, 3_000, 2],
])(
  'after an answer that took %d ms and a pause of %d ms, three calls have needed %d lookups',
  async (tookMs, pauseMs, count) => {
    let now = 0;
    const resolve = vi.fn(async () => {
      now += tookMs;
    });
    const shared = shareLookups({ now: () => asMillis(now) }, resolve);
    await Promise.all([shared('a'), shared('a')]);
    now += pauseMs;
    await shared('a');
    expect(resolve).toHaveBeenCalledTimes(count);
  },
);

it.each([
  [['a'], ['a', 'a']],
  [
    ['a', 'b'],
    ['a', 'b'],
  ],
])('repeats an unanswered lookup once, and only if it delays no other name: %j', (names, asked) => {
  let now = 0;
  const resolve = vi.fn((_host: string) => new Promise(() => {}));
  const shared = shareLookups({ now: () => asMillis(now) }, resolve);
  for (; now < 5_000; now += 500) {
    if (now === 1_000) expect(resolve).toHaveBeenCalledTimes(names.length);
    for (const name of names) void shared(name);
  }
  expect(resolve.mock.calls.flat()).toEqual(asked);
});

it('asks again after a lookup has timed out', async () => {
  let now = 0;
  const shared = shareLookups({ now: () => asMillis(now) }, async () => {
    now += 10_000;
    if (now === 10_000) throw new Error('EAI_AGAIN');
    return 'found';
  });
  await expect(shared('a')).rejects.toThrow('EAI_AGAIN');
  expect(await shared('a')).toBe('found');
});

it('gives each caller of a shared lookup the form that it has asked for', async () => {
  const ask = (all: boolean): Promise<unknown> =>
    new Promise((resolve) => lookup('127.0.0.1', { all }, (...result) => resolve(result)));
  expect(await Promise.all([ask(true), ask(false)])).toEqual([
    [null, [{ address: '127.0.0.1', family: 4 }]],
    [null, '127.0.0.1', 4],
  ]);
});
