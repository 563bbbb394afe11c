/** Questions and their answers, each from a picture and the events that led to it. */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asNodeId, asTerm, asWallClockTime } from '../../src/base/brand.ts';
import type { ClusterEvent, ClusterStatus } from '../../src/cluster/driver.ts';
import { answerWhyQuestion } from '../../src/commands/cluster/why-question.ts';
import { clusterStatusJson, formatClusterStatus } from '../../src/commands/status-report.ts';
import type { ExplanationContext } from '../../src/explain/explanation-context.ts';
import { explainClusterEventCause } from '../../src/explain/why-event.ts';
import type { RaftEvent } from '../../src/protocol/raft/status.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeEvent,
  fakeFault,
  fakeLog,
  fakePeer,
  withNode,
} from '../support/fake-picture.ts';
import { sceneStatus } from '../support/fake-scene.ts';

let seq = 0;
/** `ago` milliseconds before now. */
function told(
  ago: number,
  node: string,
  raft: RaftEvent,
  changes: Partial<ClusterEvent> = {},
): ClusterEvent {
  seq += 1;
  return fakeEvent(seq, '', {
    time: asWallClockTime(FAKE_NOW - ago),
    node: asNodeId(node),
    raft,
    ...changes,
  });
}
const stood = (
  ago: number,
  node: string,
  at: number,
  preVote: boolean,
  reason: string,
): ClusterEvent => told(ago, node, { type: 'election', term: asTerm(at), preVote, reason });
const vote = (
  ago: number,
  node: string,
  from: string,
  at: number,
  granted: boolean,
  preVote = false,
): ClusterEvent =>
  told(ago, node, {
    type: 'vote-received',
    from: asNodeId(from),
    term: asTerm(at),
    preVote,
    granted,
    refusal: granted ? null : 'leader-is-alive',
  });
const role = (
  ago: number,
  node: string,
  which: 'leader' | 'follower',
  at: number,
  leader: string,
): ClusterEvent =>
  told(ago, node, {
    type: 'role',
    role: which,
    term: asTerm(at),
    leader: asNodeId(leader),
    reason: '',
  });
const happened = (
  ago: number,
  node: string | null,
  text: string,
  changes: Partial<ClusterEvent>,
): ClusterEvent => {
  seq += 1;
  return fakeEvent(seq, text, {
    time: asWallClockTime(FAKE_NOW - ago),
    node: node === null ? null : asNodeId(node),
    ...changes,
  });
};

function ask(
  about: string | null,
  status: ClusterStatus,
  events: readonly ClusterEvent[] = [],
  more: Partial<ExplanationContext> = {},
): string {
  return answerWhyQuestion({ status, events, wall: FAKE_NOW, failure: null, ...more }, about, {
    marked: [],
    cursor: null,
  }).join('\n');
}

const succession: readonly ClusterEvent[] = [
  role(60_000, 'n2', 'leader', 7, 'n2'),
  happened(20_100, null, 'kill n2', { kind: 'fault', severity: 'warn', fault: 1 }),
  happened(20_096, 'n2', 'killed (pid 28477)', { kind: 'process', severity: 'warn' }),
  stood(20_010, 'n1', 8, true, 'n2 is gone'),
  stood(20_000, 'n1', 8, false, 'encouraged by n3'),
  vote(19_990, 'n1', 'n3', 8, true),
  vote(19_985, 'n1', 'n4', 8, true),
  role(19_837, 'n1', 'leader', 8, 'n1'),
];

describe('a full disk', () => {
  const fullDisk = { dir: '/mnt/small/n2/data' };
  const status = withNode(fakeClusterStatus(3, [1, 5], 0), 'n2', {}, { fullDisk });

  it('is named, with its directory, whatever is asked of the cluster or of its node', () => {
    for (const about of [null, 'leader', 'refused', 'n2']) {
      expect(ask(about, status)).toContain('The disk of n2 is full (/mnt/small/n2/data)');
    }
    expect(ask('n1', status)).not.toContain('full');
    expect(ask(null, withNode(status, 'n2', { state: 'down' }, { fullDisk }))).not.toContain(
      'disk is full',
    );
  });

  it('stands in the status, for people and for programs', () => {
    expect(formatClusterStatus(status).join('\n')).toContain(
      'The disk of n2 is full (/mnt/small/n2/data)',
    );
    expect(clusterStatusJson(status)).toMatchObject({
      nodes: [{ fullDisk: null }, { fullDisk: fullDisk.dir }, { fullDisk: null }],
    });
  });
});

