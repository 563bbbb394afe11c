/**
 * Limits the large writes that a follower has forwarded without a response to about a second of transfer. On a narrow link, more
 * of them would wait in the socket until their callers have given up, and every other forwarded call would wait behind them. Here
 * their writers take turns, and they can still be refused with a definite outcome. All sizes are in UTF-16 units.
 */
import type { Clock } from '../../../base/clock.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { OverloadCounter } from '../../../base/overload-counter.ts';
import { RecentRate } from '../../../base/recent-rate.ts';
import { FairOrder } from '../../replica/fair-order.ts';

/** Smaller writes are limited by their number, like all calls of a connection. */
export const LARGE_UNITS = 1_024;
const MIN_WINDOW_UNITS = 64 * 1_024;
/** Half of what a node reads from one connection, so that reads and keep-alives still pass. */
const MAX_WINDOW_UNITS = LIMITS.inflightPerConnectionBytes / 2;
/** Writers that have nothing in a full window may exceed it by this much together. Its writes may wait long at the leader. */
const RESERVE_UNITS = 32 * 1_024;
/** The rest of a write's time is left for the way to the leader, and for its replication. */
const WAIT_SHARE = 1 / 3;

export interface ForwardedWrite {
  /** The writes of one writer keep their order, and share its turns. */
  readonly writer: object;
  readonly units: number;
  readonly deadline: number;
  /** Whether the leader refuses it unless an earlier write has arrived. */
  readonly followsOthers: boolean;
  readonly send: () => Promise<unknown>;
}

interface WaitingWrite extends ForwardedWrite {
  /** Ends the wait, and gives the caller this response. */
  readonly settle: (response: Promise<unknown>) => void;
}

export class ForwardWindow {
  readonly #clock: Clock;
  readonly #overloads: OverloadCounter;
  readonly #completed: RecentRate;
  /** The queue of each writer that has one. */
  readonly #waiting = new Map<object, Set<WaitingWrite>>();
  readonly #unitsByWriter = new WeakMap<object, number>();
  /** Null from the time when all writes are answered until one has to wait. */
  #turns: FairOrder | null = null;
  /** The speeds of the last two large transfers. One slow transfer may be a pause of a busy machine. */
  #msPerUnit: readonly [number, number] = [0, 0];
  #units = 0;
  #reservedUnits = 0;

  constructor(clock: Clock, overloads: OverloadCounter) {
    this.#overloads = overloads;
    this.#clock = clock;
    this.#completed = new RecentRate(clock.now());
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
    return this.#units < Math.min(MIN_WINDOW_UNITS + this.#completed.perSecond, MAX_WINDOW_UNITS);
  }

  /** Sends the write if it needs no turn, and returns null otherwise. */
  #overtake(write: ForwardedWrite): Promise<unknown> | null {
    const { send, units, writer } = write;
    if (units < LARGE_UNITS) return send();
    if (this.#unitsByWriter.get(writer) || this.#reservedUnits + units > RESERVE_UNITS) return null;
    this.#turns?.appended(writer, units);
    this.#reservedUnits += units;
    this.#count(writer, units);
    return send().finally(() => {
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
    if (units < LARGE_UNITS) return send();
    const sentAt = this.#clock.now();
    // The average falls after an idle time.
    if (this.#units === 0) this.#completed.add(sentAt, 0);
    this.#turns?.appended(writer, units);
    this.#count(writer, units);
    this.#units += units;
    const windowUnits = this.#units;
    let completedUnits = 0;
    try {
      const result = await send();
      completedUnits = units;
      if (windowUnits >= MIN_WINDOW_UNITS) this.#msPerUnit = [this.#msPerUnit[1], (this.#clock.now() - sentAt) / windowUnits];
      return result;
    } finally {
      this.#completed.add(this.#clock.now(), completedUnits);
      this.#count(writer, -units);
      this.#units -= units;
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
    if (this.#units === 0) this.#turns = null;
  }

  /** The writes that follow it would cross the link in vain, and its retry would wait behind them. */
  #refuse(refused: WaitingWrite): void {
    let isBehind = false;
    for (const write of this.#waiting.get(refused.writer) ?? []) {
      isBehind ||= write === refused;
      if (write === refused || (isBehind && write.followsOthers))
        write.settle(Promise.reject(this.#overloads.error('forwarding')));
    }
  }

  /** Such a write would use up its writer's turn in vain. A write that need not wait is never refused. */
  #isTooLate({ deadline, units }: ForwardedWrite): boolean {
    return (this.#units + units) * Math.min(...this.#msPerUnit) > deadline - this.#clock.now();
  }

  #count(writer: object, units: number): void {
    this.#unitsByWriter.set(writer, (this.#unitsByWriter.get(writer) ?? 0) + units);
  }
}
