import type { CancelTimer, Clock } from '../../../base/clock.ts';
import { type ClusterLevel, NEWEST_LEVEL } from '../../../protocol/raft/level.ts';
import type { SimClock } from './clock.ts';
import type { EventQueue } from './event-queue.ts';

/** Node waits at least this long for any timer. */
const SHORTEST_TIMER_MS = 1;
const NEXT_TURN_MS = 0.01;

/**
 * One process on a simulated machine, of a node or of a client. Its timers, its disk and its
 * sockets call it only through `enter`. So none of its code runs after it has ended, and everything
 * waits while it is paused.
 */
export class SimProcess {
  readonly machine: string;
  readonly clock: Clock;
  /** The newest level of a cluster that the process understands (releases.ts). */
  level: ClusterLevel = NEWEST_LEVEL;
  readonly #machineClock: SimClock;
  #isAlive = true;
  #isPaused = false;
  #isBusy = false;
  /** Callbacks that wait until the process is neither paused nor busy. */
  #held: (() => void)[] = [];

  constructor(machine: string, machineClock: SimClock, queue: EventQueue) {
    this.machine = machine;
    this.#machineClock = machineClock;
    const after = (delayMs: number, run: () => void): CancelTimer =>
      this.after(Math.max(SHORTEST_TIMER_MS, delayMs), run);
    this.clock = {
      now: () => machineClock.now(),
      wallTime: () => machineClock.wallTime(),
      after,
      inBackground: after,
      every: (intervalMs, run) => this.#every(intervalMs, run),
      nextTurn: (run) => void queue.after(NEXT_TURN_MS, () => this.enter(run)),
    };
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  enter(run: () => void): void {
    if (!this.#isAlive) return;
    if (this.#isPaused || this.#isBusy) this.#held.push(run);
    else run();
  }

  /** A timer without Node's lower bound. */
  after(delayMs: number, run: () => void): CancelTimer {
    if (delayMs === Number.POSITIVE_INFINITY) return () => {};
    // A timer may be cancelled while it waits for the end of a pause.
    let isCancelled = false;
    const cancel = this.#machineClock.after(delayMs, () => this.enter(() => isCancelled || run()));
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#runHeld();
  }

  /**
   * A busy process handles nothing, like a paused one. The two states are separate, so that one
   * fault does not end the other.
   */
  setBusy(isBusy: boolean): void {
    this.#isBusy = isBusy;
    this.#runHeld();
  }

  end(): void {
    this.#isAlive = false;
    this.#isPaused = false;
    this.#held = [];
  }

  #runHeld(): void {
    if (this.#isPaused || this.#isBusy) return;
    for (const run of this.#held.splice(0)) this.enter(run);
  }

  #every(intervalMs: number, run: () => void): CancelTimer {
    const tick = (): void => {
      cancel = this.after(intervalMs, tick);
      run();
    };
    let cancel = this.after(intervalMs, tick);
    return () => cancel();
  }
}
