/**
 * The goals of a scenario, and how far the student has come. A goal consists of the statements from
 * its `goal` to the next one. Those that act on the cluster are the author's solution, which only
 * `raftkv-tui scenario` plays.
 */
import { errorMessageOf } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { GoalStatus } from '../../cluster/trace/debugger.ts';
import type { ScenarioCondition } from '../scenario/condition.ts';
import type { ScenarioLine } from '../scenario/script.ts';
import type { DebugRun } from './debug-run.ts';

interface Check {
  readonly line: number;
  readonly condition: ScenarioCondition;
  /** Present for a `require`. */
  readonly otherwise?: string;
}

interface Goal {
  readonly text: string;
  readonly hints: string[];
  readonly conclusions: string[];
  readonly checks: Check[];
}

export class Exercise {
  readonly file: string;
  readonly #goals: Goal[] = [];
  /** The step at which each goal was reached. */
  #reachedAt: number[] = [];
  #step = 0;
  #problem: string | null = null;
  #wasSolved = false;

  /** `lines` begin with the first goal. */
  constructor(file: string, lines: readonly ScenarioLine[]) {
    this.file = file;
    for (const { line, statement } of lines) {
      const goal = this.#goals.at(-1);
      if (statement.type === 'expect') goal?.checks.push({ ...statement, line });
      if (statement.type !== 'say') continue;
      if (statement.role === 'goal') {
        this.#goals.push({ text: statement.text, hints: [], conclusions: [], checks: [] });
      } else {
        (statement.role === 'hint' ? goal?.hints : goal?.conclusions)?.push(statement.text);
      }
    }
  }

  /** Tries every condition once, so that a mistake in the file shows before the student begins. */
  async start(run: DebugRun): Promise<void> {
    for (const { checks } of this.#goals) {
      for (const check of checks) {
        await run.holds(check.condition).catch((error: unknown) => {
          throw new UsageError(`${this.file}:${check.line}: ${errorMessageOf(error)}`);
        });
      }
    }
    await this.update(run);
  }

  get status(): GoalStatus {
    const reached = this.#reachedAt.length;
    const goal = this.#goals[reached];
    const isFresh = goal === undefined || this.#reachedAt.at(-1) === this.#step;
    return {
      reached,
      count: this.#goals.length,
      text: goal?.text ?? '',
      hint: goal?.hints.join(' ') ?? '',
      conclusion: isFresh ? (this.#goals[reached - 1]?.conclusions.join(' ') ?? '') : null,
      problem: this.#problem,
      wasSolved: this.#wasSolved,
    };
  }

  /** Called after each move, forward or back. */
  async update(run: DebugRun): Promise<void> {
    this.#step = run.step;
    this.#reachedAt = this.#reachedAt.filter((step) => step <= run.step);
    this.#problem = null;
    for (const { checks } of this.#goals.slice(this.#reachedAt.length)) {
      const failed: Check[] = [];
      // A condition cannot be judged after the student has removed a node that it names.
      for (const check of checks) {
        if (!(await run.holds(check.condition).catch(() => false))) failed.push(check);
      }
      this.#problem = failed.find(({ otherwise }) => otherwise !== undefined)?.otherwise ?? null;
      if (failed.length > 0) return;
      this.#reachedAt.push(run.step);
    }

    this.#wasSolved = true;
  }
}
