/** Sends one call of a client to the cluster: attempts, retries, and the final result or error. */

import { errorMessageOf } from '../base/cluster-error.ts';
import { type ErrorKind, isClientLimit, RpcError } from '../base/errors.ts';
import { estimateJsonUnits } from '../base/json-size.ts';
import { LIMITS } from '../base/limits.ts';
import { explainMemberBlockingFeatures } from '../store/raft/members/features.ts';
import { CLIENT_CLOSED, toAbortError, wrapRefusal } from './call-errors.ts';
import { isOtherCluster } from './cluster-pin.ts';
import type { NodeConnection } from './connection.ts';
import type { ConnectionPool, NodeEndpoint } from './connection-pool.ts';
import { type ClientDeadline, TIMED_OUT } from './deadline.ts';
import type { LeaderFinder } from './leader-finder.ts';
import { RoundRobin } from './round-robin.ts';
import { jitter } from './runtime.ts';
import { SharedPause } from './shared-pause.ts';
import { Silences } from './silences.ts';
import { authErrorKindOf } from './survey.ts';

export interface ClientCall {
  readonly method: string;
  readonly params: object;
  readonly deadline: ClientDeadline;
  /**
   * True for writes: an attempt without a response may have changed the store, so its outcome is
   * unknown.
   */
  readonly changes: boolean;
  /**
   * Nodes that may answer the client's call: the leader, any node, each in turn, or the node with
   * this id.
   */
  readonly to: 'leader' | 'anyone' | 'each-in-turn' | { readonly node: string };
  /**
   * Whether a follower may forward the call. Default: only if this client uses the follower as a
   * relay.
   */
  readonly forward?: boolean;
  /** True if an earlier attempt of this write was sent and its outcome is unknown. */
  readonly again?: boolean;
  /** True if the method accepts neither `forward` nor `deadlineMs`. */
  readonly bare?: boolean;
  /**
   * True if the call is not retried when the node cannot be reached, or when the outcome of a
   * change is unknown.
   */
  readonly once?: boolean;
  /** True for a write without a session, which a second attempt could apply again. */
  readonly isUnrepeatable?: boolean;
  /** Called when an attempt is refused for lack of room. The call continues until its deadline. */
  readonly onFull?: (() => void) | undefined;
  /** Called with the error of each failed attempt. */
  readonly onFailure?: (error: RpcError) => void;
  /** Keeps a write after the earlier writes to its keys. */
  readonly gate?: AttemptGate;
  /** True if the error INTERNAL ends the call. */
  readonly endsOnInternal?: boolean;
}

/** Decides when an attempt of a write may be sent. */
export interface AttemptGate {
  /**
   * Returns the sequence numbers that the attempt must name in `after`, or null if it must `wait`.
   */
  begin(): readonly number[] | null;
  /** Resolves with a refusal if that keeps an earlier write from ending. */
  wait(): Promise<RpcError | undefined>;
  /**
   * Called when an attempt has failed. `isUnderstood` is false if the node may not know the
   * parameter `after`.
   */
  fail(isUnderstood: boolean): void;
}

/**
 * Error: the session expired and no attempt of the write was applied, so the write can be sent
 * under a new session.
 */
export class WriteSessionExpiredError extends Error {
  override readonly name = 'SessionGone';
}

/**
 * Milliseconds that a client waits for a response before it asks the other nodes for a newer
 * leader.
 */
const FIRST_SURVEY_MS = 500;
/**
 * Interval in milliseconds at which the client repeats the search for a newer leader while a call
 * has no response.
 */
const SURVEY_EVERY_MS = 100;
/**
 * The client starts no further attempt with less than this many milliseconds left, since timers may
 * fire slightly early.
 */
const TIMER_TOLERANCE_MS = 2;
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

type Outcome =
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

type Failure = Exclude<Outcome, { readonly type: 'answer' | 'held' | 'late' }>;

export class Caller {
  readonly #pool: ConnectionPool;
  readonly #finder: LeaderFinder;
  readonly #turns: RoundRobin;
  readonly #overloadPause: SharedPause;
  readonly #silences: Silences;

  constructor(pool: ConnectionPool, finder: LeaderFinder) {
    this.#silences = new Silences(pool);
    this.#pool = pool;
    this.#finder = finder;
    this.#turns = new RoundRobin(pool.runtime.clock);
    this.#overloadPause = new SharedPause(pool.runtime.clock);
  }

  get isClosed(): boolean {
    return this.#pool.closed;
  }

