/** Limited tokens in virtual time. The client of `inCluster` may write only under `app/`. */
import { expect, it } from 'vitest';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { hasRetry } from '../../../../src/client/call-errors.ts';
import { ClientMachine } from '../../../../src/lab/sim/clients/client-machine.ts';
import { createLimitedToken } from '../../../../src/lab/sim/machine/host.ts';
import { WINDOW } from '../../../../src/protocol/calls/session-numbers.ts';
import type { KeyValue } from '../../../../src/protocol/keys/key-value.ts';
import type { NodeEvent } from '../../../../src/protocol/status/status.ts';
import { inCluster } from '../../../support/in-cluster.ts';

const LIMITED = {
  limitedTokens: [createLimitedToken('client', [{ right: 'write', prefix: 'app/' }])],
};
const SOON = { deadlineMs: 100 };

it.each(['request', 'response'])(
  'lets a client write on after the %s of a write was lost',
  (lost) =>
    inCluster(async ({ kv, cluster, leader }) => {
      const heal =
        lost === 'request'
          ? cluster.network.sever('client', leader.id)
          : cluster.network.sever(leader.id, 'client');

      const writes = [
        kv.put('app/a', 'old', SOON),
        kv.put('app/b', 'old', SOON),
        kv.put('forbidden', 'old', SOON),
      ];

      for (const write of writes) await expect(write).rejects.toMatchObject({ outcome: 'unknown' });
      cluster.network.reset('client', leader.id);
      heal();
      await kv.put('app/a', 'new');
      await Promise.all(
        Array.from({ length: WINDOW + 1 }, (_, at) => kv.delete(`app/absent${at}`)),
      );

      expect((await kv.get('app/a')).kv?.value).toBe('new');
      expect(cluster.referee.model.versionsOf('forbidden')).toEqual([]);
    }, LIMITED),
);

it('deletes no key for a cancellation, and refuses other deletes under its prefix', () =>
  inCluster(async ({ kv, callAt, leader }) => {
    const key = 'cancelled-write/abc';
    await callAt(leader, 'kv.put', { key, value: 'of another application' });
    expect(await kv.delete(key)).toMatchObject({ deleted: false });
    expect(await Promise.all([kv.delete(key), kv.delete(`${key}d`)])).toMatchObject([
      { deleted: false },
      { deleted: false },
    ]);
    await expect(kv.delete(`${key}/d`)).rejects.toMatchObject({ kind: 'FORBIDDEN' });
    await expect(kv.deleteRange({ prefix: key })).rejects.toMatchObject({ kind: 'FORBIDDEN' });
    expect(await callAt(leader, 'kv.get', { key })).toMatchObject({ kv: { version: 1 } });
  }, LIMITED));

it('lets a client write on if it may no longer fetch the result of an unanswered write', () =>
  inCluster(async ({ kv, callAt, cluster, leader }) => {
    const { lease } = (await callAt(leader, 'lease.grant', { ttlMs: 60_000 })) as { lease: number };
    await callAt(leader, 'kv.put', { key: 'app/shared', value: '', lease });
    const heal = cluster.network.sever(leader.id, 'client');
    const error = await kv
      .put('app/a', 'old', { ...SOON, lease })
      .catch((thrown: unknown) => thrown);

    cluster.network.reset('client', leader.id);
    heal();
    await callAt(leader, 'kv.put', { key: 'other', value: '', lease });
    await kv.put('app/a', 'new');
    const retried = hasRetry(error) ? error.retry() : expect.fail('the outcome is known');
    await expect(retried).rejects.toMatchObject({
      kind: 'SESSION_EXPIRED',
      message: expect.stringContaining('may not use lease'),
    });
  }, LIMITED));

