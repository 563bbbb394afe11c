/**
 * Limits the large writes that a follower has forwarded without a response to about a second of transfer. On a narrow link, more
 * of them would wait in the socket until their callers have given up, and every other forwarded call would wait behind them. Here
 * they delay no other client, and can still be refused with a definite outcome. All sizes are in UTF-16 units.
 */
import type { CancelTimer, Clock } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { RecentRate } from '../../../base/recent-rate.ts';

/** Smaller writes are limited by their number, like all calls of a connection. */
const LARGE_UNITS = 1_024;
const MIN_WINDOW_UNITS = 64 * 1_024;
/** Half of what a node reads from one connection, so that reads and keep-alives still pass. */
const MAX_WINDOW_UNITS = LIMITS.inflightPerConnectionBytes / 2;
/** The rest of a write's time is left for the way to the leader, and for its replication. */
const WAIT_SHARE = 1 / 3;
const CANNOT_FORWARD_IN_TIME =
  'This node cannot forward the write in time, because the leader has not answered earlier ones. Write less at once, or allow a longer deadline.';

interface WaitingWrite {
  readonly writer: object;
  readonly start: () => void;
  readonly cancelTimer: CancelTimer;
}

export class ForwardWindow {
  readonly #clock: Clock;
  readonly #completed: RecentRate;
  readonly #waiting = new Set<WaitingWrite>();
  readonly #waitingCounts = new WeakMap<object, number>();
  #units = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#completed = new RecentRate(clock.now());
  }

  /** Calls `send` when it is the write's turn. The writes of one `writer` keep their order. */
  run(writer: object, units: number, deadlineMs: number, send: () => Promise<unknown>): Promise<unknown> {
    if (units < LARGE_UNITS && !this.#waitingCounts.get(writer)) return send();
    if (this.#hasRoom) return this.#send(units, send);
    return new Promise((resolve, reject) => {
      const cancelTimer = this.#clock.after(WAIT_SHARE * deadlineMs, () => {
        this.#remove(write);
        reject(new RpcError('OVERLOADED', { detail: CANNOT_FORWARD_IN_TIME, retryAfterMs: LIMITS.congestedRetryMs }));
      });
      const write = { writer, cancelTimer, start: (): void => resolve(this.#send(units, send)) };
      this.#waiting.add(write);
      this.#count(writer, 1);
    });
  }

  /** No write waits while this is true. */
  get #hasRoom(): boolean {
    return this.#units < Math.min(MIN_WINDOW_UNITS + this.#completed.perSecond, MAX_WINDOW_UNITS);
  }

  async #send(units: number, send: () => Promise<unknown>): Promise<unknown> {
    // The average falls after an idle time.
    if (this.#units === 0) this.#completed.add(this.#clock.now(), 0);
    this.#units += units;
    let completedUnits = 0;
    try {
      const result = await send();
      completedUnits = units;
      return result;
    } finally {
      this.#completed.add(this.#clock.now(), completedUnits);
      this.#units -= units;
      this.#startWaiting();
    }
  }

  #startWaiting(): void {
    for (const write of this.#waiting) {
      if (!this.#hasRoom) return;
      write.cancelTimer();
      this.#remove(write);
      write.start();
    }
  }

  #remove(write: WaitingWrite): void {
    this.#waiting.delete(write);
    this.#count(write.writer, -1);
  }

  #count(writer: object, change: number): void {
    this.#waitingCounts.set(writer, (this.#waitingCounts.get(writer) ?? 0) + change);
  }
}
