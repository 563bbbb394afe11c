/**
 * The queue of a simulation's events in virtual time. Events at the same time run in the order in
 * which they were scheduled.
 */
import { TimeHeap, type TimeOrderedHeapItem } from '../../../base/time-heap.ts';
import type { CancelFunction } from '../../../store/replica/ports.ts';

interface QueuedEvent extends TimeOrderedHeapItem {
  /** The callback of the simulated event; null once the event is cancelled. */
  run: (() => void) | null;
}

/** Node runs a tick that a promise has queued only when no other promise is ready. */
const afterPromises = (resolve: (value: unknown) => void): void => process.nextTick(resolve);

export class EventQueue {
  #now = 0;
  #order = 0;
  #failure: { readonly error: unknown } | null = null;
  readonly #heap = new TimeHeap<QueuedEvent>();

  get now(): number {
    return this.#now;
  }

  after(delayMs: number, run: () => void): CancelFunction {
    const scheduled: QueuedEvent = {
      at: this.#now + Math.max(0, delayMs),
      order: this.#order,
      run,
    };
    this.#order += 1;
    this.#heap.push(scheduled);
    return () => {
      scheduled.run = null;
    };
  }

  /** Lets time pass in which no event is due. */
  idleUntil(time: number): void {
    this.#now = Math.max(this.#now, time);
  }

  /**
   * Makes `advance` reject. Code that runs in a promise calls this, since the loop would not see
   * what it throws.
   */
  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  /**
   * Runs events until `isDone`, or returns false when none is left up to the time `end`. After each
   * event, all promises settle before time advances, so code that awaits runs in the same order in
   * every run. `settle` replaces that wait.
   */
  async advance(
    end: number,
    isDone: () => boolean,
    settle?: () => Promise<void>,
  ): Promise<boolean> {
    // A caller in a timer or an I/O callback has its ticks served before its promises.
    await Promise.resolve();
    for (;;) {
      await (settle?.() ?? new Promise(afterPromises));
      if (this.#failure !== null) throw this.#failure.error;
      if (isDone()) return true;
      if (!this.step(end)) return false;
    }
  }

  /**
   * Runs the next simulated event and sets the virtual time to its time; returns false if there is
   * none up to the time `end`.
   */
  step(end: number): boolean {
    for (;;) {
      const next = this.#heap.first;
      if (next === undefined || next.at > end) return false;
      this.#heap.pop();
      if (next.run === null) continue;
      this.#now = next.at;
      next.run();
      return true;
    }
  }
}
