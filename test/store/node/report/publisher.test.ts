import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { asLogIndex, asNodeId, asTerm } from '../../../../src/base/brand.ts';
import type { MemberStatus, NodeEvent } from '../../../../src/protocol/status/status.ts';
import { NodePublisher } from '../../../../src/store/node/report/publisher.ts';
import { CountingClock } from '../../../support/counting-clock.ts';
import { fakeStatus } from '../../../support/fake-status.ts';

const n1 = asNodeId('n1');

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

function watch(first: MemberStatus) {
  let status = first;
  const clock = new CountingClock();
  const publisher = new NodePublisher(n1, () => status, clock);
  const events: NodeEvent[] = [];
  return {
    clock,
    publisher,
    events,
    change: (next: Partial<MemberStatus>) => {
      status = { ...status, ...next };
    },
    statuses: () => events.filter((event) => event.topic === 'status').length,
  };
}

describe('expired leases', () => {
  const election = { type: 'election', term: asTerm(2), preVote: true, reason: 'silence' } as const;

  it('are one event if they expire in quick succession, with a limited number of locks', () => {
    const { publisher, events } = watch(fakeStatus(n1));
    publisher.subscribe(['lease'], (event) => events.push(event));
    for (let lease = 1; lease <= 3_000; lease += 1) {
      publisher.leaseExpired({ lease, locks: [`lock${lease}`] });
      vi.advanceTimersByTime(1);
    }

    vi.advanceTimersByTime(1_100);
    const locks = Array.from({ length: 16 }, (_, at) => `lock${at + 1}`);
    expect(events).toMatchObject([{ count: 3_000, lease: 3_000, locks, hasMoreLocks: true }]);
    publisher.stop();
  });

  it('are reported every ten seconds if they never pause, also to a later watcher', () => {
    const { publisher, events } = watch(fakeStatus(n1));
    for (let lease = 1; lease <= 45; lease += 1) {
      publisher.leaseExpired({ lease, locks: [] });
      vi.advanceTimersByTime(500);
    }

    vi.advanceTimersByTime(500);
    publisher.subscribe(['lease'], (event) => events.push(event));
    expect(events).toMatchObject([{ count: 20 }, { count: 20 }, { count: 5 }]);
    publisher.stop();
  });

  it('neither displace nor renumber the events of a watcher of other topics', () => {
    const { publisher, events } = watch(fakeStatus(n1));
    publisher.raft(election);
    for (let lease = 1; lease <= 300; lease += 1) {
      publisher.leaseExpired({ lease, locks: [] });
      vi.advanceTimersByTime(2_000);
    }

    publisher.raft(election);
    publisher.subscribe(['raft', 'fault'], (event) => events.push(event));
    expect(events).toMatchObject([
      { topic: 'raft', seq: 1 },
      { topic: 'raft', seq: 2 },
    ]);
    publisher.stop();
  });
});

