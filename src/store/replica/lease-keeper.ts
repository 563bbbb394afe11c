/**
 * Counts the remaining time of the clients' leases. Only the leader does so, by its monotonic
 * clock, and that time is not replicated. A new leader gives each lease its full time to live
 * again, so no lease expires early (docs/decisions/0014-transactions-and-leases.md).
 *
 * The replica calls `setLeadership` when its role changes, and `applied` for each entry. Counting
 * begins with the first applied entry of the leader's own term, when it knows all leases.
 * `keepAlive` extends leases. The replica calls `turn` in each of its turns, and schedules one for
 * `deadline`. `turn` proposes to revoke the leases that have expired.
 */
import { asMillis, type Millis, type Term } from '../../base/brand.ts';
import type { ErrorKind } from '../../base/errors.ts';
import { TimeHeap } from '../../base/time-heap.ts';
import type { KvCommandReply } from '../kv/commands.ts';
import type { LinearizableReadOutcome } from './pending-replies.ts';

/**
 * `ttlMs` counts from the call. It is null if the lease is gone, or if it has expired and the
 * leader is revoking it.
 */
export interface LeaseRenewalResult {
  readonly lease: number;
  readonly ttlMs: Millis | null;
}
export type LeaseKeepAliveOutcome =
  | { readonly ok: true; readonly leases: readonly LeaseRenewalResult[] }
  | { readonly ok: false; readonly error: ErrorKind };

export interface LeaseKeeperOptions {
  readonly now: () => Millis;
  readonly leases: () => ReadonlyMap<number, { readonly ttlMs: number }>;
  /**
   * Calls `done` once a majority has confirmed this leader, and all that was committed before is
   * applied.
   */
  readonly confirmLeadership: (
    deadline: Millis,
    done: (outcome: LinearizableReadOutcome) => void,
  ) => void;
  /**
   * Proposes to revoke an expired lease. Calls `done` with true once it is gone, or with false if
   * it may still exist.
   */
  readonly revoke: (lease: number, done: (isRevoked: boolean) => void) => void;
}

/**
 * Maximum number of proposed but not yet applied revocations of expired leases. Further expired
 * leases wait.
 */
const MAX_REVOCATIONS = 256;
/**
 * Pause in milliseconds after the revocation of an expired lease has failed. Then it is proposed
 * again.
 */
const RETRY_MS = 100;
/**
 * If a lease is found expired for more than this many milliseconds, the leader's process was
 * paused. Keep-alives may have waited too, so all leases get their full time to live again.
 */
const STALL_MS = 1_000;
/**
 * Expiry times of ended leases are dropped from memory when they outnumber the existing leases by
 * more than this.
 */
const MAX_OLD_TIMES = 1_000;
const NEVER = asMillis(Number.POSITIVE_INFINITY);

