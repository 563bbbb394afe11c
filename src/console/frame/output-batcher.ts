/**
 * Batches the output lines of a long-running command and displays them a few times a second, so
 * that many lines do not cause many frames of the console. Of a flood, it passes on only the newest
 * lines, since the console keeps no others.
 */
import type { PartialCommandResult } from '../../commands/command.ts';
import { MAX_RUNNING_LINES } from '../actions/commands.ts';

const EVERY_MS = 50;

export class OutputBatcher {
  readonly #show: (lines: readonly string[], showsChanges: boolean) => void;
  #waiting: string[] = [];
  #showsChanges = false;
  #timer: NodeJS.Timeout | null = null;

  constructor(show: (lines: readonly string[], showsChanges: boolean) => void) {
    this.#show = show;
  }

  /** A flood has to wait for a turn of the event loop now and then, so that keys are still read. */
  readonly emit = ({
    lines,
    showsChanges = false,
  }: Pick<PartialCommandResult, 'lines' | 'showsChanges'>): Promise<void> | undefined => {
    this.#showsChanges ||= showsChanges;
    this.#waiting.push(...lines);
    this.#timer ??= setTimeout(() => this.flush(), EVERY_MS);
    if (this.#waiting.length < 2 * MAX_RUNNING_LINES) return undefined;

    this.#waiting = this.#waiting.slice(-MAX_RUNNING_LINES);
    return new Promise((resolve) => setImmediate(resolve));
  };

  flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const lines = this.#waiting;
    this.#waiting = [];
    if (lines.length > 0) this.#show(lines, this.#showsChanges);
  }
}
