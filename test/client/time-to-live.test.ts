import { expect, it } from 'vitest';
import { RpcError } from '../../src/base/errors.ts';
import type { KvClient } from '../../src/client/kv-client.ts';
import { inCluster } from '../support/in-cluster.ts';
import { connect, settle } from '../support/one-node-client.ts';

const ttlMs = 5_000;
const listKeys = async (kv: KvClient): Promise<readonly string[]> =>
  (await kv.range({})).kvs.map(({ key }) => key);

it('lets the keys of every kind of write expire, without a lease', () =>
  inCluster(async ({ kv, pause }) => {
    await Promise.all([
      kv.put('put', '', { ttlMs }),
      kv.put('bytes', Uint8Array.of(255), { ttlMs }),
      kv.put('plain', ''),
      kv.cas('cas', null, '', { ttlMs }),
      kv.update('update', () => '', { ttlMs }),
      kv.transaction({ success: [{ put: 'step', value: '', ttlMs }] }),
    ]);
    expect((await kv.listLeases()).count).toBe(0);

    await pause(ttlMs - 500);
    expect(await listKeys(kv)).toHaveLength(6);
    await pause(1_500);
    expect(await listKeys(kv)).toEqual(['plain']);
  }));

it('keeps the deadline in an update without ttlMs, and removes it in a put or a swap', () =>
  inCluster(async ({ kv, pause }) => {
    for (const key of ['cas', 'kept', 'longer', 'put']) await kv.put(key, '', { ttlMs });
    await pause(3_000);
    await kv.update('kept', () => 'new');
    await kv.update('longer', () => 'new', { ttlMs });
    await kv.put('put', 'new');
    await kv.cas('cas', '', 'new');

    await pause(3_000);
    expect(await listKeys(kv)).toEqual(['cas', 'longer', 'put']);
    await pause(3_000);
    expect(await listKeys(kv)).toEqual(['cas', 'put']);
  }));

it('rounds a fractional ttlMs up, in every call that takes one', () =>
  inCluster(async ({ kv }) => {
    const options = { ttlMs: 1_500.25 };
    await kv.put('put', '', options);
    await kv.cas('cas', null, '', options);
    await kv.update('update', () => '', options);
    await kv.transaction({
      success: [
        { put: 'fraction', value: '', ...options },
        { put: 'whole', value: '', ttlMs: 1_501 },
      ],
    });
    const leaseOf = async (key: string) => (await kv.get(key)).kv?.lease ?? expect.fail(key);
    expect(await leaseOf('fraction')).toBe(await leaseOf('whole'));

    expect(await kv.grantLease(options.ttlMs)).toMatchObject({ ttlMs: 1_501 });
    await using lease = await kv.lease(options);
    expect(lease.ttlMs).toBe(1_501);
    await (await kv.lock('job', options)).release();
  }));

it('neither renews nor revokes the id of a deadline', () =>
  inCluster(async ({ kv }) => {
    await kv.put('k', '', { ttlMs });
    const lease = (await kv.get('k')).kv?.lease ?? 0;
    expect(await kv.keepLeasesAlive([lease])).toEqual([null]);
    expect(await kv.revokeLease(lease)).toMatchObject({ revoked: false, deleted: 0 });
    expect(await kv.leaseTimeToLive(lease, { keys: true })).toMatchObject({ keys: ['k'] });
  }));

it('refuses ttlMs together with a lease', () =>
  inCluster(async ({ kv }) => {
    const both = { ttlMs, lease: 1 };
    await expect(kv.put('k', '', both)).rejects.toThrow('exclude each other');
    await expect(kv.update('k', () => '', both)).rejects.toThrow('exclude each other');
  }));

it('reports UPGRADE_NEEDED if a member of release 0.15.0 does not know ttlMs', async () => {
  const refusal = new RpcError('INVALID_PARAMS', { detail: 'params: Unrecognized key: "ttlMs"' });
  const { kv } = connect((serve, params) =>
    'ttlMs' in params ? Promise.reject(refusal) : serve(),
  );
  const [error] = await settle([kv.put('k', '', { ttlMs }).catch((thrown: unknown) => thrown)]);
  expect(error).toMatchObject({ kind: 'UPGRADE_NEEDED', outcome: 'definite' });
});