export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  /**
   * The term in which this node leads, and so tracks the expiry of leases; null if it does not
   * lead.
   */
  #term: Term | null = null;
  #isCounting = false;
  readonly #expiresAt = new Map<number, Millis>();
  /**
   * When to check next whether each lease has expired; `order` is the lease id. A keep-alive
   * changes only `#expiresAt`, so a check may find that the lease lives longer.
   */
  readonly #expiryChecks = new TimeHeap();
  /**
   * Leases that had expired when last checked and must be revoked. A keep-alive may have extended
   * them since.
   */
  #due: number[] = [];
  /** Expired leases whose revocation was proposed. A keep-alive cannot extend them. */
  readonly #revoking = new Set<number>();
  #revocationsInFlight = 0;
  #pausedUntil: Millis = asMillis(0);

  constructor(options: LeaseKeeperOptions) {
    this.#options = options;
  }

  /** Whether this node tracks lease expiry: it leads and has applied an entry of its own term. */
  get isCounting(): boolean {
    return this.#isCounting;
  }

  /** When the next lease may expire, so that `turn` must be called. */
  get deadline(): Millis {
    const canRevoke = this.#due.length > 0 && this.#revocationsInFlight < MAX_REVOCATIONS;
    return asMillis(
      Math.min(this.#expiryChecks.first?.at ?? NEVER, canRevoke ? this.#pausedUntil : NEVER),
    );
  }

  /**
   * Sets the term in which this node leads; null: it does not lead. Only a leader tracks the expiry
   * of leases.
   */
  setLeadership(term: Term | null): void {
    if (term === this.#term) return;
    this.#term = term;
    this.#isCounting = false;
    this.#revoking.clear();
    this.#revocationsInFlight = 0;
    this.#pausedUntil = asMillis(0);
    this.#clearTimes();
  }

  /** The entry may have granted a lease. `reply` is null for entries that Raft itself appended. */
  applied(term: Term, reply: KvCommandReply | null): void {
    if (this.#isCounting) {
      if (reply?.type !== 'lease' || this.#expiresAt.has(reply.lease)) return;
      this.#restartTime(reply.lease, this.#options.now());
      if (this.#expiresAt.size > 2 * this.#options.leases().size + MAX_OLD_TIMES) {
        this.#dropOldTimes();
      }
    } else if (term === this.#term) {
      this.#isCounting = true;
      this.#restartAllTimes();
    }
  }

  /**
   * Renews leases. Calls `done` once a majority has confirmed that this node was still the leader
   * after the call began. A later leader then gives these leases at least as much time.
   */
  keepAlive(
    leases: readonly number[],
    deadline: Millis,
    done: (outcome: LeaseKeepAliveOutcome) => void,
  ): void {
    if (this.#isCounting) for (const id of leases) this.#extend(id);
    this.#options.confirmLeadership(deadline, (outcome) => {
      if (!outcome.ok) {
        done(outcome);
      } else if (!this.#isCounting) {
        done({ ok: false, error: 'NOT_LEADER' });
      } else {
        done({ ok: true, leases: leases.map((lease) => ({ lease, ttlMs: this.#ttlOf(lease) })) });
      }
    });
  }

  #extend(id: number): void {
    const lease = this.#options.leases().get(id);
    if (lease !== undefined) this.#expiresAt.set(id, asMillis(this.#options.now() + lease.ttlMs));
  }

  #ttlOf(id: number): Millis | null {
    return this.remainingMs(id) === null
      ? null
      : asMillis(this.#options.leases().get(id)?.ttlMs ?? 0);
  }

  /** Milliseconds until a lease expires; null if it has ended or is about to. */
  remainingMs(lease: number): Millis | null {
    const expiresAt = this.#expiresAt.get(lease);
    if (
      expiresAt === undefined ||
      this.#revoking.has(lease) ||
      !this.#options.leases().has(lease)
    ) {
      return null;
    }
    return asMillis(Math.max(0, expiresAt - this.#options.now()));
  }

  /** Proposes to revoke the leases that have expired at `now`. */
  turn(now: Millis): void {
    if (now < this.deadline) return;
    this.#findDue(now);
    while (
      this.#due.length > 0 &&
      this.#revocationsInFlight < MAX_REVOCATIONS &&
      now >= this.#pausedUntil
    ) {
      this.#revokeNext(now);
    }
  }

  #findDue(now: Millis): void {
    for (
      let next = this.#expiryChecks.first;
      next !== undefined && next.at <= now;
      next = this.#expiryChecks.first
    ) {
      const expiresAt = this.#expiresAt.get(next.order) ?? now;
      if (expiresAt < now - STALL_MS) {
        this.#restartAllTimes();
        return;
      }
      this.#expiryChecks.pop();
      this.#due.push(next.order);
    }
  }

  #revokeNext(now: Millis): void {
    const id = this.#due.pop();
    if (id === undefined) return;

    const expiresAt = this.#expiresAt.get(id) ?? now;
    if (!this.#options.leases().has(id)) {
      this.#forget(id);
    } else if (expiresAt > now && !this.#revoking.has(id)) {
      this.#expiryChecks.push({ at: expiresAt, order: id });
    } else {
      const term = this.#term;
      this.#revoking.add(id);
      this.#revocationsInFlight += 1;
      this.#options.revoke(id, (isRevoked) => {
        if (term === this.#term) this.#onRevoked(id, isRevoked);
      });
    }
  }

  #onRevoked(id: number, isRevoked: boolean): void {
    this.#revocationsInFlight -= 1;
    if (isRevoked) {
      this.#forget(id);
      return;
    }
    this.#due.push(id);
    this.#pausedUntil = asMillis(this.#options.now() + RETRY_MS);
  }

  #restartAllTimes(): void {
    this.#clearTimes();
    const now = this.#options.now();
    for (const id of this.#options.leases().keys()) this.#restartTime(id, now);
  }

  #restartTime(id: number, now: Millis): void {
    const lease = this.#options.leases().get(id);
    if (lease === undefined) return;
    const expiresAt = asMillis(now + lease.ttlMs);
    this.#expiresAt.set(id, expiresAt);
    this.#expiryChecks.push({ at: expiresAt, order: id });
  }

  /** Removes the expiry times of leases that clients revoked; they may be up to a year ahead. */
  #dropOldTimes(): void {
    const queued = new Set([...this.#due, ...this.#revoking]);
    this.#expiryChecks.clear();
    for (const [id, expiresAt] of this.#expiresAt) {
      if (!this.#options.leases().has(id)) this.#expiresAt.delete(id);
      else if (!queued.has(id)) this.#expiryChecks.push({ at: expiresAt, order: id });
    }
  }

  #forget(id: number): void {
    this.#expiresAt.delete(id);
    this.#revoking.delete(id);
  }

  #clearTimes(): void {
    this.#expiresAt.clear();
    this.#expiryChecks.clear();
    this.#due = [];
  }
}
