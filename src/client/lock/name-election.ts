/**
 * A leader election among the processes that campaign for one name. The first in the queue leads.
 */

import { sleep } from '../../base/clock.ts';
import { isTransient, RpcError } from '../../base/errors.ts';
import { checkCalls } from '../arguments/check-calls.ts';
import { ELECTION_SIGNATURES } from '../arguments/signatures.ts';
import { closedError } from '../call-errors.ts';
import { closingAtOnce } from '../close-at-once.ts';
import { LeaseLostError } from '../kept-leases.ts';
import type { KvClient } from '../kv-client.ts';
import type { CallOptions, WatchOptions } from '../kv-types.ts';
import type { KvValueInput } from '../values.ts';
import { warnOfOutage } from '../watch/outage.ts';
import { claimedName, isRecoverable, listClaims } from './claim.ts';
import type { ClaimOptions, Locks, OwnedName } from './locks.ts';

export interface ElectionWinner {
  readonly value: string;
  /** See `OwnedName.token`. */
  readonly token: number;
}

/**
 * What the work of `lead` gets. Its `signal` aborts when the leadership is lost, the client ends,
 * or the caller's signal aborts.
 */
export type Leadership = Pick<OwnedName, 'token' | 'key' | 'fence' | 'signal'>;

export interface LeadOptions extends Pick<ClaimOptions, 'ttlMs'> {
  /** Ends the campaign, and tells the work to stop. */
  readonly signal?: AbortSignal;
}

interface LeaderRead {
  readonly leader: ElectionWinner | null;
  readonly key: string | null;
  readonly revision: number;
}

const RETRY_MS = 200;

export class NameElection {
  readonly #kv: KvClient;
  readonly #locks: Locks;
  /** The name for which the processes campaign. */
  readonly name: string;

  constructor(kv: KvClient, locks: Locks, name: string) {
    this.#kv = kv;
    this.#locks = locks;
    this.name = name;
  }

  /**
   * Resolves once this process leads. All processes can read `value`, for instance an address of
   * the leader.
   */
  campaign(value: KvValueInput, options: ClaimOptions = {}): Promise<OwnedName> {
    return this.#locks.acquire(this.name, value, options);
  }

  /**
   * Runs `work` whenever this process leads. When the leadership is lost, it aborts the work's
   * signal, waits until the work has returned, and campaigns again. It also does so if a call of
   * the work fails in an outage. If the work ends in another way, it resigns and settles as the
   * work did. Resolves with undefined after `options.signal` has aborted.
   */
  async lead<T>(
    value: KvValueInput,
    work: (leadership: Leadership) => T | Promise<T>,
    options: LeadOptions = {},
  ): Promise<T | undefined> {
    const stop = options.signal ?? new AbortController().signal;
    const { leaderWork } = this.#locks;
    while (!stop.aborted) {
      if (this.#locks.isClosed || leaderWork.signal.aborted) throw closedError();
      const term = await this.campaign(value, {
        ...options,
        deadlineMs: Number.POSITIVE_INFINITY,
      }).catch((error: unknown) => {
        const isLost =
          error instanceof LeaseLostError ||
          (error instanceof RpcError && error.kind === 'LEASE_NOT_FOUND');
        if (stop.aborted || isLost) return null;
        throw error;
      });
      if (term === null) continue;
      const signal = AbortSignal.any([term.signal, stop, leaderWork.signal]);
      try {
        if (signal.aborted) continue;
        const result = await leaderWork.run(() =>
          work({ token: term.token, key: term.key, fence: term.fence, signal }),
        );
        if (!signal.aborted) return result;
      } catch (error) {
        // Work that is told to stop usually throws.
        if (signal.aborted) continue;
        if (!isRecoverable(error) || !isTransient(error)) throw error;
        await sleep(this.#kv.runtime.clock, RETRY_MS, signal);
      } finally {
        // If this fails, the leadership expires.
        await term.release().catch(() => undefined);
      }
    }

    return undefined;
  }

  /** Reads the current leader. Resolves with null if no process leads. */
  async leader(options: CallOptions = {}): Promise<ElectionWinner | null> {
    return (await this.#read(options)).leader;
  }

  /**
   * Yields the current leader and each later one; null while there is none. Leaders that led only
   * briefly may be skipped.
   */
  observe(options: WatchOptions = {}): AsyncGenerator<ElectionWinner | null, void, undefined> {
    return closingAtOnce(options.signal, (signal) => this.#follow({ ...options, signal }));
  }

  async *#follow(options: WatchOptions): AsyncGenerator<ElectionWinner | null, void, undefined> {
    let last = await this.#read(options);
    yield last.leader;
    for (
      let next = await this.#next(last, options);
      next !== null;
      next = await this.#next(last, options)
    ) {
      if (next.leader?.token !== last.leader?.token || next.leader?.value !== last.leader?.value) {
        yield next.leader;
      }
      last = next;
    }
  }

  /** Reads again when the leader may have changed. Null after an abort. */
  async #next(last: LeaderRead, options: WatchOptions): Promise<LeaderRead | null> {
    const { maxOutageMs = Number.POSITIVE_INFINITY, signal } = options;
    const { clock } = this.#kv.runtime;

    /**
     * The time since which a response is due. Null while a watch that has started limits the outage
     * itself.
     */
    let since: number | null = clock.now();
    const onStart = (node: string, revision: number): unknown => {
      since = null;
      return options.onStart?.(node, revision);
    };

    for (let isRetry = false; signal?.aborted !== true; isRetry = true) {
      try {
        if (!isRetry && !(await this.#untilChange(last, { ...options, onStart }))) break;
        since ??= clock.now();
        return await this.#read(options);
      } catch (error) {
        if (signal?.aborted) break;
        if (this.#locks.isClosed || !isRecoverable(error)) throw error;
        if (error.kind !== 'COMPACTED') {
          const outageMs = since === null ? (options.maxOutageMs ?? 0) : clock.now() - since;
          if (outageMs >= maxOutageMs) throw error;
          warnOfOutage(this.#kv, options, outageMs, error);
          await options.onTrouble?.(error, last.revision);
        }
        await sleep(clock, RETRY_MS, signal);
      }
    }

    return null;
  }

  /** False if the watch ends first. */
  async #untilChange({ key, revision }: LeaderRead, options: WatchOptions): Promise<boolean> {
    const keys = key === null ? { prefix: `${this.name}/` } : { key };
    for await (const { kv } of this.#kv.watch({ ...keys, fromRevision: revision + 1 }, options)) {
      if (key !== null || (kv?.lease !== undefined && claimedName(kv.key) === this.name)) {
        return true;
      }
    }
    return false;
  }

  async #read(options: CallOptions): Promise<LeaderRead> {
    const { claims, revision } = await listClaims(this.#kv, this.name, options);
    const [first] = claims;
    if (first === undefined) return { leader: null, key: null, revision };
    return {
      leader: { value: first.value, token: first.createRevision },
      key: first.key,
      revision,
    };
  }
}

checkCalls(NameElection.prototype, ELECTION_SIGNATURES);
