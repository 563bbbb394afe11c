import { describe, expect, it } from 'vitest';
import { VirtualClients } from '../../support/virtual-clients.ts';

describe('lead()', () => {
  it('campaigns again when a call of its work fails in an outage that the lease survives', () =>
    VirtualClients.run(async (kv, world) => {
      let runs = 0;
      const result = await kv.election('job').lead('a', async ({ fence }) => {
        runs += 1;
        if (runs === 1) void world.sleep(6_000).then(world.cut());
        return (await kv.transaction({ compare: [fence], success: [{ put: 'k', value: '' }] }))
          .succeeded;
      });
      expect([result, runs]).toEqual([true, 2]);
    }));

  it('keeps the leadership during end() until its work has saved its state and returned', () =>
    VirtualClients.run(async (kv, world) => {
      const started = Promise.withResolvers<void>();
      const led = kv.election('job').lead('a', async ({ signal }) => {
        started.resolve();
        await world.sleep(60_000, signal);
        await world.sleep(2_000);
        await kv.put('state', 'saved');
      });

      const failure = world.failureOf(led);
      await started.promise;
      const other = world.connect();
      const seen = other
        .election('job')
        .lead('b', async () => (await other.get('state')).kv?.value);

      await kv.end();
      expect(await seen).toBe('saved');
      expect((await failure).error).toMatchObject({ data: { reason: 'client-closed' } });
    }));

  it('does not hold up end() for ever if its work waits for that', () =>
    VirtualClients.run(async (kv, world) => {
      const ended = Promise.withResolvers<unknown>();
      await world.failureOf(
        kv.election('job').lead('a', async () => ended.resolve(await world.failureOf(kv.end()))),
      );
      expect(await ended.promise).toMatchObject({
        afterMs: 5_000,
        error: { message: expect.stringContaining('lead()') },
      });
    }));
});

it('ends an observer whose async callback rejects', () =>
  VirtualClients.run(async (kv) => {
    const observer = kv
      .election('job')
      .observe({ onStart: () => Promise.reject(new Error('a bug')) });
    await observer.next();
    await expect(observer.next()).rejects.toThrow('a bug');
  }));
