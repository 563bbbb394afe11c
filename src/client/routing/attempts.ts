/**
 * Tracks the attempts of one call. After a failure, it chooses the next node and the pause before
 * the retry, or the error with which the call ends.
 */

import { type ErrorKind, isClientLimit, NO_ANSWER, RpcError } from '../../base/errors.ts';
import { estimateJsonUnits } from '../../base/json-size.ts';
import { CLIENT_CLOSED, toAbortError, wrapRefusal } from '../call-errors.ts';
import type { ConnectionPool, NodeEndpoint } from '../connection/connection-pool.ts';
import { jitter } from '../runtime.ts';
import type { ClientCall } from './client-call.ts';
import type { LeaderFinder } from './leader-finder.ts';
import type { RoundRobin } from './round-robin.ts';
import type { SharedPause } from './shared-pause.ts';
import type { Silences } from './silences.ts';
import { authErrorKindOf } from './survey.ts';

/**
 * Error: the session expired and no attempt of the write was applied, so the write can be sent
 * under a new session.
 */
export class WriteSessionExpiredError extends Error {
  override readonly name = 'SessionGone';
}
const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 150;
/**
 * The attempts of a write that keeps being refused slow down to this rate, which is 2 s for the
 * largest value.
 */
const RETRY_UNITS_PER_MS = 512;

/**
 * How the client reacts to each kind of error that a node returns: retry, find the leader, or fail.
 */
const REACTION = {
  PARSE_ERROR: 'give-up',
  INVALID_REQUEST: 'give-up',
  METHOD_NOT_FOUND: 'give-up',
  INVALID_PARAMS: 'give-up',
  MEMBERSHIP_REFUSED: 'give-up',
  LEASE_NOT_FOUND: 'give-up',
  UPGRADE_NEEDED: 'give-up',
  TOO_LARGE: 'give-up',
  UNAUTHENTICATED: 'give-up',
  FORBIDDEN: 'give-up',
  COMPACTED: 'give-up',
  STORAGE_FULL: 'wait',
  SESSION_EXPIRED: 'give-up',
  NOT_LEADER: 'follow-hint',
  NO_QUORUM: 'ask-around',
  SHUTTING_DOWN: 'ask-around',
  OVERLOADED: 'wait',
  UNKNOWN_OUTCOME: 'unknown',
  INTERNAL: 'unknown',
} as const satisfies Record<ErrorKind, string>;

export type AttemptOutcome =
  | { readonly type: 'answer'; readonly value: unknown }
  | { readonly type: 'error'; readonly error: RpcError }
  /**
   * Outcome of an attempt: the node could not be reached, and nothing was sent. A retry is safe.
   */
  | { readonly type: 'unreachable'; readonly error: RpcError }
  /**
   * Outcome of an attempt: the request was sent, and no response has arrived. A write may have been
   * applied.
   */
  | { readonly type: 'silent' }
  /**
   * Outcome of an attempt: the write must wait for earlier ones, and the node has not accepted it.
   */
  | { readonly type: 'held' }
  /** Outcome of an attempt: the deadline passed before it could be sent. */
  | { readonly type: 'late' };

type Failure = Exclude<AttemptOutcome, { readonly type: 'answer' | 'held' | 'late' }>;

/**
 * Whether an error also tells the outcome of the earlier attempts of a write. The store keeps its
 * refusal like any other reply, and returns it to each attempt.
 */
function isConclusive({ params }: ClientCall, { kind }: RpcError): boolean {
  if (!('session' in params)) return false;
  return ['TOO_LARGE', 'LEASE_NOT_FOUND', 'COMPACTED', 'INVALID_PARAMS'].includes(kind);
}

/** A node of release 0.15.0 refuses a time to live as an unknown parameter, also as a follower. */
function explainOlderRelease(error: RpcError): RpcError {
  if (error.kind !== 'INVALID_PARAMS' || !/Unrecognized key.*"ttlMs"/.test(error.message)) {
    return error;
  }
  return new RpcError('UPGRADE_NEEDED', {
    detail:
      'A member runs a release that has no time to live for keys. Upgrade it, or use a lease.',
  });
}

