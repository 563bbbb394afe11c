/**
 * Converts transactions of simulated clients to the format of the linearizability checker, in which
 * each step has one key. An operation on a key range becomes one step for each key in it that was
 * ever written.
 */
import type {
  RecordedCall,
  RecordedComparison,
  RecordedStep,
  RecordedStepResult,
} from '../../../check/history.ts';
import type {
  TransactionKeyComparison,
  TransactionOperation,
  TransactionOperationResult,
} from '../../../store/kv/commands.ts';

interface Transaction {
  readonly compares: readonly TransactionKeyComparison[];
  readonly success: readonly TransactionOperation[];
  readonly failure: readonly TransactionOperation[];
}

interface TransactionAnswer {
  readonly succeeded: boolean;
  readonly results: readonly TransactionOperationResult[];
}

interface AnsweredStep {
  readonly step: RecordedStep;
  readonly result: RecordedStepResult;
}

export function toRecordedTransaction(
  { compares, failure, success }: Transaction,
  answer: TransactionAnswer | null,
  keys: ReadonlySet<string>,
): RecordedCall & { readonly op: 'txn' } {
  const answered = (
    operations: readonly TransactionOperation[],
    isTaken: boolean,
  ): readonly AnsweredStep[] => {
    const read = new Map<string, string | null>();
    return operations.flatMap((operation, index) =>
      stepsOf(operation, (isTaken && answer?.results[index]) || null, keys, read),
    );
  };

  const lists = {
    success: answered(success, answer?.succeeded === true),
    failure: answered(failure, answer?.succeeded === false),
  };

  const taken = answer?.succeeded === false ? lists.failure : lists.success;
  return {
    op: 'txn',
    compare: compares.flatMap(comparisonsOf),
    success: lists.success.map(({ step }) => step),
    failure: lists.failure.map(({ step }) => step),
    result:
      answer === null
        ? null
        : { succeeded: answer.succeeded, results: taken.map(({ result }) => result) },
  };
}

/** Simulated clients compare only the value of a key, and whether it exists. */
function comparisonsOf({
  key,
  operand,
  result,
  target,
}: TransactionKeyComparison): readonly RecordedComparison[] {
  const exists = { key, value: null, equal: false };
  if (target === 'value') {
    // The store's comparison of a value never holds for a missing key. So "not equal" also requires
    // in the recorded transaction that the key exists.
    const comparison = { key, value: String(operand), equal: result === 'equal' };
    return comparison.equal ? [comparison] : [exists, comparison];
  }
  return [result === 'equal' ? { key, value: null, equal: true } : exists];
}

/** `read` has the values that earlier operations of the transaction returned. */
function stepsOf(
  operation: TransactionOperation,
  result: TransactionOperationResult | null,
  keys: ReadonlySet<string>,
  read: Map<string, string | null>,
): readonly AnsweredStep[] {
  if (operation.type === 'put') {
    const { key, lease, value } = operation;
    return [
      {
        step: {
          op: 'put',
          key,
          value: String(value),
          ...(lease === null ? {} : { lease: String(lease) }),
        },
        result: {},
      },
    ];
  }

  const { end, start } = operation.type === 'range' ? operation.query : operation;
  const meant = [...keys].filter((key) => key >= start && (end === null || key < end));
  if (operation.type === 'delete') {
    return meant.map((key) => {
      const value = read.get(key);
      // For a single key, the number of keys that the transaction deleted shows whether the key
      // existed.
      const deleted =
        value === undefined && meant.length === 1 && result?.type === 'delete'
          ? result.deleted > 0
          : value !== null;
      const isReported = value !== undefined || (meant.length === 1 && result !== null);
      return { step: { op: 'delete', key }, result: isReported ? { deleted } : {} };
    });
  }

  const found =
    result?.type === 'range' ? new Map(result.kvs.map((kv) => [kv.key, String(kv.value)])) : null;
  for (const key of found === null ? [] : meant) read.set(key, found?.get(key) ?? null);
  return meant.map((key) => ({
    step: { op: 'get', key },
    result: found === null ? {} : { value: found.get(key) ?? null },
  }));
}
