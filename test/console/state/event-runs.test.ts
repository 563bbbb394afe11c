import { describe, expect, it } from 'vitest';
import { asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import type { ClusterEvent } from '../../../src/cluster/driver.ts';
import { collapsePreVotes, foldEvents } from '../../../src/console/state/event-runs.ts';
import { consoleState, press, screenText } from '../../support/console-state.ts';
import { FAKE_NOW, fakeEvent } from '../../support/fake-picture.ts';

let seq = 0;
const at = (
  ms: number,
  node: string,
  text: string,
  changes: Partial<ClusterEvent> = {},
): ClusterEvent => {
  seq += 1;
  return fakeEvent(seq, text, {
    time: asWallClockTime(FAKE_NOW + ms),
    node: asNodeId(node),
    ...changes,
  });
};
const asks = (ms: number, node: string, of = 3): ClusterEvent =>
  at(ms, node, 'asks', { raft: { type: 'election', term: asTerm(of), preVote: true, reason: '' } });
const refuses = (ms: number, node: string, from: string, of = 3): ClusterEvent =>
  at(ms, node, 'refused', {
    raft: {
      type: 'vote-received',
      from: asNodeId(from),
      term: asTerm(of),
      preVote: true,
      granted: false,
      refusal: 'leader-is-alive',
    },
  });
const attempt = (ms: number, node: string): ClusterEvent[] => [
  asks(ms, node),
  refuses(ms + 3, node, 'n2'),
  refuses(ms + 5, node, 'n4'),
];
const texts = (events: readonly ClusterEvent[]): string[] =>
  collapsePreVotes(events).map(({ node, text }) => `${node} ${text}`);

describe('repeated pre-votes', () => {
  it('become one row with their number and who refused', () => {
    const events = Array.from({ length: 14 }, (_, i) => attempt(i * 700, 'n3')).flat();
    expect(texts(events)).toEqual([
      'n3 asked for pre-votes 14 times (term 3); refused by n2 and n4',
    ]);
  });

  it('stay apart by node, where each was last', () => {
    const events = [
      ...attempt(0, 'n3'),
      ...attempt(100, 'n5'),
      ...attempt(700, 'n3'),
      ...attempt(800, 'n5'),
    ];
    expect(texts(events)).toEqual([
      'n3 asked for pre-votes 2 times (term 3); refused by n2 and n4',
      'n5 asked for pre-votes 2 times (term 3); refused by n2 and n4',
    ]);
  });

  it('end at anything else, so that what caused what keeps its order', () => {
    const events = [
      ...attempt(0, 'n3'),
      at(10, 'n1', 'cut', { kind: 'fault' }),
      ...attempt(700, 'n3'),
      ...attempt(1_400, 'n3'),
    ];
    expect(texts(events)).toEqual([
      'n3 asked for pre-votes (term 3); refused by n2 and n4',
      'n1 cut',
      'n3 asked for pre-votes 2 times (term 3); refused by n2 and n4',
    ]);
  });

  it('end at another term', () => {
    expect(texts([asks(0, 'n3'), asks(1, 'n3'), asks(2, 'n3', 4)])).toEqual([
      'n3 asked for pre-votes 2 times (term 3); no answer',
      'n3 asks',
    ]);
  });

  it('keep the number of their first event while they grow', () => {
    const events = [...attempt(0, 'n3'), ...attempt(700, 'n3')];
    const grown = [...events, ...attempt(1_400, 'n3')];
    expect(collapsePreVotes(grown)[0]?.seq).toBe(collapsePreVotes(events)[0]?.seq);
    expect(collapsePreVotes(grown)[0]?.seq).toBe(events[0]?.seq);
  });

  it('leave a list without any as it is', () => {
    const events = [at(0, 'n1', 'leads'), asks(1, 'n3')];
    expect(collapsePreVotes(events)).toBe(events);
  });
});

const vote = (ms: number, node: string, from: string, preVote = false): ClusterEvent =>
  at(ms, node, `granted by ${from}`, {
    raft: {
      type: 'vote-received',
      from: asNodeId(from),
      term: asTerm(3),
      preVote,
      granted: true,
      refusal: null,
    },
  });
const stands = (ms: number, node: string): ClusterEvent =>
  at(ms, node, 'stands', {
    raft: { type: 'election', term: asTerm(3), preVote: false, reason: '' },
  });
const becomes = (ms: number, node: string, role: 'leader' | 'follower'): ClusterEvent =>
  at(ms, node, role, {
    raft: { type: 'role', role, term: asTerm(3), leader: asNodeId('n3'), reason: '' },
  });
const rows = (events: readonly ClusterEvent[]): string[] =>
  foldEvents(events).map(({ node, text }) => `${node} ${text}`);

describe('an election', () => {
  const begun = [
    asks(0, 'n3'),
    vote(2, 'n3', 'n2', true),
    stands(3, 'n3'),
    stands(4, 'n5'),
    vote(6, 'n3', 'n2'),
  ];
  const won = [
    ...begun,
    vote(7, 'n3', 'n4'),
    becomes(7, 'n3', 'leader'),
    becomes(9, 'n2', 'follower'),
  ];

  it('is one row that opens to its votes', () => {
    expect(rows(won)).toEqual(['n3 leader, against n5']);
    const state = consoleState();
    const opened = press({ ...state, events: { ...state.events, items: won } }, [
      '5',
      'enter',
    ]).state;
    expect(screenText(opened)).toMatch(/VOTES(.|\n)*n3 +granted by n4/);
  });

  it('includes the loss of the leader before it', () => {
    const lost = at(-50, 'n2', 'lost', {
      raft: { type: 'role', role: 'follower', term: asTerm(2), leader: null, reason: '' },
    });
    expect(rows([lost, ...won])).toEqual(['n3 leader, against n5']);
  });

  it('has its row before a node wins, and keeps its number', () => {
    expect(rows(begun)).toEqual(['n5 is a candidate for term 3, against n3']);
    expect(foldEvents(begun)[0]?.seq).toBe(foldEvents(won)[0]?.seq);
  });

  it('is called lost only once the next one has begun', () => {
    const next = at(900, 'n1', 'starts', {
      raft: { type: 'election', term: asTerm(4), preVote: false, reason: '' },
    });
    expect(rows([...begun, next])[0]).toBe('n5 did not win term 3; neither did n3');
  });

  it('leaves out a node that returns later, and the pre-votes of a minority', () => {
    const minority = [2_000, 2_700].flatMap((ms) => [
      asks(ms, 'n1'),
      vote(ms + 1, 'n1', 'n5', true),
    ]);
    expect(rows([...won, ...minority, becomes(9_000, 'n1', 'follower')]).slice(1)).toEqual([
      'n1 asked for pre-votes 2 times (term 3); granted by n5',
      'n1 follower',
    ]);
  });
});

describe('nodes that join a leader', () => {
  const joins = (ms: number, node: string): ClusterEvent[] => {
    const role = { type: 'role', role: 'follower', term: asTerm(3), reason: '' } as const;
    const cause = { kind: 'newer-term', peer: asNodeId('n3'), term: 3 } as const;
    return [
      at(ms, node, 'enters term 3', { raft: { ...role, leader: null, cause } }),
      at(ms + 1, node, 'follows n3 in term 3', { raft: { ...role, leader: asNodeId('n3') } }),
    ];
  };

  it('share one row if they do so together', () => {
    const rows = foldEvents([...joins(0, 'n5'), ...joins(20, 'n1'), ...joins(9_000, 'n2')]);
    expect(rows.map(({ node, text, steps }) => [node, text, steps?.length])).toEqual([
      [null, 'n1 and n5 follow n3 in term 3', 4],
      ['n2', 'follows n3 in term 3', 2],
    ]);
  });
});
