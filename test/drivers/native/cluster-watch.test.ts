import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { NO_ANSWER, RpcError } from '../../../src/base/errors.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { ClusterEvent } from '../../../src/cluster/driver.ts';
import { ClusterStatusStore } from '../../../src/cluster/status/status-store.ts';
import { ClusterWatch } from '../../../src/drivers/native/cluster-watch.ts';
import type { MemberStatus, NodeEvent } from '../../../src/protocol/status/status.ts';
import { fakeStatus } from '../../support/fake-status.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');

/** A watch of two nodes whose events are spoken by hand. */
function watchTwo(foreign = new Set<string>(), dir: string | null = null) {
  const speak = new Map<string, (event: NodeEvent) => void>();
  const client: Pick<ClusterClient, 'subscribe'> = {
    subscribe: async (node, _topics, { onEvent }) => {
      if (foreign.has(node)) throw new RpcError('FORBIDDEN', { reason: 'other-cluster' });
      speak.set(node, onEvent);
    },
  };

  const nodes = [n1, n2].map((id) => ({ id, url: `ws://127.0.0.1/${id}` }));
  const statuses = new ClusterStatusStore({ name: 'demo', dir: null, nodes });
  const checks = { observe: () => {}, event: () => {}, lost: () => {} };
  const members = { poll: async () => false, onStatus: async () => false };
  const watch = new ClusterWatch({
    client: client as ClusterClient,
    statuses,
    members,
    dir,
    onPoll: () => {},
    checks,
  });

  watch.start();
  const election = (node: typeof n1, time: number, seq: number): void =>
    speak.get(node)?.({
      topic: 'raft',
      seq,
      node,
      time: asWallClockTime(time),
      event: { type: 'election', term: asTerm(2), preVote: true, reason: 'silence' },
    });

  const status = (node: typeof n1, changes: Partial<MemberStatus>): void =>
    speak.get(node)?.({
      topic: 'status',
      node,
      time: asWallClockTime(1),
      status: fakeStatus(node, changes),
    });

  const losesVote = (node: typeof n1): void =>
    speak.get(node)?.({
      topic: 'raft',
      seq: 1,
      node,
      time: asWallClockTime(2),
      event: { type: 'role', role: 'learner', term: asTerm(2), leader: null, reason: 'silence' },
    });

  return { statuses, watch, election, status, losesVote };
}

describe('watching a cluster', () => {
  it('tells a listener the past first, in the order of time, and then what happens', () => {
    const { watch, election } = watchTwo();
    election(n2, 200, 1);
    election(n1, 100, 1);
    const heard: ClusterEvent[] = [];
    watch.onEvent((event) => heard.push(event));
    election(n1, 300, 2);
    const elections = heard.filter((event) => event.kind === 'election');
    expect(elections.map(({ node, time }) => [node, time])).toEqual([
      ['n1', 100],
      ['n2', 200],
      ['n1', 300],
    ]);

    watch.stop();
  });

  it('takes the cause of a failed connection from its error, whatever that says', () => {
    const { statuses, watch } = watchTwo();
    onTestFinished(() => watch.stop());
    watch.noteFailure(
      n2,
      new RpcError('NO_QUORUM', { detail: 'reworded', failureCause: 'not-listening' }),
    );
    expect(statuses.node(n2)).toMatchObject({ state: 'down', failureCause: 'not-listening' });
    expect(statuses.node(n2)?.unknown).toBeUndefined();

    watch.noteStatus(n2, fakeStatus(n2));
    expect(statuses.node(n2)?.failureCause).toBeUndefined();
  });

  it.each([
    ['a timeout', { detail: 'reworded', ...NO_ANSWER }],
    ['a relay of 0.14.0', { detail: 'cannot reach ws://127.0.0.1/n2: no answer within 1500 ms' }],
  ])('says that a node does not answer after %s', (_, data) => {
    const { statuses, watch } = watchTwo();
    onTestFinished(() => watch.stop());
    watch.noteFailure(n2, new RpcError('NO_QUORUM', data));
    expect(statuses.node(n2)).toMatchObject(NO_ANSWER);
  });

  it('says once that a node has other data, and when it has them no more', () => {
    const { watch, status } = watchTwo();
    const divergence = { index: asLogIndex(7), from: [n1], stopped: true };
    for (const changes of [{}, { divergence }, { divergence }, {}, {}]) status(n2, changes);
    const heard: ClusterEvent[] = [];
    watch.onEvent((event) => heard.push(event));
    expect(
      heard
        .filter(({ kind }) => kind === 'note')
        .map(({ node, severity, text }) => [node, severity, text]),
    ).toEqual([
      ['n2', 'error', expect.stringMatching(/^does not serve: .*refill n2/)],
      ['n2', 'info', 'has the same data as the others again'],
    ]);

    watch.stop();
  });

  it('reports a removed node as removed, and its exit as no failure', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'raftkv-watch-'));
    const { statuses, watch, status, losesVote } = watchTwo(new Set(), dir);
    onTestFinished(async () => {
      watch.stop();
      await rm(dir, { recursive: true, force: true });
    });

    await watch.poll();
    const heard: ClusterEvent[] = [];
    watch.onEvent((event) => heard.push(event));
    statuses.updateNode(n1, { state: 'up', pid: 11 });
    statuses.updateNode(n2, { state: 'up', pid: 12 });
    for (const voters of [[n1, n2], [n1]]) {
      status(n1, { role: 'leader', configuration: { ...fakeStatus(n1).configuration, voters } });
    }

    losesVote(n2);
    // The folder records no process, so both nodes count as stopped.
    await watch.poll();
    expect(heard.map(({ node, severity, text }) => [node, severity, text])).toEqual([
      ['n1', 'info', 'removed n2: voter n1'],
      ['n2', 'info', 'is no longer a member, and can be stopped'],
      ['n1', 'warn', 'stopped (pid 11)'],
      ['n2', 'info', 'stopped after its removal (pid 12)'],
    ]);
  });

  it('reports a replaced cluster only while none of its own nodes answers', async () => {
    const foreign = new Set([n1, n2]);
    const { statuses, watch } = watchTwo(foreign);
    await expect.poll(() => statuses.status.isReplaced).toBe(true);
    foreign.delete(n1);
    await expect.poll(() => statuses.status.isReplaced, { timeout: 10_000 }).toBe(false);
    watch.stop();
  });

  it('remembers no more than a bounded past', () => {
    const { watch, election } = watchTwo();
    for (let i = 1; i <= 5_000; i += 1) election(n1, i, i);
    const heard: ClusterEvent[] = [];
    watch.onEvent((event) => heard.push(event));
    expect(heard.length).toBeLessThanOrEqual(1_024);
    expect(heard.at(-1)?.time).toBe(5_000);
    watch.stop();
  });
});
