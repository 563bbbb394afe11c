/**
 * Measures how long a leader's entries take from their append to their commit.
 *
 * The clock alone decides which entries are timed. An entry that follows a commit would be a bad
 * sample: it has just missed a sync, and so waits the longest.
 */
import type { LogIndex, Millis } from '../../base/brand.ts';
import { COMMIT_TIME_WINDOW_MS } from '../../protocol/status/timing.ts';

/** At most one entry is timed in this time, so that the cost does not grow with the load. */
const SAMPLE_INTERVAL_MS = 50;
/** One slow commit says nothing about the next. */
const MIN_SAMPLES = 2;

interface LogProgress {
  readonly isLeader: boolean;
  readonly term: number;
  readonly commitIndex: LogIndex;
  readonly lastIndex: LogIndex;
}

export class CommitTimer {
  /** Both lists have their oldest item first. */
  #waiting: { readonly index: LogIndex; readonly appendedAt: Millis }[] = [];
  #samples: { readonly ms: number; readonly committedAt: Millis }[] = [];
  /** Null unless this node leads. */
  #term: number | null = null;
  #lastIndex = 0;
  #nextSampleAt = Number.NEGATIVE_INFINITY;

  /** Called after each turn of the replica. */
  update(log: LogProgress, now: Millis): void {
    const term = log.isLeader ? log.term : null;
    // A leader's first entry also waits for its followers to catch up, so it is not timed.
    if (term !== this.#term) this.#reset(term, log.lastIndex);
    if (term === null) return;

    const { commitIndex, lastIndex } = log;
    if (lastIndex > this.#lastIndex && now >= this.#nextSampleAt) {
      this.#waiting.push({ index: lastIndex, appendedAt: now });
      this.#nextSampleAt = now + SAMPLE_INTERVAL_MS;
    }
    this.#lastIndex = lastIndex;

    while (this.#waiting[0] !== undefined && this.#waiting[0].index <= commitIndex) {
      this.#samples.push({ ms: now - this.#waiting[0].appendedAt, committedAt: now });
      this.#waiting.shift();
      this.#expire(now);
    }
  }

  /** Null if this node does not lead, or has committed too little lately. */
  medianMs(now: Millis): number | null {
    this.#expire(now);
    if (this.#samples.length < MIN_SAMPLES) return null;
    const times = this.#samples.map(({ ms }) => ms).sort((a, b) => a - b);
    return times[(times.length - 1) >> 1] ?? null;
  }

  #expire(now: Millis): void {
    while (now - (this.#samples[0]?.committedAt ?? now) > COMMIT_TIME_WINDOW_MS) {
      this.#samples.shift();
    }
  }

  #reset(term: number | null, lastIndex: LogIndex): void {
    this.#term = term;
    this.#lastIndex = lastIndex;
    this.#waiting = [];
    this.#samples = [];
  }
}
