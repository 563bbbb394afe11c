import { describe, expect, it } from 'vitest';
import { InvariantViolation } from '../../../src/base/assert.ts';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asTerm,
  asWallClockTime,
} from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { LogEntry } from '../../../src/protocol/raft/log-entry.ts';
import { Durability } from '../../../src/store/raft/durability.ts';
import { ElectionTimer } from '../../../src/store/raft/election-timer.ts';
import { Progress } from '../../../src/store/raft/roles/progress.ts';
import {
  type ReadIndexRequester,
  ReadIndexRounds,
} from '../../../src/store/raft/roles/read-index-rounds.ts';
import type { HardState } from '../../../src/store/raft/stored-state.ts';

const START: HardState = { term: asTerm(0), votedFor: null, repairFrom: null };
const at = asLogIndex;
const batchTo = (last: number) => ({
  hardState: null,
  entries: [
    {
      index: at(last),
      term: asTerm(1),
      time: asWallClockTime(0),
      kind: 'noop',
      data: '',
    } satisfies LogEntry,
  ],
  commit: at(0),
});

describe('durability', () => {
  const now = asMillis(0);

  it('counts a write only once it is confirmed', () => {
    const durability = new Durability(START, at(0), 1_000);
    durability.handOut(1, now, batchTo(5), at(5));
    expect([durability.handedIndex, durability.durableIndex]).toEqual([5, 0]);
    durability.confirm(1, now);
    expect(durability.durableIndex).toBe(5);
  });

  it('does not count an old write for the entries that replaced it, even if the same entry returns (ABA)', () => {
    const durability = new Durability(START, at(4), 1_000);
    durability.handOut(1, now, batchTo(6), at(6));
    durability.truncate(at(5));
    durability.handOut(2, now, batchTo(5), at(5));
    durability.truncate(at(5));
    durability.handOut(3, now, batchTo(6), at(6));
    durability.confirm(1, now);
    expect(durability.durableIndex).toBe(4);
    durability.confirm(2, now);
    expect(durability.durableIndex).toBe(4);
    durability.confirm(3, now);
    expect(durability.durableIndex).toBe(6);
  });

  it('throws if writes are confirmed out of order', () => {
    const durability = new Durability(START, at(0), 1_000);
    durability.handOut(1, now, batchTo(1), at(1));
    durability.handOut(2, now, batchTo(2), at(2));
    expect(() => durability.confirm(2, now)).toThrow(InvariantViolation);
  });

  it('counts no entry as durable after one that did not fit, until they are written again', () => {
    const durability = new Durability(START, at(0), 1_000);
    durability.handOut(1, now, batchTo(3), at(3));
    durability.handOut(2, now, null, at(3));
    durability.refuse(1, now);
    durability.confirm(2, now);
    expect([
      durability.durableIndex,
      durability.handedIndex,
      durability.holdsBack,
      durability.lacksRoom,
    ]).toEqual([0, 0, true, true]);

    durability.tryAgain();
    durability.handOut(3, now, batchTo(3), at(3));
    durability.confirm(3, now);
    expect([durability.durableIndex, durability.lacksRoom, durability.holdsBack]).toEqual([
      3,
      false,
      false,
    ]);
  });

  it('makes an empty batch wait only if an earlier write is pending', () => {
    const durability = new Durability(START, at(0), 1_000);
    durability.handOut(1, now, null, at(0));
    expect(durability.hasPendingWrites).toBe(false);
    durability.handOut(2, now, batchTo(1), at(1));
    durability.handOut(3, now, null, at(1));
    durability.confirm(2, now);
    expect(durability.hasPendingWrites).toBe(true);
    durability.confirm(3, now);
    expect(durability.hasPendingWrites).toBe(false);
  });

  it('counts the disk as stuck from the age of its oldest pending write', () => {
    const durability = new Durability(START, at(0), 1_000);
    expect(durability.stalledFrom).toBe(Number.POSITIVE_INFINITY);
    durability.handOut(2, asMillis(10), batchTo(1), at(1));
    durability.handOut(3, asMillis(500), null, at(1));
    durability.handOut(4, asMillis(900), batchTo(2), at(2));
    expect(durability.stalledFrom).toBe(1_010);
    durability.confirm(2, now);
    durability.confirm(3, now);
    expect(durability.stalledFrom).toBe(1_900);
  });

  it('does not count the time that a write has waited for earlier ones', () => {
    const durability = new Durability(START, at(0), 1_000);
    durability.handOut(1, asMillis(0), batchTo(1), at(1));
    durability.handOut(2, asMillis(10), batchTo(2), at(2));
    durability.confirm(1, asMillis(600));
    expect(durability.stalledFrom).toBe(1_600);
  });

  it('lets other operations of the disk extend the time of a write, up to a bound', () => {
    const durability = new Durability(START, at(0), 1_000);
    durability.handOut(1, now, batchTo(1), at(1));
    for (let ms = 500; ms < 60_000; ms += 500) durability.noteProgress(asMillis(ms));
    expect(durability.stalledFrom).toBe(11_000);
  });

  it('counts the wait for earlier writes while the backlog is too large to keep in memory', () => {
    const durability = new Durability(START, at(0), 1_000);
    const data = 'x'.repeat(1_024 * 1_024);
    for (let seq = 1; seq <= 100; seq += 1) {
      const batch = batchTo(seq);
      durability.handOut(
        seq,
        now,
        { ...batch, entries: batch.entries.map((entry) => ({ ...entry, data })) },
        at(seq),
      );
    }

    for (let seq = 1; seq <= 20; seq += 1) durability.confirm(seq, asMillis(seq * 400));
    expect(durability.stalledFrom).toBe(10_000);
  });

  // The bug: a burst of large values on slow disks made one leader after another step down.
  it('allows more time for large writes, up to a bound', () => {
    const durability = new Durability(START, at(0), 1_000);
    const large = (index: number, length: number) => {
      const batch = batchTo(index);
      return {
        ...batch,
        entries: batch.entries.map((entry) => ({ ...entry, data: 'x'.repeat(length) })),
      };
    };

    durability.handOut(1, asMillis(0), large(1, 1_000_000), at(1));
    durability.handOut(2, asMillis(0), large(2, 1_000_000), at(2));
    durability.handOut(3, asMillis(0), large(3, 9_000_000), at(3));
    const deadlines = [1, 2, 3].map((seq) => {
      const { stalledFrom } = durability;
      durability.confirm(seq, now);
      return stalledFrom;
    });

    expect(deadlines).toEqual([2_000, 4_000, 10_000]);
    durability.handOut(4, asMillis(500), large(4, 10), at(4));
    expect(durability.stalledFrom).toBe(1_500);
  });
});

