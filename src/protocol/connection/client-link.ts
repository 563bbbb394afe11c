/**
 * One client's end of a connection: it has the client's counters, and applies injected faults to
 * its messages.
 *
 * TCP delivers in order or not at all, and so does this link. A delayed message is never overtaken.
 * A connection that has lost a message to a cut is closed before it delivers another, so a watch
 * has no gap.
 */

import type { CancelTimer, Clock } from '../../base/clock.ts';
import { DelayQueue } from '../../base/delay-queue.ts';
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import type { ClientRequest, HoldVerdict } from '../calls/hold-methods.ts';
import type { ClientFilter } from '../fault/client-filter.ts';
import type { ClientWrite } from '../fault/client-write.ts';
import type { ClientDirection } from '../fault/plan.ts';
import type { HeldCalls, Holder } from './held-calls.ts';

/** A client notices a loss after this time at the latest, as it would through keep-alive probes. */
export const SILENCE_MS = 2 * LIMITS.pingMs;
/** A connection that would hold more, by itself or with all others of the node, is closed. */
export const MAX_HELD = {
  messages: LIMITS.heldMessages,
  bytes: 2 * LIMITS.sendBufferBytes,
  nodeBytes: 16 * LIMITS.sendBufferBytes,
};
/** Counted for each message, so that many small ones are bounded too. */
const OVERHEAD_BYTES = 512;
/** Replies are released first, or the answer to a released request could overtake them. */
const DIRECTIONS: readonly ClientDirection[] = ['replies', 'requests'];

export interface ClientCounters {
  calls: number;
  errors: number;
}

/** What the links of a node share. */
export interface LinkHost {
  readonly clock: Clock;
  readonly faults: ClientFilter;
  readonly heldCalls: HeldCalls;
  /** The links that hold or have lost messages. */
  readonly disturbed: Set<ClientLink>;
  heldBytes: number;
  noteLease(lease: string, counters: ClientCounters): void;
  noteWrite(revision: number, name: string): void;
}

interface Disturbance extends Readonly<Record<ClientDirection, DelayQueue>> {
  /** The callers whose replies were lost. */
  readonly unanswered: DelayQueue;
  /** The directions in which a cut has taken a message. */
  readonly broken: Set<ClientDirection>;
  cancelClose?: CancelTimer;
}

export interface ClientLinkOptions {
  readonly name: string;
  readonly counters: ClientCounters;
  /** Numbers the links of a node. */
  readonly id: number;
  readonly etcdClientPort?: number | undefined;
  /** Whether faults pass this connection by. */
  readonly isExempt: boolean;
  /** Closes the connection at once. */
  readonly terminate: () => void;
}

export class ClientLink {
  readonly name: string;
  readonly counters: ClientCounters;
  readonly #host: LinkHost;
  readonly #id: number;
  readonly #etcdClientPort: number | null;
  readonly #isExempt: boolean;
  readonly #terminate: () => void;
  /** Created by the first fault, so that other connections carry none of it. */
  #disturbance: Disturbance | null = null;
  #isClosed = false;

  constructor(
    host: LinkHost,
    { name, counters, id, etcdClientPort, isExempt, terminate }: ClientLinkOptions,
  ) {
    this.#host = host;
    this.name = name;
    this.counters = counters;
    this.#id = id;
    this.#etcdClientPort = etcdClientPort ?? null;
    this.#isExempt = isExempt;
    this.#terminate = terminate;
  }

  /** While this is false, messages need not pass through the link. */
  get isFaulty(): boolean {
    return this.#host.faults.isActive && !this.#isExempt;
  }

  get mayLoseReplies(): boolean {
    return this.isFaulty && this.#host.faults.mayLoseReplies(this.name);
  }

  /** While this is true, calls must go through `runHeld`. */
  get holdsCalls(): boolean {
    return this.isFaulty && this.#host.faults.has(this.name, 'hold');
  }

  /**
   * The size of the delayed replies. Senders count it as unsent, so they slow down as for a slow
   * client.
   */
  get heldBytes(): number {
    return this.#disturbance?.replies.bytes ?? 0;
  }