describe('why leader', () => {
  it('does not blame a fault of a node whose name only begins like that of the former leader', () => {
    const events = succession.toSpliced(
      1,
      2,
      happened(20_100, null, 'kill n20', { kind: 'fault', severity: 'warn', fault: 1 }),
    );
    expect(ask('leader', fakeClusterStatus(5, [5, 8], 2), events)).not.toContain('kill n20');
  });

  it('tells the end of the leader before, who stood and why, and who voted', () => {
    const text = ask('leader', fakeClusterStatus(5, [5, 8], 2), succession);
    expect(text).toContain('n1 leads term 8.');
    expect(text).toContain(
      'n2 led term 7 before. This happened 96 ms before the election: n2 killed (pid 28477).',
    );

    expect(text).toMatch(/n1 started an election at [\d:.]+: n2 is gone\./);
    expect(text).toMatch(
      /n1 won term 8 at .*, 163 ms after it started the election: n3 and n4 voted for it\./,
    );

    expect(text).toContain(
      'It keeps leading because n2, n3, n4 and n5 follow it: 5 of 5 nodes, 3 are needed.',
    );
  });

  it('does not pass off an earlier leader as the previous one', () => {
    const status = fakeClusterStatus(5, [5, 8], 2);
    const events = [role(90_000, 'n2', 'leader', 6, 'n2'), ...succession.slice(3)];
    expect(ask('leader', status, events)).toContain(
      'n2 led term 6. No leader of term 7 is recorded.',
    );
    // The events of n3 were lost with its process, but a follower remembers it.
    const followed = events.toSpliced(1, 0, role(60_000, 'n4', 'follower', 7, 'n3'));
    expect(ask('leader', status, followed)).toContain('n3 led term 7 before.');
  });

  it('explains the first election by the new cluster', () => {
    const events = [
      stood(60, 'n1', 1, true, 'asked to'),
      stood(50, 'n1', 1, false, 'encouraged by n3'),
    ];
    expect(
      ask('leader', fakeClusterStatus(3), [...events, role(10, 'n1', 'leader', 1, 'n1')]),
    ).toContain('the cluster was new');
  });

  it('says which term had no winner', () => {
    const events = [
      stood(60, 'n1', 8, true, 'nobody won the election'),
      stood(50, 'n1', 8, false, 'encouraged by n3'),
    ];
    const text = ask('leader', fakeClusterStatus(5, [5, 8], 2), [
      ...events,
      role(10, 'n1', 'leader', 8, 'n1'),
    ]);
    expect(text).toMatch(/n1 started an election at [\d:.]+: it knew of no winner in term 7\./);
  });

  it('says when that is older than what is recorded', () => {
    expect(ask('leader', fakeClusterStatus(3))).toContain('not among the recorded events');
  });

  it('names what is missing when there can be none', () => {
    let status: ClusterStatus = {
      ...fakeClusterStatus(3),
      leader: null,
      faults: [fakeFault(1, 'kill n2'), fakeFault(2, 'isolate n3')],
    };

    status = withNode(status, 'n2', { state: 'down' });
    const text = ask('leader', status, succession);
    expect(text).toContain(
      'There is no leader: 1 of 3 nodes are connected, and an election needs 2.',
    );

    expect(text).toContain('n2 cannot take part: it is down: kill n2 (fault 1).');
    expect(text).toContain('n3 reaches no other node: isolate n3 (fault 2).');
  });

  it('says who is deposed without knowing it', () => {
    const status = withNode(
      fakeClusterStatus(3, [1, 2]),
      'n3',
      {},
      { role: 'leader', term: asTerm(1) },
    );
    expect(ask('leader', status)).toContain('n3 still acts as leader of term 1');
  });
});

