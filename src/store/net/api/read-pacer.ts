import type { CancelTimer, Clock } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import { estimateJsonUnits } from '../../../base/json-size.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { RpcSocket } from '../../../protocol/connection/rpc/rpc-socket.ts';

type Reader = Pick<RpcSocket, 'bufferedBytes' | 'isOpen'>;

/** Runs the part of a read that builds its response, now or later. */
export type PaceRead = <Result>(
  connection: Reader,
  answer: () => Result,
) => Result | Promise<Result>;

/** Size of the responses after which further reads wait for the next turn of the event loop. */
const TURN_UNITS = LIMITS.rangeBytes / 4;
const RETRY_MS = 2;

interface Queue {
  readonly reads: (() => void)[];
  servedAt: number;
}

/**
 * Spreads costly reads over turns of the event loop, and delays them while their connection is
 * full. Admission control cannot: a small request may have a large response, and one round of
 * heartbeats releases hundreds of reads at once.
 */
export class ReadPacer {
  /** In the order in which the connections are served. */
  readonly #queues = new Map<Reader, Queue>();
  #units = 0;
  #spentMs = 0;
  #isScheduled = false;
  #cancelRetry: CancelTimer | undefined;
  readonly #clock: Clock;
  readonly #isStoreBusy: () => boolean;

  /** All reads wait while `isStoreBusy`, since each would have to finish a large delete first. */
  constructor(clock: Clock, isStoreBusy: () => boolean = () => false) {
    this.#isStoreBusy = isStoreBusy;
    this.#clock = clock;
  }

  readonly run: PaceRead = (connection, answer) => {
    if (this.#hasBudget && !this.#queues.has(connection) && !isFull(connection)) {
      return this.#measure(answer);
    }

    this.#schedule();
    const queue = this.#queues.get(connection) ?? { reads: [], servedAt: this.#clock.now() };
    this.#queues.set(connection, queue);
    return new Promise((resolve, reject) => {
      queue.reads.push(() => {
        try {
          if (!connection.isOpen) {
            throw new RpcError('NO_QUORUM', { detail: 'The connection is closed.' });
          }
          resolve(this.#measure(answer));
        } catch (error) {
          reject(error);
        }
      });
    });
  };

  get #hasBudget(): boolean {
    return this.#units < TURN_UNITS && this.#spentMs < LIMITS.turnMs && !this.#isStoreBusy();
  }

  #measure<Result>(answer: () => Result): Result {
    const startedAt = this.#clock.now();
    try {
      const result = answer();
      this.#units += estimateJsonUnits(result);
      return result;
    } finally {
      this.#spentMs += this.#clock.now() - startedAt;
    }
  }

  /**
   * The budget is renewed after the next check phase, so that timers and sockets are served between
   * two budgets.
   */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.nextTurn(() =>
      this.#clock.nextTurn(() => {
        this.#isScheduled = false;
        this.#turn();
      }),
    );
  }

  #turn(): void {
    this.#cancelRetry?.();
    this.#units = 0;
    this.#spentMs = 0;
    if (this.#hasBudget) this.#serve();
    if (this.#spentMs > 0 || this.#units > 0) {
      this.#schedule();
    } else if (this.#queues.size > 0) {
      this.#cancelRetry = this.#clock.after(RETRY_MS, () => this.#schedule());
    }
  }

  #serve(): void {
    const now = this.#clock.now();
    for (const [connection, queue] of this.#queues) {
      // A client that reads nothing is not waited for: its responses then fill the send buffer,
      // which closes the connection.
      if (!isFull(connection)) queue.servedAt = now;
      else if (now - queue.servedAt < LIMITS.requestDeadlineMs) continue;
      queue.reads.shift()?.();
      this.#queues.delete(connection);
      if (queue.reads.length > 0) this.#queues.set(connection, queue);
      if (!this.#hasBudget) return;
    }
  }
}

function isFull({ bufferedBytes, isOpen }: Reader): boolean {
  return isOpen && bufferedBytes > LIMITS.fullConnectionBytes;
}