  /** Calls `deliver` now, later or never. */
  pass(direction: ClientDirection, bytes: number, deliver: () => void): void {
    const { faults } = this.#host;
    if (!this.isFaulty) {
      deliver();
    } else if (this.#isClosed) {
      return;
    } else if (faults.has(this.name, 'cut', direction, this.#id)) {
      this.#break(direction);
    } else {
      const delayMs = faults.delayMs(this.name, direction, this.#id);
      if (delayMs === 0 && !this.#disturbance?.[direction].length) deliver();
      else this.#hold(this.#disturb()[direction], delayMs, bytes, deliver);
    }
  }

  /** Resolves when a request arrives, and never if it is lost. */
  arrival(bytes: number): Promise<void> {
    return new Promise((resolve) => this.pass('requests', bytes, resolve));
  }

  /**
   * Call it when a write has committed. Returns null if the reply is to be sent. Otherwise the
   * reply is lost, and the promise resolves when a client that still waits is to be told that its
   * call has timed out.
   */
  loseReply(write: ClientWrite): Promise<void> | null {
    if (!this.isFaulty || this.#isClosed || !this.#host.faults.losesReply(this.name, write)) {
      return null;
    }
    return new Promise((resolve) => this.#hold(this.#disturb().unanswered, SILENCE_MS, 0, resolve));
  }

  /**
   * Waits for a verdict before `run` and after it. Rejects with UNKNOWN_OUTCOME unless both let the
   * call pass.
   */
  async runHeld<Result>(
    request: ClientRequest,
    run: () => Result | PromiseLike<Result>,
  ): Promise<Result> {
    const hold = this.#host.heldCalls.begin(this.#holder, request);
    const continueWith = async (verdict: HoldVerdict): Promise<Result> => {
      // The caller of a late request has already got its error.
      if (verdict === 'late') {
        hold('late')
          .then(continueWith)
          .catch(() => {});
      }
      this.#enforce(verdict);
      const result = await run();
      this.#enforce(await hold('reply'));
      return result;
    };

    return continueWith(await hold('request'));
  }

  /**
   * Lists an event of a watch that has been sent, so that the connection can be closed after it.
   */
  async noteEvent(event: ClientRequest): Promise<void> {
    if ((await this.#host.heldCalls.begin(this.#holder, event)('reply')) === 'close') this.#abort();
  }

  noteLease(lease: string): void {
    this.#host.noteLease(lease, this.counters);
  }

  noteWrite(revision: number): void {
    this.#host.noteWrite(revision, this.name);
  }

  /** Ends the effects of the faults that are no longer in force. */
  review(): void {
    const { faults } = this.#host;
    const disturbance = this.#disturbance;
    if (disturbance === null) return;

    if (
      [...disturbance.broken].some(
        (direction) => !faults.has(this.name, 'cut', direction, this.#id),
      )
    ) {
      this.#abort();
    }

    for (const direction of DIRECTIONS) {
      if (!faults.has(this.name, 'delay', direction, this.#id)) disturbance[direction].release();
    }

    if (!faults.has(this.name, 'lose-reply')) disturbance.unanswered.release();
    if (!faults.isActive) this.#forget();
  }

  /** Call it when the connection has closed. */
  close(): void {
    this.#isClosed = true;
    this.#forget();
  }

  get #holder(): Holder {
    return { client: this.name, connection: this.#id, etcdClientPort: this.#etcdClientPort };
  }

  #enforce(verdict: HoldVerdict): void {
    if (verdict === 'close') this.#abort();
    if (verdict !== 'pass') throw new RpcError('UNKNOWN_OUTCOME');
  }

  #hold(queue: DelayQueue, delayMs: number, bytes: number, deliver: () => void): void {
    const isFull = queue.length >= MAX_HELD.messages || queue.bytes > MAX_HELD.bytes;
    if (isFull || this.#host.heldBytes > MAX_HELD.nodeBytes) this.#abort();
    else queue.add(delayMs, bytes + OVERHEAD_BYTES, deliver);
  }

  #forget(): void {
    const disturbance = this.#disturbance;
    if (disturbance === null) return;
    for (const queue of [disturbance.requests, disturbance.replies, disturbance.unanswered]) {
      queue.clear();
    }
    disturbance.cancelClose?.();
    this.#disturbance = null;
    this.#host.disturbed.delete(this);
  }

  #disturb(): Disturbance {
    const count = (bytes: number): void => {
      this.#host.heldBytes += bytes;
    };

    const queue = (): DelayQueue => new DelayQueue(this.#host.clock, count);
    this.#disturbance ??= {
      requests: queue(),
      replies: queue(),
      unanswered: queue(),
      broken: new Set(),
    };

    this.#host.disturbed.add(this);
    return this.#disturbance;
  }

  #break(direction: ClientDirection): void {
    const disturbance = this.#disturb();
    disturbance.broken.add(direction);
    disturbance.cancelClose ??= this.#host.clock.after(SILENCE_MS, () => this.#abort());
  }

  #abort(): void {
    this.close();
    this.#terminate();
  }
}
