import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { dispatch } from '../../../src/client/call.ts';
import type { KvClient } from '../../../src/client/kv-client.ts';
import { readHeldLocksAndElections } from '../../../src/commands/keys/read-locks.ts';
import { startStore } from '../../support/start-store.ts';

const withoutClaimCall = (kv: KvClient): KvClient =>
  kv.wrap((call) =>
    dispatch({ 'lease.claims': () => Promise.reject(new RpcError('METHOD_NOT_FOUND')) }, call),
  );

it('lists every lock, however many leases and claims come before it', async () => {
  const kv = (await startStore()).connect();
  const leases = await Promise.all(Array.from({ length: 60 }, () => kv.grantLease(600_000)));
  await Promise.all(leases.map((lease, at) => kv.put(`services/web/host-${at}`, 'up', { lease })));

  // These claims of one lease take several pages, which must not end within a transaction.
  const shared = await kv.grantLease(600_000);
  const names = Array.from({ length: 1_200 }, (_, at) => `jobs/${String(at).padStart(4, '0')}`);
  for (let at = 0; at < names.length; at += 120) {
    const puts = names.slice(at, at + 120).map((name) => `${name}/${shared.id.toString(16)}`);
    await kv.transaction({ success: puts.map((put) => ({ put, value: 'worker', lease: shared })) });
  }

  // The claim of an older lease waits.
  await using held = await kv.lock('report', { owner: 'first' });
  const waiting = `report/${shared.id.toString(16)}`;
  await kv.put(waiting, 'second', { lease: shared });

  const locks = await readHeldLocksAndElections(kv);
  expect(locks.map(({ name }) => name)).toEqual([...names, 'report']);
  expect(locks.at(-1)?.claims.map(({ key }) => key)).toEqual([held.key, waiting]);
  expect(await readHeldLocksAndElections(withoutClaimCall(kv))).toEqual(locks);
});

it('fails if it cannot read a lease', async () => {
  const kv = (await startStore()).connect();
  await using _held = await kv.lock('report');
  const failing = withoutClaimCall(kv).wrap((call) =>
    dispatch({ 'lease.timeToLive': () => Promise.reject(new RpcError('NO_QUORUM')) }, call),
  );
  await expect(readHeldLocksAndElections(failing)).rejects.toMatchObject({ kind: 'NO_QUORUM' });
});
