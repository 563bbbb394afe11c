import { once } from 'node:events';
import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { spyOnInnerCalls } from '../../support/inner-calls.ts';
import { startStore } from '../../support/start-store.ts';
import { VirtualClients } from '../../support/virtual-clients.ts';

it('shows no part of a revision that arrives in several notifications', async () => {
  const kv = (await startStore()).connect();
  for (let part = 0; part < 6; part += 1) {
    await kv.transaction({
      success: Array.from({ length: 128 }, (_, at) => ({ put: `a/${part}/${at}`, value: '' })),
    });
  }

  const sizes: number[] = [];
  using mirror = await kv.mirror('a/', {
    onChange: (changes, { size }) => sizes.push(changes.length, size),
  });

  expect(mirror.size).toBe(768);
  const { revision } = await kv.deleteRange({ prefix: 'a/' });
  await expect.poll(() => mirror.revision).toBe(revision);
  expect(sizes).toEqual([768, 0]);
});

it('reports the differences after a compaction', async () => {
  const kv = (await startStore()).connect();
  for (const key of ['a/kept', 'a/changed', 'a/deleted']) await kv.put(key, 'old');
  const compacted = Promise.withResolvers<never>();
  spyOnInnerCalls('watch').mockReturnValueOnce({
    [Symbol.asyncIterator]: () => ({ next: () => compacted.promise }),
    [Symbol.asyncDispose]: async () => {},
  });

  const changed = Promise.withResolvers<unknown>();
  using mirror = await kv.mirror('a/', { onChange: changed.resolve });
  await kv.transaction({ success: [{ put: 'a/changed', value: 'new' }, { delete: 'a/deleted' }] });
  compacted.reject(new RpcError('COMPACTED'));
  expect(await changed.promise).toMatchObject([
    { type: 'put', key: 'a/changed', previous: { value: 'old' } },
    { type: 'delete', key: 'a/deleted' },
  ]);

  await kv.put('a/later', '');
  await expect
    .poll(() => [...mirror].map(({ key }) => key))
    .toEqual(['a/changed', 'a/kept', 'a/later']);
});

it.each(['reload', 'next watch'])('reports trouble when its %s is compacted too', async (step) => {
  const kv = (await startStore()).connect();
  const compacted = Promise.withResolvers<never>();
  const failingWatch = {
    [Symbol.asyncIterator]: () => ({ next: () => compacted.promise }),
    [Symbol.asyncDispose]: async () => {},
  };
  const watch = spyOnInnerCalls('watch').mockReturnValueOnce(failingWatch);
  const troubles: Error[] = [];
  const changed = Promise.withResolvers<unknown>();
  using mirror = await kv.mirror('a/', {
    onChange: changed.resolve,
    onTrouble: (error) => troubles.push(error),
  });
  await kv.put('a/1', 'new');

  const error = new RpcError('COMPACTED');
  if (step === 'reload') {
    const range = spyOnInnerCalls('range');
    for (let attempt = 0; attempt < 4; attempt += 1) range.mockRejectedValueOnce(error);
  } else {
    watch.mockReturnValueOnce(failingWatch);
  }
  compacted.reject(error);

  await changed.promise;
  await expect.poll(() => troubles).toEqual([error]);
  expect(mirror.get('a/1')?.value).toBe('new');
});

it('cannot be read once an error has ended it, even if it is closed afterwards', async () => {
  const kv = (await startStore()).connect();
  const mirror = await kv.mirror('', { onChange: () => expect.fail('a bug') });
  await Promise.all([once(mirror.signal, 'abort'), kv.put('a', '')]);
  mirror.close();

  for (const read of [() => mirror.get('a'), () => mirror.size, () => [...mirror]]) {
    expect(read).toThrow(
      expect.objectContaining({
        message: expect.stringMatching(/Open another one.*a bug/),
        cause: mirror.signal.reason,
      }),
    );
  }
});

it.each(['mirror', 'client'] as const)('can be read after its %s is closed', async (closed) => {
  const client = (await startStore()).connect();
  await client.put('a', 'kept');
  const mirror = await client.mirror('');
  const ended = once(mirror.signal, 'abort');
  ({ client, mirror })[closed].close();
  await ended;

  expect(mirror.get('a')?.value).toBe('kept');
});

it('can be read during an outage', () =>
  VirtualClients.run(async (kv, world) => {
    await kv.put('a', 'kept');
    const troubles: Error[] = [];
    using mirror = await kv.mirror('', { onTrouble: (error) => troubles.push(error) });
    world.cut();
    await world.sleep(40_000);

    expect(troubles).not.toEqual([]);
    expect(mirror.get('a')?.value).toBe('kept');
  }));

it.each(['onChange', 'onTrouble'])('ends when an async %s rejects', (name) =>
  VirtualClients.run(async (kv, world) => {
    const mirror = await kv.mirror('', { [name]: () => Promise.reject(new Error('a bug')) });
    await kv.put('a', '');
    await world.sleep(100);
    world.cut();
    await world.sleep(40_000, mirror.signal);
    expect(mirror.signal.reason).toMatchObject({ message: 'a bug' });
  }),
);

it('cannot be read once a timeout has ended it, but can after any other abort', async () => {
  const kv = (await startStore()).connect();
  await kv.put('a', 'kept');
  const timeout = new AbortController();
  const stop = new AbortController();
  const timedOut = await kv.mirror('', { signal: AbortSignal.any([timeout.signal]) });
  const stopped = await kv.mirror('', { signal: stop.signal });
  timeout.abort(new DOMException('Time is up', 'TimeoutError'));
  stop.abort(new Error('shutting down'));

  expect(() => timedOut.get('a')).toThrow(/has ended.*Time is up/);
  expect(timedOut.signal.reason).toBe(timeout.signal.reason);
  expect(stopped.get('a')?.value).toBe('kept');
});