it('ends a loop on hasRetry for a forbidden write whose first attempt was not answered', () =>
  inCluster(async ({ kv, cluster, leader }) => {
    const heal = cluster.network.sever(leader.id, 'client');
    const error = await kv.put('forbidden', 'v', SOON).catch((thrown: unknown) => thrown);
    heal();
    const retried = hasRetry(error) ? error.retry() : expect.fail('the outcome is known');
    await expect(retried).rejects.toMatchObject({
      outcome: 'unknown',
      cause: { kind: 'FORBIDDEN' },
    });
    expect(await retried.catch(hasRetry)).toBe(false);
  }, LIMITED));

it('counts the leases of a limited token for the client that was granted them or renews them', () =>
  inCluster(async ({ kv, callAt, cluster, leader }) => {
    const leasesByClient = async () => {
      const { clients } = (await callAt(leader, 'node.clients', {})) as {
        clients: { name: string; leases: number }[];
      };
      return Object.fromEntries(clients.map(({ name, leases }) => [name, leases]));
    };
    const { id } = await kv.grantLease(60_000);
    await kv.grantLease(60_000);
    expect(await leasesByClient()).toMatchObject({ client: 2 });
    await new ClientMachine(cluster, 'heir', createSeededRandom(1)).connect().keepLeasesAlive([id]);
    expect(await leasesByClient()).toMatchObject({ client: 1, heir: 1 });
  }, LIMITED));

it('names only the lost locks that the token may read, once for each connection', () =>
  inCluster(async ({ kv, callAt, leader, pause }) => {
    const events: NodeEvent[] = [];
    const listener = { onEvent: (event: NodeEvent) => events.push(event), onEnd: () => {} };
    await kv.subscribe(leader.id, ['lease'], listener);
    await kv.subscribe(leader.id, ['lease'], listener);
    for (const name of ['app', 'app/jobs', 'apple', 'secret']) {
      const { lease } = (await callAt(leader, 'lease.grant', { ttlMs: 1_000 })) as {
        lease: number;
      };
      await callAt(leader, 'kv.put', { key: `${name}/${lease.toString(16)}`, value: '', lease });
    }

    await pause(3_000);
    const expected = { count: 4, locks: ['app', 'app/jobs'] };
    expect(events).toMatchObject([expected]);

    // A new subscription repeats the event.
    await kv.subscribe(leader.id, ['lease'], listener);
    expect(events).toMatchObject([expected, expected]);
  }, LIMITED));

it('gives a key a time to live, and keeps its deadline in an update, with the right to write it', () =>
  inCluster(async ({ kv }) => {
    await kv.put('app/a', '1', { ttlMs: 60_000 });
    const before = await kv.get('app/a');
    await kv.update('app/a', () => '2');
    expect(before.kv?.lease).toBeDefined();
    expect((await kv.get('app/a')).kv).toMatchObject({ value: '2', lease: before.kv?.lease });
    await expect(kv.put('other', '', { ttlMs: 60_000 })).rejects.toMatchObject({
      kind: 'FORBIDDEN',
    });
  }, LIMITED));

it("cannot read, delete or prolong another application's key by sharing its deadline", () =>
  inCluster(async ({ kv, callAt, leader, pause }) => {
    const readSecret = async () =>
      ((await callAt(leader, 'kv.get', { key: 'secret' })) as { kv: KeyValue | null }).kv;
    await callAt(leader, 'kv.put', { key: 'secret', value: '', ttlMs: 5_000 });
    const secret = await readSecret();
    const lease = secret?.lease ?? expect.fail('the key has no deadline');
    await kv.put('app/a', '', { lease });
    await pause(3_000);

    expect((await kv.leaseTimeToLive(lease, { keys: true })).keys).toEqual(['app/a']);
    expect(await kv.keepLeasesAlive([lease])).toEqual([null]);
    expect(await kv.revokeLease(lease)).toMatchObject({ revoked: false, deleted: 0 });
    await expect(kv.put('secret', '', { lease })).rejects.toMatchObject({ kind: 'FORBIDDEN' });
    await kv.update('app/a', () => '', { ttlMs: 60_000 });
    expect(await readSecret()).toEqual(secret);

    await pause(3_000);
    expect(await readSecret()).toBeNull();
  }, LIMITED));
