import { expect, it, vi } from 'vitest';
import { startStore } from '../../support/start-store.ts';

it('sees the next write of its client, although its first read is slow', async () => {
  const kv = (await startStore()).connect();
  await kv.put('k', 'before');
  vi.spyOn(kv, 'range').mockImplementationOnce((query) => kv.get('k').then(() => kv.range(query)));
  const watch = kv.watch({ key: 'k' });
  for (const value of ['first', 'second', 'third']) await kv.put('k', value);
  expect((await watch[Symbol.asyncIterator]().next()).value.kv.value).toBe('first');
});
