import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import type { EtcdCaller } from '../../../src/drivers/etcd/caller.ts';
import { compareMembers } from '../../../src/drivers/etcd/compare-members.ts';

interface Member {
  readonly revision?: () => number;
  readonly hash?: (revision: number) => number;
  readonly compacted?: () => number;
}

function compare(members: Readonly<Record<string, Member>>, ...silent: string[]) {
  const call = async (
    method: string,
    request: { revision?: number },
    { node }: { node: string },
  ): Promise<object> => {
    const {
      revision = () => 9,
      hash = (at: number) => at,
      compacted = () => -1,
    } = members[node] ?? {};

    const header = { revision: revision() };
    if (method === 'Range') return { header };

    const compact_revision = compacted();
    if (request.revision !== 0 && (request.revision ?? 0) <= compact_revision) {
      throw new RpcError('COMPACTED');
    }

    return { header, hash: hash(request.revision || header.revision), compact_revision };
  };

  return compareMembers(
    { call } as unknown as EtcdCaller,
    Object.keys(members).map(asNodeId),
    new Map(silent.map((id) => [asNodeId(id), 'it is down'])),
    new AbortController().signal,
  );
}

const groupsOf = async (members: Readonly<Record<string, Member>>) =>
  (await compare(members)).groups.map(({ nodes }) => nodes.join(''));

it('finds a member with other values, and one that lacks revisions', async () => {
  expect(await groupsOf({ a: { hash: () => 1 }, b: {}, c: {} })).toEqual(['bc', 'a']);
  expect(await groupsOf({ a: {}, b: {}, c: { revision: () => 8 } })).toEqual(['ab', 'c']);
});

it('takes neither writes nor a compaction for a difference', async () => {
  let newest = 0;
  const busy = { revision: () => ++newest };
  expect(await groupsOf({ a: busy, b: busy, c: busy })).toEqual(['abc']);
  const compacted = { compacted: () => 9 };
  expect(await groupsOf({ a: compacted, b: compacted })).toEqual(['ab']);
  let calls = 0;
  const late = {
    compacted: () => (++calls > 1 ? 5 : 3),
    hash: (at: number) => (calls > 1 ? at : 0),
  };
  expect(await groupsOf({ a: { compacted: () => 5 }, b: late })).toEqual(['ab']);
});

it('says which members it could not compare', async () => {
  const denied = (): never => {
    throw new RpcError('FORBIDDEN', { reason: 'etcd-permission' });
  };

  const three = await compare({ a: {}, b: { hash: denied }, c: {} });
  expect(three.skipped).toEqual([{ node: 'b', reason: expect.stringMatching(/root/) }]);
  for (const [silent, skipped] of [
    ['c', 'c'],
    ['bc', 'bca'],
  ] as const) {
    expect(
      (await compare({ a: {}, b: {}, c: {} }, ...silent)).skipped.map(({ node }) => node),
    ).toEqual([...skipped]);
  }

  const uneven = await compare({ a: { compacted: () => 1 }, b: { compacted: () => 2 } });
  expect([uneven.groups, uneven.skipped.length]).toEqual([[], 2]);
});
