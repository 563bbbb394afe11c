/**
 * Routes calls: runs them on this node if it may answer them, and forwards to the leader what only
 * the leader may answer.
 */

import type { NodeId } from '../../../base/brand.ts';
import type { CancelTimer, Clock } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { Forwarder } from './forwarder.ts';
import type { NodeKvService } from './service.ts';

const POLL_MS = 10;

interface Waiter {
  readonly until: number;
  readonly done: (found: boolean) => void;
}

/** Holds client requests until this node knows a leader. One timer polls for all of them. */
class LeaderWaitQueue {
  readonly #isKnown: () => boolean;
  #waiters: Waiter[] = [];
  readonly #clock: Clock;
  #cancelPoll: CancelTimer | null = null;

  constructor(isKnown: () => boolean, clock: Clock) {
    this.#clock = clock;
    this.#isKnown = isKnown;
  }

  /**
   * Resolves with true once a leader is known, or false at `until`. Never immediately, so a retry
   * loop cannot block.
   */
  wait(until: number): Promise<boolean> {
    return new Promise((resolve) => {
      this.#waiters.push({ until, done: resolve });
      this.#cancelPoll ??= this.#clock.every(POLL_MS, () => this.#poll());
    });
  }

  #poll(): void {
    const now = this.#clock.now();
    const known = this.#isKnown();
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) {
      if (waiter.until <= now) waiter.done(false);
      else if (known) waiter.done(true);
      else this.#waiters.push(waiter);
    }

    if (this.#waiters.length > 0) return;
    this.#cancelPoll?.();
    this.#cancelPoll = null;
  }
}

interface Forwardable {
  readonly deadlineMs?: number | undefined;
  readonly forward: boolean;
}

export type CallAccessKind = 'read' | 'write';
export type LocalNodeCallHandler = (deadlineMs: number) => Promise<unknown>;

interface RoutedCall {
  readonly method: string;
  readonly params: Forwardable;
  readonly effect: CallAccessKind;
  readonly local: LocalNodeCallHandler;
  readonly writer: object;
}

export class LeaderCallRouter {
  readonly #self: NodeId;
  readonly #service: Pick<NodeKvService, 'leader'>;
  readonly #forwarder: Pick<Forwarder, 'call'>;
  readonly #clock: Clock;
  readonly #leaderWait: LeaderWaitQueue;
  /**
   * Whether the last local attempt was refused because another node leads. Calls are then forwarded
   * immediately.
   */
  #refusedHere = true;

  constructor(
    self: NodeId,
    service: Pick<NodeKvService, 'leader'>,
    forwarder: Pick<Forwarder, 'call'>,
    clock: Clock,
  ) {
    this.#clock = clock;
    this.#self = self;
    this.#service = service;
    this.#forwarder = forwarder;
    this.#leaderWait = new LeaderWaitQueue(() => service.leader() !== null, clock);
  }

  /**
   * Runs a client's call with `local`. If this node does not lead, forwards the call to the leader,
   * or waits for one, until the deadline. A write is retried only after a definite refusal, so
   * nothing is done twice. A read is also retried after an unknown outcome. It starts on this node,
   * where `local` requests only an index from the leader. If that fails, the read is forwarded.
   * Writes of one `writer` are forwarded in order. By default, a write follows no other.
   */
  async run(
    method: string,
    params: Forwardable,
    effect: CallAccessKind,
    local: LocalNodeCallHandler,
    writer: object = {},
  ): Promise<unknown> {
    const call = { method, params, effect, local, writer };
    const deadlineMs = params.deadlineMs ?? LIMITS.requestDeadlineMs;
    const until = this.#clock.now() + deadlineMs;
    try {
      // The first attempt to answer a call is made outside of the retry loop, because nearly every
      // call succeeds immediately.
      return await (effect === 'read' && params.forward
        ? local(deadlineMs)
        : this.#attempt(call, deadlineMs));
    } catch (error) {
      if (!isRetryable(error, call)) throw error;
      return this.#retry(call, until, error);
    }
  }

  /**
   * Retries a client's call until the time `until`, after the first attempt was refused with
   * `refusal`.
   */
  async #retry(call: RoutedCall, until: number, refusal: unknown): Promise<unknown> {
    let leaderIsKnown = call.effect === 'read' && this.#service.leader() !== null;
    for (;;) {
      if (!leaderIsKnown && !(await this.#leaderWait.wait(until))) throw noQuorum(refusal);
      leaderIsKnown = false;
      try {
        return await this.#attempt(call, until - this.#clock.now());
      } catch (error) {
        if (!isRetryable(error, call)) throw error;
      }
    }
  }

  async #attempt(
    { method, params, effect, local, writer }: RoutedCall,
    remainingMs: number,
  ): Promise<unknown> {
    // The leader is looked up only after this node has refused a call because it does not lead.
    // This saves a busy leader the lookup for each call.
    const leader = this.#refusedHere ? this.#service.leader() : null;
    if (leader !== null && leader.id !== this.#self && params.forward) {
      const forwarded = {
        ...params,
        forward: false,
        deadlineMs: Math.max(1, Math.floor(remainingMs)),
      };
      return this.#forwarder.call(
        leader,
        method,
        forwarded,
        remainingMs,
        effect === 'write' ? writer : undefined,
      );
    }

    try {
      const response = await local(remainingMs);
      this.#refusedHere = false;
      return response;
    } catch (error) {
      this.#refusedHere = error instanceof RpcError && error.kind === 'NOT_LEADER';
      throw error;
    }
  }
}

/**
 * Creates the NO_QUORUM error for a call that found no leader in time, with the details of this
 * node's last refusal, if any.
 */
function noQuorum(refusal: unknown): RpcError {
  const detail = refusal instanceof RpcError ? refusal.data.detail : undefined;
  return new RpcError('NO_QUORUM', detail === undefined ? {} : { detail });
}

/**
 * Whether a failed client call can be tried again: nothing was done, or repeating it is harmless.
 */
function isRetryable(error: unknown, { params, effect }: RoutedCall): boolean {
  if (!params.forward || !(error instanceof RpcError)) return false;
  const { kind } = error;
  return (
    kind === 'NOT_LEADER' ||
    kind === 'NO_QUORUM' ||
    (effect === 'read' && kind === 'UNKNOWN_OUTCOME')
  );
}
