import { expect, it } from 'vitest';
import { VirtualClients } from '../../support/virtual-clients.ts';

it.each(['deadline', 'signal'])('ends by its %s while its function runs, and frees the key', (limit) =>
  VirtualClients.run(async (kv, world) => {
    const stop = new AbortController();
    void world.sleep(1_000).then(() => stop.abort());
    const options = limit === 'deadline' ? { deadlineMs: 1_000 } : { signal: stop.signal };
    const slow = kv.update('k', () => world.sleep(6_000).then(() => 'late'), options);
    const next = kv.update('k', (value) => `after ${value}`);
    expect(await world.failureOf(slow)).toMatchObject({ afterMs: 1_000, error: { outcome: 'definite' } });
    await Promise.all([next, world.sleep(6_000)]);
    expect((await kv.get('k')).kv?.value).toBe('after null');
  }),
);
