import type { ErrorFirstCallback } from '../replica/ports.ts';
import { toStorageError } from './storage-error.ts';

/** Calls `again` after a pause, for example to retry a write when the disk is full. */
export type RetryDelayScheduler = (again: () => void) => void;

export const isDiskFullError = (error: Error | null): boolean =>
  error !== null && toStorageError(error, '').kind === 'full';

/**
 * Lets the log wait for room on a full disk, where any other error would be final. The log's parts
 * wrap a write in `attempt`, or ask `shouldRetry` and then call `later`. They report each attempt
 * to extend the log's file with `onLogExtended`. `isFull` tells the replica whether to refuse new
 * writes, and `giveUp` ends all waiting when the log closes.
 */
export class DiskFullRetry {
  readonly #pause: RetryDelayScheduler | null;
  readonly #watchPause: RetryDelayScheduler | null;
  #isWaiting = false;
  #cannotExtendLog = false;
  #hasGivenUp = false;

  /**
   * `pause` delays the next attempt after a failed write; without it, a full disk is an ordinary
   * error. `watchPause` delays the next check of the free space; without it, a full disk is noticed
   * only when a write fails.
   */
  constructor(pause: RetryDelayScheduler | null, watchPause: RetryDelayScheduler | null = null) {
    this.#pause = pause;
    this.#watchPause = watchPause;
  }

  get isFull(): boolean {
    return this.#isWaiting || this.#cannotExtendLog;
  }

  /** Whether this error means that the disk is full, so that the write is worth repeating later. */
  shouldRetry(error: Error | null): boolean {
    return this.#pause !== null && !this.#hasGivenUp && isDiskFullError(error);
  }

  /** Records whether the log's file could be extended. If not, the disk counts as full. */
  onLogExtended(error: Error | null): void {
    this.#cannotExtendLog = this.shouldRetry(error);
  }

  /**
   * Calls `observe` repeatedly to check for a full disk, after a pause each time, until the log is
   * being closed.
   */
  watch(observe: () => void): void {
    this.#watchPause?.(() => {
      if (this.#hasGivenUp) return;
      observe();
      this.watch(observe);
    });
  }

  /**
   * Runs `again` after a pause, to retry a write to a full disk, unless the log is being closed.
   */
  later(again: () => void): void {
    this.#pause?.(() => {
      if (!this.#hasGivenUp) again();
    });
  }

  /**
   * Repeats a writing `step` until the disk has room for it. The step must write its data again
   * each time; a failed sync alone is never repeated, since the kernel may treat the data as
   * written although the disk never received them (ATC'20).
   */
  attempt(step: (next: ErrorFirstCallback) => void, done: ErrorFirstCallback): void {
    step((error) => {
      this.#isWaiting = this.shouldRetry(error);
      if (!this.#isWaiting) done(error);
      else this.#pause?.(() => this.attempt(step, done));
    });
  }

  /** Called when the log closes: a write then fails if there is no room at its next attempt. */
  giveUp(): void {
    this.#hasGivenUp = true;
  }
}