describe('why a node', () => {
  const scene = sceneStatus();
  const asks = [
    stood(3_000, 'n5', 9, true, 'no word from n1 for 700 ms'),
    vote(2_990, 'n5', 'n2', 9, false, true),
    stood(1_000, 'n5', 9, true, 'too few answered the pre-vote'),
    vote(990, 'n5', 'n2', 9, false, true),
    vote(985, 'n5', 'n3', 9, false, true),
  ];
  it.each([
    [
      'down',
      'n4',
      [
        'n4: it is down: kill n4 (fault 1).',
        'When it runs again, n1 sends it',
        'of term 6, conflict with committed entries',
      ],
    ],
    [
      'asks for pre-votes',
      'n5',
      [
        'after 1 failed round',
        'All messages from n1, the leader of term 8, are dropped by isolate n5 (fault 3).',
        'It has 1 of the 3 pre-votes',
        'n2 and n3 refused: each still got heartbeats from the leader',
        'do not disturb the other nodes',
      ],
    ],
    ['lags', 'n3', ['n3 follows n1 in term 8', 'Its log is up to date; n1 receives its replies.']],
    ['leads', 'leader', ['n1 leads term 8']],
  ])('that %s', (_, about, parts) => {
    const text = ask(about, scene, asks);
    for (const part of parts) expect(text).toContain(part);
  });

  it('that has died as the leader, with its successor', () => {
    const died = (as: 'leader' | 'follower') =>
      withNode(fakeClusterStatus(3), 'n2', { state: 'down' }, { role: as });
    expect(ask('n2', died('leader'))).toContain('n1 leads now. To see how it won, run: why leader');
    expect(ask('n2', died('follower'))).not.toContain('why leader');
  });

  it('that is behind, with the reason', () => {
    const long = Array.from({ length: 40 }, () => 1);
    const led = withNode(
      fakeClusterStatus(3, long),
      'n1',
      {},
      { peers: [fakePeer('n2', 20), fakePeer('n3', 40)] },
    );

    const behind = withNode(led, 'n2', {}, fakeLog(long.slice(0, 20), 20));
    const slow = withNode(
      behind,
      'n2',
      {},
      { sync: { p50Ms: 90, p99Ms: 240, maxMs: 300, count: 9 } },
    );

    const peers = [fakePeer('n2', 20, { state: 'probe' }), fakePeer('n3', 40)];
    const cases: readonly (readonly [ClusterStatus, string])[] = [
      [behind, 'It lacks 20 committed entries: n1 waits for its acknowledgement.'],
      [slow, 'its disk is slow: an fsync takes up to 240 ms'],
      [
        withNode(behind, 'n1', {}, { peers }),
        'n1 is still searching for the last entry that both logs have',
      ],
      [
        { ...behind, faults: [fakeFault(4, 'link n1 n2 --delay 80ms..120ms --both')] },
        'its link to n1 is impaired: link n1 n2',
      ],
      [
        { ...behind, faults: [fakeFault(5, 'link n2 n1 --drop 1')] },
        'nothing from n2 reaches n1: cut n2 n1 (fault 5)',
      ],
    ];

    for (const [status, part] of cases) expect(ask('n2', status)).toContain(part);
  });

  it('that repairs its log, before anything else', () => {
    expect(ask('n2', withNode(fakeClusterStatus(5), 'n2', {}, { repairing: true }))).toMatch(
      /^n2 is repairing its log/,
    );
  });

  it('refuses what is no node', () => {
    expect(() => ask('n9', scene)).toThrow('there is no node "n9"');
  });
});

it('does not claim replies that the leader has not received', () => {
  const status = fakeClusterStatus(3);
  const [leader] = status.nodes;
  const peers = (leader?.status?.peers ?? []).map((peer) =>
    peer.id === 'n2' ? { ...peer, matchIndex: asLogIndex(0) } : peer,
  );

  const asked = (shown: ClusterStatus): string =>
    answerWhyQuestion({ status: shown, events: [], wall: FAKE_NOW, failure: null }, 'n2', {
      marked: [],
      cursor: null,
    }).join(' ');

  expect(asked(status)).toContain('n1 receives its replies');
  expect(asked(withNode(status, 'n1', {}, { peers }))).toContain('n1 has not received a reply yet');
});

it('does not count what a node missed that has never spoken', () => {
  const asked = (status: ClusterStatus): string =>
    answerWhyQuestion({ status, events: [], wall: FAKE_NOW, failure: null }, 'n4', {
      marked: [],
      cursor: null,
    }).join(' ');

  expect(asked(sceneStatus())).toMatch(/n1 sends it the \d+ entries it missed/);
  const silent = withNode(sceneStatus(), 'n4', {}, null);

  // What the leader knows of it counts.
  expect(asked(silent)).toMatch(/n1 sends it the \d+ entries it missed/);
  const peers = (silent.nodes[0]?.status?.peers ?? []).map((peer) => ({
    ...peer,
    matchIndex: asLogIndex(0),
  }));

  expect(asked(withNode(silent, 'n1', {}, { peers }))).toContain('n1 sends it what it missed');
});

