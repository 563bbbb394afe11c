/** Records each call of the torture test to the store as an operation in the history, which is checked for linearizability. */
import { RpcError } from '../../base/errors.ts';
import type { RecordedRangeQuery, RecordedTransactionStepResult } from '../../check/history.ts';
import type { OperationRecorder, RecordedOperationRequest, RecordedOperationResponse } from '../../check/recorder.ts';
import type { KvClient, Written } from '../../client/kv-client.ts';

/** Time for the history of operations: microseconds on the clock of this machine, the same for all its programs. */
export const readOperationHistoryClockUs = (): number => Number(process.hrtime.bigint() / 1_000n);

export type RecordedCallOutcome = 'ok' | 'failed' | 'unknown';

export interface RecordedCallOutcomeCallbacks {
  readonly onOutcome?: (outcome: RecordedCallOutcome) => void;
  /** Called when the cluster has acknowledged a recorded put, with the put's log index. */
  readonly onWritten?: (written: Written) => void;
}

export class TortureHistoryRecordingClient {
  readonly #kv: KvClient;
  readonly #recorder: OperationRecorder;
  readonly #process: string;
  readonly #deadlineMs: number;
  readonly #listener: RecordedCallOutcomeCallbacks;

  constructor(
    kv: KvClient,
    recorder: OperationRecorder,
    process: string,
    deadlineMs: number,
    listener: RecordedCallOutcomeCallbacks = {},
  ) {
    this.#kv = kv;
    this.#recorder = recorder;
    this.#process = process;
    this.#deadlineMs = deadlineMs;
    this.#listener = listener;
  }

  /**
   * Writes a key and records the operation. If `lease` is given, the key is attached to it and disappears when the lease expires.
   */
  put(key: string, value: string, lease?: number): Promise<RecordedOperationResponse | null> {
    const named = lease === undefined ? {} : { lease: String(lease) };
    return this.#record({ op: 'put', key, value, ...named }, async (options) => {
      const written = await (lease === undefined
        ? this.#kv.put(key, value, options)
        : this.#transactional.put(key, value, { ...options, lease }));
      this.#listener.onWritten?.(written);
      return written;
    });
  }

  get(key: string): Promise<RecordedOperationResponse | null> {
    return this.#record({ op: 'get', key }, async (options) => {
      const { kv, revision } = await this.#kv.get(key, options);
      return { value: kv?.value ?? null, revision };
    });
  }

  delete(key: string): Promise<RecordedOperationResponse | null> {
    return this.#record({ op: 'delete', key }, (options) => this.#kv.delete(key, options));
  }

  cas(key: string, expect: string | null, value: string): Promise<RecordedOperationResponse | null> {
    return this.#record({ op: 'cas', key, expect, value }, (options) => this.#kv.cas(key, expect, value, options));
  }

  range(range: Partial<RecordedRangeQuery>): Promise<RecordedOperationResponse | null> {
    return this.#record({ op: 'range', range }, async (options) => {
      const { kvs, count, more, revision } = await this.#kv.range(range, options);
      return { range: { kvs: kvs.map(({ key, value }) => ({ key, value })), count, more }, revision };
    });
  }

  /**
   * Writes both keys in one transaction if the first one still has the value `expect`, and reads them otherwise. Records the
   * operation.
   */
  putBoth(keys: readonly [string, string], expect: string | null, value: string): Promise<RecordedOperationResponse | null> {
    const writes = keys.map((key) => ({ op: 'put' as const, key, value }));
    const reads = keys.map((key) => ({ op: 'get' as const, key }));
    const compare = [{ key: keys[0], value: expect, equal: true }];
    return this.#record({ op: 'txn', compare, success: writes, failure: reads }, async (options) => {
      const { results, revision, succeeded } = await this.#transactional.transaction(
        {
          compare: [expect === null ? { key: keys[0], exists: false } : { key: keys[0], value: expect }],
          success: keys.map((key) => ({ put: key, value })),
          failure: keys.map((key) => ({ get: key })),
        },
        options,
      );
      const told = results.map(({ kv }): RecordedTransactionStepResult => (kv === undefined ? {} : { value: kv?.value ?? null }));
      return { transaction: { succeeded, results: told }, revision };
    });
  }

  get #transactional(): KvClient {
    if (this.#kv.hasTransactions) return this.#kv;
    throw new Error('this store has no transactions');
  }

  /**
   * Sends a call to the store, records it in the history and returns its response; null on failure. Only errors that the store
   * reports as definite count as failures; all others are unknown outcomes.
   */
  async #record(
    request: RecordedOperationRequest,
    run: (options: { readonly deadlineMs: number }) => Promise<RecordedOperationResponse>,
  ): Promise<RecordedOperationResponse | null> {
    const call = this.#recorder.call(this.#process, readOperationHistoryClockUs(), request);
    try {
      const answer = await run({ deadlineMs: this.#deadlineMs });
      this.#recorder.ok(call, readOperationHistoryClockUs(), answer);
      this.#listener.onOutcome?.('ok');
      return answer;
    } catch (error) {
      const definite = error instanceof RpcError && error.outcome === 'definite';
      if (definite) this.#recorder.failed(call, readOperationHistoryClockUs());
      else this.#recorder.unknown(call);
      this.#listener.onOutcome?.(definite ? 'failed' : 'unknown');
      return null;
    }
  }
}
