/**
 * The rules of docs/decisions/0005-repair.md one by one, on a single core that is given its answers
 * by hand.
 */
import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { MemberHello, RaftMessage } from '../../../src/protocol/raft/messages.ts';
import { CoreCluster } from '../../support/core-cluster.ts';

const N1 = asNodeId('n1');
const voters = (...ids: string[]) => ({ voters: ids.map(asNodeId), outgoing: [], learners: [] });

/** n1 starts with an empty disk. The other nodes do not run. */
function emptyNode(ids = ['n1', 'n2', 'n3']) {
  const cluster = new CoreCluster({ ids, hellos: true, quickDisks: false });
  const reasons: string[] = [];
  cluster.onEvent = (_, event) => event.type === 'role' && reasons.push(event.reason);
  cluster.start(N1);
  cluster.tick(N1);
  const sent = <T extends RaftMessage['type']>(type: T) =>
    cluster.wire.filter(
      (message): message is Extract<RaftMessage, { type: T }> => message.type === type,
    );

  const persist = (): void => {
    while (cluster.node(N1).unsynced.length > 0) cluster.persist(N1);
  };

  const hear = (from: string, message: object): void =>
    cluster.step(N1, { type: 'message', message: { from, to: N1, ...message } as RaftMessage });
  const answer = (from: string, fields: Partial<Record<keyof MemberHello, unknown>> = {}): void => {
    const answers = { incarnation: 1, round: sent('hello').at(-1)?.round };
    const log = { term: 2, disk: 'whole', lastIndex: 5, lastTerm: 2, members: null };
    const rest = {
      incarnation: 1,
      round: 1,
      asks: false,
      electionMs: 500,
      leads: false,
      features: [],
      isFirstStart: false,
    };

    hear(from, { type: 'hello', answers, ...log, ...rest, ...fields });
  };

  /** The answer to a pre-vote of n2, whose log ends at this index of term 2. */
  const supports = (index: number): boolean | undefined => {
    persist();
    cluster.wire = sent('hello');
    hear('n2', {
      type: 'vote-request',
      term: 9,
      last: { index, term: 2 },
      preVote: true,
      transfer: false,
    });
    return sent('vote-reply').at(-1)?.granted;
  };

  return {
    answer,
    cluster,
    hear,
    persist,
    reasons,
    sent,
    supports,
    status: () => cluster.status(N1),
  };
}

