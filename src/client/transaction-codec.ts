/**
 * Converts transactions on keys to and from their JSON-RPC form. The types are in transaction.ts, so that programs can import
 * them without the schemas.
 */
import type { RpcMethodParamsInput, RpcMethodResult } from '../store/wire/methods.ts';
import type {
  ExpectedOperand,
  KeyCondition,
  TransactionRequest,
  TransactionResult,
  TransactionStep,
  TransactionStepResult,
} from './transaction.ts';
import { convertKvValueToText, decodeWireKeyValues, encodeWireValue, type KvValueInput } from './values.ts';

type WireTransaction = RpcMethodParamsInput<'kv.txn'>;
type WireComparison = NonNullable<WireTransaction['compare']>[number];
type WireOperation = NonNullable<WireTransaction['success']>[number];

const NUMBER_TARGETS = {
  version: 'version',
  createRevision: 'create-revision',
  modRevision: 'mod-revision',
  lease: 'lease',
} as const;

export function encodeTransaction({ compare = [], failure = [], success = [] }: TransactionRequest): WireTransaction {
  return {
    compare: compare.flatMap(({ key, ...condition }) => encodeCondition(key, condition)),
    success: success.map(encodeStep),
    failure: failure.map(encodeStep),
  };
}

export function decodeTransactionResult(
  { failure = [], success = [] }: TransactionRequest,
  { results, revision, succeeded }: RpcMethodResult<'kv.txn'>,
): TransactionResult {
  const steps = succeeded ? success : failure;
  return { succeeded, revision, results: results.map((result, at) => decodeStepResult(steps[at], result)) };
}

function encodeCondition(key: string, { exists, value, ...numbers }: KeyCondition): WireComparison[] {
  const comparisons: WireComparison[] = [];
  if (exists !== undefined) comparisons.push({ key, target: 'version', operand: 0, result: exists ? 'greater' : 'equal' });
  if (value !== undefined) {
    const { operand, result } = splitExpectation(value);
    comparisons.push({ key, target: 'value', result, ...encodeWireValue(operand) });
  }
  for (const [name, target] of Object.entries(NUMBER_TARGETS)) {
    const expected = numbers[name as keyof typeof NUMBER_TARGETS];
    if (expected !== undefined) comparisons.push({ key, target, ...splitExpectation(expected) });
  }
  if (comparisons.length === 0) throw new TypeError(`the condition on '${key}' compares nothing`);
  return comparisons;
}

function splitExpectation<Operand extends number | KvValueInput>(
  expected: ExpectedOperand<Operand>,
): { readonly operand: Operand; readonly result: WireComparison['result'] } {
  if (typeof expected === 'object' && !(expected instanceof Uint8Array)) {
    if ('not' in expected) return { operand: expected.not, result: 'not-equal' };
    if ('above' in expected) return { operand: expected.above, result: 'greater' };
    if ('below' in expected) return { operand: expected.below, result: 'less' };
  }
  return { operand: expected as Operand, result: 'equal' };
}

function encodeStep(step: TransactionStep): WireOperation {
  if ('put' in step) {
    const lease = typeof step.lease === 'object' ? step.lease.id : step.lease;
    return { type: 'put', key: step.put, ...encodeWireValue(step.value), ...(lease === undefined ? {} : { lease }) };
  }
  if ('get' in step) return { type: 'range', key: step.get };
  if ('range' in step) return { type: 'range', ...withoutNulls(step.range) };
  return typeof step.delete === 'string'
    ? { type: 'delete', key: step.delete }
    : { type: 'delete', ...withoutNulls(step.delete) };
}

/** Removes null fields from a transaction step: `RangeQuery` uses null where JSON-RPC omits the field. */
function withoutNulls(query: object): object {
  return Object.fromEntries(Object.entries(query).filter(([, value]) => value !== null && value !== undefined));
}

function decodeStepResult(
  step: TransactionStep | undefined,
  result: RpcMethodResult<'kv.txn'>['results'][number],
): TransactionStepResult {
  if (result.type === 'put') return {};
  if (result.type === 'delete') return { deleted: result.deleted };
  const kvs = decodeWireKeyValues(result.kvs);
  return step !== undefined && 'get' in step ? { kv: kvs[0] ?? null } : { kvs, count: result.count, more: result.more };
}

/** Builds the transaction for a compare-and-swap. `expect` null: the key must not exist. */
export function createCompareAndSwapTransaction(
  key: string,
  expect: KvValueInput | null,
  value: KvValueInput,
): TransactionRequest {
  const condition = expect === null ? { key, exists: false } : { key, value: convertKvValueToText(expect) };
  return { compare: [condition], success: [{ put: key, value }], failure: [{ get: key }] };
}