describe('why an entry', () => {
  it('counts disks, and not what is on its way to them', () => {
    const terms = Array.from({ length: 10 }, () => 1);
    const peers = [fakePeer('n2', 10), fakePeer('n3', 5), fakePeer('n4', 9), fakePeer('n5', 9)];
    let status = withNode(fakeClusterStatus(5, terms, 9), 'n1', {}, { peers });
    for (const [id, durable] of [
      ['n3', 5],
      ['n4', 9],
      ['n5', 9],
    ] as const) {
      status = withNode(status, id, {}, { durableIndex: asLogIndex(durable) });
    }

    const told = ask('10', status);
    expect(told).toContain(
      'Entry 10 of term 1 is not committed: it is on n1 and n2, 2 of the 3 that are needed.',
    );

    expect(told).toContain('n3, n4 and n5 are still writing it to disk.');
    expect(ask('n3', status)).toContain(
      'It has 4 committed entries in memory, but not yet on disk',
    );
  });

  it.each([
    ['committed', '1280', ['Entry 1280 of term 8 is committed: it is on n1, n2, n3 and n5']],
    [
      'waiting',
      '1286',
      [
        'is not committed: it is on n1 and n2, 2 of the 3 that are needed.',
        'Waiting for n3, n5 or n4 (down).',
        'n4 does not have it: it is down: kill n4 (fault 1).',
        'n5 does not have it: nothing from n1 reaches n5: isolate n5 (fault 3).',
      ],
    ],
    [
      'doubled',
      '1267',
      [
        'n4 has another entry here, of term 6. It conflicts with committed entries and will be deleted.',
      ],
    ],
    ['old', '12', ['Entry 12 is committed, as n1, n2, n3 and n5 report.']],
    ['missing', '5000', ['There is no entry 5000 yet: the newest in any log is 1286.']],
  ])('that is %s', (_, about, parts) => {
    const text = ask(about, sceneStatus());
    for (const part of parts) expect(text).toContain(part);
  });

  it('of an earlier term, which waits for one of the own (Raft 5.4.2)', () => {
    const terms = [1, 1, 1];
    const status = withNode(
      fakeClusterStatus(3, terms, 1),
      'n1',
      {},
      { term: asTerm(2), peers: [fakePeer('n2', 3), fakePeer('n3', 3)] },
    );
    expect(ask('3', status)).toContain(
      'It is from an older term, T1: it commits together with the first entry of T2.',
    );
  });

  it('never counts from nought', () => {
    expect(() => ask('0', sceneStatus())).toThrow('entries count from 1');
  });
});

describe('why a request was refused', () => {
  const failure = {
    line: 'put a 1',
    time: FAKE_NOW - 2_000,
    kind: 'NO_QUORUM',
    message: 'No leader.',
  } as const;
  it('explains the quorum, and that nothing happened', () => {
    const status = withNode(
      {
        ...fakeClusterStatus(3),
        leader: null,
        faults: [fakeFault(1, 'kill n2'), fakeFault(2, 'kill n1')],
      },
      'n2',
      { state: 'down' },
    );

    const text = ask('refused', withNode(status, 'n1', { state: 'down' }), [], { failure });
    expect(text).toContain('put a 1: No leader. (at');
    expect(text).toContain('nothing was changed');
    expect(text).toContain('There is no leader: 1 of 3 nodes are connected');
  });

  it('says what an unknown outcome may mean, and that it would go through now', () => {
    const text = ask('refused', fakeClusterStatus(3), [], {
      failure: { ...failure, kind: 'UNKNOWN_OUTCOME' },
    });
    expect(text).toContain('the write may still be committed later, or be deleted from the log');
    expect(text).toContain('Now n1 leads term 1: the request would succeed.');
  });

  it('is the answer to a bare why for a minute', () => {
    expect(ask(null, fakeClusterStatus(3), [], { failure })).toContain('put a 1');
    expect(
      ask(null, fakeClusterStatus(3), [], { failure: { ...failure, time: FAKE_NOW - 120_000 } }),
    ).toContain('n1 leads term 1.');
    expect(ask('refused', fakeClusterStatus(3))).toContain('No request has been refused');
  });
});

