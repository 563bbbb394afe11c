/** The locks and election campaigns of one client. Each is a claim (claim.ts) with its own lease. */
import { errorMessageOf } from '../../base/cluster-error.ts';
import { setLongTimeout } from '../../base/wait.ts';
import { checkCalls } from '../check-calls.ts';
import { checkDuration, onAbort } from '../deadline.ts';
import { type KeptLease, LeaseRenewer } from '../kept-leases.ts';
import type { KvClient } from '../kv-client.ts';
import { withoutArguments } from '../signatures.ts';
import type { KvValueInput } from '../values.ts';
import { type Claim, findPrevious, lossOf, putClaim, retryUntilAborted, waitUntilGone } from './claim.ts';

const DEFAULT_LOCK_TTL_MS = 10_000;

export interface ClaimOptions {
  /** Time after the last keep-alive of this process at which its lock or leadership expires. Default 10,000. */
  readonly ttlMs?: number;
  /** Limits the wait; 0 takes the name only if it is free. Default: none. */
  readonly deadlineMs?: number;
  /** Ends the wait. It does not release a name that is owned. */
  readonly signal?: AbortSignal;
}

export interface LockOptions extends ClaimOptions {
  /** Name of this process. It is stored with the lock, where others can read it. */
  readonly owner?: string;
}

/** A lock or leadership did not become free before the deadline. */
export class ClaimTimeoutError extends Error {
  override readonly name = 'TimeoutError';
}

/** A lock or leadership that this process holds until it releases or loses it. */
export class OwnedName {
  readonly #claim: Claim;
  readonly #lease: KeptLease;

  constructor(claim: Claim, lease: KeptLease) {
    this.#claim = claim;
    this.#lease = lease;
  }

  /**
   * Fencing token, larger than those of all former owners. Send it with each use of the protected resource, which must refuse
   * tokens smaller than the largest it has seen: a paused process does not know that it lost the lock.
   */
  get token(): number {
    return this.#claim.createRevision;
  }

  get key(): string {
    return this.#claim.key;
  }

  /** A condition for `compare` of a transaction. It holds while this process owns the name. */
  get fence(): { readonly key: string; readonly createRevision: number; readonly lease: number } {
    return { key: this.key, createRevision: this.token, lease: this.#lease.id };
  }

  /** Aborted when this process loses or releases the name. Work that depends on it must stop then. */
  get signal(): AbortSignal {
    return this.#lease.signal;
  }

  /** The next claim in the queue owns the name immediately. */
  async release(): Promise<void> {
    await this.#lease.revoke();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }
}

checkCalls(OwnedName.prototype, { release: withoutArguments('await lock.release()') });

/** Decides what a new claim results in. Null withdraws it. */
type Turn<T> = (claim: Claim, lease: KeptLease, signal: AbortSignal, onQueued: () => void) => Promise<T>;

export class Locks {
  readonly #kv: KvClient;
  readonly #renewer: LeaseRenewer;

  constructor(kv: KvClient) {
    this.#kv = kv;
    this.#renewer = new LeaseRenewer(kv);
  }

  get isClosed(): boolean {
    return this.#renewer.isClosed;
  }

  /** Resolves once this process owns the name. The claim keeps its place through outages for as long as its lease lives. */
  async acquire(name: string, value: KvValueInput, options: ClaimOptions): Promise<OwnedName> {
    if (options.deadlineMs === 0) {
      const owned = await this.tryAcquire(name, value, options);
      if (owned === null) throw new ClaimTimeoutError(`'${name}' is not free`);
      return owned;
    }
    return this.#claim(name, value, options, async (claim, lease, signal, onQueued) => {
      for (;;) {
        const previous = await retryUntilAborted(signal, () => findPrevious(this.#kv, name, claim, signal));
        signal.throwIfAborted();
        if (previous === null) return new OwnedName(claim, lease);
        onQueued();
        await waitUntilGone(this.#kv, previous.claim, previous.revision, signal);
      }
    });
  }

  /** Null if the name has an older claim. */
  tryAcquire(name: string, value: KvValueInput, options: ClaimOptions): Promise<OwnedName | null> {
    return this.#claim(name, value, options, async (claim, lease, signal) => {
      const previous = await findPrevious(this.#kv, name, claim, signal);
      signal.throwIfAborted();
      return previous === null ? new OwnedName(claim, lease) : null;
    });
  }

  /** Ends all claims in this process, and returns their leases for the caller to revoke. */
  close(): readonly number[] {
    return this.#renewer.close();
  }

  async #claim<T>(name: string, value: KvValueInput, options: ClaimOptions, turn: Turn<T>): Promise<T> {
    const { deadlineMs = Number.POSITIVE_INFINITY, signal, ttlMs = DEFAULT_LOCK_TTL_MS } = options;
    const stop = new AbortController();
    let why = `granted within ${deadlineMs} ms: the cluster did not answer in time`;
    const onQueued = (): void => {
      why = `free within ${deadlineMs} ms`;
    };
    const timeOut = (): void => stop.abort(new ClaimTimeoutError(`'${name}' was not ${why}`));
    const cancelTimer = setLongTimeout(timeOut, checkDuration('deadlineMs', deadlineMs) || Number.POSITIVE_INFINITY);
    const stopListening = onAbort(signal, () => stop.abort(signal?.reason));
    try {
      for (;;) {
        const lease = await this.#renewer.grant(ttlMs, { signal: stop.signal });
        const ended = AbortSignal.any([stop.signal, lease.signal]);
        const result = await this.#claimWith(lease, name, value, ended, (claim) => turn(claim, lease, ended, onQueued));
        if (result !== 'occupied') return result;
      }
    } catch (error) {
      stop.signal.throwIfAborted();
      throw error;
    } finally {
      cancelTimer();
      stopListening();
    }
  }

  async #claimWith<T>(
    lease: KeptLease,
    name: string,
    value: KvValueInput,
    signal: AbortSignal,
    turn: (claim: Claim) => Promise<T>,
  ): Promise<T | 'occupied'> {
    let result: T | null = null;
    try {
      const claim = await retryUntilAborted(signal, () => putClaim(this.#kv, name, value, lease, signal));
      if (claim === null) return 'occupied';
      void this.#guard(claim, lease);
      result = await turn(claim);
      return result;
    } catch (error) {
      // The reason of an abort explains more than the error of the interrupted call.
      signal.throwIfAborted();
      throw error;
    } finally {
      // If this fails, the lease expires later.
      if (result === null) await lease.revoke().catch(() => undefined);
    }
  }

  /** Tells the holder or waiter when its claim is gone, or cannot be observed. */
  async #guard(claim: Claim, lease: KeptLease): Promise<void> {
    const reason = await waitUntilGone(this.#kv, claim, claim.createRevision, lease.signal).then(
      () => lossOf(claim),
      (error: unknown) => `the claim ${claim.key} cannot be watched: ${errorMessageOf(error)}`,
    );
    await this.#renewer.revoke(lease, reason).catch(() => undefined);
  }
}
