/**
 * Decides when the replica's loop runs its next turn. The replica calls `schedule` whenever it has
 * new input, and all calls before the turn begins share that turn. After each turn it calls `arm`
 * with its next deadline, and `pause` if it is catching up. A turn never runs inside these calls,
 * but only after the event loop has read the sockets.
 */
import { asMillis, type Millis } from '../../base/brand.ts';
import { clamp } from '../../base/numbers.ts';
import type { CancelFunction, ReplicaClock } from './ports.ts';

const NEVER = asMillis(Number.POSITIVE_INFINITY);
/**
 * A follower that is far behind pauses after each turn, to leave processor time to the nodes that
 * serve clients.
 */
const CATCH_UP_PAUSE_MS = asMillis(2);

/**
 * A Node.js timer with a longer delay fires immediately. For a later deadline, the next turn starts
 * another timer.
 */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export class TurnScheduler {
  readonly #clock: Pick<ReplicaClock, 'now' | 'after' | 'soon'>;
  readonly #turn: () => void;
  #isScheduled = false;
  #isPaused = false;
  /**
   * When the timer for the replica's next turn fires. It may be earlier than the deadline, which
   * moves with every heartbeat.
   */
  #timerAt: Millis = NEVER;
  #cancelTimer: CancelFunction = () => {};
  #isStopped = false;

  constructor(clock: Pick<ReplicaClock, 'now' | 'after' | 'soon'>, turn: () => void) {
    this.#clock = clock;
    this.#turn = turn;
  }

  schedule(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    if (!this.#isPaused) this.#clock.soon(this.#run);
  }

  /** Requests a turn at `deadline`, unless an earlier one is requested already. */
  arm(deadline: Millis): void {
    if (deadline >= this.#timerAt) return;
    this.#cancelTimer();
    this.#timerAt = deadline;

    // The timer only requests a turn of the replica's loop, which runs after the sockets were read
    // once more: a pause of this process may have made the timer late.
    this.#cancelTimer = this.#clock.after(
      asMillis(clamp(deadline - this.#clock.now(), 0, LONGEST_TIMER_MS)),
      () => {
        this.#timerAt = NEVER;
        this.schedule();
      },
    );
  }

  pause(): void {
    if (this.#isPaused) return;
    this.#isPaused = true;
    this.#clock.after(CATCH_UP_PAUSE_MS, () => {
      this.#isPaused = false;
      if (this.#isScheduled) this.#clock.soon(this.#run);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer();
  }

  readonly #run = (): void => {
    this.#isScheduled = false;
    if (!this.#isStopped) this.#turn();
  };
}
