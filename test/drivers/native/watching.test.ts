import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { asNodeId, asTerm } from '../../../src/base/brand.ts';
import type { ActiveFault, ObservedNode } from '../../../src/cluster/driver.ts';
import { EventFormatter } from '../../../src/cluster/status/event-formatter.ts';
import { ClusterStatusStore } from '../../../src/cluster/status/status-store.ts';
import type { RaftEvent } from '../../../src/protocol/raft/status.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const n3 = asNodeId('n3');

function status(role: MemberStatus['role'], inTerm: number): MemberStatus {
  return { role, term: asTerm(inTerm), links: [] } as unknown as MemberStatus;
}

function keeperOf(): ClusterStatusStore {
  const nodes = [n1, n2, n3].map((id) => ({ id, url: `ws://127.0.0.1/${id}` }));
  return new ClusterStatusStore({ name: 'demo', dir: null, nodes });
}

describe('the picture', () => {
  it('is told of once per turn, and stays the same object while nothing changes', async () => {
    const keeper = keeperOf();
    let told = 0;
    const stop = keeper.onChange(() => {
      told += 1;
    });

    keeper.updateNode(n1, { state: 'up', pid: 1 });
    keeper.updateNode(n2, { state: 'up', pid: 2 });
    await turn();
    expect(told).toBe(1);
    const before = keeper.status;
    keeper.updateNode(n1, { state: 'up', pid: 1 });
    keeper.updateFaults([]);
    await turn();
    expect([told, keeper.status === before]).toEqual([1, true]);
    keeper.updateNode(n2, { state: 'paused' });
    expect(keeper.status.nodes[0]).toBe(before.nodes[0]);
    stop();
    await turn();
    expect(told).toBe(1);
  });

  it('names the leader of the newest term that is up', () => {
    const keeper = keeperOf();
    const up: Partial<ObservedNode> = { state: 'up' };
    keeper.updateNode(n1, { ...up, status: status('leader', 3) });
    expect(keeper.status).toMatchObject({ leader: 'n1', term: 3 });
    keeper.updateNode(n2, { ...up, status: status('leader', 4) });
    expect(keeper.status).toMatchObject({ leader: 'n2', term: 4 });
    keeper.updateNode(n2, { state: 'paused' });
    keeper.updateNode(n1, { state: 'down', pid: null });
    expect(keeper.status).toMatchObject({ leader: null, term: 4 });
  });

  it('does not take what a process said for what the next one is', () => {
    const keeper = keeperOf();
    keeper.updateNode(n1, { state: 'up', pid: 1, status: status('leader', 3), seenAt: 5 });
    keeper.updateProcess(n1, { state: 'down', pid: null }, false);
    expect(keeper.node(n1)).toMatchObject({ state: 'down', status: { role: 'leader' }, seenAt: 5 });
    keeper.updateProcess(n1, { state: 'up', pid: 2 }, false);
    expect(keeper.node(n1)).toMatchObject({ state: 'up', pid: 2, status: null, seenAt: null });
    expect(keeper.status.leader).toBeNull();
    keeper.updateNode(n1, { status: status('follower', 3), seenAt: 9 });
    keeper.updateProcess(n1, { state: 'up', pid: 3 }, true);
    expect(keeper.node(n1)).toMatchObject({ pid: 3, status: { role: 'follower' }, seenAt: 9 });
  });

  it('notices when a node leaves a fault that stays', () => {
    const keeper = keeperOf();
    const fault: ActiveFault = {
      id: 1,
      kind: 'kill',
      command: 'kill n1,n2',
      label: 'kill n1,n2',
      nodes: [n1, n2],
      since: 0,
      until: null,
      owner: 'cli',
      action: { type: 'kill', nodes: [n1, n2], forMs: null },
    };

    keeper.updateFaults([fault]);
    keeper.updateFaults([{ ...fault, nodes: [n2], command: 'kill n2' }]);
    expect(keeper.status.faults[0]?.command).toBe('kill n2');
  });
});

describe('events in words', () => {
  const election = (inTerm: number, preVote: boolean): RaftEvent => ({
    type: 'election',
    term: asTerm(inTerm),
    preVote,
    reason: 'no heartbeat',
  });
  const vote = (from: RaftEvent & { type: 'vote-received' }): RaftEvent => from;

  it('tell how an election was won', () => {
    const words = new EventFormatter();
    words.describe(n1, 1_000, election(8, false), 3);
    words.describe(
      n1,
      1_100,
      vote({
        type: 'vote-received',
        from: n2,
        term: asTerm(8),
        preVote: false,
        granted: true,
        refusal: null,
      }),
      3,
    );

    const won = words.describe(
      n1,
      1_163,
      { type: 'role', role: 'leader', term: asTerm(8), leader: n1, reason: '' },
      3,
    );

    expect(won).toEqual({
      kind: 'role',
      severity: 'info',
      text: 'won term 8 with 2 of 3 votes in 163 ms',
    });
  });

  it('tell why a vote was refused', () => {
    const refused = vote({
      type: 'vote-received',
      from: n2,
      term: asTerm(9),
      preVote: true,
      granted: false,
      refusal: 'leader-is-alive',
    });

    expect(new EventFormatter().describe(n1, 0, refused, 3)?.text).toBe(
      'pre-vote for term 9: refused by n2 (leader is alive)',
    );

    const repairing = { ...refused, refusal: 'repairing' } as const;
    expect(new EventFormatter().describe(n1, 0, repairing, 3)?.text).toContain(
      'pre-vote for term 9: refused by n2 (it is repairing its log)',
    );

    const begun = { type: 'repair', since: asTerm(9), state: 'begun' } as const;
    expect(new EventFormatter().describe(n1, 0, begun, 3)).toMatchObject({
      kind: 'log',
      severity: 'warn',
    });
  });

  it('warn when a leader steps down, and only then', () => {
    const words = new EventFormatter();
    words.describe(
      n1,
      0,
      { type: 'role', role: 'leader', term: asTerm(2), leader: n1, reason: '' },
      3,
    );

    const follow: RaftEvent = {
      type: 'role',
      role: 'follower',
      term: asTerm(3),
      leader: n2,
      reason: 'newer term',
    };

    expect(words.describe(n1, 0, follow, 3)).toMatchObject({
      severity: 'warn',
      text: 'steps down and follows n2 in term 3 (newer term)',
    });

    expect(words.describe(n1, 0, follow, 3)).toMatchObject({ severity: 'info' });
  });

  it('say once that a node is a learner', () => {
    const words = new EventFormatter();
    const learn = (leader: typeof n1 | null, reason: string) =>
      words.describe(n2, 0, { type: 'role', role: 'learner', term: asTerm(1), leader, reason }, 3)
        ?.text;

    expect([
      learn(null, 'n2 waits until it is added'),
      learn(null, 'n2 waits for a leader'),
      learn(n1, 'n1 leads'),
    ]).toEqual([
      'is a learner, without a vote, in term 1',
      undefined,
      'follows n1 in term 1, as a learner',
    ]);
  });

  it('do not credit a new process with the votes of the old one', () => {
    const words = new EventFormatter();
    words.describe(n1, 0, election(8, false), 3);
    words.forget(n1);
    const won = words.describe(
      n1,
      9,
      { type: 'role', role: 'leader', term: asTerm(8), leader: n1, reason: '' },
      3,
    );
    expect(won?.text).toBe('leads in term 8');
  });
});
