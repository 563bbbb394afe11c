import { describe, expect, it } from 'vitest';
import { asNodeId, asRevision, asTerm } from '../../../src/base/brand.ts';
import { LeaseMonitor } from '../../../src/lab/sim/lease-monitor.ts';
import { SimClock } from '../../../src/lab/sim/machine/clock.ts';
import { EventQueue } from '../../../src/lab/sim/machine/event-queue.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import type { Replica } from '../../../src/store/replica/replica.ts';

const LEASE = 7;
const TTL_MS = 1_000;
const TERM = asTerm(3);

/** A leader with one lease, whose end is proposed as soon as `isEnding`. */
function leaderWithLease() {
  const queue = new EventQueue();
  const clock = new SimClock(queue, 500);
  const node = { id: asNodeId('n1'), clock } as SimNode;
  const state = { isEnding: false };
  const replica = {
    leases: { isCounting: true, remainingMs: () => (state.isEnding ? null : 1) },
    machine: { leases: new Map([[LEASE, { ttlMs: TTL_MS }]]) },
  } as unknown as Replica;

  const monitor = new LeaseMonitor(() => queue.now);
  /** With a turn of the leader every 100 ms. */
  const pass = (ms: number): void => {
    for (let left = ms; left > 0; left -= 100) {
      queue.after(100, () => monitor.observe(node, replica, TERM));
      while (queue.step(queue.now + 100));
    }
  };

  const end = (): void => {
    state.isEnding = true;
    monitor.observe(node, replica, TERM);
    monitor.ended(LEASE, TERM, {
      type: 'revoked',
      revoked: true,
      deleted: 1,
      revision: asRevision(9),
    });
  };

  monitor.observe(node, replica, TERM);
  return { queue, clock, monitor, node, pass, end };
}

describe('the monitor of leases', () => {
  it('accepts a lease that ends when its time since the last keep-alive is over, and tells when that was', () => {
    const { monitor, node, pass, end } = leaderWithLease();
    monitor.renewed(LEASE, TTL_MS, 0);
    pass(800);
    monitor.keepAliveArrived(node, LEASE);
    monitor.renewed(LEASE, TTL_MS, 800);
    pass(1_000);
    end();
    expect(monitor.expired).toEqual([
      { lease: LEASE, proposedMs: 1_800, committedMs: 1_800, deleted: 1, revision: asRevision(9) },
    ]);
  });

  it('finds a lease that ended early, also when its holder hears of the keep-alive only later', () => {
    const early = leaderWithLease();
    early.monitor.renewed(LEASE, TTL_MS, 100);
    early.pass(1_000);
    expect(() => early.end()).toThrow(/a lease lives for its whole time/);
    const late = leaderWithLease();
    late.pass(1_000);
    late.end();
    expect(() => late.monitor.renewed(LEASE, TTL_MS, 100)).toThrow(
      /a lease lives for its whole time/,
    );
  });

  it('goes by the clock of the leader', () => {
    const { clock, monitor, pass, end } = leaderWithLease();
    clock.setRate(2);
    monitor.renewed(LEASE, TTL_MS, 0);
    pass(500);
    expect(() => end()).not.toThrow();
  });

  it('finds a lease that outlives its time while a leader serves', () => {
    const { pass } = leaderWithLease();
    // Each turn is judged by the clock at the end of the one before.
    expect(() => pass(1_300)).not.toThrow();
    expect(() => pass(100)).toThrow(/a leader expires a lease when its TTL has passed/);
  });

  it('gives a leader whose clock leaps in a turn the next one to end the lease', () => {
    const { clock, end, pass } = leaderWithLease();
    pass(900);
    clock.leap(500);
    expect(() => pass(100)).not.toThrow();
    expect(() => end()).not.toThrow();
  });

  it('rejects an expiry that no leader was seen to propose', () => {
    const { monitor } = leaderWithLease();
    expect(() =>
      monitor.ended(LEASE, TERM, {
        type: 'revoked',
        revoked: true,
        deleted: 0,
        revision: asRevision(1),
      }),
    ).toThrow(/only a leader that tracks/);
  });
});
