import { describe, expect, it } from 'vitest';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
} from '../../../../src/base/brand.ts';
import {
  CLUSTER_INVARIANTS,
  ClusterInvariantViolation,
} from '../../../../src/protocol/raft/invariant-list.ts';
import type { LogEntry } from '../../../../src/protocol/raft/log-entry.ts';
import type { RaftStatus } from '../../../../src/protocol/raft/status.ts';
import { InvariantChecker } from '../../../../src/store/raft/invariants/invariant-checker.ts';
import type { ObservedMember } from '../../../../src/store/raft/invariants/observed-member.ts';

/** A member as it might be seen, with a log of these terms. */
function member(
  id: string,
  terms: readonly number[],
  status: Partial<RaftStatus> = {},
  data = 'x',
): ObservedMember {
  const entries = terms.map(
    (at, place): LogEntry => ({
      index: asLogIndex(place + 1),
      term: asTerm(at),
      time: asWallClockTime(0),
      kind: 'command',
      data,
    }),
  );

  return {
    status: {
      id: asNodeId(id),
      role: 'follower',
      term: asTerm(terms.at(-1) ?? 0),
      votedFor: null,
      leader: null,
      configuration: { voters: [], outgoing: [], learners: [] },
      lastIndex: asLogIndex(terms.length),
      lastTerm: asTerm(terms.at(-1) ?? 0),
      commitIndex: asLogIndex(0),
      durableIndex: asLogIndex(0),
      repairing: false,
      snapshotIndex: asLogIndex(0),
      compactedIndex: asLogIndex(0),
      election: null,
      votes: null,
      peers: [],
      transferTo: null,
      ...status,
    },
    entries: (from, limit) => entries.slice(from - 1, from - 1 + limit),
  };
}

const leads = (at: number): Partial<RaftStatus> => ({ role: 'leader', term: asTerm(at) });
const committed = (index: number): Partial<RaftStatus> => ({ commitIndex: asLogIndex(index) });
const observe = (...members: ObservedMember[]) => {
  const checker = new InvariantChecker();
  return () => {
    for (const each of members) checker.observe(each);
  };
};

describe('a snapshot', () => {
  // The bug: the check blamed a deposed leader for committing a tail that a snapshot had replaced.
  it('that was installed over a tail of an older term has replaced it', () => {
    const whole = member('n2', [1, 2, 2], committed(3));
    const installed = {
      ...committed(3),
      snapshotIndex: asLogIndex(3),
      compactedIndex: asLogIndex(3),
    };

    expect(
      observe(member('n1', [1, 1, 1]), whole, member('n1', [1, 2, 2], installed)),
    ).not.toThrow();

    expect(
      observe(member('n1', [1, 1, 1]), whole, member('n1', [1, 2, 2, 2], installed)),
    ).not.toThrow();

    // Of its own log, a node leaves out what it had.
    expect(observe(member('n1', [1, 1, 1]), whole, member('n1', [1, 1, 1], installed))).toThrow(
      'all commit the same',
    );
  });
});

