/**
 * A recorded history of client operations, in any order. docs/reference/history-format.md documents
 * it. The terms are Jepsen's: an operation is called and returns; its outcome is ok, failed or
 * unknown.
 */

/**
 * `ok`: it happened. `failed`: it did not and never will. `unknown`: it may have happened, or may
 * still happen.
 */
export type OperationOutcome = 'ok' | 'failed' | 'unknown';

export interface RecordedRangeRow {
  readonly key: string;
  /**
   * Value of a key that a recorded range read returned; empty if the request asked for keys only.
   */
  readonly value: string;
}

/**
 * Range read of a recorded history. It selects keys in [start, end) that also have the prefix,
 * compared by the bytes of their UTF-8. `end` or `prefix` null: no such condition. `limit` 0: no
 * limit.
 */
export interface RecordedRangeQuery {
  readonly start: string;
  readonly end: string | null;
  readonly prefix: string | null;
  readonly limit: number;
  readonly reverse: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
}

export interface RecordedRangeResult {
  readonly kvs: readonly RecordedRangeRow[];
  /**
   * Number of keys in the whole range, including omitted ones; null if the store did not report it.
   */
  readonly count: number | null;
  /**
   * Whether the response omits keys. If the store does not report it (null), only `limit` can have
   * caused omissions.
   */
  readonly more: boolean | null;
}

/**
 * Holds if the key has this value (null: it does not exist), or with `equal` false, if it does not.
 */
export interface RecordedComparison {
  readonly key: string;
  readonly value: string | null;
  readonly equal: boolean;
}

export type RecordedStep =
  | { readonly op: 'put'; readonly key: string; readonly value: string; readonly lease?: string }
  | { readonly op: 'get' | 'delete'; readonly key: string };

/** `value` of a get, `deleted` of a delete. A field is absent if the store does not report it. */
export interface RecordedStepResult {
  readonly value?: string | null;
  readonly deleted?: boolean;
}

/**
 * Arguments and result of a recorded client operation. `result` is null exactly when the outcome is
 * not ok.
 */
export type RecordedCall =
  /** A put writes a value. If `lease` is given, the key is deleted when that lease ends. */
  | { readonly op: 'put'; readonly key: string; readonly value: string; readonly lease?: string }
  | {
      readonly op: 'get';
      readonly key: string;
      readonly result: { readonly value: string | null } | null;
    }
  /** A delete removes a key. `deleted` null: the store does not report whether the key existed. */
  | {
      readonly op: 'delete';
      readonly key: string;
      readonly result: { readonly deleted: boolean | null } | null;
    }
  | {
      readonly op: 'cas';
      readonly key: string;
      /**
       * Compare-and-swap: the value that the key must have for the swap; null if the key must not
       * exist.
       */
      readonly expect: string | null;
      readonly value: string;
      /**
       * `current` is the key's value after the operation; absent if the store does not report it.
       */
      readonly result: { readonly swapped: boolean; readonly current?: string | null } | null;
    }
  | {
      readonly op: 'range';
      readonly range: RecordedRangeQuery;
      readonly result: RecordedRangeResult | null;
    }
  /**
   * A transaction executes the steps of `success` if all comparisons hold, else those of `failure`,
   * all at one instant.
   */
  | {
      readonly op: 'txn';
      readonly compare: readonly RecordedComparison[];
      readonly success: readonly RecordedStep[];
      readonly failure: readonly RecordedStep[];
      /** Result of a transaction. `results` has one result for each executed step. */
      readonly result: {
        readonly succeeded: boolean;
        readonly results: readonly RecordedStepResult[];
      } | null;
    }
  /**
   * Deletes all keys whose last put named this lease. `deleted` is their number, or null if not
   * reported.
   */
  | {
      readonly op: 'revoke';
      readonly lease: string;
      readonly result: { readonly deleted: number | null } | null;
    };

export type RecordedOperation = RecordedCall & {
  /**
   * A process runs one operation at a time, and continues under a new name after an unknown
   * outcome.
   */
  readonly process: string;
  /**
   * Time at which the client called the operation, in microseconds on one monotonic clock for the
   * whole history.
   */
  readonly call: number;
  /**
   * Time at which the client received the response, in microseconds like `call`; null if there was
   * none.
   */
  readonly return: number | null;
  readonly outcome: OperationOutcome;
  /** The store-wide revision in the operation's response; null if there was none. */
  readonly revision: number | null;
  /** Whether the caller permitted a stale read. Such a read need not respect real-time order. */
  readonly stale: boolean;
};

/**
 * Latest time at which a recorded operation can have taken effect, in microseconds; infinite if it
 * has no response.
 */
export function latestEffectMicros(operation: RecordedOperation): number {
  return operation.outcome === 'unknown' || operation.return === null
    ? Number.POSITIVE_INFINITY
    : operation.return;
}

/** Null if the operation deletes its key; undefined if it cannot write, or affects several keys. */
export function writtenValue(operation: RecordedOperation): string | null | undefined {
  switch (operation.op) {
    case 'put':
      return operation.value;
    case 'delete':
      return operation.result?.deleted === false ? undefined : null;
    case 'cas':
      return operation.result?.swapped === false ? undefined : operation.value;
    default:
      return undefined;
  }
}

export function encodeRecordedOperation(operation: RecordedOperation): string {
  const { process, call, outcome, revision, stale } = operation;
  return JSON.stringify({
    process,
    call,
    return: operation.return,
    ...requestOf(operation),
    outcome,
    ...('result' in operation && operation.result !== null ? { result: operation.result } : {}),
    ...(revision === null ? {} : { revision }),
    ...(stale ? { consistency: 'stale' } : {}),
  });
}

function requestOf(operation: RecordedOperation): object {
  const { op } = operation;
  switch (op) {
    case 'put':
      return {
        op,
        key: operation.key,
        value: operation.value,
        ...(operation.lease === undefined ? {} : { lease: operation.lease }),
      };
    case 'cas':
      return { op, key: operation.key, expect: operation.expect, value: operation.value };
    case 'get':
    case 'delete':
      return { op, key: operation.key };
    case 'range':
      return { op, ...operation.range };
    case 'revoke':
      return { op, lease: operation.lease };
    case 'txn':
      return {
        op,
        compare: operation.compare,
        success: operation.success,
        failure: operation.failure,
      };
  }
}

/**
 * `no-order`: no valid order of the operations exists. Each other rule is sufficient proof of that.
 */
export type ConsistencyRule =
  | 'no-order'
  | 'never-written'
  | 'failed-write-seen'
  | 'seen-before-write'
  | 'overwritten'
  | 'impossible-answer'
  | 'revision-order'
  | 'revision-twice'
  | 'revision-replay';

export interface ConsistencyViolation {
  readonly rule: ConsistencyRule;
  readonly keys: readonly string[];
  /**
   * Explains the consistency violation in one sentence. Contains keys and values unescaped: escape
   * it before display.
   */
  readonly text: string;
  /** Recorded operations that contradict each other; the first one violates the rule. */
  readonly operations: readonly RecordedOperation[];
}
