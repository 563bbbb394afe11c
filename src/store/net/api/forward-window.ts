/**
 * Limits the large writes that are on their way from a follower to the leader to about a second of
 * transfer. On a narrow link, more of them would wait in the socket until their callers have given
 * up, and every other forwarded call would wait behind them. Here their writers take turns, and
 * they can still be refused with a definite outcome. `TransitMeter` says when there is room. All
 * sizes are in UTF-16 units.
 */
import type { Clock } from '../../../base/clock.ts';
import type { OverloadCounter } from '../../../base/overload-counter.ts';
import { FairOrder } from '../../replica/fair-order.ts';
import { type SendMarker, TransitMeter } from './transit-meter.ts';

/** Smaller writes are limited by their number, like all calls of a connection. */
export const LARGE_UNITS = 1_024;
/**
 * Writers that have nothing in a full window may exceed it by this much together. Its writes may
 * wait long at the leader.
 */
const RESERVE_UNITS = 32 * 1_024;
/** The rest of a write's time is left for the way to the leader, and for its replication. */
const WAIT_SHARE = 1 / 3;
/** The rest of a write's time is left for the leader's queue, the disks and the response. */
const TRANSFER_SHARE = 3 / 4;

export interface ForwardedWrite {
  /** The writes of one writer keep their order, and share its turns. */
  readonly writer: object;
  readonly units: number;
  readonly deadline: number;
  /** Whether the leader refuses it unless an earlier write has arrived. */
  readonly followsOthers: boolean;
  /** `transferMs` is how long the write will probably take to reach the leader. */
  readonly send: (transferMs: number) => Promise<unknown>;
}

interface WaitingWrite extends ForwardedWrite {
  /** Ends the wait, and gives the caller this response. */
  readonly settle: (response: Promise<unknown>) => void;
}

export class ForwardWindow {
  readonly #clock: Clock;
  readonly #overloads: OverloadCounter;
  readonly #transit: TransitMeter;
  /** The queue of each writer that has one. */
  readonly #waiting = new Map<object, Set<WaitingWrite>>();
  readonly #unitsByWriter = new WeakMap<object, number>();
  /** Null from the time when all writes are answered until one has to wait. */
  #turns: FairOrder | null = null;
  #reservedUnits = 0;

  constructor(clock: Clock, overloads: OverloadCounter, sendMarker: SendMarker) {
    this.#overloads = overloads;
    this.#clock = clock;
    this.#transit = new TransitMeter(clock, sendMarker, () => this.#startWaiting());
  }

  /** Sends the write when it is its turn. */
  run(write: ForwardedWrite): Promise<unknown> {
    const { deadline, writer } = write;
    if (this.#hasRoom) return this.#send(write);

    const response = this.#waiting.has(writer) ? null : this.#overtake(write);
    if (response !== null) return response;

    this.#turns ??= new FairOrder();
    return new Promise((resolve) => {
      const queue = this.#waiting.get(writer) ?? new Set();
      const cancelTimer = this.#clock.after(WAIT_SHARE * (deadline - this.#clock.now()), () => {
        this.#refuse(waiting);
        this.#letOvertake(writer);
      });

      const settle = (outcome: Promise<unknown>): void => {
        cancelTimer();
        queue.delete(waiting);
        if (queue.size === 0) this.#waiting.delete(writer);
        resolve(outcome);
      };

      const waiting = { ...write, settle };
      this.#waiting.set(writer, queue.add(waiting));
    });
  }

  /** No write waits while this is true. */
  get #hasRoom(): boolean {
    return this.#transit.hasRoom;
  }

  /** Sends the write if it needs no turn, and returns null otherwise. */
  #overtake(write: ForwardedWrite): Promise<unknown> | null {
    const { send, units, writer } = write;
    if (units < LARGE_UNITS) return send(this.#transit.transferMs(units));
    if (this.#unitsByWriter.get(writer) || this.#reservedUnits + units > RESERVE_UNITS) return null;
    this.#turns?.appended(writer, units);
    this.#reservedUnits += units;
    this.#count(writer, units);
    return send(this.#transit.transferMs(units)).finally(() => {
      this.#reservedUnits -= units;
      this.#count(writer, -units);
    });
  }

  #letOvertake(writer: object): void {
    for (const write of this.#waiting.get(writer) ?? []) {
      const response = this.#overtake(write);
      if (response === null) return;
      write.settle(response);
    }
  }

  async #send({ send, units, writer }: ForwardedWrite): Promise<unknown> {
    const response = send(this.#transit.transferMs(units));
    if (units < LARGE_UNITS) return response;

    this.#turns?.appended(writer, units);
    this.#count(writer, units);
    const sent = this.#transit.sent(units);
    let hasSucceeded = false;
    try {
      const result = await response;
      hasSucceeded = true;
      return result;
    } finally {
      this.#transit.answered(sent, hasSucceeded);
      this.#count(writer, -units);
      this.#startWaiting();
    }
  }

  #startWaiting(): void {
    while (this.#hasRoom) {
      const writer = this.#turns?.next(this.#waiting.keys());
      const [write] = (writer && this.#waiting.get(writer)) ?? [];
      if (write === undefined) break;
      if (this.#isTooLate(write)) this.#refuse(write);
      else write.settle(this.#send(write));
      this.#letOvertake(write.writer);
    }
    if (this.#transit.isIdle) this.#turns = null;
  }

  /**
   * The writes that follow it would cross the link in vain, and its retry would wait behind them.
   */
  #refuse(refused: WaitingWrite): void {
    let isBehind = false;
    for (const write of this.#waiting.get(refused.writer) ?? []) {
      isBehind ||= write === refused;
      if (write === refused || (isBehind && write.followsOthers)) {
        write.settle(Promise.reject(this.#overloads.error('forwarding')));
      }
    }
  }

  /**
   * Such a write would use up its writer's turn in vain. A write that need not wait is never
   * refused.
   */
  #isTooLate({ deadline, units }: ForwardedWrite): boolean {
    return this.#transit.replicationMs(units) > TRANSFER_SHARE * (deadline - this.#clock.now());
  }

  #count(writer: object, units: number): void {
    this.#unitsByWriter.set(writer, (this.#unitsByWriter.get(writer) ?? 0) + units);
  }
}