describe('why an event', () => {
  const contextOf = (events: readonly ClusterEvent[]): ExplanationContext => ({
    status: fakeClusterStatus(5, [5, 8], 2),
    events,
    wall: FAKE_NOW,
    failure: null,
  });
  it('tells an election from its victory, and nothing that came after it', () => {
    const victory = succession.at(-1);
    const later = [...succession, vote(100, 'n1', 'n5', 8, true)];
    expect(
      victory === undefined ? [] : explainClusterEventCause(contextOf(later), victory).join(' '),
    ).toMatch(/n3 and n4 voted for it/);
  });

  it('explains a refused vote by its reason', () => {
    expect(explainClusterEventCause(contextOf([]), vote(1, 'n5', 'n2', 9, false, true))).toEqual([
      expect.stringContaining('one bad link must not replace a working leader'),
    ]);
  });

  it('finds the fault that came just before a process ended', () => {
    const end = happened(10, 'n2', 'killed (pid 1)', { kind: 'process', severity: 'warn' });
    const fault = happened(60, null, 'kill n2', { kind: 'fault', severity: 'warn', fault: 7 });
    expect(explainClusterEventCause(contextOf([fault, end]), end)).toEqual([
      '50 ms before: kill n2.',
    ]);

    const cut = told(5, 'n2', {
      type: 'truncated',
      from: asLogIndex(4),
      to: asLogIndex(6),
      leader: asNodeId('n1'),
    });

    expect(explainClusterEventCause(contextOf([cut]), cut)).toEqual([
      expect.stringContaining('never reached a majority'),
    ]);
  });
});

describe('a node that others refuse', () => {
  const refusal = 'n3 counts n1, n2, n3, n4 as voters, n1 counts n1, n2, n3';
  const refused = (status: ClusterStatus, id: string, peer: string): ClusterStatus =>
    withNode(
      status,
      id,
      {},
      { links: [{ peer: asNodeId(peer), connected: false, rttMs: null, queuedBytes: 0, refusal }] },
    );
  const status = refused(refused(fakeClusterStatus(3, [], 0), 'n3', 'n1'), 'n1', 'n3');

  it('is told why, once for each pair', () => {
    expect(ask('n3', status)).toContain(`n3 cannot connect with n1: ${refusal}.`);
    expect(ask('n2', status)).not.toContain('cannot connect');
    const text = ask('leader', { ...status, leader: null });
    expect(text.match(/n3 counts/g)).toHaveLength(1);
  });
});

it('tells why a former leader asks for pre-votes, and which voters are down', () => {
  const alone = withNode(fakeClusterStatus(3), 'n1', {}, { role: 'pre-candidate', leader: null });
  const status = ['n2', 'n3'].reduce((all, id) => withNode(all, id, { state: 'down' }), alone);
  const text = ask('n1', { ...status, leader: null }, [
    stood(10, 'n1', 9, true, 'n1 seems to be gone'),
  ]);
  expect(text).toContain(': it stepped down as leader.');
  expect(text).toContain('n2 and n3 are down.');
});

it('does not claim that a disk with a long wait never answers', () => {
  const status = withNode(
    withNode(fakeClusterStatus(3), 'n1', {}, { peers: [fakePeer('n2', 1), fakePeer('n3', 3)] }),
    'n2',
    {},
    { durableIndex: asLogIndex(1), diskWaitMs: asMillis(2_500) },
  );
  expect(ask('n2', status)).toContain('not yet on disk: its disk hangs or is very slow.');
  expect(ask('n2', status)).toContain('The disk of n2 hangs or is very slow.');
  expect(ask('n2', withNode(status, 'n2', {}, { commitIndex: asLogIndex(2) }))).toContain(
    'It lacks 2 committed entries on disk, and has 1 of them in memory',
  );
});

it.each([
  ['n2 does not answer', 'n2 did not answer'],
  ['the previous leader n2 seems to be cut off', 'the previous leader n2 seemed to be cut off'],
])('gives the cause "%s" of an earlier election in the past tense', (reason, cause) => {
  const status = fakeClusterStatus(3);
  const won = told(18_000, 'n1', {
    type: 'role',
    role: 'leader',
    term: status.term,
    leader: asNodeId('n1'),
    reason,
  });
  expect(ask('n1', status, [won])).toContain(`The cause: ${cause}.`);
});

it('lists the faults on the leader', () => {
  const status = { ...fakeClusterStatus(3), faults: [fakeFault(1, 'clock n1 --rate 2')] };
  expect(ask('n1', status)).toContain('Faults on it: clock n1 --rate 2 (fault 1).');
});

it('does not count a single missed entry', () => {
  const led = withNode(
    fakeClusterStatus(3, [1, 1], 2),
    'n1',
    {},
    { peers: [fakePeer('n2', 1), fakePeer('n3', 2)] },
  );
  expect(ask('n2', withNode(led, 'n2', { state: 'down' }, fakeLog([1], 1)))).toContain(
    'sends it the entry it missed',
  );
});
