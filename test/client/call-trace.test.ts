import { tracingChannel } from 'node:diagnostics_channel';
import { inspect } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { hasRetry } from '../../src/client/call-errors.ts';
import { VirtualClients } from '../support/virtual-clients.ts';

/** Returns the messages of the calls that have ended. */
function subscribe(): object[] {
  const ended: object[] = [];
  const ignore = () => {};
  const channel = tracingChannel('raftkv-tui:call');
  const subscribers = {
    start: ignore,
    end: ignore,
    asyncStart: ignore,
    error: ignore,
    asyncEnd: (call: object) => void ended.push(call),
  };
  channel.subscribe(subscribers);
  onTestFinished(() => void channel.unsubscribe(subscribers));
  return ended;
}

it('publishes the method, the attempts and the outcome, but no key and no value', () => {
  const ended = subscribe();
  return VirtualClients.run(async (kv) => {
    await kv.put('secret-key', 'secret-value');
    expect((await kv.get('secret-key')).kv?.value).toBe('secret-value');
    await expect(kv.put('k', 'secret', { lease: 99 })).rejects.toThrow();

    expect(ended).toMatchObject([
      { method: 'kv.put', attempts: 1, outcome: 'ok' },
      { method: 'kv.get', attempts: 1, outcome: 'ok' },
      { method: 'kv.put', attempts: 1, outcome: 'definite', error: { kind: 'LEASE_NOT_FOUND' } },
    ]);
    expect(inspect(ended, { depth: null, showHidden: true })).not.toContain('secret');
  });
});

it('publishes the retry of an unknown outcome as a call of its own', () =>
  VirtualClients.run(async (kv, world) => {
    await kv.put('k', 'first');
    const ended = subscribe();
    const heal = world.cut();
    const { error } = await world.failureOf(kv.put('k', 'second'));
    heal();
    if (hasRetry(error)) await error.retry();

    expect(ended).toMatchObject([
      { method: 'kv.put', outcome: 'unknown' },
      { method: 'kv.put', attempts: 1, outcome: 'ok' },
    ]);
  }));
