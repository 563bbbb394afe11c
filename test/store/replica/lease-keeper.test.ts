import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asMillis, asTerm } from '../../../src/base/brand.ts';
import {
  type LeaseKeepAliveOutcome,
  LeaseKeeper,
} from '../../../src/store/replica/lease-keeper.ts';
import type { LinearizableReadOutcome } from '../../../src/store/replica/pending-replies.ts';

/** After a revocation that was not applied. */
const RETRY_MS = 100;

/**
 * A leader with a store of leases. Time passes by hand, and a turn comes when the keeper has asked
 * for it.
 */
class Leader {
  now = 1_000;
  term = 0;
  turns = 0;
  readonly leases = new Map<number, { readonly ttlMs: number }>();
  /** Proposed and not answered yet. */
  revocations: {
    readonly lease: number;
    readonly at: number;
    readonly done: (hasEnded: boolean) => void;
  }[] = [];
  onRevoke: (lease: number) => void = () => {};
  /** Whether a majority answers at once; otherwise confirmations wait. */
  isHeard = true;
  readonly confirmations: ((outcome: LinearizableReadOutcome) => void)[] = [];
  readonly keeper = new LeaseKeeper({
    now: () => asMillis(this.now),
    leases: () => this.leases,
    confirmLeadership: (_, done) => {
      if (this.isHeard) done({ ok: true });
      else this.confirmations.push(done);
    },
    revoke: (lease, done) => {
      this.revocations.push({ lease, at: this.now, done });
      this.onRevoke(lease);
    },
  });

  lead(): void {
    this.term += 1;
    this.keeper.setLeadership(asTerm(this.term));
    this.keeper.applied(asTerm(this.term), null);
  }

  grant(lease: number, ttlMs: number): void {
    this.leases.set(lease, { ttlMs });
    this.keeper.applied(asTerm(this.term), { type: 'lease', lease, ttlMs });
  }

  keepAlive(lease: number): LeaseKeepAliveOutcome | null {
    let answer: LeaseKeepAliveOutcome | null = null;
    this.keeper.keepAlive([lease], asMillis(this.now + 5_000), (outcome) => {
      answer = outcome;
    });
    return answer;
  }

  run(ms: number): void {
    const end = this.now + ms;
    while (this.keeper.deadline <= end) {
      this.now = Math.max(this.now, this.keeper.deadline);
      this.turns += 1;
      expect(this.turns).toBeLessThan(1_000_000);
      this.keeper.turn(asMillis(this.now));
    }
    this.now = end;
  }

  answerAll(hasEnded = true): void {
    for (const { lease, done } of this.revocations.splice(0)) {
      if (hasEnded) this.leases.delete(lease);
      done(hasEnded);
    }
  }

  get revoked(): readonly number[] {
    return this.revocations.map(({ lease }) => lease);
  }
}

function leaderWith(leases: Readonly<Record<number, number>>): Leader {
  const leader = new Leader();
  leader.lead();
  for (const [lease, ttlMs] of Object.entries(leases)) leader.grant(Number(lease), ttlMs);
  return leader;
}

