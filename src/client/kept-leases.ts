/**
 * Renews the leases of this process. The client counts a lease's time from the sending of its last successful keep-alive, so it
 * never treats a lease as valid longer than the store does. Leases that are due at about the same time share one call.
 */

import { LIMITS } from '../base/limits.ts';
import { setLongTimeout } from '../base/wait.ts';
import { checkCalls } from './check-calls.ts';
import type { CallOptions, GrantedLease, KvClient } from './kv-client.ts';
import { withoutArguments } from './signatures.ts';

/** Error: the lease ended or was not renewed in time. Its keys are deleted, or will be. */
export class LeaseLostError extends Error {
  override readonly name = 'LeaseLostError';
}

/** Share of a lease's time to live after which the client renews it. */
const RENEWAL_SHARE = 1 / 3;
/** Leases that are due within this share of their time to live are renewed in the same call, to save calls. */
const SHARED_CALL_SHARE = 1 / 10;
const MIN_RETRY_MS = 50;

type LeaseCalls = Pick<KvClient, 'grantLease' | 'keepLeasesAlive' | 'revokeLease'>;

/**
 * A lease that the client renews until it ends: with the process, when it is revoked, or when no renewal succeeds for its whole
 * time to live.
 */
export class KeptLease implements GrantedLease {
  readonly id: number;
  readonly ttlMs: number;
  readonly #controller = new AbortController();
  readonly #onRevoke: (lease: KeptLease) => Promise<void>;
  /** Time at which the client must treat the lease as expired unless it is renewed, on the clock of `performance.now()`. */
  validUntil: number;
  renewAt: number;

  constructor({ id, ttlMs }: GrantedLease, sentAt: number, onRevoke: (lease: KeptLease) => Promise<void>) {
    this.id = id;
    this.ttlMs = ttlMs;
    this.validUntil = sentAt + ttlMs;
    this.renewAt = sentAt + ttlMs * RENEWAL_SHARE;
    this.#onRevoke = onRevoke;
  }

  /** Aborts when the lease is lost or revoked. Work that depends on the lease must stop then. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Revokes the lease in the store, which deletes its keys, and stops renewing it. */
  async revoke(): Promise<void> {
    await this.#onRevoke(this);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.revoke();
  }

  renewed(sentAt: number): void {
    this.validUntil = sentAt + this.ttlMs;
    this.renewAt = sentAt + this.ttlMs * RENEWAL_SHARE;
  }

  end(reason: string): void {
    this.#controller.abort(new LeaseLostError(reason));
  }
}

checkCalls(KeptLease.prototype, { revoke: withoutArguments('await lease.revoke()') });

export class LeaseRenewer {
  readonly #client: LeaseCalls;
  readonly #leases = new Set<KeptLease>();
  readonly #revoking = new Set<KeptLease>();
  #cancelTimer: () => void = () => {};
  #isClosed = false;

  constructor(client: LeaseCalls) {
    this.#client = client;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  async grant(ttlMs: number, options: CallOptions): Promise<KeptLease> {
    const sentAt = performance.now();
    return this.keep(await this.#client.grantLease(ttlMs, options), sentAt);
  }

  /** Starts to renew a lease. `sentAt`: `performance.now()` before the lease was requested, from which its time counts. */
  keep(granted: GrantedLease, sentAt: number): KeptLease {
    const lease = new KeptLease(granted, sentAt, (revoked) => this.revoke(revoked, `lease ${revoked.id} was revoked`));
    this.#leases.add(lease);
    if (this.#isClosed) this.close();
    else this.#schedule();
    return lease;
  }

  /** Does nothing for a lease that has ended. */
  async revoke(lease: KeptLease, reason: string): Promise<void> {
    if (!this.#leases.delete(lease)) return;
    if (this.#leases.size === 0) this.#cancelTimer();
    this.#revoking.add(lease);
    lease.end(reason);
    await this.#client.revokeLease(lease.id).finally(() => this.#revoking.delete(lease));
  }

  /** Stops renewing. Returns the leases that the store may still have. */
  close(): readonly number[] {
    const open = [...this.#leases, ...this.#revoking];
    this.#isClosed = true;
    this.#leases.clear();
    this.#cancelTimer();
    for (const lease of open) lease.end('the client was closed');
    return open.map(({ id }) => id);
  }

  #schedule(): void {
    this.#cancelTimer();
    if (this.#leases.size === 0) return;
    let next = Number.POSITIVE_INFINITY;
    for (const { renewAt, validUntil } of this.#leases) next = Math.min(next, renewAt, validUntil);
    this.#cancelTimer = setLongTimeout(() => this.#renewDue(), next - performance.now());
  }

  #renewDue(): void {
    const now = performance.now();
    const due: KeptLease[] = [];
    for (const lease of this.#leases) {
      if (lease.validUntil <= now) {
        this.#leases.delete(lease);
        lease.end(`lease ${lease.id} was not kept alive within ${lease.ttlMs} ms: no leader was reached`);
      } else if (lease.renewAt <= now + lease.ttlMs * SHARED_CALL_SHARE) {
        // No renewal of this lease is due while the one being sent is in flight.
        lease.renewAt = lease.validUntil;
        due.push(lease);
      }
    }
    for (let at = 0; at < due.length; at += LIMITS.leasesPerCall) void this.#renew(due.slice(at, at + LIMITS.leasesPerCall), now);
    this.#schedule();
  }

  async #renew(leases: readonly KeptLease[], sentAt: number): Promise<void> {
    const shortest = Math.min(...leases.map(({ ttlMs }) => ttlMs));
    try {
      const deadlineMs = Math.max(MIN_RETRY_MS, Math.ceil(shortest * RENEWAL_SHARE));
      const remaining = await this.#client.keepLeasesAlive(
        leases.map(({ id }) => id),
        { deadlineMs },
      );
      leases.forEach((lease, at) => {
        if (remaining[at] !== null) lease.renewed(sentAt);
        else if (this.#leases.delete(lease)) lease.end(`lease ${lease.id} has expired or was revoked`);
      });
    } catch {
      // A failed renewal is retried after a short pause. A lease that expires before that ends without another call.
      const retryAt = performance.now() + Math.max(MIN_RETRY_MS, shortest * SHARED_CALL_SHARE);
      for (const lease of leases) lease.renewAt = retryAt;
    }
    this.#schedule();
  }
}
