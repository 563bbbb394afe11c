/**
 * Shows the progress of long commands: a bar on a terminal, or a line every few seconds. --json and
 * --quiet hide it.
 */

import { renderProgressBar } from '../../base/text/columns.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { TextSink } from './io.ts';
import { StatusLine } from './status-line.ts';

const LIVE_MS = 100;
const PLAIN_MS = 3_000;

export interface ProgressBarState {
  /**
   * Work that a long command has finished, in the same unit as `total`, which is null if unknown.
   */
  readonly done: number;
  readonly total: number | null;
  /**
   * The number that a command's progress bar shows, such as records; `noun` names its unit, and
   * begins with a regular plural.
   */
  readonly count: number;
  readonly noun: string;
}

interface Sample extends ProgressBarState {
  readonly at: number;
}

export class ProgressBar {
  readonly #line: StatusLine;
  readonly #now: () => number;
  readonly #startedAt: number;
  #shownAt: number;
  /** Rates count from the first update, since a command may continue earlier work. */
  #first: Sample | null = null;

  constructor(sink: TextSink, quiet: boolean, now: () => number = () => performance.now()) {
    this.#line = new StatusLine(sink, quiet);
    this.#now = now;
    this.#startedAt = now();
    this.#shownAt = this.#startedAt;
  }

  /** Updates the progress bar. Cheap enough to call for every record. */
  update(state: ProgressBarState): void {
    const now = this.#now();
    this.#first ??= { ...state, at: now };
    if (now - this.#shownAt < (this.#line.isLive ? LIVE_MS : PLAIN_MS)) return;
    this.#shownAt = now;
    this.#line.show(this.#text(state, now, this.#first));
  }

  end(): void {
    this.#line.end();
  }

  #text({ done, total, count, noun }: ProgressBarState, now: number, first: Sample): string {
    const elapsedMs = now - first.at;
    const rate =
      elapsedMs > 0 ? `  ${formatWithCommas(((count - first.count) / elapsedMs) * 1_000)}/s` : '';
    const head = `${formatCountWithNoun(count, noun.replace(/s\b/, ''), noun)}${rate}`;
    if (total === null || total <= 0) return `${head}  ${formatPreciseTime(now - this.#startedAt)}`;
    const part = Math.min(1, done / total);
    const progressed = done - first.done;
    const leftMs = progressed > 0 ? ((total - done) / progressed) * elapsedMs : null;
    const eta = leftMs === null ? '' : `  ${formatPreciseTime(Math.max(0, leftMs))} left`;
    return `${renderProgressBar(part)} ${String(Math.floor(part * 100)).padStart(3)}%  ${head}${eta}`;
  }
}