export class Attempts {
  readonly #turns: RoundRobin;
  readonly #finder: LeaderFinder;
  readonly #call: ClientCall;
  /**
   * No node is tried twice without a pause, so leader hints that form a cycle cause no busy loop.
   */
  readonly #tried = new Set<NodeEndpoint>();
  readonly #refusedBy = new Set<NodeEndpoint>();
  #maybeApplied = false;
  #last: RpcError | null = null;
  /** The follower that has left the last attempt unanswered, if there is one. */
  #silentRelay: NodeEndpoint | null = null;
  readonly #pool: ConnectionPool;
  readonly #overloadPause: SharedPause;
  #pauseMs = FIRST_PAUSE_MS;
  #firstRefusedAt: number | null = null;

  constructor(
    finder: LeaderFinder,
    call: ClientCall,
    turns: RoundRobin,
    pool: ConnectionPool,
    overloadPause: SharedPause,
  ) {
    this.#pool = pool;
    this.#overloadPause = overloadPause;
    this.#turns = turns;
    this.#finder = finder;
    this.#call = call;
    this.#maybeApplied = call.again === true;
  }

  /**
   * A call that any node can answer continues with the next node, and pauses only after all were
   * tried.
   */
  get #isForAnyNode(): boolean {
    return this.#call.to === 'anyone' || this.#call.to === 'each-in-turn';
  }

  /**
   * Handles a failed attempt of a call: throws if a retry is pointless, otherwise resolves when the
   * next attempt may start.
   */
  async failed(endpoint: NodeEndpoint, outcome: Failure): Promise<void> {
    const wasTried = this.#tried.has(endpoint);
    this.#tried.add(endpoint);
    const mayHaveArrived = outcome.type === 'silent' || outcome.error.outcome === 'unknown';
    if (this.#call.isUnrepeatable && mayHaveArrived) throw new RpcError('UNKNOWN_OUTCOME');

    this.#silentRelay = mayHaveArrived && this.#finder.isRelay(endpoint) ? endpoint : null;
    if (outcome.type === 'silent') {
      this.#maybeApplied = true;
      return;
    }

    this.#last = outcome.error;
    this.#call.onFailure?.(outcome.error);
    if (outcome.type === 'unreachable') {
      return this.#onUnreachable(endpoint, outcome.error, wasTried);
    }

    return this.#onErrorResponse(endpoint, outcome.error, wasTried);
  }

  #onUnreachable(endpoint: NodeEndpoint, error: RpcError, wasTried: boolean): Promise<void> {
    this.#finder.dialFailed(endpoint);
    if (authErrorKindOf(error) !== null || isClientLimit(error)) this.#refusedBy.add(endpoint);
    // A single node that rejects the client's token may be another program on an old port. If all
    // nodes reject it, the token is wrong. If all are at their limit of connections, more attempts
    // would only add to their load.
    const isRefusedByAll = this.#refusedBy.size >= this.#finder.endpoints.length;
    if (isRefusedByAll || this.#call.once) throw this.finalError(error);
    return this.#prepareRetry(endpoint, wasTried);
  }

  /**
   * Follows `REACTION`. Returns undefined if there is nothing to wait for before the next attempt.
   */
  #onErrorResponse(
    endpoint: NodeEndpoint,
    error: RpcError,
    wasTried: boolean,
  ): Promise<void> | undefined {
    switch (this.#reaction(error.kind)) {
      case 'give-up':
        throw this.finalError(explainOlderRelease(error));
      case 'follow-hint':
        return this.#followHint(endpoint, error, wasTried);
      case 'ask-around':
        this.#finder.lost(endpoint);
        return this.#isForAnyNode ? undefined : this.#pause();
      case 'wait':
        if (error.kind === 'STORAGE_FULL') this.#onFull(endpoint);
        return this.#pauseAfterRefusal(error);
      case 'unknown':
        if (this.#call.once && this.#call.changes) throw error;
        this.#maybeApplied = true;
        return this.#prepareRetry(endpoint, wasTried);
    }
  }

  /**
   * Among the nodes that are not silent, prefers the presumed leader, then a node with an open
   * connection.
   */
  async anyNode(silences: Silences): Promise<NodeEndpoint | null> {
    const fresh = (): readonly NodeEndpoint[] =>
      this.#finder.endpoints.filter((endpoint) => !this.#tried.has(endpoint));
    if (fresh().length === 0) await this.#pause();
    const left = silences.prefer(fresh());
    const isOpen = (endpoint: NodeEndpoint): boolean => this.#pool.current(endpoint) !== null;
    return (
      left.find((each) => each === this.#finder.target) ?? left.find(isOpen) ?? left[0] ?? null
    );
  }

  /**
   * Returns the next node in round-robin order for a read. Nodes that failed recently are used only
   * if no other is left.
   */
  async nextInTurn(avoids: (endpoint: NodeEndpoint) => boolean): Promise<NodeEndpoint | null> {
    const all = this.#finder.endpoints;
    if (all.every((endpoint) => this.#tried.has(endpoint))) await this.#pause();
    const left = all.filter((endpoint) => !this.#tried.has(endpoint));
    const good = left.filter((endpoint) => !avoids(endpoint));
    return this.#turns.pick(good.length > 0 ? good : left);
  }

  async leader(): Promise<NodeEndpoint | null> {
    try {
      return await this.#finder.locate(this.#call.deadline);
    } catch (error) {
      throw error instanceof RpcError ? this.finalError(error) : error;
    }
  }

  timeoutError(closed: boolean): RpcError {
    const error = this.#timeoutError(closed);
    return this.#call.deadline.cancelled ? toAbortError(error) : error;
  }

  #timeoutError(closed: boolean): RpcError {
    const uncancelledEnd = closed ? 'The client was closed' : 'Timed out';
    const end = this.#call.deadline.cancelled ? 'Cancelled' : uncancelledEnd;
    const reason = closed ? { reason: CLIENT_CLOSED } : {};

    // UNKNOWN_OUTCOME as the last error is not quoted: it only says that no response arrived, which
    // the message reports anyway.
    const last = this.#last?.kind === 'UNKNOWN_OUTCOME' ? undefined : this.#last?.message;
    const relay = this.#silentRelay?.id ?? this.#silentRelay?.url;
    const held =
      relay === undefined
        ? []
        : [`${relay}, which forwards the calls to the leader, has not answered in time`];

    const found = [...held, ...this.#finder.failures].join('; ');
    // The NOT_LEADER error of a single node explains less than the result of asking all nodes for
    // the leader.
    const problem =
      this.#last?.kind === 'NOT_LEADER' && found !== '' ? `${found}.` : (last ?? found);
    const detail = problem === '' ? '' : ` Last error: ${problem}`;
    if (this.#call.changes && this.#maybeApplied) {
      return new RpcError('UNKNOWN_OUTCOME', {
        ...reason,
        detail: `${end} without an answer; the write may have been applied.${detail}`,
        hasWarning: true,
      });
    }

    const kind =
      this.#last !== null && REACTION[this.#last.kind] !== 'unknown'
        ? this.#last.kind
        : 'NO_QUORUM';

    const silence = last === undefined ? NO_ANSWER : { silence: last };
    return new RpcError(kind, {
      ...(typeof this.#call.to === 'object' && silence),
      ...this.#last?.data,
      ...reason,
      detail: `${end}; nothing was changed.${detail}`,
    });
  }

  finalError(error: RpcError): Error {
    if (!this.#call.changes) return error;
    if (error.kind === 'SESSION_EXPIRED') {
      return this.#maybeApplied ? error : new WriteSessionExpiredError();
    }
    if (!this.#maybeApplied || isConclusive(this.#call, error)) return error;
    return wrapRefusal(error);
  }

  /**
   * Returns how the client reacts to an error kind. NOT_LEADER is final for a call that was not
   * addressed to the leader.
   */
  #reaction(kind: ErrorKind): (typeof REACTION)[ErrorKind] {
    if (kind === 'NOT_LEADER' && this.#call.to !== 'leader') return 'give-up';
    // A node needs no quorum to answer a call about itself, so retrying such a call after NO_QUORUM
    // is pointless.
    const isAboutItself = typeof this.#call.to === 'object' && this.#call.forward !== true;
    return kind === 'NO_QUORUM' && isAboutItself ? 'give-up' : REACTION[kind];
  }

  async #followHint(endpoint: NodeEndpoint, error: RpcError, wasTried: boolean): Promise<void> {
    const { leader = null, url = null } = error.data;
    const wasRelay = this.#finder.isRelay(endpoint);
    this.#finder.lost(endpoint);
    const hinted = this.#finder.follow({ leader, url }, endpoint);
    // Followers keep naming a former leader until their election timeout, so the next search may
    // lead to the same node.
    if (hinted === null && wasTried) return this.#pause();
    if (hinted === null || !this.#tried.has(hinted) || (hinted === endpoint && !wasRelay)) return;
    this.#finder.lost(hinted);
    await this.#pause();
  }

  /**
   * A node with a full disk refuses writes also after it has handed its leadership to one with
   * room.
   */
  #onFull(endpoint: NodeEndpoint): void {
    this.#call.onFull?.();
    this.#finder.suspect(endpoint);
  }

  /**
   * The first retry has no pause: a closed connection usually means that a new leader is being
   * elected.
   */
  async #prepareRetry(endpoint: NodeEndpoint, wasTried: boolean): Promise<void> {
    this.#finder.lost(endpoint);
    if (this.#isForAnyNode) return;
    if (wasTried || this.#tried.size > 1 || this.#call.to !== 'leader') await this.#pause();
  }

  /**
   * No retry starts just before the deadline: if it stayed unanswered, a definite refusal would
   * become an unknown outcome.
   */
  async #pauseAfterRefusal({ data, kind }: RpcError): Promise<void> {
    const { deadline } = this.#call;
    const pauseMs = this.#beginPause(data.retryAfterMs);
    const forSizeMs = this.#pauseForSize();
    if (forSizeMs > pauseMs) {
      await deadline.sleep(jitter(this.#pool.runtime, forSizeMs));
    } else {
      await (kind === 'OVERLOADED'
        ? this.#overloadPause.wait(deadline, pauseMs)
        : deadline.sleep(pauseMs));
    }
    if (deadline.remainingMs < this.#pauseMs) await deadline.sleep(deadline.remainingMs);
  }

  /**
   * Each attempt sends all bytes again. The pause grows with the time spent waiting, so a short
   * overload adds little delay.
   */
  #pauseForSize(): number {
    const { deadline, params } = this.#call;
    const now = this.#pool.runtime.clock.now();
    this.#firstRefusedAt ??= now;
    return Math.min(
      estimateJsonUnits(params) / RETRY_UNITS_PER_MS,
      now - this.#firstRefusedAt,
      deadline.remainingMs / 3,
    );
  }

  async #pause(): Promise<void> {
    await this.#call.deadline.sleep(this.#beginPause());
  }

  /**
   * Returns the length of the next pause. It has random jitter, so that clients refused together do
   * not retry together.
   */
  #beginPause(atLeastMs = 0): number {
    const pauseMs = Math.max(atLeastMs, this.#pauseMs);
    this.#tried.clear();
    this.#pauseMs = Math.min(2 * this.#pauseMs, this.#pool.stretch(LONGEST_PAUSE_MS));
    return jitter(this.#pool.runtime, pauseMs);
  }
}
