/**
 * Checks the lifetime of leases in a simulated cluster. The time of a lease is measured by the
 * clock of the leader that ends it, as the store does
 * (docs/decisions/0014-transactions-and-leases.md).
 */
import { assert } from '../../base/assert.ts';
import type { Millis, NodeId, Term } from '../../base/brand.ts';
import type { KvCommandReply } from '../../store/kv/commands.ts';
import type { Replica } from '../../store/replica/replica.ts';
import type { SimClock } from './machine/clock.ts';
import type { SimNode } from './machine/node.ts';

interface LeaseEnding {
  readonly node: NodeId;
  readonly clock: SimClock;
  readonly atMs: number;
}

interface WatchedLease {
  ttlMs: number;
  /**
   * Virtual time of the lease's newest renewal that a simulated client knows of: when the renewing
   * call reached a node.
   */
  renewedAt: number;
  readonly endings: Map<Term, LeaseEnding>;
  /**
   * The committed proposal to end the lease in the simulated cluster; null while the lease lives.
   */
  ended: LeaseEnding | null;
}

/**
 * What the simulation knows of a leader that counts the remaining time of leases. Times are on the
 * leader's own clock.
 */
interface Leadership {
  readonly term: Term;
  readonly renewedAt: Map<number, Millis>;
  lastTurnAt: Millis;
  /**
   * The last turn in which a proposed expiry was not applied yet. Other expiries may wait for it.
   */
  busyAt: Millis;
}

export interface SimExpiredLease {
  readonly lease: number;
  readonly proposedMs: number;
  readonly committedMs: number;
  readonly revision: number;
  readonly deleted: number;
}

/**
 * Tolerance in milliseconds for rounding errors when lease times are measured on simulated clocks
 * that run at a wrong rate.
 */
const ROUNDING_MS = 0.01;
/**
 * Maximum milliseconds by which a simulated leader may end an expired lease too late: it pauses
 * after a refused proposal.
 */
const LATE_MS = 200;
/**
 * A simulated leader whose event loop had no turn for this many milliseconds gives all leases their
 * full time again.
 */
const STALL_MS = 1_000;

export class LeaseMonitor {
  readonly #now: () => number;
  readonly #leases = new Map<number, WatchedLease>();
  readonly #leaderships = new Map<NodeId, Leadership>();
  readonly #revokedWithoutSession = new Set<number>();
  readonly expired: SimExpiredLease[] = [];
  keptAliveAt = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Records a lease renewal that a simulated client knows of: the lease must live for at least
   * `ttlMs` from `calledAt` on.
   */
  renewed(lease: number, ttlMs: number, calledAt: number): void {
    const watched = this.#of(lease);
    watched.ttlMs = ttlMs;
    watched.renewedAt = Math.max(watched.renewedAt, calledAt);
    this.#checkEnd(lease, watched);
  }

  /**
   * Records a lease keep-alive that reached a simulated node, even if the client gets no response.
   */
  keepAliveArrived({ id, clock }: SimNode, lease: number): void {
    this.keptAliveAt = this.#now();
    this.#leaderships.get(id)?.renewedAt.set(lease, clock.now());
  }

  /**
   * A client that closes revokes its locks without a session, so the log entry looks like an
   * expiry.
   */
  revokedWithoutSession(lease: number): void {
    this.#revokedWithoutSession.add(lease);
  }

  /**
   * Checks the leases on a simulated node after each turn of its event loop: a leader must end
   * expired leases in time.
   */
  observe({ clock, id }: SimNode, { leases, machine }: Replica, term: Term): void {
    if (!leases.isCounting) {
      this.#leaderships.delete(id);
      return;
    }

    const now = clock.now();
    const known = this.#leaderships.get(id);
    const leadership =
      known?.term === term
        ? known
        : { term, renewedAt: new Map<number, Millis>(), lastTurnAt: now, busyAt: now };

    if (leadership !== known) this.#leaderships.set(id, leadership);
    if (now - leadership.lastTurnAt >= STALL_MS) leadership.renewedAt.clear();

    // Leases that were due at the leader's previous turn must be ended. The clock may leap during a
    // turn; a lease that is due because of this ends in the next turn.
    const judgedAt = leadership.lastTurnAt;
    leadership.lastTurnAt = now;
    for (const [lease, { ttlMs }] of machine.leases) {
      if (leases.remainingMs(lease) === null) {
        const { endings } = this.#of(lease);
        leadership.busyAt = now;
        if (!endings.has(term)) endings.set(term, { node: id, clock, atMs: this.#now() });
        continue;
      }
      const renewedAt = leadership.renewedAt.get(lease) ?? now;
      leadership.renewedAt.set(lease, renewedAt);
      const lateMs = judgedAt - Math.max(renewedAt + ttlMs, leadership.busyAt);
      assert(lateMs <= LATE_MS, 'a leader expires a lease when its TTL has passed', () => ({
        id,
        term,
        lease,
        ttlMs,
        lateMs,
      }));
    }
  }

  /**
   * Records a committed expiry that the leader of `term` proposed, and checks that it was not too
   * early.
   */
  ended(
    lease: number,
    term: Term,
    { deleted, revision, revoked }: Extract<KvCommandReply, { type: 'revoked' }>,
  ): void {
    if (this.#revokedWithoutSession.has(lease)) return;
    const watched = this.#of(lease);
    const ending = watched.endings.get(term);
    // A client's revocation was applied in the turn of the proposal, so `observe` never saw it. The
    // entry changes nothing.
    if (ending === undefined && !revoked) return;

    assert(ending !== undefined, 'only a leader that tracks the TTL of a lease expires it', () => ({
      lease,
      term,
    }));

    // A lease in the simulated cluster ends only once, even if two leaders have proposed its end.
    if (watched.ended !== null) return;
    watched.ended = ending;
    this.expired.push({
      lease,
      proposedMs: ending.atMs,
      committedMs: this.#now(),
      revision,
      deleted,
    });

    this.#checkEnd(lease, watched);
  }

  #checkEnd(lease: number, { ended, renewedAt, ttlMs }: WatchedLease): void {
    if (ended === null) return;
    const countedMs = ended.clock.counted(renewedAt, ended.atMs);
    assert(
      countedMs >= ttlMs - ROUNDING_MS,
      'a lease lives for its whole time after it was renewed',
      () => ({
        lease,
        ttlMs,
        countedMs,
        renewedAt,
        endedBy: ended.node,
        endedAt: ended.atMs,
      }),
    );
  }

  #of(lease: number): WatchedLease {
    const known = this.#leases.get(lease);
    if (known !== undefined) return known;
    const watched = {
      ttlMs: 0,
      renewedAt: Number.NEGATIVE_INFINITY,
      endings: new Map(),
      ended: null,
    };
    this.#leases.set(lease, watched);
    return watched;
  }
}
