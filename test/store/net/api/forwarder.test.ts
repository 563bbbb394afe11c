import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { realClock } from '../../../../src/base/clock.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import { Forwarder } from '../../../../src/store/net/api/forwarder.ts';
import { FakeNode } from '../../../support/fake-node.ts';

it('limits the wait for a connection, which later calls share, however long the deadline of the first call is', async () => {
  const timeouts: (number | undefined)[] = [];
  const forwarder = new Forwarder(
    {
      self: asNodeId('n1'),
      token: 'client',
      peerToken: 'peer',
      tls: null,
      fate: () => ({ delaysMs: [0] }),
      currentLeader: () => null,
      log: () => {},
    },
    {
      clock: realClock,
      dial: ({ timeoutMs }) => {
        timeouts.push(timeoutMs);
        return Promise.reject(new RpcError('NO_QUORUM'));
      },
    },
  );

  const call = forwarder.call({ id: asNodeId('n2'), url: 'ws://n2' }, 'kv.put', {}, 60_000);
  await expect(call).rejects.toMatchObject({ outcome: 'definite' });
  expect(timeouts).toEqual([LIMITS.handshakeMs]);
});

describe('while the leader has not answered 4 MiB of forwarded writes', () => {
  const LARGE = 'x'.repeat(900_000);
  const FIRST = ['1', '2', '3', '4', '5'];

  async function block() {
    const [leader, follower] = await Promise.all([
      FakeNode.start({ id: 'n1' }),
      FakeNode.start({ id: 'n2' }),
    ]);

    onTestFinished(async () => void (await Promise.all([follower.stop(), leader.stop()])));
    const { service } = leader;
    follower.service.known = service.known;
    const arrived = Promise.withResolvers<void>();
    const released = Promise.withResolvers<void>();
    service.intercept = async () => {
      if (service.proposed.length === FIRST.length) {
        service.intercept = null;
        arrived.resolve();
      }
      await released.promise;
      throw new RpcError('STORAGE_FULL');
    };

    const [bulk, other] = await Promise.all([follower.client(), follower.client()]);
    for (const key of FIRST) {
      bulk.request('kv.put', { key, value: LARGE, deadlineMs: 60_000 }).catch(() => {});
    }

    await arrived.promise;
    return {
      bulk,
      other,
      release: released.resolve,
      keys: () => service.proposed.map((command) => 'key' in command && command.key),
    };
  }

  it('reads and small writes pass the next one, but each connection keeps its order', async () => {
    const { bulk, keys, other, release } = await block();
    const waiting = [
      bulk.request('kv.put', { key: 'large', value: LARGE, deadlineMs: 60_000 }),
      bulk.request('kv.put', { key: 'small', value: '', deadlineMs: 60_000 }),
      bulk.request('kv.batch', {
        writes: [{ method: 'kv.delete', params: { key: 'batch' } }],
        deadlineMs: 60_000,
      }),
    ];

    await bulk.request('kv.get', { key: 'first' });
    await other.request('kv.put', { key: 'other', value: '' });
    release();
    await Promise.all(waiting);
    expect(keys()).toEqual([...FIRST, 'other', 'large', 'small', 'batch']);
  });

  it('the next one is refused before its deadline, and is never sent', async () => {
    const { bulk, keys, release } = await block();
    const refused = bulk.request('kv.put', { key: 'large', value: LARGE, deadlineMs: 150 });
    await expect(refused).rejects.toMatchObject({ kind: 'OVERLOADED', outcome: 'definite' });
    await bulk.request('kv.put', { key: 'small', value: '' });
    release();
    await bulk.request('kv.put', { key: 'last', value: LARGE });
    expect(keys()).toEqual([...FIRST, 'small', 'last']);
  });
});
