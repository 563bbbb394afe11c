import { afterEach, describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asRevision, asTerm } from '../../../../src/base/brand.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import { expectStoreReplyType } from '../../../../src/store/net/api/replicated-calls.ts';
import { FakeNode } from '../../../support/fake-node.ts';

const nodes: FakeNode[] = [];

async function start(id = 'n1'): Promise<FakeNode> {
  const node = await FakeNode.start({ id });
  nodes.push(node);
  return node;
}

function grant({ service }: FakeNode, keys: Iterable<string> = []): number {
  const { lease } = expectStoreReplyType(
    service.apply({ type: 'grant-lease', ttlMs: 9_000, request: null }).reply,
    'lease',
  );

  for (const key of keys) {
    service.apply({
      type: 'transaction',
      compares: [],
      success: [{ type: 'put', key, value: '', lease }],
      failure: [],
      request: null,
    });
  }

  return lease;
}

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

describe('the methods of leases', () => {
  it('grant and revoke', async () => {
    const node = await start();
    const client = await node.client();
    const at = { index: asLogIndex(5), term: asTerm(1) };
    node.service.intercept = async () => ({ reply: { type: 'lease', lease: 5, ttlMs: 2_000 }, at });
    expect(await client.request('lease.grant', { ttlMs: 2_000, session: 3, sequence: 1 })).toEqual({
      lease: 5,
      ttlMs: 2_000,
    });

    const revoked = {
      type: 'revoked',
      revoked: true,
      deleted: 2,
      revision: asRevision(8),
    } as const;

    node.service.intercept = async () => ({ reply: revoked, at });
    expect(await client.request('lease.revoke', { lease: 5 })).toEqual({
      revoked: true,
      deleted: 2,
      revision: 8,
    });

    expect(node.service.proposed).toEqual([
      { type: 'grant-lease', ttlMs: 2_000, request: { session: 3, sequence: 1, acknowledged: 0 } },
      { type: 'revoke-lease', lease: 5, request: null },
    ]);
  });

  it('are answered by the leader, whichever node is asked', async () => {
    const leader = await start('n1');
    const follower = await start('n2');
    follower.service.known = { id: asNodeId('n1'), url: leader.url };
    const lease = grant(leader, ['b', 'a']);
    leader.service.leaseAgeMs = 5_000;
    const client = await follower.client();
    expect(await client.request('lease.keepAlive', { leases: [7, lease] })).toEqual({
      leases: [
        { lease: 7, ttlMs: null },
        { lease, ttlMs: 9_000 },
      ],
    });

    const row = { lease, ttlMs: 9_000, remainingMs: 4_000, keyCount: 2 };
    expect(await client.request('lease.timeToLive', { lease })).toEqual(row);
    expect(await client.request('lease.timeToLive', { lease, keys: true })).toEqual({
      ...row,
      keys: ['a', 'b'],
    });

    await expect(client.request('lease.timeToLive', { lease: 6 })).rejects.toMatchObject({
      kind: 'LEASE_NOT_FOUND',
    });

    const here = client.request('lease.keepAlive', { leases: [lease], forward: false });
    await expect(here).rejects.toMatchObject({ kind: 'NOT_LEADER', data: { leader: 'n1' } });
  });

  it('list leases in pages, and as many keys as fit', async () => {
    const node = await start();
    const first = grant(node, ['a']);
    const second = grant(node);
    const third = grant(node);
    const client = await node.client();
    expect(await client.request('lease.list', { limit: 2 })).toMatchObject({
      leases: [{ lease: first }, { lease: second }],
      more: true,
      count: 3,
    });

    expect(await client.request('lease.list', { after: second })).toMatchObject({
      leases: [{ lease: third }],
      more: false,
    });

    const lease = grant(
      node,
      Array.from({ length: LIMITS.changesPerRevision }, (_, i) =>
        `${i}`.padStart(LIMITS.keyBytes, '0'),
      ),
    );

    const { keyCount, keys } = (await client.request('lease.timeToLive', {
      lease,
      keys: true,
    })) as {
      readonly keyCount: number;
      readonly keys: readonly string[];
    };

    expect([keyCount, keys.length]).toEqual([
      LIMITS.changesPerRevision,
      Math.floor(LIMITS.rangeBytes / LIMITS.keyBytes),
    ]);
  });

  it.each([
    ['lease.grant', { ttlMs: LIMITS.minLeaseTtlMs - 1 }],
    ['lease.grant', { ttlMs: LIMITS.maxLeaseTtlMs + 1 }],
    ['lease.grant', {}],
    ['lease.keepAlive', { leases: [] }],
    ['lease.keepAlive', { leases: Array(LIMITS.leasesPerCall + 1).fill(1) }],
    ['lease.revoke', { lease: 0 }],
    ['lease.timeToLive', { lease: 'x' }],
  ])('refuse %s %j', async (method, params) => {
    await expect((await (await start()).client()).request(method, params)).rejects.toMatchObject({
      kind: 'INVALID_PARAMS',
    });
  });
});