describe('a node with an empty disk', () => {
  it('continues in the highest term of the answers, and only when all have come', () => {
    const { answer, status } = emptyNode();
    answer('n2', { term: 7, leads: true });
    expect(status()).toMatchObject({
      term: 0,
      waitsFor: 'n1 has an empty disk and waits for n3 to answer',
    });
    answer('n3', { term: 3 });
    expect(status()).toMatchObject({ term: 7, votedFor: N1 });
  });

  it('waits for the last member of four, although two meet every majority', () => {
    const { answer, status } = emptyNode(['n1', 'n2', 'n3', 'n4']);
    for (const id of ['n2', 'n3']) answer(id);
    expect(status().term).toBe(0);
  });

  it('reports each new reason once', () => {
    const { answer, reasons } = emptyNode();
    answer('n2');
    answer('n2');
    expect(reasons).toEqual(
      ['n2, n3', 'n3'].map((ids) => `n1 has an empty disk and waits for ${ids} to answer`),
    );
  });

  it('answers nothing before its decision is on disk', () => {
    const { answer, hear, sent } = emptyNode();
    for (const id of ['n2', 'n3']) answer(id, { leads: id === 'n2' });
    hear('n2', {
      type: 'append-request',
      term: 2,
      previous: { index: 0, term: 0 },
      entries: [],
      commit: 0,
      readRound: 1,
    });
    expect(sent('append-reply')).toEqual([]);
  });

  it('does not vote again in the term of a first election that was cut short', () => {
    const { answer, status } = emptyNode();
    for (const id of ['n2', 'n3', 'n2', 'n3']) answer(id, { term: 1, lastIndex: 0, lastTerm: 0 });
    expect(status()).toMatchObject({ term: 1, votedFor: N1 });
  });

  it.each([
    ['a later term', { lastTerm: 1, lastIndex: 9 }],
    ['a higher index', { lastTerm: 2, lastIndex: 4 }],
  ])('takes the members from the log with %s, in any order of the answers', (_, older) => {
    const members = (id: string) => ({
      since: 3,
      configuration: { ...voters('n1', 'n2', 'n3'), learners: [id] },
    });

    const answers = [
      ['n2', { members: members('n4') }] as const,
      ['n3', { ...older, members: members('n5') }] as const,
    ];

    for (const order of [answers, answers.toReversed()]) {
      const { answer, status } = emptyNode();
      for (const [id, fields] of order) answer(id, fields);
      expect(status().waitsFor).toBe('n1 has an empty disk and waits for n4 to answer');
    }
  });

  it('shows the members that it has heard of, but does not use them', () => {
    const { answer, cluster, status } = emptyNode();
    answer('n2', { members: { since: 3, configuration: voters('n1', 'n2', 'n4') } });
    expect([status().configuration, cluster.core(N1).configuration]).toEqual([
      voters('n1', 'n2', 'n4'),
      voters('n1', 'n2', 'n3'),
    ]);
  });

  it('does not wait for a removed node because a learner has not heard of the removal', () => {
    const { answer, status } = emptyNode();
    const members = {
      since: 3,
      configuration: { ...voters('n1', 'n2'), learners: ['n3'], removed: ['n9'] },
    };
    answer('n3', { lastIndex: 1 });
    answer('n2', { members });
    expect(status().waitsFor).toBeUndefined();
  });

  it('reports the newest committed list of the members that have answered, and their addresses', () => {
    const { answer, cluster } = emptyNode();
    const list = (since: number) =>
      ({ since, voters: voters('n1', 'n2', `n${since}`).voters }) as never;
    for (const [peer, since] of [
      ['n2', 4],
      ['n3', 3],
      ['n8', 8],
    ] as const) {
      cluster.step(N1, { type: 'peer-members', peer: asNodeId(peer), list: list(since) });
    }

    const members = {
      since: 5,
      configuration: { ...voters('n1', 'n2', 'n4'), addresses: { n1: 'ws://moved' } },
    };

    for (const id of ['n2', 'n3']) answer(id, { members });
    expect([cluster.core(N1).memberList, cluster.core(N1).recordedUrl(N1)]).toEqual([
      list(4),
      'ws://moved',
    ]);
  });
});

describe('a node that repairs its log', () => {
  /** Both others have answered in term 2, and neither leads. */
  function repairing() {
    const node = emptyNode();
    for (const id of ['n2', 'n3']) node.answer(id);
    return node;
  }

  it('moves the others to the next term, and then supports a log that is as good as those of all witnesses', () => {
    const { answer, sent, supports } = repairing();
    expect(sent('append-reply').map(({ term, to }) => `${to} ${term}`)).toEqual(['n2 3', 'n3 3']);
    answer('n2', { term: 3 });
    expect(supports(9)).toBe(false);
    answer('n3', { term: 3, lastIndex: 7 });
    expect([supports(6), supports(7)]).toEqual([false, true]);
  });

  it.each([
    ['is still in the old term', { term: 2 }],
    ['repairs its own log', { term: 3, disk: 'repairing' }],
    [
      'answers a question from before the repair, when its term need not be on disk',
      { term: 3, answers: { incarnation: 1, round: 1 } },
    ],
    ['leads an older term', { term: 1, leads: true }],
  ])('does not rely on a voter that %s', (_, fields) => {
    const { answer, supports } = repairing();
    answer('n2', { term: 3 });
    answer('n3', fields);
    expect(supports(9)).toBe(false);
  });

  it('supports a log that is as good as that of a leader', () => {
    const { answer, supports } = emptyNode();
    answer('n2');
    answer('n3', { leads: true, lastIndex: 7 });
    expect([supports(7), supports(6)]).toEqual([true, false]);
  });
});
