/**
 * Batches the output lines of a long-running command and displays them a few times a second, so
 * that many lines do not cause many frames of the console.
 */
import type { PartialCommandResult } from '../../ops/commands/command.ts';

const EVERY_MS = 50;
/**
 * Maximum number of output lines that a command may print between two updates of the screen; a
 * faster command has to wait.
 */
const MAX_WAITING = 500;

export class OutputBatcher {
  readonly #show: (lines: readonly string[], showsChanges: boolean) => void;
  #waiting: string[] = [];
  #showsChanges = false;
  #timer: NodeJS.Timeout | null = null;
  #full = Promise.withResolvers<void>();

  constructor(show: (lines: readonly string[], showsChanges: boolean) => void) {
    this.#show = show;
  }

  readonly emit = ({
    lines,
    showsChanges = false,
  }: Pick<PartialCommandResult, 'lines' | 'showsChanges'>): Promise<void> | undefined => {
    this.#showsChanges ||= showsChanges;
    this.#waiting.push(...lines);
    this.#timer ??= setTimeout(() => this.flush(), EVERY_MS);
    return this.#waiting.length < MAX_WAITING ? undefined : this.#full.promise;
  };

  flush(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const lines = this.#waiting;
    this.#waiting = [];
    if (lines.length > 0) this.#show(lines, this.#showsChanges);
    this.#full.resolve();
    this.#full = Promise.withResolvers<void>();
  }
}
