import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
  type NodeId,
} from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { LogEntry, LogEntryId } from '../../../src/protocol/raft/log-entry.ts';
import type { RaftMessage, VoteRefusalReason } from '../../../src/protocol/raft/messages.ts';
import { RaftCore } from '../../../src/store/raft/core.ts';

/** Any safe integer may come from the wire; small ones most often, since they get furthest. */
const number = fc.oneof(
  { weight: 8, arbitrary: fc.integer({ min: 0, max: 6 }) },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      -1,
      Number.MAX_SAFE_INTEGER,
      Number.MAX_SAFE_INTEGER - 1,
      2 ** 52,
      2 ** 52 - 1,
      2 ** 31,
    ),
  },
);
const peer: fc.Arbitrary<NodeId> = fc
  .constantFrom('n1', 'n2', 'n2', 'n3', 'n3', 'stranger')
  .map(asNodeId);
const routed = fc.record({
  from: peer,
  to: fc.constantFrom('n1', 'n1', 'n1', 'n1', 'n2').map(asNodeId),
  term: number.map(asTerm),
});
const position: fc.Arbitrary<LogEntryId> = fc.record({
  index: number.map(asLogIndex),
  term: number.map(asTerm),
});
const entry: fc.Arbitrary<LogEntry> = fc.record({
  index: number.map(asLogIndex),
  term: number.map(asTerm),
  time: number.map(asWallClockTime),
  kind: fc.constantFrom('noop', 'command', 'config'),
  data: fc.oneof(fc.string(), fc.constant('{"voters":["n2"],"outgoing":[],"learners":["n1"]}')),
});
/** Half of the lists follow on each other, or no append would ever be taken. */
const entriesAfter = ({ index, term: at }: LogEntryId): fc.Arbitrary<LogEntry[]> =>
  fc.oneof(
    fc.array(entry, { maxLength: 3 }),
    fc.array(entry, { maxLength: 3 }).map((list) =>
      list.map((each, place) => ({
        ...each,
        index: asLogIndex(index + place + 1),
        term: asTerm(Math.max(at, 1)),
      })),
    ),
  );
const refusal: fc.Arbitrary<VoteRefusalReason | null> = fc.constantFrom(
  'already-voted',
  'log-behind',
  null,
);

const message: fc.Arbitrary<RaftMessage> = fc.oneof(
  fc.tuple(routed, position, fc.boolean(), fc.boolean()).map(([to, last, preVote, transfer]) => ({
    ...to,
    type: 'vote-request' as const,
    last,
    preVote,
    transfer,
  })),
  fc.tuple(routed, fc.boolean(), fc.boolean(), refusal).map(([to, preVote, granted, why]) => ({
    ...to,
    type: 'vote-reply' as const,
    preVote,
    granted,
    refusal: why,
  })),
  fc.tuple(routed, position, number, number).chain(([to, previous, commit, readRound]) =>
    entriesAfter(previous).map((entries) => ({
      ...to,
      type: 'append-request' as const,
      previous,
      entries,
      commit: asLogIndex(commit),
      readRound,
    })),
  ),
  fc.tuple(routed, fc.option(number), position, number).map(([to, matched, hint, readRound]) => ({
    ...to,
    type: 'append-reply' as const,
    matched: matched === null ? null : asLogIndex(matched),
    hint,
    readRound,
  })),
  routed.map((to) => ({ ...to, type: 'timeout-now' as const })),
);

function core(): RaftCore {
  return new RaftCore({
    id: asNodeId('n1'),
    configuration: {
      voters: [asNodeId('n1'), asNodeId('n2'), asNodeId('n3')],
      outgoing: [],
      learners: [],
    },
    hardState: { term: asTerm(1), votedFor: null, repairFrom: null },
    entries: [
      {
        index: asLogIndex(1),
        term: asTerm(1),
        time: asWallClockTime(0),
        kind: 'command',
        data: 'kept',
      },
    ],
    commitHint: asLogIndex(1),
    now: asMillis(0),
    random: createSeededRandom(1),
    incarnation: 1,
    isNewCluster: true,
    heartbeatMs: 50,
    electionMs: 500,
  });
}