describe('each broken promise is noticed', () => {
  it('election safety', () => {
    expect(observe(member('n1', [1], leads(2)), member('n2', [1], leads(3)))).not.toThrow();
    expect(observe(member('n1', [1], leads(2)), member('n2', [1], leads(2)))).toThrow(
      'one leader per term',
    );
  });

  it('a leader only appends', () => {
    expect(
      observe(member('n1', [1, 2], leads(2)), member('n1', [1, 2, 2], leads(2))),
    ).not.toThrow();
    expect(observe(member('n1', [1, 2], leads(2)), member('n1', [1], leads(2)))).toThrow(
      'never replaces its own',
    );
  });

  it('log matching', () => {
    expect(observe(member('n1', [1, 2]), member('n2', [1, 1, 3]))).not.toThrow();
    expect(observe(member('n1', [1, 2]), member('n2', [1, 2], {}, 'y'))).toThrow(
      'the same entry after the same prefix',
    );
    expect(observe(member('n1', [1, 2, 2]), member('n2', [1, 1, 2]))).toThrow(
      'the same entry after the same prefix',
    );
  });

  it('leader completeness', () => {
    expect(
      observe(member('n1', [1, 1], committed(2)), member('n2', [1, 1], leads(2))),
    ).not.toThrow();
    expect(observe(member('n1', [1, 1], committed(2)), member('n2', [1], leads(2)))).toThrow(
      'a new leader holds everything',
    );
    expect(observe(member('n2', [1], leads(2)), member('n1', [1, 1], committed(2)))).toThrow(
      'a leader of a later term holds',
    );
  });

  it('state machine safety', () => {
    expect(
      observe(member('n1', [1, 1], committed(1)), member('n2', [1, 2], committed(2))),
    ).not.toThrow();
    expect(observe(member('n1', [1, 1], committed(2)), member('n2', [1, 2], committed(2)))).toThrow(
      'all commit the same entry',
    );
  });

  it('nothing goes back', () => {
    expect(observe(member('n1', [1, 1], committed(2)), member('n1', [1, 1], committed(1)))).toThrow(
      'commit index never goes back',
    );
    expect(observe(member('n1', [2]), member('n1', [1]))).toThrow('terms never go back');
  });

  it('a restart may go back to what was durable', () => {
    const checker = new InvariantChecker();
    checker.observe(member('n1', [1, 1], committed(2)));
    checker.restarted(asNodeId('n1'));
    expect(() => checker.observe(member('n1', [1], committed(0)))).not.toThrow();
  });

  it('one vote per term, over restarts', () => {
    const checker = new InvariantChecker();
    const vote = {
      type: 'vote-reply',
      from: asNodeId('n1'),
      term: asTerm(1),
      preVote: false,
      granted: true,
      refusal: null,
    } as const;

    checker.sent({ ...vote, to: asNodeId('n2') });
    checker.restarted(asNodeId('n1'));
    checker.sent({ ...vote, to: asNodeId('n3'), preVote: true });
    expect(() => checker.sent({ ...vote, to: asNodeId('n3') })).toThrow('one vote per term');
    expect(
      observe(
        member('n1', [1], { votedFor: asNodeId('n1') }),
        member('n1', [1], { votedFor: asNodeId('n2') }),
      ),
    ).toThrow('one vote per term');
  });

  it('states that make no sense', () => {
    const peer = {
      id: asNodeId('n2'),
      state: 'probe',
      matchIndex: asLogIndex(1),
      nextIndex: asLogIndex(1),
      inflight: 0,
      heardAgoMs: asMillis(0),
    } as const;

    expect(observe(member('n1', [1], committed(2)))).toThrow('only what is in the log');
    expect(observe(member('n1', [1], { ...leads(1), peers: [peer] }))).toThrow(
      'matchIndex < nextIndex',
    );
  });
});

