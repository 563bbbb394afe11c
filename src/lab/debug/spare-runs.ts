/** Runs that follow the user's at a distance, played while the user thinks. A step back continues one instead of beginning again. */
import { setImmediate as otherWork } from 'node:timers/promises';
import { DebugRun } from './debug-run.ts';
import type { Move } from './moves.ts';

const SPARES = 3;
/** Far enough for a move back by a second, and near enough to replay at once. */
const DISTANCE_STEPS = 500;
/** Steps between two looks for the user's input. */
const SLICE_STEPS = 100;

export class SpareRuns {
  readonly #cluster: string;
  #runs: DebugRun[] = [];

  constructor(cluster: string) {
    this.#cluster = cluster;
  }

  /** A run that is not beyond `step`. Those beyond it are discarded, since the user may take another way from there. */
  async take(step: number): Promise<DebugRun> {
    this.#runs = this.#runs.filter((run) => run.step <= step).sort((a, b) => b.step - a.step);
    return this.#runs.shift() ?? DebugRun.open(this.#cluster);
  }

  /** Brings the spares up to their distance from `step`, or stops early when they are no longer wanted. */
  async follow(moves: readonly Move[], step: number, isWanted: () => boolean): Promise<void> {
    const goal = step - DISTANCE_STEPS;
    for (let i = 0; i < SPARES && goal > DISTANCE_STEPS && isWanted(); i += 1) {
      const run = this.#runs[i] ?? (await DebugRun.open(this.#cluster));
      this.#runs[i] = run;
      while (run.step < goal && isWanted()) {
        for (const move of moves.slice(run.step, Math.min(goal, run.step + SLICE_STEPS))) await run.play(move);
        await otherWork();
      }
    }
  }
}
