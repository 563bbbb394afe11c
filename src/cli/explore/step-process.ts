import { once } from 'node:events';
import { errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import { pause, poll } from '../../base/wait.ts';
import { trySignal } from '../../hosting/system/process-table.ts';
import { ProcessTree } from '../../hosting/system/process-tree.ts';
import { KEPT_OUTPUT_LENGTH, type StepOutput } from './step-output.ts';

/** A process that has left the command's group may keep the pipes open. */
const DRAIN_MS = 500;
const STOP_MS = 2_000;

export interface ProcessOutcome {
  readonly step: 'setup' | 'command' | 'driver' | 'check';
  /** Null if the process was ended by a signal, or did not finish in time. */
  readonly exitCode: number | null;
  readonly timedOut: boolean;
  /** The end of standard output and standard error. */
  readonly output: string;
}

/** One of the user's processes in a run. It gets a process group of its own, which ends with it. */
export class StepProcess {
  /** Rejects with a UsageError if the program cannot be started. */
  readonly outcome: Promise<ProcessOutcome>;
  /** Why the run has ended the process, if it has. */
  endedBy: 'timeout' | 'crash' | 'stop' | null = null;
  readonly #tree: ProcessTree;

  constructor(
    step: ProcessOutcome['step'],
    [file = '', ...args]: readonly string[],
    env: NodeJS.ProcessEnv,
    wholeOutput: StepOutput,
  ) {
    this.#tree = new ProcessTree(file, args, env, {
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.outcome = this.#watch(step, file, wholeOutput);
  }

  get isRunning(): boolean {
    return this.#tree.isRootRunning;
  }

  /** Also ends the children that have left its group. A `stop` lets them clean up first. */
  async end(reason: NonNullable<StepProcess['endedBy']>): Promise<void> {
    if (this.isRunning) this.endedBy ??= reason;
    const tree = this.#tree;
    const members = await tree.members();
    if (reason === 'stop') {
      for (const { pid } of members) trySignal(pid, 'SIGTERM');
      await poll(async () => (await tree.members()).length === 0, { timeoutMs: STOP_MS });
    }

    // The group dies at once, so that no shell in it reacts to the death of its child.
    if (this.isRunning) this.#killGroup();
    const killRest = async (): Promise<boolean> => {
      const rest = await tree.members();
      for (const { pid } of rest) trySignal(pid, 'SIGKILL');
      return rest.length === 0;
    };

    await poll(killRest, { timeoutMs: STOP_MS });
  }

  async #watch(
    step: ProcessOutcome['step'],
    file: string,
    wholeOutput: StepOutput,
  ): Promise<ProcessOutcome> {
    const child = this.#tree.root;
    await once(child, 'spawn').catch((error: unknown) => {
      const shell = file.includes(' ') ? "; for a line of shell code, write -- sh -c 'LINE'" : '';
      const next =
        systemErrorCodeOf(error) === 'ENOENT'
          ? `there is no such program${shell}`
          : errorMessageOf(error);
      throw new UsageError(`cannot run ${file}`, { next });
    });

    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        output = (output + text).slice(-KEPT_OUTPUT_LENGTH);
        wholeOutput.add(text);
      });
    }

    const drained = new AbortController();
    child.once('close', () => drained.abort());
    await once(child, 'exit');
    const isStopping = this.endedBy === 'stop';
    if (!isStopping) this.#killGroup();
    await pause(isStopping ? STOP_MS : DRAIN_MS, drained.signal);
    if (isStopping) this.#killGroup();
    for (const stream of [child.stdout, child.stderr]) stream?.destroy();
    return {
      step,
      exitCode: child.exitCode,
      timedOut: this.endedBy === 'timeout' && child.exitCode === null,
      output,
    };
  }

  #killGroup(): void {
    const { pid } = this.#tree.root;
    if (pid !== undefined) trySignal(-pid, 'SIGKILL');
  }
}
