/** Shows the progress of long commands: a bar on a terminal, or a line every few seconds. --json and --quiet hide it. */

import { renderProgressBar } from '../../base/text/columns.ts';
import { formatElapsedTime } from '../../base/text/duration.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { TextSink } from './io.ts';
import { StatusLine } from './status-line.ts';

const LIVE_MS = 100;
const PLAIN_MS = 3_000;

export interface ProgressBarState {
  /** Work that a long command has finished, in the same unit as `total`, which is null if unknown. */
  readonly done: number;
  readonly total: number | null;
  /** The number that a command's progress bar shows, such as records; `noun` names its unit, and begins with a regular plural. */
  readonly count: number;
  readonly noun: string;
}

export class ProgressBar {
  readonly #line: StatusLine;
  readonly #now: () => number;
  readonly #startedAt: number;
  #shownAt: number;
  #doneAtStart: number | null = null;
  #countAtStart = 0;

  constructor(sink: TextSink, quiet: boolean, now: () => number = () => performance.now()) {
    this.#line = new StatusLine(sink, quiet);
    this.#now = now;
    this.#startedAt = now();
    this.#shownAt = this.#startedAt;
  }

  /** Updates the progress bar. Cheap enough to call for every record. */
  update(state: ProgressBarState): void {
    if (this.#doneAtStart === null) {
      this.#doneAtStart = state.done;
      this.#countAtStart = state.count;
    }
    const now = this.#now();
    if (now - this.#shownAt < (this.#line.isLive ? LIVE_MS : PLAIN_MS)) return;
    this.#shownAt = now;
    this.#line.show(this.#text(state, now - this.#startedAt));
  }

  end(): void {
    this.#line.end();
  }

  #text({ done, total, count, noun }: ProgressBarState, elapsedMs: number): string {
    const rate = ((count - this.#countAtStart) / elapsedMs) * 1_000;
    const head = `${formatCountWithNoun(count, noun.replace(/s\b/, ''), noun)}  ${formatWithCommas(rate)}/s`;
    if (total === null || total <= 0) return `${head}  ${formatElapsedTime(elapsedMs)}`;
    const part = Math.min(1, done / total);
    const progressed = done - (this.#doneAtStart ?? 0);
    const leftMs = progressed > 0 ? ((total - done) / progressed) * elapsedMs : null;
    const eta = leftMs === null ? '' : `  ${formatElapsedTime(Math.max(0, leftMs))} left`;
    return `${renderProgressBar(part)} ${String(Math.floor(part * 100)).padStart(3)}%  ${head}${eta}`;
  }
}
