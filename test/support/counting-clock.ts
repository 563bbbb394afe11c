/**
 * Files share a worker, so `vi.getTimerCount()` can include timers that a library has set for an
 * earlier file.
 */
import { type CancelTimer, type Clock, realClock } from '../../src/base/clock.ts';

/** The real clock, which counts its own pending timers. */
export class CountingClock implements Clock {
  readonly #pending = new Set<object>();
  readonly now = realClock.now;
  readonly wallTime = realClock.wallTime;

  get timers() {
    return this.#pending.size;
  }

  readonly after: Clock['after'] = (delayMs, run) =>
    this.#count((end) => realClock.after(delayMs, () => end(run)));
  readonly inBackground: Clock['inBackground'] = (delayMs, run) =>
    this.#count((end) => realClock.inBackground(delayMs, () => end(run)));
  readonly every: Clock['every'] = (intervalMs, run) =>
    this.#count(() => realClock.every(intervalMs, run));
  readonly nextTurn: Clock['nextTurn'] = (run) =>
    void this.#count((end) => {
      realClock.nextTurn(() => end(run));
      return () => {};
    });

  /**
   * `set` starts a timer. It calls `end` with the timer's callback when that fires for the last
   * time.
   */
  #count(set: (end: (run: () => void) => void) => CancelTimer): CancelTimer {
    const timer = {};
    const end = (run: () => void) => {
      this.#pending.delete(timer);
      run();
    };
    this.#pending.add(timer);
    const cancel = set(end);
    return () => end(cancel);
  }
}