  /**
   * Sends a client's call until a node answers it. Rejects with an RpcError: a definite kind only
   * when no attempt can have changed anything, UNKNOWN_OUTCOME otherwise; or with
   * WriteSessionExpiredError.
   */
  async run(call: ClientCall): Promise<unknown> {
    // The state for retries is created on first use: nearly every call succeeds at the first
    // attempt without it.
    let known: Attempts | null = null;
    const attempts = (): Attempts => {
      known ??= new Attempts(this.#finder, call, this.#turns, this.#pool, this.#overloadPause);
      return known;
    };

    let silenceMs = FIRST_SURVEY_MS;
    while (call.deadline.remainingMs > 0 && !this.#pool.closed) {
      const target = call.to === 'leader' ? this.#finder.target : null;
      const endpoint = target ?? (await this.#choose(call, attempts()));
      if (endpoint === null) break;
      const open = this.#pool.current(endpoint);
      const outcome = await (open === null
        ? this.#connect(endpoint, call, silenceMs)
        : this.#send(endpoint, open, call, silenceMs));
      if (outcome.type === 'answer') return outcome.value;
      if (outcome.type === 'late') break;
      if (outcome.type === 'held') {
        const refusal = await call.gate?.wait();
        if (refusal !== undefined) throw attempts().finalError(refusal);
        continue;
      }
      // All nodes may be far away, so the next one gets more time.
      if (outcome.type === 'silent' && call.to !== 'leader') silenceMs *= 2;
      if (call.to === 'each-in-turn') this.#turns.avoid(endpoint);
      await attempts().failed(endpoint, outcome);
      // A timer may fire slightly before the call's deadline; the time left is too short for
      // another attempt.
      if (call.deadline.remainingMs < TIMER_TOLERANCE_MS) break;
    }

    throw attempts().timeoutError(this.#pool.closed);
  }

  async #choose(call: ClientCall, attempts: Attempts): Promise<NodeEndpoint | null> {
    if (call.to === 'leader') return attempts.leader();
    if (call.to === 'each-in-turn') {
      return attempts.nextInTurn((endpoint) => this.#turns.avoids(endpoint));
    }
    if (call.to === 'anyone') return attempts.anyNode(this.#silences);

    const endpoint = await this.#finder.byId(call.to.node, call.deadline);
    if (endpoint === null && call.deadline.remainingMs > 0) {
      throw new RpcError('INVALID_PARAMS', {
        detail: `There is no node '${call.to.node}' among the reachable nodes.`,
      });
    }

    return endpoint;
  }

  async #connect(endpoint: NodeEndpoint, call: ClientCall, silenceMs: number): Promise<Outcome> {
    const begunAt = this.#pool.runtime.clock.now();
    try {
      const connection = await call.deadline.within(this.#pool.connect(endpoint), FIRST_SURVEY_MS);
      if (connection !== TIMED_OUT) return this.#send(endpoint, connection, call, silenceMs);
      this.#silences.noteUnanswered(endpoint, begunAt);
      return unreachable(endpoint, 'no connection in time');
    } catch (error) {
      if (isOtherCluster(error) || isClientLimit(error)) return { type: 'unreachable', error };
      return unreachable(endpoint, errorMessageOf(error), authErrorKindOf(error));
    }
  }

  async #send(
    endpoint: NodeEndpoint,
    connection: NodeConnection,
    call: ClientCall,
    silenceMs: number,
  ): Promise<Outcome> {
    const { deadline, gate } = call;
    const remainingMs = Math.min(Math.ceil(deadline.remainingMs), LIMITS.maxRequestDeadlineMs);
    if (remainingMs === 0) return { type: 'late' };

    const after = gate?.begin();
    if (after === null) return { type: 'held' };

    const isPipelined = after !== undefined && after.length > 0;
    const isRelayed = call.forward === undefined && this.#finder.isRelay(endpoint);
    const forward = call.forward ?? isRelayed;
    const params = call.bare ? call.params : { ...call.params, forward, deadlineMs: remainingMs };
    const sentAt = this.#pool.runtime.clock.now();
    const request = connection.request(
      call.method,
      isPipelined ? { ...params, after } : params,
      remainingMs,
    );

    try {
      // A crowded leader is slow when all its clients call at once, and a search would connect each
      // of them to every node.
      const firstWaitMs = Math.max(
        silenceMs,
        Math.min(this.#pool.stretch(silenceMs), remainingMs / 3),
      );
      for (
        let waitMs = firstWaitMs;
        ;
        waitMs = Math.min(2 * waitMs, this.#pool.stretch(SURVEY_EVERY_MS))
      ) {
        const answer = await deadline.within(request, waitMs);
        if (answer !== TIMED_OUT) {
          this.#silences.noteAnswer(endpoint);
          if (call.to === 'leader') this.#finder.noteAnswer();
          return { type: 'answer', value: answer };
        }
        if (
          deadline.remainingMs === 0 ||
          (await this.#givesUpOn(endpoint, call, request, isRelayed))
        ) {
          break;
        }
      }
      gate?.fail(true);
      this.#noteUnanswered(endpoint, call, sentAt);
      // The response to a call that was aborted early shows that the node is not silent.
      request.then(
        () => this.#silences.noteAnswer(endpoint),
        () => {},
      );
      return { type: 'silent' };
    } catch (thrown) {
      const error =
        thrown instanceof RpcError
          ? thrown
          : new RpcError('UNKNOWN_OUTCOME', { detail: errorMessageOf(thrown) });
      // Releases up to 0.4.0 refuse `after`. An attempt without it shows whether the write has
      // another fault.
      const mayLackAfter = isPipelined && mayMeanUnknownParameter(error);
      gate?.fail(!mayLackAfter);
      if (error.kind === 'UNKNOWN_OUTCOME') this.#noteUnanswered(endpoint, call, sentAt);
      else this.#silences.noteAnswer(endpoint);
      return mayLackAfter ? { type: 'held' } : { type: 'error', error };
    }
  }

  #noteUnanswered(endpoint: NodeEndpoint, { deadline, to }: ClientCall, sentAt: number): void {
    this.#silences.noteUnanswered(endpoint, sentAt);
    // A program may abort a call at any time, so an abort counts only if the node has been silent
    // for a while.
    const isTooLate = deadline.cancelled
      ? this.#silences.isSilent(endpoint)
      : deadline.remainingMs < TIMER_TOLERANCE_MS;
    if (to === 'leader' && isTooLate && !this.#pool.closed) this.#finder.suspect(endpoint);
  }

  /** Whether to try another node while `silent` has not responded to `request`. */
  async #givesUpOn(
    silent: NodeEndpoint,
    { changes, deadline, to }: ClientCall,
    request: Promise<unknown>,
    isRelayed: boolean,
  ): Promise<boolean> {
    // A read can safely be repeated on another node, which may respond sooner.
    if (to === 'each-in-turn' || to === 'anyone') {
      return !changes && this.#finder.endpoints.length > 1;
    }
    if (to !== 'leader') return false;
    // The client keeps waiting for a slow leader, since a repeated call would double its load.
    return Promise.race([
      request.then(() => false),
      this.#finder.findsOtherRoute(silent, deadline, isRelayed),
    ]);
  }
}

/** Whether a node of an older release answers the parameter `after` with this error. */
export function mayMeanUnknownParameter({ kind, data }: RpcError): boolean {
  // Every release names a parameter that it does not know.
  return (
    kind === 'UPGRADE_NEEDED' ||
    (kind === 'INVALID_PARAMS' && data.detail?.includes('"after"') !== false)
  );
}

/**
 * Whether an error also tells the outcome of the earlier attempts of a write. The store keeps its
 * refusal like any other reply, and returns it to each attempt. Only a node of release 0.1.0 finds
 * a plain write too large that another node accepts.
 */
function isConclusive({ method, params }: ClientCall, { kind }: RpcError): boolean {
  if (!('session' in params)) return false;
  if (kind === 'TOO_LARGE') {
    return (method !== 'kv.put' && method !== 'kv.cas') || 'lease' in params;
  }
  return kind === 'LEASE_NOT_FOUND' || kind === 'COMPACTED' || kind === 'INVALID_PARAMS';
}

/**
 * Whether the leader's error means that it runs release 0.1.0, which has neither leases,
 * transactions nor values of any bytes.
 */
function isUnknownToNode({ method, params, to }: ClientCall, kind: ErrorKind): boolean {
  if (to !== 'leader') return false;
  return (
    kind === 'METHOD_NOT_FOUND' ||
    (kind === 'INVALID_PARAMS' && method === 'kv.put' && ('lease' in params || 'base64' in params))
  );
}

function unreachable(
  endpoint: NodeEndpoint,
  why: string,
  refusal: ErrorKind | null = null,
): Outcome {
  const detail = `${endpoint.id ?? endpoint.url}: ${why}`;
  return { type: 'unreachable', error: new RpcError(refusal ?? 'NO_QUORUM', { detail }) };
}

class Attempts {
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
    if (isUnknownToNode(this.#call, error.kind)) {
      const detail = explainMemberBlockingFeatures({
        id: endpoint.id ?? endpoint.url,
        isOlder: true,
      });
      throw this.finalError(new RpcError('UPGRADE_NEEDED', { detail }));
    }

    switch (this.#reaction(error.kind)) {
      case 'give-up':
        throw this.finalError(error);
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
        if (this.#call.endsOnInternal && error.kind === 'INTERNAL') throw error;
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
      });
    }

    const kind =
      this.#last !== null && REACTION[this.#last.kind] !== 'unknown'
        ? this.#last.kind
        : 'NO_QUORUM';

    return new RpcError(kind, {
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
