/** Sends one call of a client to the cluster: attempts, retries, and the final result or error. */

import { errorMessageOf } from '../../base/cluster-error.ts';
import { defined } from '../../base/defined.ts';
import {
  type ErrorData,
  type ErrorKind,
  isClientLimit,
  NO_ANSWER,
  RpcError,
} from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { isOtherCluster } from '../connection/cluster-pin.ts';
import type { NodeConnection } from '../connection/connection.ts';
import type { ConnectionPool, NodeEndpoint } from '../connection/connection-pool.ts';
import { TIMED_OUT, TIMER_TOLERANCE_MS } from '../waiting/deadline.ts';
import { type AttemptOutcome, Attempts } from './attempts.ts';
import type { ClientCall } from './client-call.ts';
import type { LeaderFinder } from './leader-finder.ts';
import { RoundRobin } from './round-robin.ts';
import { SharedPause } from './shared-pause.ts';
import { Silences } from './silences.ts';
import { authErrorKindOf } from './survey.ts';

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

  async #connect(
    endpoint: NodeEndpoint,
    call: ClientCall,
    silenceMs: number,
  ): Promise<AttemptOutcome> {
    const begunAt = this.#pool.runtime.clock.now();
    try {
      const connection = await call.deadline.within(this.#pool.connect(endpoint), FIRST_SURVEY_MS);
      if (connection !== TIMED_OUT) return this.#send(endpoint, connection, call, silenceMs);
      this.#silences.noteUnanswered(endpoint, begunAt);
      return unreachable(endpoint, call, 'no connection in time', NO_ANSWER);
    } catch (error) {
      if (isOtherCluster(error) || isClientLimit(error)) return { type: 'unreachable', error };
      const data = error instanceof RpcError ? error.data : {};
      return unreachable(endpoint, call, errorMessageOf(error), data, authErrorKindOf(error));
    }
  }

  async #send(
    endpoint: NodeEndpoint,
    connection: NodeConnection,
    call: ClientCall,
    silenceMs: number,
  ): Promise<AttemptOutcome> {
    const { deadline, gate } = call;
    const remainingMs = Math.min(Math.ceil(deadline.remainingMs), LIMITS.maxRequestDeadlineMs);
    if (remainingMs === 0) return { type: 'late' };

    const after = gate?.begin();
    if (after === null) return { type: 'held' };

    call.onSent?.();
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
      gate?.fail();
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
      gate?.fail();
      if (error.kind === 'UNKNOWN_OUTCOME') this.#noteUnanswered(endpoint, call, sentAt);
      else this.#silences.noteAnswer(endpoint);
      return { type: 'error', error };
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

function unreachable(
  endpoint: NodeEndpoint,
  { to }: ClientCall,
  why: string,
  { failureCause, silence = why }: ErrorData,
  refusal: ErrorKind | null = null,
): AttemptOutcome {
  const detail = `${endpoint.id ?? endpoint.url}: ${why}`;
  // The failure of one node does not explain a call that others could have answered.
  const data = { detail, ...(typeof to === 'object' && defined({ failureCause, silence })) };
  return { type: 'unreachable', error: new RpcError(refusal ?? 'NO_QUORUM', data) };
}
