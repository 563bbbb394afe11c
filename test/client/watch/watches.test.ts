import { expect, it } from 'vitest';
import { spyOnInnerCalls } from '../../support/inner-calls.ts';
import { startStore } from '../../support/start-store.ts';

it('sees the next write of its client, although its first read is slow', async () => {
  const kv = (await startStore()).connect();
  await kv.put('k', 'before');
  spyOnInnerCalls('range').mockImplementationOnce((query) =>
    kv.get('k').then(() => kv.range(query)),
  );
  const watch = kv.watch({ key: 'k' });
  for (const value of ['first', 'second', 'third']) await kv.put('k', value);
  expect((await watch[Symbol.asyncIterator]().next()).value.kv.value).toBe('first');
});

it('gives each watch its own event, although they share a notification', async () => {
  const kv = (await startStore()).connect();
  await kv.put('k', 'old');
  const started = [Promise.withResolvers<unknown>(), Promise.withResolvers<unknown>()];
  const watches = started.map(({ resolve }) =>
    kv.watch({ key: 'k', previous: true }, { onStart: resolve }),
  );

  await Promise.all(started.map(({ promise }) => promise));
  await kv.put('k', 'new');
  const [first, second] = await Promise.all(
    watches.map(async (watch) => (await watch[Symbol.asyncIterator]().next()).value),
  );

  first.kv.value = first.previous.value = 'changed by the reader';
  expect([second.previous.value, second.kv.value]).toEqual(['old', 'new']);
});
