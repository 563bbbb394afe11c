/** A key-value client that records each call and its response, so that they can be checked. */
import { RpcError } from '../../../base/errors.ts';
import type { RecordedOperationRequest, RecordedOperationResponse } from '../../../check/recorder.ts';
import type {
  CallOptions,
  HistoryPage,
  KeyHistoryWithOptionalOrigins,
  KvClient,
  ReadOptions,
  RetriedWrite,
  WatchEvent,
  WatchOptions,
  WatchQuery,
  Written,
} from '../../../client/kv-client.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../../../store/kv/commands.ts';
import type { LiveLinearizabilityMonitor } from './traffic.ts';

interface Noted {
  readonly answer: RecordedOperationResponse;
  readonly changed: boolean;
}

export interface KvOperationObserver {
  readonly traffic: LiveLinearizabilityMonitor;
  /** Called for each acknowledged write, with its position in the log, so that the checks notice if its entry is lost. */
  readonly acknowledged: (written: Written) => void;
}

export class ObservedKvClient implements KvClient {
  readonly #kv: KvClient;
  readonly #witness: KvOperationObserver;

  constructor(kv: KvClient, witness: KvOperationObserver) {
    this.#kv = kv;
    this.#witness = witness;
  }

  async put(key: string, value: string, options?: CallOptions): Promise<Written> {
    const written = await this.#note(
      { op: 'put', key, value },
      () => this.#kv.put(key, value, options),
      ({ revision }) => ({ answer: { revision }, changed: true }),
    );
    this.#witness.acknowledged(written);
    return written;
  }

  delete(key: string, options?: CallOptions): Promise<{ readonly deleted: boolean; readonly revision: number }> {
    return this.#note(
      { op: 'delete', key },
      () => this.#kv.delete(key, options),
      ({ deleted, revision }) => ({ answer: { deleted, revision }, changed: deleted }),
    );
  }

  cas(
    key: string,
    expect: string | null,
    value: string,
    options?: CallOptions,
  ): Promise<{ readonly swapped: boolean; readonly current: string | null; readonly revision: number }> {
    return this.#note(
      { op: 'cas', key, expect, value },
      () => this.#kv.cas(key, expect, value, options),
      ({ swapped, current, revision }) => ({ answer: { swapped, current, revision }, changed: swapped }),
    );
  }

  get(key: string, options: ReadOptions = {}): Promise<{ readonly kv: KeyValue | null; readonly revision: number }> {
    if (!isOfNow(options)) return this.#kv.get(key, options);
    return this.#note(
      { op: 'get', key },
      () => this.#kv.get(key, options),
      ({ kv, revision }) => ({ answer: { value: kv?.value ?? null, revision }, changed: false }),
    );
  }

  range(query: Partial<RangeQuery>, options: ReadOptions = {}): Promise<RangeResult> {
    if (!isOfNow(options)) return this.#kv.range(query, options);
    return this.#note(
      { op: 'range', range: query },
      () => this.#kv.range(query, options),
      ({ kvs, count, more, revision }) => ({ answer: { range: { kvs, count, more }, revision }, changed: false }),
    );
  }

  /**
   * Reads of a key's history are not recorded for the linearizability check: they return only old revisions, which need no check.
   */
  history(key: string, page?: HistoryPage, options?: ReadOptions): Promise<KeyHistoryWithOptionalOrigins> {
    return this.#kv.history(key, page, options);
  }

  watch(query: WatchQuery, options?: WatchOptions): AsyncIterable<WatchEvent> {
    return this.#kv.watch(query, options);
  }

  /**
   * The retry of a write with an unknown outcome is not recorded again: the linearizability check already assumes that the write
   * may take effect at any time.
   */
  retryUnknown(options?: CallOptions): Promise<RetriedWrite | null> {
    return this.#kv.retryUnknown(options);
  }

  async #note<Result>(
    request: RecordedOperationRequest,
    run: () => Promise<Result>,
    noted: (result: Result) => Noted,
  ): Promise<Result> {
    const { traffic } = this.#witness;
    const call = traffic.called(request);
    try {
      const result = await run();
      const { answer, changed } = noted(result);
      traffic.answered(call, answer, changed);
      return result;
    } catch (error) {
      if (error instanceof RpcError && error.outcome === 'definite') traffic.failed(call);
      else traffic.unknown(call);
      throw error;
    }
  }
}

/** True for a read of the newest state. The linearizability check covers only such reads. */
function isOfNow({ consistency, revision }: ReadOptions): boolean {
  return consistency !== 'stale' && revision === undefined;
}