/** Carries out everything at once; returns what it would have sent. */
function settle(one: RaftCore, now: number): RaftMessage[] {
  const sent: RaftMessage[] = [];
  while (one.hasReady()) {
    const ready = one.ready();
    sent.push(...ready.messages, ...ready.messagesAfterPersist);
    if (ready.seq !== null) one.step(asMillis(now), { type: 'persisted', seq: ready.seq });
  }
  return sent;
}

describe('whatever a peer sends', () => {
  it('nothing throws, nothing committed is lost, nothing absurd is adopted', async () => {
    const step = fc.oneof(
      { weight: 6, arbitrary: message },
      {
        weight: 1,
        arbitrary: fc.constantFrom('tick' as const, 'campaign' as const, 'propose' as const),
      },
    );

    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const one = core();
        let now = 0;
        let { commitIndex, term: reached } = one.status(asMillis(0));
        for (const each of steps) {
          now += each === 'tick' ? 600 : 20;
          if (each === 'tick') one.step(asMillis(now), { type: 'tick' });
          else if (each === 'campaign') one.step(asMillis(now), { type: 'campaign' });
          else if (each === 'propose') one.propose(asMillis(now), asWallClockTime(0), 'x');
          else one.step(asMillis(now), { type: 'message', message: each });
          settle(one, now);
          const status = one.status(asMillis(now));
          expect(status.commitIndex).toBeGreaterThanOrEqual(commitIndex);
          expect(status.term).toBeGreaterThanOrEqual(reached);
          expect(status.term).toBeLessThan(2 ** 53 - 1_000);
          expect(one.entries(asLogIndex(1), 1)[0]?.data).toBe('kept');
          ({ commitIndex, term: reached } = status);
        }
      }),
      { numRuns: 1_000 },
    );
  });

  it('an append with a gap before or within its entries is dropped', () => {
    const one = core();
    const { lastIndex, lastTerm } = one.status(asMillis(0));
    const at = (index: number) =>
      ({
        index: asLogIndex(index),
        term: asTerm(5),
        time: asWallClockTime(0),
        kind: 'noop',
        data: '',
      }) as const;

    const append = (entries: readonly LogEntry[]): RaftMessage => ({
      type: 'append-request',
      from: asNodeId('n2'),
      to: asNodeId('n1'),
      term: asTerm(5),
      previous: { index: lastIndex, term: lastTerm },
      entries,
      commit: asLogIndex(0),
      readRound: 0,
    });

    for (const entries of [[at(lastIndex + 2)], [at(lastIndex + 1), at(lastIndex + 3)]]) {
      one.step(asMillis(0), { type: 'message', message: append(entries) });
      expect(settle(one, 0)).toEqual([]);
      expect(one.status(asMillis(0)).lastIndex).toBe(lastIndex);
    }
  });

  it('misdirected messages and one’s own are not answered', () => {
    const one = core();
    const request = {
      type: 'vote-request',
      term: asTerm(9),
      last: { index: asLogIndex(9), term: asTerm(8) },
      preVote: false,
      transfer: false,
    } as const;

    one.step(asMillis(0), {
      type: 'message',
      message: { ...request, from: asNodeId('n2'), to: asNodeId('n3') },
    });

    one.step(asMillis(0), {
      type: 'message',
      message: { ...request, from: asNodeId('n1'), to: asNodeId('n1') },
    });

    expect([settle(one, 0), one.status(asMillis(0)).term]).toEqual([[], 1]);
  });

  it('a term near the end of the integers is not adopted', () => {
    const one = core();
    const message = {
      type: 'timeout-now',
      from: asNodeId('n2'),
      to: asNodeId('n1'),
      term: asTerm(Number.MAX_SAFE_INTEGER),
    } as const;
    one.step(asMillis(0), { type: 'message', message });
    expect(one.status(asMillis(0)).term).toBe(1);
  });
});
