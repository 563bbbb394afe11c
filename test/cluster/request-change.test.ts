import { expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { RpcError } from '../../src/base/errors.ts';
import {
  type ChangeRequestOptions,
  requestMembershipChange,
} from '../../src/cluster/request-change.ts';
import { commandResultFromError } from '../../src/commands/failure.ts';
import { fakeClusterStatus } from '../support/fake-picture.ts';

const N3 = asNodeId('n3');
const refused = (reason: string): RpcError => new RpcError('MEMBERSHIP_REFUSED', { reason });

/** Three nodes, of which n1 leads; each answer in turn, null for a change that is done. */
function cluster(...answers: (RpcError | null)[]) {
  const { nodes } = fakeClusterStatus(3, [1, 1, 1], 3);
  const asked: string[] = [];
  const admin = {
    status: async (id: string) => {
      const status = nodes.find((node) => node.id === id)?.status ?? null;
      if (status === null) throw new RpcError('NO_QUORUM');
      return status;
    },
    admin: async (_: string, method: string) => {
      asked.push(method);
      const answer = answers.shift();
      if (answer !== null && answer !== undefined) throw answer;
    },
  } as unknown as ChangeRequestOptions['admin'];

  const requester = { admin, nodes: () => nodes.map(({ id }) => id) };
  const change = (
    method: Parameters<typeof requestMembershipChange>[1],
    id: string,
    timeoutMs = 15_000,
  ) => requestMembershipChange({ ...requester, timeoutMs }, method, { id, force: false });

  return { asked, change, requester };
}

it('takes a refusal for success where the lost answer of an earlier leader explains it', async () => {
  const { asked, change } = cluster(
    new RpcError('UNKNOWN_OUTCOME'),
    refused('change-under-way'),
    refused('unknown-member'),
  );
  await change('cluster.removeMember', N3);
  expect(asked).toHaveLength(3);
  await cluster(new RpcError('NO_QUORUM'), refused('already-member')).change(
    'cluster.addMember',
    'n4',
  );
});

// The bug: a leader that was removed answered as it handed over. It was then stopped, although its
// successor needed its vote.
it('reports a removal only when a leader confirms that it is complete', async () => {
  const { asked, change } = cluster(null, refused('change-under-way'), refused('unknown-member'));
  await change('cluster.removeMember', N3);
  expect(asked).toHaveLength(3);
  const unfinished = Array.from({ length: 100 }, () => refused('change-under-way'));
  await expect(
    cluster(null, ...unfinished).change('cluster.removeMember', N3, 300),
  ).rejects.toMatchObject({
    kind: 'UNKNOWN_OUTCOME',
  });
});

it('passes on the refusal of a change that was made before', async () => {
  await expect(cluster(refused('already-member')).change('cluster.addMember', N3)).rejects.toThrow(
    RpcError,
  );
  await expect(
    cluster(refused('unknown-member')).change('cluster.removeMember', 'n9'),
  ).rejects.toThrow(RpcError);
});

it('does not say that nothing was changed when no leader has answered', async () => {
  const silent = Array.from({ length: 100 }, () => new RpcError('UNKNOWN_OUTCOME'));
  const error = await cluster(...silent)
    .change('cluster.removeMember', N3, 300)
    .catch((thrown) => thrown);
  expect(commandResultFromError(error, true).lines).toEqual([
    '(unknown) No confirmation arrived in time. The change may have been made, or may still be in progress.',
    '  see member ls, and repeat the command',
  ]);
});

it.each([
  [
    'sends nothing more after a definite failure',
    new RpcError('NO_QUORUM'),
    'nothing was changed',
    1,
  ],
  [
    'reports an attempt without an answer as unknown',
    new RpcError('UNKNOWN_OUTCOME'),
    'may have been made',
    1,
  ],
  ['still confirms a removal that the leader has made', null, 'done', 2],
])('after Ctrl-C, it %s', async (_, first, outcome, attempts) => {
  const { asked, requester } = cluster(first, refused('unknown-member'));
  const stop = new AbortController();
  const send = requester.admin.admin;
  const admin: ChangeRequestOptions['admin'] = {
    ...requester.admin,
    admin: (...args) => send(...args).finally(() => stop.abort()),
  };
  const options = { ...requester, admin, signal: stop.signal };
  const result = requestMembershipChange(options, 'cluster.removeMember', { id: N3, force: false });
  expect(await result.then(() => 'done', String)).toContain(outcome);
  expect(asked).toHaveLength(attempts);
});
