/**
 * Checks the histories of a torture test in a separate thread, so that the check blocks neither the load nor the monitoring of
 * the cluster.
 */
import { Worker } from 'node:worker_threads';
import { threadModuleUrl } from '../../base/package-files.ts';
import type { RecordedOperation } from '../../check/history.ts';

/** Result of the linearizability check of one epoch of a torture test, for the report. */
export interface TortureHistoryCheckResult {
  readonly verdict: 'linearizable' | 'not-linearizable' | 'gave-up';
  readonly violations: readonly string[];
  readonly states: number;
  /**
   * Drawing of the operations in the torture test's history that violate linearizability: `picture` for a terminal, `page` as
   * HTML. Without a violation, empty and null.
   */
  readonly picture: readonly string[];
  readonly page: string | null;
}

export interface TortureHistoryCheckRequest {
  readonly id: number;
  readonly title: string;
  readonly operations: readonly RecordedOperation[];
}
export interface TortureHistoryCheckResponse {
  readonly id: number;
  readonly judgement: TortureHistoryCheckResult;
}

export class TortureHistoryChecker {
  readonly #worker = new Worker(threadModuleUrl('lab/torture/judge-worker'));
  readonly #waiting = new Map<
    number,
    { readonly resolve: (value: TortureHistoryCheckResult) => void; readonly reject: (error: Error) => void }
  >();
  #asked = 0;
  #failure: Error | null = null;

  constructor() {
    this.#worker.on('message', ({ id, judgement }: TortureHistoryCheckResponse) => {
      this.#waiting.get(id)?.resolve(judgement);
      this.#waiting.delete(id);
    });
    this.#worker.on('error', (error) => {
      this.#failure = error;
      for (const { reject } of this.#waiting.values()) reject(error);
      this.#waiting.clear();
    });
  }

  /** Number of histories of the torture test that are not checked yet. */
  get open(): number {
    return this.#waiting.size;
  }

  judge(title: string, operations: readonly RecordedOperation[]): Promise<TortureHistoryCheckResult> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    this.#asked += 1;
    const id = this.#asked;
    const request: TortureHistoryCheckRequest = { id, title, operations };
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      this.#worker.postMessage(request);
    });
  }

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}
