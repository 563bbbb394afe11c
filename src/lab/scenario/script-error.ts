/** An error in a scenario's text, with its position. */
import { UsageError } from '../../base/usage-error.ts';

export class ScenarioScriptError extends Error {
  override readonly name = 'ScriptError';
  readonly file: string;
  readonly line: number;
  readonly problem: string;
  readonly next: string | null;

  constructor(file: string, line: number, problem: string, next: string | null = null) {
    super(`${file}:${line}: ${problem}${next === null ? '' : `; ${next}`}`);
    this.file = file;
    this.line = line;
    this.problem = problem;
    this.next = next;
  }

  /**
   * Runs `work` and converts its UsageError to a ScenarioScriptError, which names the scenario's
   * file and line.
   */
  static within<T>(file: string, line: number, work: () => T): T {
    try {
      return work();
    } catch (error) {
      if (error instanceof UsageError) {
        throw new ScenarioScriptError(file, line, error.message, error.next);
      }
      throw error;
    }
  }
}

export class ScenarioFailure extends Error {
  override readonly name = 'StoryFailure';
  readonly file: string;
  readonly line: number;
  readonly problem: string;
  readonly seen: readonly string[];

  constructor(file: string, line: number, problem: string, seen: readonly string[]) {
    super([`${file}:${line}: ${problem}`, ...seen.map((each) => `  ${each}`)].join('\n'));
    this.file = file;
    this.line = line;
    this.problem = problem;
    this.seen = seen;
  }
}
