/** Describes the calls of programs and their results in a few words. */

import { errorMessageOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { propertiesOf } from '../../base/properties.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type {
  KeyCondition,
  TransactionRequest,
  TransactionStep,
} from '../../client/transaction.ts';
import type { KeyValue, RangeResult } from '../../protocol/keys/key-value.ts';

/** What the text shows of the results of the client's calls. One field tells each from the rest. */
type CallResult = { readonly revision?: number } & (
  | { readonly type: string; readonly key?: string; readonly kv?: KeyValue | null }
  | { readonly fence: unknown; readonly token: number }
  | { readonly kv: KeyValue | null }
  | RangeResult
  | KeyValue
  | { readonly swapped: boolean; readonly current: unknown }
  | { readonly succeeded: boolean }
  | { readonly deleted: number | boolean }
  | { readonly value: unknown }
  | { readonly id: number; readonly ttlMs: number }
  | { readonly revision: number }
);

const MAX_VALUE_LENGTH = 32;
const MAX_LISTED = 3;

function word(value: unknown): string {
  if (ArrayBuffer.isView(value)) return `(${formatCountWithNoun(value.byteLength, 'byte')})`;
  if (typeof value !== 'string') return String(value);
  const text = value.length > MAX_VALUE_LENGTH ? `${value.slice(0, MAX_VALUE_LENGTH)}…` : value;
  // JSON is easier to read without a second layer of quotes.
  return /^[[{][ -~…]*$/.test(text) ? text : quoteWordIfNeeded(text);
}

function list(items: readonly string[]): string {
  const more = items.length - MAX_LISTED;
  return items.slice(0, MAX_LISTED).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

function describeKeys(query: unknown): string {
  if (typeof query !== 'object') return word(query);
  const { key, prefix, start = '', end = '', fromRevision } = propertiesOf(query);
  const range = start === '' && end === '' ? `${prefix ?? ''}*` : `${start}..${end}`;
  return `${key === undefined ? range : word(key)}${fromRevision === undefined ? '' : ` from revision ${fromRevision}`}`;
}

function describeStep(step: TransactionStep): string {
  if ('put' in step) return `put ${word(step.put)} ${word(step.value)}`;
  const [verb, keys] = Object.entries(step)[0] ?? [];
  return `${verb} ${describeKeys(keys)}`;
}

const RELATIONS: Readonly<Record<string, string>> = { not: '!=', above: '>', below: '<' };

function describeCondition({
  key,
  exists,
  ...fields
}: KeyCondition & { readonly key: string }): string {
  const tests = Object.entries(fields).flatMap(([field, expected]) => {
    if (expected === undefined) return [];
    if (typeof expected !== 'object' || ArrayBuffer.isView(expected)) {
      return `${field} = ${word(expected)}`;
    }
    return Object.entries(expected).map(
      ([relation, operand]) => `${field} ${RELATIONS[relation] ?? relation} ${word(operand)}`,
    );
  });

  const existence = exists ? 'exists' : 'is missing';
  const parts = [
    ...(exists === undefined ? [] : [existence]),
    ...tests.map((test) => `has ${test}`),
  ];

  return `${word(key)} ${parts.join(' and ')}`;
}

function describeTransaction({
  compare = [],
  success = [],
  failure = [],
}: TransactionRequest): string {
  const condition = compare.length === 0 ? '' : `if ${list(compare.map(describeCondition))}: `;
  const otherwise = failure.length === 0 ? '' : `; else ${list(failure.map(describeStep))}`;
  return condition + list(success.map(describeStep)) + otherwise;
}

/** The arguments have not been checked, so they may be anything. */
export function describeCall(method: string, args: readonly unknown[]): string {
  try {
    const [first] = args;
    if (method === 'transaction') {
      return `transaction ${describeTransaction(first as TransactionRequest)}`;
    }
    if (['range', 'watch', 'deleteRange'].includes(method)) {
      return `${method} ${describeKeys(first)}`;
    }
    const plain = args.filter(
      (arg) => arg === null || ArrayBuffer.isView(arg) || ['string', 'number'].includes(typeof arg),
    );
    return [method, ...plain.map(word)].join(' ');
  } catch {
    return method;
  }
}

const describeKey = ({ key, value }: KeyValue): string => `${word(key)} = ${word(value)}`;

/** The result of `countOnly` has a count, but lists no key. */
function describeRange({ count, kvs }: RangeResult): string {
  if (kvs.length > 0) return list(kvs.map(describeKey));
  return count > 0 ? formatCountWithNoun(count, 'key') : 'no keys';
}

export function describeResult(result: unknown): string {
  if (result === null) return 'null';
  if (result === undefined) return 'ok';
  if (typeof result !== 'object' || ArrayBuffer.isView(result)) return word(result);

  const fields = result as CallResult;
  const at = fields.revision === undefined ? '' : `, revision ${fields.revision}`;
  if ('type' in fields) {
    return `${fields.kv ? `put ${describeKey(fields.kv)}` : `delete ${word(fields.key)}`}${at}`;
  }
  if ('fence' in fields) return `acquired, token ${fields.token}`;
  if ('kv' in fields) return fields.kv === null ? 'not found' : word(fields.kv.value);
  if ('kvs' in fields) return `${describeRange(fields)}${at}`;
  if ('modRevision' in fields) return describeKey(fields);
  if ('swapped' in fields) {
    return fields.swapped ? `swapped${at}` : `not swapped, is ${word(fields.current)}`;
  }
  if ('succeeded' in fields) return fields.succeeded ? `succeeded${at}` : 'the condition failed';
  if ('deleted' in fields && at !== '') return `deleted ${Number(fields.deleted)}${at}`;
  if ('value' in fields) return `${word(fields.value)}${at}`;

  return 'ttlMs' in fields ? `lease ${fields.id} for ${fields.ttlMs} ms` : `ok${at}`;
}

export function describeError(error: unknown): string {
  if (error instanceof RpcError) return error.kind;
  const { name, message = errorMessageOf(error), suppressed } = propertiesOf(error);
  if (name === 'SuppressedError') return describeError(suppressed);
  return `${name === undefined ? '' : `${name}: `}${String(message).split('\n', 1)[0]}`;
}

export function stringifyArguments(args: readonly unknown[]): string {
  try {
    return JSON.stringify(args);
  } catch {
    return '';
  }
}