describe('election timer', () => {
  const timer = () => new ElectionTimer(createSeededRandom(1), asMillis(0), 500, 60);

  it('draws a new timeout from [electionMs, 2 x electionMs) each time (Raft §5.2)', () => {
    const each = timer();
    const drawn = Array.from({ length: 300 }, () => {
      each.restart(asMillis(0));
      return each.timeoutMs;
    });
    expect(Math.min(...drawn)).toBeGreaterThanOrEqual(500);
    expect(Math.max(...drawn)).toBeLessThan(1_000);
    expect(new Set(drawn).size).toBeGreaterThan(100);
  });

  it('doubles a shortened timeout with each attempt, until it reaches the usual one', () => {
    const each = timer();
    each.hurry(asMillis(0));
    expect(each.timeoutMs).toBeLessThan(60);
    for (const shortest of [60, 120, 240, 480, 500, 500]) {
      each.nextAttempt(asMillis(0));
      expect(each.timeoutMs).toBeGreaterThanOrEqual(shortest);
      expect(each.timeoutMs).toBeLessThan(2 * shortest);
      each.restartForVote(asMillis(0));
      expect(each.timeoutMs).toBeLessThan(2 * shortest);
    }
  });

  it('returns to the usual timeout once a leader was heard', () => {
    const each = timer();
    each.hurry(asMillis(0));
    each.restart(asMillis(0));
    each.nextAttempt(asMillis(0));
    expect(each.timeoutMs).toBeGreaterThanOrEqual(500);
  });
});

