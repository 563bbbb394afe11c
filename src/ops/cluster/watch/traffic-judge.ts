import { Worker } from 'node:worker_threads';
import { threadModuleUrl } from '../../../base/package-files.ts';
import type { RecordedOperation } from '../../../check/history.ts';
import type { WindowedLinearizabilityVerdict } from '../../../check/windows.ts';

export interface LinearizabilityCheckRequest {
  readonly id: number;
  readonly operations: readonly RecordedOperation[];
}
export interface LinearizabilityCheckResponse {
  readonly id: number;
  readonly verdict: WindowedLinearizabilityVerdict;
}

/**
 * Size in MiB of V8's young generation in the thread that checks linearizability. The objects of a search are short-lived; with
 * the default of 64 MiB, all of that memory would be used.
 */
const YOUNG_MEGABYTES = 8;

/**
 * Checks operations for linearizability in a worker thread, which starts with the first check. The thread does not keep
 * the program from ending.
 */
export class LinearizabilityCheckWorker {
  #thread: Worker | null = null;
  #last = 0;

  /**
   * Checks operations for linearizability. Resolves with null if the worker thread failed, so that the result is unknown. Only
   * one call at a time is allowed.
   */
  judge(operations: readonly RecordedOperation[]): Promise<WindowedLinearizabilityVerdict | null> {
    this.#thread ??= startThread();
    const thread = this.#thread;
    this.#last += 1;
    const id = this.#last;
    return new Promise((resolve) => {
      const settle = (verdict: WindowedLinearizabilityVerdict | null): void => {
        thread.off('message', onMessage).off('error', onEnd).off('exit', onEnd);
        resolve(verdict);
      };
      const onMessage = (answer: LinearizabilityCheckResponse): void => {
        if (answer.id === id) settle(answer.verdict);
      };
      const onEnd = (): void => {
        if (this.#thread === thread) this.#thread = null;
        settle(null);
      };
      thread.on('message', onMessage).on('error', onEnd).on('exit', onEnd);
      thread.postMessage({ id, operations } satisfies LinearizabilityCheckRequest);
    });
  }

  stop(): void {
    void this.#thread?.terminate();
    this.#thread = null;
  }
}

function startThread(): Worker {
  const thread = new Worker(threadModuleUrl('ops/cluster/watch/traffic-thread'), {
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MEGABYTES },
  });
  thread.unref();
  return thread;
}
