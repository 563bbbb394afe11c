/**
 * The moves of a session, and the position in them. Moves that were taken back stay until the user
 * takes another way.
 */
import { basename } from 'node:path';
import { setImmediate as otherWork } from 'node:timers/promises';
import { UsageError } from '../../base/usage-error.ts';
import type { MessageLog } from '../../cluster/trace/message-log.ts';
import { formatRunHash } from '../scenario/run-hash.ts';
import { DebugRun } from './debug-run.ts';
import type { Exercise } from './exercise.ts';
import { formatMoves, formatWait, type Move, STEP, type StatementMove } from './moves.ts';

/** A long way lets the console draw and read keys after this many steps. */
const SLICE_STEPS = 500;
/** Covers the rounding of a sum of times. */
const EPSILON_MS = 1e-6;

/**
 * A replay takes the trace from the newest copy before its goal, and traces only the steps after
 * that.
 */
const TRACE_COPY_STEPS = 500;
/** Each copy keeps a few thousand rows in memory. */
const TRACE_COPIES = 16;

/** The facts about a position that need no replay. */
export interface Mark {
  readonly timeMs: number;
  readonly isNotable: boolean;
}

export class Timeline {
  readonly #cluster: string;
  /** The moves before step 0. */
  readonly setup: readonly Move[];
  readonly #moves: Move[] = [];
  readonly #marks: Mark[];
  /** Oldest first; none is beyond the position. */
  #traces: { readonly step: number; readonly log: MessageLog }[] = [];
  #run: DebugRun;
  rewinds = 0;
  title = '';
  exercise: Exercise | null = null;
  /** Why each of the steps that were left out of another release's run could not be played. */
  readonly unplayedSteps: string[] = [];

  private constructor(cluster: string, setup: readonly Move[], run: DebugRun) {
    this.#cluster = cluster;
    this.setup = setup;
    this.#run = run;
    this.#marks = [{ timeMs: run.movedAt, isNotable: true }];
  }

  /** `cluster` is the first statement of a scenario. */
  static async open(cluster: string, setup: readonly Move[] = []): Promise<Timeline> {
    return new Timeline(cluster, setup, await DebugRun.open(cluster, setup));
  }

  /** A move back replaces it. */
  get run(): DebugRun {
    return this.#run;
  }

  get moves(): readonly Move[] {
    return this.#moves;
  }

  /**
   * Takes the next move. If that is after the time `end`, only waits until then and returns false.
   */
  async forward(end = Number.POSITIVE_INFINITY): Promise<boolean> {
    const run = this.#validRun();
    const move = this.#moves[run.step] ?? STEP;
    if (!(await run.play(move, Math.floor(end - run.movedAt + EPSILON_MS)))) return false;
    await this.#note(move);
    if (run.step % SLICE_STEPS === 0) await otherWork();
    return true;
  }

  /** Goes forward until `condition`, for at most `ms`. */
  async until(condition: () => Promise<boolean> | boolean, ms: number): Promise<boolean> {
    const end = this.#run.env.now + ms;
    while (!(await condition())) if (!(await this.forward(end))) return condition();
    return true;
  }

  /** Executes a statement here, which ends the moves that were taken back. */
  async act(line: string): Promise<StatementMove> {
    const run = this.#validRun();
    const move = { waitMs: run.waitedMs, line };
    await run.play(move);
    this.#moves.length = run.step - 1;
    await this.#note(move);
    return move;
  }

  /** Goes back to the latest position that `isGoal` accepts, or to the beginning. */
  async back(isGoal: (mark: Mark, step: number) => boolean): Promise<void> {
    const found = this.#marks.findLastIndex(
      (mark, step) =>
        (step < this.#run.step || (step === this.#run.step && this.#run.waitedMs > 0)) &&
        isGoal(mark, step),
    );

    const step = Math.max(0, found);
    const run = await DebugRun.open(this.#cluster, this.setup);

    // The last move is always traced, since the trace shows whether anything new happened.
    this.#traces = this.#traces.filter((trace) => trace.step < step);
    const trace = this.#traces.at(-1);
    if (trace !== undefined) await run.replayUntraced(this.#moves.slice(0, trace.step), trace.log);
    for (const move of this.#moves.slice(run.step, step)) {
      await run.play(move);
      this.#copyTrace(run);
    }

    this.#run = run;
    this.rewinds += 1;
    await this.exercise?.update(run);
  }

  /** A scenario that ends at this position, and checks that by its hash. */
  toScenario(): string {
    const { outputs, step, waitedMs, env } = this.#run;
    const moves = formatMoves(this.#moves.slice(0, step), outputs);
    const lines = [
      `# Saved by raftkv-tui debug${this.exercise === null ? '' : ` in the exercise ${basename(this.exercise.file, '.txt')}`}.`,
      this.#cluster,
      ...formatMoves(this.setup, new Map()),
      ...moves,
      ...formatWait(waitedMs),
      'hash',
      '----',
      formatRunHash(env.hash()),
    ];

    return `${lines.join('\n')}\n`;
  }

  async #note(move: Move): Promise<void> {
    const { step, movedAt, isNotable } = this.#run;
    this.#moves[step - 1] = move;
    this.#marks[step] = { timeMs: movedAt, isNotable };
    this.#copyTrace(this.#run);
    await this.exercise?.update(this.#run);
  }

  #copyTrace({ step, log }: DebugRun): void {
    if (step % TRACE_COPY_STEPS !== 0 || step <= (this.#traces.at(-1)?.step ?? 0)) return;
    if (this.#traces.push({ step, log: log.copy() }) > TRACE_COPIES) this.#traces.shift();
  }

  #validRun(): DebugRun {
    if (this.#run.violation === null) return this.#run;
    throw new UsageError('An invariant is violated. Save the run for a bug report, or step back.');
  }
}