describe('progress', () => {
  const peer = () => new Progress(asNodeId('n2'), at(5), asMillis(0));
  const replicating = () => {
    const each = peer();
    each.onAccepted(at(4), at(4));
    return each;
  };

  it('probes with one append at a time', () => {
    const each = peer();
    expect(each.maySendEntries(64, 1_000)).toBe(true);
    each.sent(3, 30, at(0), 0);
    expect([each.maySendEntries(64, 1_000), each.nextIndex]).toEqual([false, 5]);
  });

  it('pipelines appends while it replicates, up to a limit on their number and size', () => {
    const each = replicating();
    each.sent(1, 10, at(0), 0);
    each.sent(2, 10, at(0), 0);
    expect([
      each.nextIndex,
      each.maySendEntries(2, 1_000),
      each.maySendEntries(3, 20),
      each.maySendEntries(3, 21),
    ]).toEqual([8, false, false, true]);
    each.onAccepted(at(5), at(5));
    expect([each.maySendEntries(2, 1_000), each.maySendEntries(3, 11)]).toEqual([true, true]);
  });

  it('does not lower the match index for a late acknowledgement', () => {
    const each = replicating();
    each.sent(3, 0, at(0), 0);
    expect([each.onAccepted(at(7), at(7)), each.onAccepted(at(5), at(5)), each.matchIndex]).toEqual(
      [true, false, 7],
    );
  });

  it('returns to probing after a lost append, but not after a late rejection', () => {
    const each = replicating();
    each.sent(3, 0, at(0), 0);
    each.onRejected(at(3), 0);
    expect(each.state).toBe('replicate');
    each.onRejected(at(5), 0);
    expect([each.state, each.nextIndex]).toEqual(['probe', 6]);
    each.sent(2, 0, at(0), 0);
    each.onRejected(at(5), 0);
    expect(each.maySendEntries(9, 9)).toBe(false);
  });

  it('lowers the match index only for a rejection in a round that began after the acknowledgement', () => {
    const each = replicating();
    each.sent(0, 0, at(0), 1);
    each.sent(3, 0, at(0), 1);
    each.onAccepted(at(7), at(7));

    // Below what it had acknowledged before the round, and below what came since.
    expect([each.onRejected(at(5), 1), each.onRejected(at(2), 0)]).toEqual([true, true]);
    each.sent(0, 0, at(0), 2);

    // The round that decides is on its way, and still decides when later ones have begun.
    expect([each.onRejected(at(5), 1), each.matchIndex, each.state]).toEqual([
      false,
      7,
      'replicate',
    ]);

    each.sent(0, 0, at(0), 3);
    expect([each.onRejected(at(5), 2), each.matchIndex, each.nextIndex, each.state]).toEqual([
      false,
      0,
      6,
      'probe',
    ]);

    // Answers from before the loss that come late: another round tells.
    each.onAccepted(at(7), at(7));
    expect([each.onRejected(at(0), 2), each.matchIndex]).toEqual([true, 7]);
    each.sent(0, 0, at(0), 4);
    expect([each.onRejected(at(0), 4), each.matchIndex, each.nextIndex]).toEqual([false, 0, 1]);
  });

  it('is in doubt until the peer acknowledges its match index again', () => {
    const each = replicating();
    each.sent(3, 0, at(0), 1);
    each.onAccepted(at(7), at(7));
    each.onRejected(at(2), 0);
    each.onAccepted(at(6), at(6));
    expect(each.isInDoubt).toBe(true);
    each.onAccepted(at(7), at(7));
    expect(each.isInDoubt).toBe(false);
  });

  it('knows whether the peer was sent the newest commit index', () => {
    const each = replicating();
    expect(each.lacksCommit(at(3))).toBe(true);
    each.sent(0, 0, at(3), 1);
    expect([each.lacksCommit(at(3)), each.lacksCommit(at(4))]).toEqual([false, true]);
    expect([each.lacksRound(1), each.lacksRound(2)]).toEqual([false, true]);
  });
});

describe('read rounds', () => {
  it('are shared by waiting reads, and confirming one confirms all earlier ones', () => {
    const reads = new ReadIndexRounds();
    const granted: [readonly ReadIndexRequester[], number][] = [];
    const grant = (readers: readonly ReadIndexRequester[], index: number) =>
      granted.push([readers, index]);
    reads.add(1, asMillis(0));
    reads.add(2, asMillis(1));
    expect([
      reads.startRound(at(7), asMillis(2)),
      reads.startRound(at(7), asMillis(2)),
      reads.round,
    ]).toEqual([true, false, 1]);

    reads.add(3, asMillis(3));
    reads.startRound(at(8), asMillis(3));
    reads.confirm(0, grant);
    expect(granted).toEqual([]);
    reads.confirm(2, grant);
    expect(granted).toEqual([
      [[1, 2], 7],
      [[3], 8],
    ]);
  });

  it('fail their reads after the timeout, or much later if the round was sent', () => {
    const reads = new ReadIndexRounds();
    reads.add(1, asMillis(0));
    reads.startRound(at(1), asMillis(10));
    reads.add(2, asMillis(20));
    expect(reads.deadline(100)).toBe(120);
    expect([119, 120, 2_009, 2_010].map((now) => reads.expire(asMillis(now), 100))).toEqual([
      [],
      [2],
      [],
      [1],
    ]);

    expect(reads.deadline(100)).toBe(Number.POSITIVE_INFINITY);
  });
});