describe('states, answers and what is forgotten', () => {
  const at = (index: number, inTerm: number) => ({
    index: asLogIndex(index),
    term: asTerm(inTerm),
  });

  it('one state for one applied index', () => {
    const checker = new InvariantChecker();
    checker.applied('n1', asLogIndex(256), 7);
    checker.applied('n1', asLogIndex(256), 7);
    expect(checker.checked('state-machine-safety')).toBe(0);
    checker.applied('n2', asLogIndex(256), 7);
    checker.applied('n2', asLogIndex(257), 8);
    expect(checker.checked('state-machine-safety')).toBe(1);
    expect(() => checker.applied('n3', asLogIndex(256), 9)).toThrow(
      'the same applied index is the same state',
    );
  });

  it('what was acknowledged is what is committed, whichever is seen first', () => {
    const before = new InvariantChecker();
    before.acknowledged(at(2, 1));
    expect(before.checked('acknowledged-writes')).toBe(0);
    before.observe(member('n1', [1, 1], committed(2)));
    expect(before.checked('acknowledged-writes')).toBe(1);
    expect(() => before.observe(member('n2', [1, 2], committed(2)))).toThrow(
      'what was acknowledged is what is committed',
    );

    const later = new InvariantChecker();
    later.observe(member('n1', [1, 2], committed(2)));
    later.acknowledged(at(2, 2));
    expect(() => later.acknowledged(at(1, 2))).toThrow(
      'what was acknowledged is what is committed',
    );
  });

  it('a later leader without what was acknowledged has lost it', () => {
    const broken: ClusterInvariantViolation[] = [];
    const checker = new InvariantChecker((each) => broken.push(each));
    checker.acknowledged(at(2, 1));
    checker.observe(member('n1', [1, 1], committed(2)));
    checker.observe(member('n2', [1], leads(2)));
    expect(broken.map(({ promise }) => promise)).toEqual(['acknowledged-writes']);
  });

  it('a leader may lack what a later one committed and a deposed one acknowledged', () => {
    const checker = new InvariantChecker();
    checker.acknowledged(at(2, 1));
    checker.observe(member('n2', [1], leads(2)));
    checker.observe(member('n3', [1, 1, 3], { ...leads(3), ...committed(3) }));
    expect(() =>
      checker.observe(member('n1', [1, 1, 3], { ...committed(3), term: asTerm(3) })),
    ).not.toThrow();
  });

  it('goes on after a breach for whoever listens, and names the promise', () => {
    const broken: ClusterInvariantViolation[] = [];
    const checker = new InvariantChecker((each) => broken.push(each));
    checker.leads(asNodeId('n1'), asTerm(3));
    checker.leads(asNodeId('n2'), asTerm(3));
    checker.voted(asNodeId('n3'), asTerm(3), asNodeId('n1'));
    checker.voted(asNodeId('n3'), asTerm(3), asNodeId('n2'));
    expect(broken.map(({ promise }) => promise)).toEqual(['election-safety', 'one-vote']);
    expect(broken[0]).toBeInstanceOf(ClusterInvariantViolation);
    expect(new Set(CLUSTER_INVARIANTS.map(({ id }) => id)).size).toBe(CLUSTER_INVARIANTS.length);
  });

  it('a log that begins later is compared from there', () => {
    const known = (first: number, last: number, exact = true) => ({
      known: { first: asLogIndex(first), last: asLogIndex(last), exact },
    });
    const checker = new InvariantChecker();
    checker.observe(member('n1', [1, 1, 2, 2], committed(4)));
    checker.observe({ ...member('n2', [9, 9, 2, 2], committed(4)), ...known(3, 4) });
    expect(() =>
      checker.observe({ ...member('n3', [9, 9, 2, 3], committed(4)), ...known(3, 4) }),
    ).toThrow('all commit the same entry');
  });

  it('does not blame a leader for entries that were not looked at', () => {
    const part = { known: { first: asLogIndex(1), last: asLogIndex(1), exact: false } };
    const checker = new InvariantChecker();
    checker.observe(member('n1', [1, 1, 1], committed(3)));
    expect(() => checker.observe({ ...member('n2', [1, 9, 9], leads(9)), ...part })).not.toThrow();
    expect(() => checker.observe(member('n2', [1, 9, 9], leads(9)))).toThrow(
      'a new leader holds everything committed before',
    );
  });

  it('forgets what is old, and still compares what is new', () => {
    const checker = new InvariantChecker();
    checker.observe(member('n1', [1, 1, 1], committed(3)));
    checker.applied('n1', asLogIndex(2), 5);
    checker.forget(2, 1);
    checker.applied('n2', asLogIndex(2), 6);
    expect(() => checker.observe(member('n2', [2, 2, 2], committed(2)))).not.toThrow();
    expect(() => checker.observe(member('n2', [2, 2, 2], committed(3)))).toThrow(
      'all commit the same entry',
    );
  });

  it('forgets again and again, in the end also what was told of late', () => {
    const checker = new InvariantChecker();
    const rows = (at: number) =>
      [1, 2].map((index) => ({
        index: asLogIndex(index),
        term: asTerm(at),
        kind: 'command' as const,
        data: 'x',
      }));

    const tell = (id: string, at: number): void =>
      checker.readCommitted(member(id, [at, at], committed(2)).status, null, rows(at));
    tell('n1', 1);
    checker.forget(1, 1);
    checker.forget(2, 1);
    expect(() => tell('n2', 2)).not.toThrow();
    expect(() => tell('n3', 3)).toThrow('all commit the same entry');
    for (let i = 0; i < 8; i += 1) checker.forget(2, 1);
    expect(() => tell('n3', 3)).not.toThrow();
  });

  it('holds nothing against a log that a snapshot took the place of', () => {
    const checker = new InvariantChecker();
    checker.observe(member('n1', [1, 1, 2, 2], { ...committed(4), term: asTerm(2) }));

    // Its own entries of term 3 at 3 and 4 were never committed; the snapshot of 4 replaced them.
    checker.observe(member('n2', [1, 1, 3, 3], { ...committed(2), term: asTerm(3) }));
    const behind = member('n2', [1, 1, 2, 2], { ...committed(4), term: asTerm(3) });
    checker.observe({
      status: { ...behind.status, snapshotIndex: asLogIndex(4), compactedIndex: asLogIndex(4) },
      entries: () => [],
    });

    const status = {
      ...committed(5),
      term: asTerm(3),
      snapshotIndex: asLogIndex(4),
      compactedIndex: asLogIndex(4),
    };

    const grown = member('n2', [1, 1, 2, 2, 3], status);
    checker.observe({
      ...grown,
      entries: (from, limit) => grown.entries(asLogIndex(Math.max(5, from)), limit),
    });

    expect(checker.isCommitted({ index: asLogIndex(5), term: asTerm(3) })).toBe(true);
  });
});