describe('the publisher', () => {
  it('tells a new watcher the status at once and the events of the past', () => {
    const { publisher, events } = watch(fakeStatus(n1));
    publisher.raft({ type: 'election', term: asTerm(2), preVote: true, reason: 'silence' });
    publisher.subscribe(['raft', 'status'], (event) => events.push(event));
    expect(events.map((event) => event.topic)).toEqual(['raft', 'status']);
    publisher.stop();
  });

  // The bug: the event came up to 100 ms before the status, so a recording showed no leader at the
  // moment of an election.
  it('sends the status of a new role before it tells of it', () => {
    const { publisher, events, change } = watch(fakeStatus(n1));
    publisher.subscribe(['raft', 'status'], (event) => events.push(event));
    change({ role: 'leader', term: asTerm(7) });
    publisher.raft({
      type: 'role',
      role: 'leader',
      term: asTerm(7),
      leader: n1,
      reason: 'elected by n1',
    });

    const [, status, role] = events;
    expect(status).toMatchObject({ topic: 'status', status: { role: 'leader', term: 7 } });
    expect(role).toMatchObject({ topic: 'raft', event: { role: 'leader' } });
    publisher.stop();
  });

  it('sends a changed status within a tenth of a second, and a burst of changes as one', () => {
    const { publisher, events, change, statuses } = watch(fakeStatus(n1));
    publisher.subscribe(['status'], (event) => events.push(event));
    vi.advanceTimersByTime(100);
    const before = statuses();
    change({ commitIndex: asLogIndex(6) });
    change({ commitIndex: asLogIndex(7) });
    vi.advanceTimersByTime(100);
    expect(statuses() - before).toBe(1);
    publisher.stop();
  });

  it('tells of positions that run on five times a second, and of what happens in between at once', () => {
    const { publisher, events, change, statuses } = watch(fakeStatus(n1));
    publisher.subscribe(['status'], (event) => events.push(event));
    const run = (tenths: number): void => {
      for (let i = 0; i < tenths; i += 1) {
        change({ commitIndex: asLogIndex(10 + events.length + i) });
        vi.advanceTimersByTime(100);
      }
    };

    run(60);
    const before = statuses();
    run(30);
    expect(statuses() - before).toBe(15);
    run(1);
    const running = statuses();
    change({ leader: asNodeId('n2') });
    vi.advanceTimersByTime(100);
    expect(statuses() - running).toBe(1);
    run(10);
    expect(statuses() - running).toBe(11);
    publisher.stop();
  });

  it('sends five statuses a second from the start to the first watcher of a node under load', () => {
    const { publisher, events, change, statuses } = watch(fakeStatus(n1));
    publisher.subscribe(['status'], (event) => events.push(event));
    for (let i = 0; i < 20; i += 1) {
      change({ commitIndex: asLogIndex(10 + i) });
      vi.advanceTimersByTime(100);
    }
    expect(statuses()).toBe(11);
    publisher.stop();
  });

  it.each([
    [100, 20],
    [1_000, 8],
    [4_000, 20],
  ])(
    'at %i entries a second sends %i statuses in four seconds, and a new leader at once',
    (perSecond, count) => {
      const { publisher, events, change, statuses } = watch(fakeStatus(n1));
      publisher.subscribe(['status'], (event) => events.push(event));
      let index = asLogIndex(10);
      const run = (tenths: number): number => {
        const before = statuses();
        for (let i = 0; i < tenths; i += 1) {
          index = asLogIndex(index + perSecond / 10);
          change({ appliedIndex: index });
          vi.advanceTimersByTime(100);
        }
        return statuses() - before;
      };

      run(20);
      expect(run(40)).toBe(count);
      change({ leader: asNodeId('n2') });
      expect(run(3)).toBe(3);
      publisher.stop();
    },
  );

  it('repeats an unchanged status once a second, so that silence means loss', () => {
    const { publisher, events, statuses } = watch(fakeStatus(n1));
    publisher.subscribe(['status'], (event) => events.push(event));
    vi.advanceTimersByTime(200);
    const before = statuses();
    vi.advanceTimersByTime(5_000);
    expect(statuses() - before).toBe(5);
    publisher.stop();
  });

  it('sends no topic that was not asked for, and nothing after the end of a subscription', () => {
    const { clock, publisher, events } = watch(fakeStatus(n1));
    const end = publisher.subscribe(['fault'], (event) => events.push(event));
    publisher.raft({ type: 'election', term: asTerm(2), preVote: true, reason: 'silence' });
    publisher.fault('1 link rules in force');
    end();
    publisher.fault('0 link rules in force');
    vi.advanceTimersByTime(2_000);
    expect(events.map((event) => event.topic)).toEqual(['fault']);
    expect(clock.timers).toBe(0);
  });

  it('counts its events without gaps', () => {
    const { publisher, events } = watch(fakeStatus(n1));
    for (let i = 0; i < 300; i += 1) publisher.fault(`${i}`);
    publisher.subscribe(['fault'], (event) => events.push(event));
    const seqs = events.map((event) => (event.topic === 'fault' ? event.seq : 0));
    expect(seqs.at(-1)).toBe(300);
    expect(seqs.every((seq, i) => i === 0 || seq === (seqs[i - 1] ?? 0) + 1)).toBe(true);
    publisher.stop();
  });
});
