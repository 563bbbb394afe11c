/**
 * Admission control for all clients of a node. Calls that cannot be served soon wait as undecoded
 * frames. Those that have waited too long are refused with OVERLOADED, within a share of the node's
 * time. Further data stays in the socket buffers of the system, so that the senders' TCP windows
 * fill. The calls started in one turn of the event loop are limited, so that timers and peers are
 * served in between. Connections take turns, so that a quiet one is served beside a flood.
 */
import { asMillis } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { OverloadCounter } from '../../base/overload-counter.ts';
import { noteClientWork } from '../../protocol/connection/long-turn.ts';
import {
  ConnectionQueue,
  type ConnectionQueueCallbacks,
} from '../../protocol/connection/rpc/connection-queue.ts';
import type { SharedAdmission } from '../../protocol/connection/rpc/frame-admission.ts';
import { flushQueuedWebSocketFrames } from '../../protocol/connection/rpc/frame-writer.ts';
import type { ReplicaClock } from '../replica/ports.ts';

export interface CallAdmissionLimits {
  /**
   * Least and greatest limit for the client calls in flight over all connections of a node. In
   * between, the limit is the number of calls that the node has recently completed in `targetMs`.
   * More calls at once would not be answered sooner (Little's law).
   */
  readonly calls: readonly [least: number, most: number];
  readonly targetMs: number;
  /**
   * Calls in flight guaranteed to each connection under overload, so that a console can inspect a
   * busy node.
   */
  readonly reservedCalls: number;
  /**
   * Calls started in one turn of the event loop; a last batch may exceed it. Reduced while turns
   * exceed `turnMs`.
   */
  readonly turnFrames: number;
  readonly turnMs: number;
  /** The calls of a frame that has waited this long for admission are refused as OVERLOADED. */
  readonly maxWaitMs: number;
  /** Maximum share of an overloaded node's time that is spent on refusing calls. */
  readonly refusalShare: number;
}

export const DEFAULT_ADMISSION_LIMITS: CallAdmissionLimits = {
  calls: [LIMITS.inflightCallsLeast, LIMITS.inflightCallsMost],
  targetMs: LIMITS.admissionTargetMs,
  reservedCalls: LIMITS.reservedCalls,
  turnFrames: LIMITS.turnFrames,
  turnMs: LIMITS.turnMs,
  maxWaitMs: LIMITS.maxCallWaitMs,
  refusalShare: LIMITS.refusalShare,
};

const REFUSE_EVERY_MS = 10;
const RATE_OVER_MS = 100;
const MIN_TURN_FRAMES = 4;
/** Calls that a turn starts after a connection was accepted. */
const ACCEPTING_TURN_FRAMES = 8;

export class CallAdmission implements SharedAdmission {
  /** Counts the calls that the connections refuse when their queues tell them to. */
  readonly overloads: OverloadCounter;
  readonly #bounds: CallAdmissionLimits;
  readonly #clock: Pick<ReplicaClock, 'now' | 'soon' | 'after'>;
  /**
   * Client connections with frames that wait for admission, in the order in which they are served.
   */
  readonly #waiting: ConnectionQueue[] = [];
  #calls = 0;
  #maxCalls: number;
  /**
   * Number of client calls that have ended since `#endedSince`, from which the limit for calls in
   * flight is computed.
   */
  #ended = 0;
  #endedSince: number;
  /**
   * Calls that each turn may start, adapted to how long turns take. `#framesLeft` is what is left
   * in this turn.
   */
  #turnFrames: number;
  #framesLeft: number;
  #turnBytes = 0;
  #turnScheduled = false;
  #turnSince = 0;
  #hasAccepted = false;
  #refusing = false;
  #refusedAt = 0;
  /**
   * Milliseconds that this overloaded node may still spend on refusing calls; below 0 if the last
   * refusals took longer.
   */
  #refusalBudgetMs = 0;
  /** Milliseconds that were spent on refusing calls in this turn of the event loop. */
  #refusalMs = 0;

