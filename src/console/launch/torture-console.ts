/**
 * Shows a torture run in the console: in the checks view, and in one line above the keys of the
 * other views.
 */

import { errorMessageOf } from '../../base/cluster-error.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import type {
  TortureProgress,
  TortureRunOutcome,
  TortureRunState,
} from '../../lab/torture/progress.ts';
import { TORTURE_VERDICT_TEXTS, type TortureReport } from '../../lab/torture/report.ts';
import { runFullScreenConsole } from './open-console.ts';

export interface CompletedTortureRun {
  readonly report: TortureReport;
  readonly lines: readonly string[];
  readonly folder: string;
}

export type RunTortureTestFunction = (
  onProgress: (progress: TortureProgress) => void,
  signal: AbortSignal,
) => Promise<CompletedTortureRun>;

const EXIT_INTERRUPTED = 130;
const REPORT_EVERY_MS = 450;

/**
 * Resolves when the user leaves the console, which ends the run. Rejects if the run cannot start or
 * be recorded.
 */
export async function runTortureInConsole(
  invocation: CliCommandInvocation,
  driver: ClusterDriver,
  run: RunTortureTestFunction,
  interrupt: AbortSignal,
): Promise<{ readonly done: CompletedTortureRun; readonly exit: number }> {
  const leaving = new AbortController();
  const reporter = new ProgressReporter();
  const running = run(
    (progress) => reporter.progress(progress),
    AbortSignal.any([interrupt, leaving.signal]),
  );

  let isOver = false;
  running.then(
    (done) => {
      isOver = true;
      reporter.end(endOf(done));
    },
    (error: unknown) => reporter.end(failureOf(error)),
  );

  let left = 0;
  try {
    // The console's commands are disabled: only the torture run may change the cluster.
    const shown = {
      ...driver,
      actionGroups: [],
      faultLimits: undefined,
      confirmsChanges: false,
      detach: undefined,
    };
    left = await runFullScreenConsole(invocation, shown, { torture: reporter.show });
  } finally {
    if (!isOver) {
      invocation.io.err.write('ending the run: healing all faults and checking the results\n');
    }
    leaving.abort();
    await running.catch(() => null);
  }

  const done = await running;
  // If the user ended the torture run by leaving and the console itself failed, the console's exit
  // code is used.
  return {
    done,
    exit: done.report.exit === EXIT_INTERRUPTED && left !== 0 ? left : done.report.exit,
  };
}

function endOf({ report, folder }: CompletedTortureRun): TortureRunOutcome {
  const { verdict, broken, failed } = report;
  return {
    verdict,
    text: TORTURE_VERDICT_TEXTS[verdict],
    problems: [...broken, ...failed],
    folder,
  };
}

function failureOf(error: unknown): TortureRunOutcome {
  const text = errorMessageOf(error);
  return { verdict: 'failed', text: 'the run was aborted', problems: [text], folder: null };
}

/** Passes important changes to the console immediately, and others a few times a second. */
class ProgressReporter {
  #state: TortureRunState = { progress: null, end: null };
  #reportedAt = Number.NEGATIVE_INFINITY;
  #show: (state: TortureRunState) => void = () => {};

  readonly show = (show: (state: TortureRunState) => void): (() => void) => {
    this.#show = show;
    show(this.#state);
    return () => {
      this.#show = () => {};
    };
  };

  progress(progress: TortureProgress): void {
    const before = this.#state.progress;
    const isNew =
      before?.phase !== progress.phase || before.violations.length !== progress.violations.length;
    if (!isNew && performance.now() - this.#reportedAt < REPORT_EVERY_MS) return;
    this.#report({ ...this.#state, progress });
  }

  end(end: TortureRunOutcome): void {
    this.#report({ ...this.#state, end });
  }

  #report(state: TortureRunState): void {
    this.#state = state;
    this.#reportedAt = performance.now();
    this.#show(state);
  }
}