describe('the leases of a leader', () => {
  it('end when their time is over, and no moment before', () => {
    const leader = leaderWith({ 7: 1_000, 8: 5_000 });
    leader.run(999);
    expect([leader.revoked, leader.keeper.remainingMs(7), leader.keeper.remainingMs(8)]).toEqual([
      [],
      1,
      4_001,
    ]);
    leader.run(1);
    expect([leader.revoked, leader.keeper.remainingMs(7)]).toEqual([[7], null]);
  });

  it('live on with keep-alives', () => {
    const leader = leaderWith({ 7: 1_000 });
    for (let i = 0; i < 50; i += 1) {
      leader.run(900);
      expect(leader.keepAlive(7)).toEqual({ ok: true, leases: [{ lease: 7, ttlMs: 1_000 }] });
      expect(leader.keeper.remainingMs(7)).toBe(1_000);
    }
    leader.run(1_000);
    expect(leader.revoked).toEqual([7]);
  });

  it('are answered for once a majority has confirmed the leader, and not by a node that leads no more', () => {
    const leader = leaderWith({ 7: 1_000 });
    leader.isHeard = false;
    leader.run(900);
    const answers: LeaseKeepAliveOutcome[] = [];
    const ask = (): void =>
      leader.keeper.keepAlive([7], asMillis(9_000), (outcome) => answers.push(outcome));
    ask();

    // The time counts from the call.
    leader.run(900);
    expect([answers, leader.revoked]).toEqual([[], []]);
    leader.confirmations.shift()?.({ ok: true });
    ask();
    leader.confirmations.shift()?.({ ok: false, error: 'NO_QUORUM' });
    ask();
    leader.keeper.setLeadership(null);
    leader.confirmations.shift()?.({ ok: true });
    expect(answers).toEqual([
      { ok: true, leases: [{ lease: 7, ttlMs: 1_000 }] },
      { ok: false, error: 'NO_QUORUM' },
      { ok: false, error: 'NOT_LEADER' },
    ]);
  });

  it('are lost once their revocation is proposed, even if that has to be repeated', () => {
    const leader = leaderWith({ 7: 1_000 });
    leader.run(1_000);
    const lost = { ok: true, leases: [{ lease: 7, ttlMs: null }] };
    expect(leader.keepAlive(7)).toEqual(lost);
    leader.answerAll(false);
    expect(leader.keepAlive(7)).toEqual(lost);
    leader.run(RETRY_MS);
    expect(leader.revoked).toEqual([7]);
    leader.answerAll();
    leader.run(10_000);
    expect([leader.revoked, leader.keeper.remainingMs(7)]).toEqual([[], null]);
  });

  it('get their full time from a new leader, which counts once it has applied an entry of its term', () => {
    const leader = leaderWith({ 7: 1_000, 8: 1_000 });
    leader.run(999);
    leader.keeper.setLeadership(null);
    leader.keepAlive(7);
    expect(leader.keeper.remainingMs(7)).toBeNull();
    leader.run(5_000);
    leader.keeper.setLeadership(asTerm(9));
    leader.keeper.applied(asTerm(4), null);
    expect(leader.keeper.isCounting).toBe(false);
    leader.run(5_000);
    leader.leases.delete(8);
    leader.keeper.applied(asTerm(9), null);
    expect([leader.keeper.remainingMs(7), leader.keeper.remainingMs(8), leader.revoked]).toEqual([
      1_000,
      null,
      [],
    ]);

    leader.run(1_000);
    expect(leader.revoked).toEqual([7]);
  });

  it('do not end because a revocation of an earlier term is answered late', () => {
    const leader = leaderWith({ 7: 1_000 });
    leader.run(1_000);
    leader.lead();
    leader.answerAll(false);
    expect(leader.keeper.remainingMs(7)).toBe(1_000);
    leader.run(999);
    expect(leader.revoked).toEqual([]);
  });

  it('end in parts also after revocations of an earlier term are answered', () => {
    const leader = leaderWith(
      Object.fromEntries(Array.from({ length: 1_000 }, (_, i) => [i + 1, 1_000])),
    );
    leader.run(1_000);
    const early = leader.revocations.splice(0);
    leader.lead();
    for (const { done } of early) done(false);
    leader.run(1_000);
    expect([early.length, leader.revocations.length]).toEqual([256, 256]);
  });

  it('get their full time again after the process stood still, since keep-alives may have waited', () => {
    const leader = leaderWith({ 7: 1_000, 8: 60_000 });
    leader.now += 30_000;
    leader.keeper.turn(asMillis(leader.now));
    expect([leader.revoked, leader.keeper.remainingMs(7), leader.keeper.remainingMs(8)]).toEqual([
      [],
      1_000,
      60_000,
    ]);
    leader.run(1_000);
    expect(leader.revoked).toEqual([7]);
  });

  it('cost nothing while none ends, and end in parts when all end at once', () => {
    const leases = Object.fromEntries(Array.from({ length: 10_000 }, (_, i) => [i + 1, 60_000]));
    const leader = leaderWith(leases);
    leader.run(59_999);
    expect(leader.turns).toBe(0);
    leader.run(1);
    expect(leader.turns).toBe(1);
    let most = 0;
    for (let parts = 0; leader.leases.size > 0; parts += 1) {
      expect(parts).toBeLessThan(1_000);
      most = Math.max(most, leader.revocations.length);
      leader.answerAll();
      leader.run(1);
    }

    expect([most, leader.turns < 1_000]).toEqual([256, true]);
  });

  it('leave no memory behind when clients revoke them', () => {
    const leader = leaderWith({ 1: 1_000 });
    for (let lease = 2; lease < 50_000; lease += 1) {
      leader.grant(lease, 1_000_000 + lease);
      leader.leases.delete(lease);
    }
    leader.run(2_000_000);
    // Each time that is kept costs a turn.
    expect(leader.turns).toBeLessThan(2_000);
    expect(leader.revoked).toEqual([1]);
  });
});

