/**
 * Shows the progress of long commands: a bar on a terminal, or a line every few seconds. --json and
 * --quiet hide it.
 */

import { renderProgressBar } from '../../base/text/columns.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { ProgressDisplay, ProgressState } from '../command.ts';
import type { TextSink } from './io.ts';
import { StatusLine } from './status-line.ts';

const LIVE_MS = 100;
const PLAIN_MS = 3_000;

interface Sample extends ProgressState {
  readonly at: number;
}

export class ProgressBar implements ProgressDisplay {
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
  update(state: ProgressState): void {
    const now = this.#now();
    this.#first ??= { ...state, at: now };
    if (now - this.#shownAt < (this.#line.isLive ? LIVE_MS : PLAIN_MS)) return;
    this.#shownAt = now;
    this.#line.show(this.#text(state, now, this.#first));
  }

  end(): void {
    this.#line.end();
  }

  #text({ done, total, count, noun }: ProgressState, now: number, first: Sample): string {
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
