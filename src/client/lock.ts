/**
 * Distributed locks and leader elections for processes that use the store. Both are queues of claims (client/key-queue.ts), and a
 * claim ends with the lease of its process.
 */

import type { KeptLease } from './kept-leases.ts';
import { claimLockOrElectionName, listLockOrElectionClaims, type QueuedNameClaim } from './key-queue.ts';
import type { CallOptions, KvClient } from './kv-client.ts';
import type { KvValueInput } from './values.ts';

/** Default milliseconds after which the store ends the lock or leadership of a program that has died. */
const DEFAULT_TTL_MS = 10_000;

export interface ClaimOptions {
  /** Milliseconds after the last keep-alive of this process at which its lock or leadership ends. Default 10,000. */
  readonly ttlMs?: number;
  /** Timeout in milliseconds for waiting until the lock or leadership is free. Default: none. */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
}

export interface LockOptions extends ClaimOptions {
  /** Name of the process that takes the lock. It is stored with the lock, where other processes can read it. */
  readonly owner?: string;
}

/** Error: a lock or leadership did not become free before the deadline. */
export class ClaimTimeoutError extends Error {
  override readonly name = 'TimeoutError';
}

type LeaseGranter = (options: { readonly ttlMs: number } & CallOptions) => Promise<KeptLease>;

/** A lock or leadership that this process holds until it releases the name or loses the lease. */
export class OwnedName {
  readonly #claim: QueuedNameClaim;
  readonly #lease: KeptLease;

  constructor(claim: QueuedNameClaim, lease: KeptLease) {
    this.#claim = claim;
    this.#lease = lease;
  }

  /**
   * Fencing token of the lock, larger than those of all former owners. Send it with each use of the protected resource, which
   * must refuse tokens smaller than the largest it has seen: a paused process does not know that it lost the lock.
   */
  get token(): number {
    return this.#claim.revision;
  }

  get key(): string {
    return this.#claim.key;
  }

  /** Aborted when this process loses or releases the lock or leadership. Work that depends on it must stop then. */
  get signal(): AbortSignal {
    return this.#lease.signal;
  }

  /** Releases the lock or leadership. The next claim in the queue owns it at once. */
  async release(): Promise<void> {
    await this.#lease.revoke();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.release();
  }
}

/** Waits for the lock or leadership `name`. Resolves once this process owns it. */
export async function acquireLockOrElectionName(
  client: KvClient,
  grant: LeaseGranter,
  name: string,
  value: KvValueInput,
  { deadlineMs, signal, ttlMs = DEFAULT_TTL_MS }: ClaimOptions,
): Promise<OwnedName> {
  const timeout = new AbortController();
  const timer =
    deadlineMs === undefined
      ? null
      : setTimeout(() => {
          timeout.abort(new ClaimTimeoutError(`'${name}' was not free within ${deadlineMs} ms`));
        }, deadlineMs);
  const stopped = signal === undefined ? timeout.signal : AbortSignal.any([signal, timeout.signal]);
  try {
    const lease = await grant({ ttlMs, signal: stopped });
    try {
      return new OwnedName(await claimLockOrElectionName(client, name, value, lease, stopped), lease);
    } catch (error) {
      // The lease would keep the failed claim in the lock's queue, so it is revoked. If that fails, it expires by itself.
      await lease.revoke().catch(() => undefined);
      throw error;
    }
  } catch (error) {
    stopped.throwIfAborted();
    throw error;
  } finally {
    if (timer !== null) clearTimeout(timer);
  }
}

export interface ElectionWinner {
  readonly value: string;
  /** Fencing token of the election's leader; see `OwnedName.token`. */
  readonly token: number;
}

/** A leader election among the processes that campaign for one name in the store. The first in the queue leads. */
export class NameElection {
  readonly #client: KvClient;
  readonly #grant: LeaseGranter;
  readonly name: string;

  constructor(client: KvClient, grant: LeaseGranter, name: string) {
    this.#client = client;
    this.#grant = grant;
    this.name = name;
  }

  /**
   * Campaigns in the election. Resolves once this process leads it. All processes can read `value`, for instance an address of
   * the leader.
   */
  campaign(value: KvValueInput, options: ClaimOptions = {}): Promise<OwnedName> {
    return acquireLockOrElectionName(this.#client, this.#grant, this.name, value, options);
  }

  /** Returns the current leader of the election; null if there is none. */
  async leader(options: CallOptions = {}): Promise<ElectionWinner | null> {
    return (await this.#read(options.signal)).leader;
  }

  /**
   * Yields the current leader of the election and each later one; null while there is none. Leaders that led only
   * briefly may be skipped.
   */
  async *observe({ signal }: { readonly signal?: AbortSignal } = {}): AsyncGenerator<ElectionWinner | null, void, undefined> {
    let { leader, revision } = await this.#read(signal);
    yield leader;
    const query = { prefix: `${this.name}/`, fromRevision: revision + 1 };
    for await (const event of this.#client.watch(query, signal === undefined ? {} : { signal })) {
      if (event.revision <= revision) continue;
      const former = leader;
      ({ leader, revision } = await this.#read(signal));
      if (leader?.token !== former?.token || leader?.value !== former?.value) yield leader;
    }
  }

  async #read(signal?: AbortSignal): Promise<{ readonly leader: ElectionWinner | null; readonly revision: number }> {
    const { claims, revision } = await listLockOrElectionClaims(this.#client, this.name, signal);
    const [first] = claims;
    return { leader: first === undefined ? null : { value: first.value, token: first.createRevision }, revision };
  }
}