describe('whatever happens, a lease', () => {
  /** A client each, which has one lease at a time. */
  const client = fc.integer({ min: 0, max: 4 });
  const run = fc.record({
    do: fc.constant('run' as const),
    ms: fc.integer({ min: 1, max: 3_000 }),
  });
  const step = fc.oneof(
    { arbitrary: run, weight: 3 },
    fc.record({
      do: fc.constant('grant' as const),
      client,
      ttlMs: fc.integer({ min: 1_000, max: 4_000 }),
    }),
    fc.record({ do: fc.constant('keep' as const), client }),
    fc.record({ do: fc.constant('revoke' as const), client }),
    fc.record({ do: fc.constant('answer' as const), hasEnded: fc.boolean() }),
    fc.record({ do: fc.constant('lead' as const) }),
  );

  it('never ends before the time that was promised, and always ends soon after', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const leader = leaderWith({});
        const leaseOf = new Map<number, number>();
        let newest = 0;

        /** Until when a client may rely on its lease. */
        const promised = new Map<number, number>();
        const promise = (id: number): void => {
          const { ttlMs = 0 } = leader.leases.get(id) ?? {};
          if (leader.keeper.remainingMs(id) !== null) promised.set(id, leader.now + ttlMs);
        };

        const leaseHeldBy = (holder: number): number => leaseOf.get(holder) ?? 0;
        leader.onRevoke = (id) => expect(leader.now).toBeGreaterThanOrEqual(promised.get(id) ?? 0);
        for (const each of steps) {
          switch (each.do) {
            case 'run':
              leader.run(each.ms);
              break;
            case 'answer':
              leader.answerAll(each.hasEnded);
              break;
            case 'revoke':
              leader.leases.delete(leaseHeldBy(each.client));
              break;
            case 'keep':
              leader.keepAlive(leaseHeldBy(each.client));
              promise(leaseHeldBy(each.client));
              break;
            case 'lead':
              leader.lead();
              leader.revocations = [];
              for (const id of leader.leases.keys()) promise(id);
              break;
            case 'grant':
              newest += 1;
              leaseOf.set(each.client, newest);
              leader.grant(newest, each.ttlMs);
              promise(newest);
          }
        }

        for (let i = 0; i < 4; i += 1) {
          leader.run(4_000 + RETRY_MS);
          leader.answerAll();
        }

        expect([...leader.leases.keys()]).toEqual([]);
      }),
      { numRuns: 500 },
    );
  });
});

describe('an expired lease', () => {
  function granted(): Leader {
    const leader = new Leader();
    leader.leases.set(1, { ttlMs: 500 });
    leader.keeper.setLeadership(asTerm(1));
    leader.keeper.applied(asTerm(1), null);
    leader.now += 500;
    return leader;
  }

  it('is not revoked again after a client has revoked it', () => {
    const { keeper, leases, now, revocations } = granted();
    leases.delete(1);
    keeper.turn(asMillis(now));
    expect([revocations, keeper.deadline]).toEqual([[], Number.POSITIVE_INFINITY]);
  });

  it('waits after a refused revocation', () => {
    const leader = granted();
    const { keeper, now, revocations } = leader;
    leader.onRevoke = () => revocations.length === 1 && revocations[0]?.done(false);
    keeper.setLeadership(asTerm(1));
    keeper.turn(asMillis(now));
    expect([revocations.length, keeper.deadline]).toEqual([1, now + RETRY_MS]);
  });

  it('gets no new time from a repeated grant', () => {
    const { keeper } = granted();
    keeper.applied(asTerm(1), { type: 'lease', lease: 1, ttlMs: 500 });
    expect(keeper.remainingMs(1)).toBe(0);
  });
});
