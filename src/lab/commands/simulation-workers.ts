/**
 * Runs the seeds of `simulate` on several threads. Results are reported in the order of the seeds.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { threadModuleUrl } from '../../base/package-files.ts';
import { THREAD_LIMITS } from '../../base/thread-limits.ts';
import { generateSimOptions, type SimOptionOverrides } from '../sim/options.ts';
import { type SimResult, simulateCluster } from '../sim/run.ts';

/** These threads compile the whole store, which takes more than 12 MiB. */
const CODE_RANGE_MB = 64;

/** Simulates one seed at a time, on its own thread or on the current one. */
export interface SimulationWorker {
  run(seed: number): Promise<SimResult>;
  close(): void;
}

export interface SimulationSeedRange {
  readonly first: number;
  readonly count: number;
  /** Ends the simulation run. Seeds that are under way are not counted. */
  readonly signal: AbortSignal;
  readonly onDone: (done: number) => void;
}

export const simulationSeedAt = (first: number, index: number): number => (first + index) % 2 ** 32;

/**
 * Simulates all seeds in order, up to the first that violates an invariant; every lower seed is
 * complete by then. After an interruption, returns the results before the first unfinished seed.
 * Rejects when a thread fails.
 */
export async function simulateSeedRange(
  { first, count, signal, onDone }: SimulationSeedRange,
  workers: readonly SimulationWorker[],
): Promise<readonly SimResult[]> {
  const results = new Map<number, SimResult>();
  const interrupted = new Promise<null>((resolve) =>
    signal.addEventListener('abort', () => resolve(null), { once: true }),
  );

  let next = 0;
  let end = count;
  const work = async (worker: SimulationWorker): Promise<void> => {
    while (next < end && !signal.aborted) {
      const index = next;
      next += 1;
      const result = await Promise.race([worker.run(simulationSeedAt(first, index)), interrupted]);
      if (result === null) return;
      results.set(index, result);
      if (result.failure !== null) end = Math.min(end, index + 1);
      onDone(results.size);
    }
  };

  try {
    await Promise.all(workers.map(work));
  } finally {
    for (const worker of workers) worker.close();
  }

  const inOrder: SimResult[] = [];
  for (
    let result = results.get(0);
    result !== undefined && inOrder.length < end;
    result = results.get(inOrder.length)
  ) {
    inOrder.push(result);
  }

  return inOrder;
}

/**
 * Creates the workers of `simulate`: one thread for each job, so that the current thread can handle
 * Ctrl-C. A single seed has no handler, and runs on the current thread.
 */
export function createSimulationWorkers(
  { seeds, jobs }: { readonly seeds: number; readonly jobs: number },
  overrides: SimOptionOverrides,
): readonly SimulationWorker[] {
  return seeds === 1
    ? [inlineWorker(overrides)]
    : Array.from({ length: jobs }, () => threadWorker(overrides));
}

/**
 * Simulates one seed. Drops the operations of the result, since those of thousands of runs would
 * fill the memory.
 */
export async function simulateSingleSeed(
  seed: number,
  overrides: SimOptionOverrides,
): Promise<SimResult> {
  const result = await simulateCluster({ options: generateSimOptions(seed, overrides) });
  return { ...result, schedule: result.failure === null ? [] : result.schedule, operations: [] };
}

function inlineWorker(overrides: SimOptionOverrides): SimulationWorker {
  return {
    run: async (seed) => {
      await nextTurn();
      return simulateSingleSeed(seed, overrides);
    },
    close: () => {},
  };
}

function threadWorker(overrides: SimOptionOverrides): SimulationWorker {
  const thread = new Worker(threadModuleUrl('lab/commands/seed-thread'), {
    workerData: overrides,
    resourceLimits: { ...THREAD_LIMITS, codeRangeSizeMb: CODE_RANGE_MB },
  });

  return {
    run: (seed) =>
      new Promise((resolve, reject) => {
        const settle = (): void => {
          thread.off('message', onMessage).off('error', onError).off('exit', onExit);
        };

        const onMessage = (result: SimResult): void => {
          settle();
          resolve(result);
        };

        const onError = (error: Error): void => {
          settle();
          reject(error);
        };

        const onExit = (code: number): void =>
          onError(new Error(`the thread of seed ${seed} ended with code ${code}`));
        thread.on('message', onMessage).on('error', onError).on('exit', onExit);
        thread.postMessage(seed);
      }),
    close: () => void thread.terminate(),
  };
}
