import { Worker } from 'node:worker_threads';
import { threadModuleUrl } from '../../base/package-files.ts';
import { THREAD_LIMITS } from '../../base/thread-limits.ts';
import type { RecordedOperation } from '../../check/history.ts';
import type { WindowedVerdict } from '../../check/windows.ts';
import type { CheckRequest, HistoryVerdict } from './check-thread.ts';

/** The objects of a search are short-lived, and would fill the default of 64 MiB. */
const YOUNG_GENERATION_MB = 8;

/**
 * Checks linearizability in a thread, so that a search blocks neither the console nor a load. An
 * idle thread does not keep the program running. If the thread ends, the open checks reject and the
 * next one starts another.
 */
export class CheckWorker {
  #thread: Worker | null = null;
  readonly #waiting: PromiseWithResolvers<unknown>[] = [];

  get open(): number {
    return this.#waiting.length;
  }

  check(title: string, operations: readonly RecordedOperation[]): Promise<HistoryVerdict> {
    return this.#request({ type: 'history', title, operations }) as Promise<HistoryVerdict>;
  }

  /** Checks the operations of one program, beside which others may have written. */
  checkWindows(operations: readonly RecordedOperation[]): Promise<WindowedVerdict> {
    return this.#request({ type: 'windows', operations }) as Promise<WindowedVerdict>;
  }

  async close(): Promise<void> {
    const thread = this.#thread;
    this.#end(thread, new Error('the checker was closed'));
    await thread?.terminate();
  }

  async #request(request: CheckRequest): Promise<unknown> {
    this.#thread ??= this.#start();
    this.#thread.postMessage(request);
    this.#thread.ref();
    const response = Promise.withResolvers();
    this.#waiting.push(response);
    return response.promise;
  }

  #start(): Worker {
    const thread = new Worker(threadModuleUrl('cluster/checks/check-thread'), {
      resourceLimits: { ...THREAD_LIMITS, maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    });
    thread.on('message', (verdict: unknown) => {
      if (thread !== this.#thread) return;
      this.#waiting.shift()?.resolve(verdict);
      if (this.open === 0) thread.unref();
    });
    return thread.on('error', (error) => this.#end(thread, error));
  }

  #end(thread: Worker | null, error: unknown): void {
    if (thread !== this.#thread) return;
    this.#thread = null;
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}
