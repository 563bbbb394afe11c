import { assert } from '../base/assert.ts';
import type { RecordedCall, RecordedOperation, RecordedRangeQuery, RecordedRangeResult } from './history.ts';

export type RecordedOperationRequest =
  | { readonly op: 'put'; readonly key: string; readonly value: string; readonly lease?: string }
  | { readonly op: 'get' | 'delete'; readonly key: string }
  | { readonly op: 'cas'; readonly key: string; readonly expect: string | null; readonly value: string }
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

interface Open {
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
 * Records client operations for the linearizability check. It passes each operation to `sink` when it ends: collect them, or
 * write `encodeRecordedOperation` of each to a file. Call `end` last: it records open operations as unknown. Without it, a write
 * that took effect would be missing. Times are microseconds of one monotonic clock, given by the caller.
 */
export class OperationRecorder {
  readonly #sink: (operation: RecordedOperation) => void;
  readonly #open = new Map<number, Open>();
  /** Number of unknown outcomes per client process. After each, the process continues under a new name in the history. */
  readonly #renamed = new Map<string, number>();
  #calls = 0;

  constructor(sink: (operation: RecordedOperation) => void) {
    this.#sink = sink;
  }

  /** Records that a client process calls an operation. Returns the number to pass to `ok`, `failed` or `unknown`. */
  call(process: string, now: number, request: RecordedOperationRequest, options: { readonly stale?: boolean } = {}): number {
    const renamed = this.#renamed.get(process) ?? 0;
    const name = renamed === 0 ? process : `${process}.${renamed}`;
    this.#calls += 1;
    this.#open.set(this.#calls, { name, process, call: now, request, stale: options.stale === true });
    return this.#calls;
  }

  ok(call: number, now: number, answer: RecordedOperationResponse = {}): void {
    this.#close(call, now, 'ok', answer);
  }

  /** Records that an operation certainly did not happen and never will. If in doubt, record it as `unknown`. */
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
    answer: RecordedOperationResponse | null,
  ): void {
    const open = this.#open.get(call);
    assert(open !== undefined, 'an operation returns once, after its call');
    this.#open.delete(call);
    if (outcome === 'unknown') this.#renamed.set(open.process, (this.#renamed.get(open.process) ?? 0) + 1);
    const { name: process, stale } = open;
    const revision = answer?.revision ?? null;
    this.#sink({ process, call: open.call, return: now, outcome, revision, stale, ...completed(open.request, answer) });
  }
}

function completed(request: RecordedOperationRequest, answer: RecordedOperationResponse | null) {
  switch (request.op) {
    case 'put':
      return request;
    case 'get':
      return { op: 'get', key: request.key, result: answer && { value: answer.value ?? null } } as const;
    case 'delete':
      return { op: 'delete', key: request.key, result: answer && { deleted: answer.deleted ?? null } } as const;
    case 'cas':
      return { ...request, result: answer && swap(answer) };
    case 'range':
      return { op: 'range', range: { ...WHOLE_RANGE, ...request.range }, result: answer && (answer.range ?? NOTHING) } as const;
    case 'revoke':
      return { ...request, result: answer && { deleted: answer.ended ?? null } };
    case 'txn':
      return { ...request, result: answer && (answer.transaction ?? { succeeded: true, results: [] }) };
  }
}

const NOTHING: RecordedRangeResult = { kvs: [], count: null, more: null };

function swap({ swapped = false, current }: RecordedOperationResponse): {
  readonly swapped: boolean;
  readonly current?: string | null;
} {
  return current === undefined ? { swapped } : { swapped, current };
}
