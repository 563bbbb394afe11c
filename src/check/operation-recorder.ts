import { assert } from '../base/assert.ts';
import type {
  RecordedCall,
  RecordedOperation,
  RecordedRangeQuery,
  RecordedRangeResult,
} from './history.ts';

export type RecordedOperationRequest =
  | { readonly op: 'put'; readonly key: string; readonly value: string; readonly lease?: string }
  | { readonly op: 'get' | 'delete'; readonly key: string }
  | {
      readonly op: 'cas';
      readonly key: string;
      readonly expect: string | null;
      readonly value: string;
    }
  | { readonly op: 'range'; readonly range: Partial<RecordedRangeQuery> }
  | Omit<RecordedCall & { op: 'txn' }, 'result'>
  | Omit<RecordedCall & { op: 'revoke' }, 'result'>;

export interface RecordedOperationResponse {
  readonly value?: string | null;
  readonly deleted?: boolean;
  readonly swapped?: boolean;
  readonly current?: string | null;
  readonly range?: RecordedRangeResult;
  readonly transaction?: NonNullable<(RecordedCall & { op: 'txn' })['result']>;
  readonly ended?: number;
  readonly revision?: number;
}

interface OpenCall {
  readonly name: string;
  readonly process: string;
  readonly call: number;
  readonly request: RecordedOperationRequest;
  readonly stale: boolean;
}

const WHOLE_RANGE: RecordedRangeQuery = {
  start: '',
  end: null,
  prefix: null,
  limit: 0,
  reverse: false,
  keysOnly: false,
  countOnly: false,
};

/**
 * Records client operations for the linearizability check. It passes each operation to `sink` when
 * it ends: collect them, or write `encodeRecordedOperation` of each to a file. Call `end` last: it
 * records open operations as unknown. Without it, a write that took effect would be missing. Times
 * are microseconds of one monotonic clock, given by the caller.
 */
export class OperationRecorder {
  readonly #sink: (operation: RecordedOperation) => void;
  readonly #open = new Map<number, OpenCall>();
  /**
   * Number of unknown outcomes per client process. After each, the process continues under a new
   * name in the history.
   */
  readonly #generations = new Map<string, number>();
  #calls = 0;

  constructor(sink: (operation: RecordedOperation) => void) {
    this.#sink = sink;
  }

  /**
   * Records that a client process calls an operation. Returns the number to pass to `ok`, `failed`
   * or `unknown`.
   */
  call(
    process: string,
    now: number,
    request: RecordedOperationRequest,
    options: { readonly stale?: boolean } = {},
  ): number {
    const renamed = this.#generations.get(process) ?? 0;
    const name = renamed === 0 ? process : `${process}.${renamed}`;
    this.#calls += 1;
    this.#open.set(this.#calls, {
      name,
      process,
      call: now,
      request,
      stale: options.stale === true,
    });
    return this.#calls;
  }

  ok(call: number, now: number, response: RecordedOperationResponse = {}): void {
    this.#close(call, now, 'ok', response);
  }

  /**
   * Records that an operation certainly did not happen and never will. If in doubt, record it as
   * `unknown`.
   */
  failed(call: number, now: number): void {
    this.#close(call, now, 'failed', null);
  }

  unknown(call: number): void {
    this.#close(call, null, 'unknown', null);
  }

  end(): void {
    for (const call of [...this.#open.keys()]) this.unknown(call);
  }

  #close(
    call: number,
    now: number | null,
    outcome: RecordedOperation['outcome'],
    response: RecordedOperationResponse | null,
  ): void {
    const open = this.#open.get(call);
    assert(open !== undefined, 'an operation returns once, after its call');
    this.#open.delete(call);
    if (outcome === 'unknown') {
      this.#generations.set(open.process, (this.#generations.get(open.process) ?? 0) + 1);
    }

    const { name: process, stale } = open;
    const revision = response?.revision ?? null;
    this.#sink({
      process,
      call: open.call,
      return: now,
      outcome,
      revision,
      stale,
      ...withResult(open.request, response),
    });
  }
}

function withResult(request: RecordedOperationRequest, response: RecordedOperationResponse | null) {
  switch (request.op) {
    case 'put':
      return request;
    case 'get':
      return {
        op: 'get',
        key: request.key,
        result: response && { value: response.value ?? null },
      } as const;
    case 'delete':
      return {
        op: 'delete',
        key: request.key,
        result: response && { deleted: response.deleted ?? null },
      } as const;
    case 'cas':
      return { ...request, result: response && casResult(response) };
    case 'range':
      return {
        op: 'range',
        range: { ...WHOLE_RANGE, ...request.range },
        result: response && (response.range ?? EMPTY_RANGE),
      } as const;
    case 'revoke':
      return { ...request, result: response && { deleted: response.ended ?? null } };
    case 'txn':
      return {
        ...request,
        result: response && (response.transaction ?? { succeeded: true, results: [] }),
      };
  }
}

const EMPTY_RANGE: RecordedRangeResult = { kvs: [], count: null, more: null };

function casResult({ swapped = false, current }: RecordedOperationResponse): {
  readonly swapped: boolean;
  readonly current?: string | null;
} {
  return current === undefined ? { swapped } : { swapped, current };
}