  constructor(
    bounds: CallAdmissionLimits,
    clock: Pick<ReplicaClock, 'now' | 'soon' | 'after'>,
    overloads = new OverloadCounter(clock),
  ) {
    this.overloads = overloads;
    this.#bounds = bounds;
    this.#clock = clock;
    this.#turnFrames = bounds.turnFrames;
    this.#framesLeft = bounds.turnFrames;
    this.#maxCalls = bounds.calls[0];
    this.#endedSince = clock.now();
  }

  get calls(): number {
    return this.#calls;
  }

  get waitingFrames(): number {
    return this.#waiting.reduce((sum, queue) => sum + queue.waitingFrames, 0);
  }

  join(handlers: ConnectionQueueCallbacks): ConnectionQueue {
    return new ConnectionQueue(this, handlers);
  }

  now(): number {
    return this.#clock.now();
  }

  /**
   * Calls `run` after `delayMs`, once this node has read everything that its sockets held by then.
   */
  afterReading(delayMs: number, run: () => void): void {
    this.#clock.after(asMillis(delayMs), () => this.#clock.soon(run));
  }

  /**
   * Whether a connection may start a call now. If so, the call is counted as started in this turn
   * of the event loop.
   */
  admits(queue: ConnectionQueue): boolean {
    if (this.#framesLeft <= 0 || !this.#hasRoom(queue)) return false;
    this.#framesLeft -= 1;
    this.#scheduleTurn();
    return true;
  }

  /**
   * Keeps the next turn short. Node accepts one connection in each turn, so long turns would starve
   * those that wait for it.
   */
  accepted(): void {
    this.#hasAccepted = true;
  }

  enqueue(queue: ConnectionQueue): void {
    noteClientWork();
    this.#waiting.push(queue);
    this.#scheduleTurn();
    this.#armRefusals();
  }

  began(calls: number, bytes: number): void {
    this.#calls += calls;
    // A frame's first call was counted when the frame was admitted; the further calls of a batch
    // are counted now.
    this.#framesLeft -= Math.max(0, calls - 1);
    this.#turnBytes += bytes;
    if (this.#turnBytes < LIMITS.turnBytes) return;
    this.#framesLeft = 0;
    this.#scheduleTurn();
  }

  ended(calls: number): void {
    noteClientWork();
    this.#calls -= calls;
    this.#ended += calls;
    if (this.#waiting.length > 0) this.#scheduleTurn();
  }

  #hasRoom(queue: ConnectionQueue): boolean {
    return (
      queue.hasRoom() && (this.#calls < this.#maxCalls || queue.calls < this.#bounds.reservedCalls)
    );
  }

  /**
   * A turn is measured from its first frame to the start of the next turn, so it includes the
   * responses.
   */
  #scheduleTurn(since?: number): void {
    if (this.#turnScheduled) return;
    this.#turnScheduled = true;
    this.#turnSince = since ?? this.#clock.now();
    this.#refusalMs = 0;
    this.#clock.soon(this.#turn);
  }

  readonly #turn = (): void => {
    const now = this.#clock.now();
    this.#turnScheduled = false;
    this.#adapt(now - this.#turnSince - this.#refusalMs);
    this.#countEnded(now);
    this.#framesLeft = Math.min(
      this.#turnFrames,
      this.#hasAccepted ? ACCEPTING_TURN_FRAMES : Number.POSITIVE_INFINITY,
    );
    this.#hasAccepted = false;
    this.#turnBytes = 0;
    if (this.#waiting.length > 0) this.#serveWaiting(now);
  };

  #countEnded(now: number): void {
    const passedMs = now - this.#endedSince;
    if (passedMs < RATE_OVER_MS) return;
    const [least, most] = this.#bounds.calls;
    const wanted = (this.#ended / passedMs) * this.#bounds.targetMs;
    this.#maxCalls = Math.min(most, Math.max(least, Math.ceil(wanted)));
    this.#ended = 0;
    this.#endedSince = now;
  }

  /**
   * Adjusts the calls per turn to the duration of the last one: the cost of a call is known only
   * afterwards.
   */
  #adapt(tookMs: number): void {
    const { turnFrames, turnMs } = this.#bounds;
    if (tookMs > 2 * turnMs) this.#turnFrames = Math.max(MIN_TURN_FRAMES, this.#turnFrames >> 1);
    else if (tookMs < 2 * turnMs) this.#turnFrames = Math.min(turnFrames, this.#turnFrames * 2);
  }

  /**
   * Serves waiting frames, one of each connection in turn, until this turn of the event loop has
   * started enough calls.
   */
  #serveWaiting(since: number): void {
    for (let passedOver = 0; this.#framesLeft > 0 && passedOver < this.#waiting.length;) {
      const queue = this.#waiting.shift();
      if (queue === undefined) return;
      if (!queue.isWaiting) continue;
      if (this.#hasRoom(queue)) {
        passedOver = 0;
        this.#framesLeft -= 1;
        queue.serveNext();
      } else {
        passedOver += 1;
      }
      if (queue.isWaiting) this.#waiting.push(queue);
    }

    if (this.#waiting.length > 0 && this.#framesLeft <= 0) this.#scheduleTurn(since);
  }

  #armRefusals(): void {
    if (this.#refusing) return;
    this.#refusing = true;
    this.#refusedAt = this.#clock.now();
    this.#refuseLater();
  }

  #refuseLater(): void {
    this.#clock.after(asMillis(REFUSE_EVERY_MS), () => {
      const now = this.#clock.now();
      const { refusalShare, turnMs } = this.#bounds;
      const earnedMs = (now - this.#refusedAt) * refusalShare;
      this.#refusalBudgetMs = Math.min(turnMs * refusalShare, this.#refusalBudgetMs + earnedMs);
      if (this.#refusalBudgetMs > 0) this.#refuseLate(now);

      // The refusals are sent immediately so that the measured time includes it: sending them takes
      // as long as creating them.
      flushQueuedWebSocketFrames();
      const spentMs = this.#clock.now() - now;
      this.#refusalBudgetMs -= spentMs;
      this.#refusalMs += spentMs;
      this.#refusedAt = now;
      this.#refusing = this.#waiting.length > 0;
      if (this.#refusing) this.#refuseLater();
    });
  }

  #refuseLate(from: number): void {
    const { maxWaitMs } = this.#bounds;
    const until = from + this.#refusalBudgetMs;
    const kept = this.#nextTurn();
    for (let passedOver = 0; passedOver < this.#waiting.length;) {
      const queue = this.#waiting.shift();
      if (queue === undefined) return;
      if (!queue.isWaiting) continue;
      const isLate = queue.waitsSince <= from - maxWaitMs && !kept.has(queue);
      if (isLate) queue.refuseNext(from - maxWaitMs);
      passedOver = isLate ? 0 : passedOver + 1;
      if (queue.isWaiting) this.#waiting.push(queue);
      if (isLate && this.#clock.now() >= until) return;
    }
  }

  /**
   * Selects the connections whose waiting frames will be served in the next turn, so they are not
   * refused. It stops when the turn is full, since reading from these connections is paused
   * meanwhile.
   */
  #nextTurn(): ReadonlySet<ConnectionQueue> {
    const queues = new Set<ConnectionQueue>();
    let room = Math.min(this.#turnFrames, this.#maxCalls - this.#calls);
    for (const queue of this.#waiting) {
      if (room <= 0) break;
      if (!queue.isWaiting || !queue.hasRoom()) continue;
      queues.add(queue);
      room -= queue.waitingFrames;
    }
    return queues;
  }
}
