/**
 * Encodes a transaction as text for a log entry, and decodes it. The text follows the fields of the client session.
 * Each number and each sign ends with a space.
 *
 *     <comparison count> <success count> <failure count> <comparison>...<operation>...<operation>...
 *
 *     comparison   <target: v n c m l> <result: = ! > <> <key length> <key><operand: value or number>
 *     operation    p <lease or -> <key length> <key><value>
 *                  d <start length> <end length or -> <start><end>
 *                  r <limit> <flags> <start length> <end length or -> <prefix length or -> <start><end><prefix>
 *     value        <length> <text>, or - <length> <base64> for bytes that are not UTF-8
 */
import { createFlatKeyString, encodeKvCommandValueField, type KvCommandFieldReader } from './command-fields.ts';
import type {
  RangeQuery,
  SessionRequestId,
  TransactionCommand,
  TransactionKeyComparison,
  TransactionOperation,
} from './commands.ts';
import { storedOperand, storedValue, withValue } from './memory/value-bytes.ts';

const TARGETS: ReadonlyMap<string, TransactionKeyComparison['target']> = new Map([
  ['v', 'value'],
  ['n', 'version'],
  ['c', 'create-revision'],
  ['m', 'mod-revision'],
  ['l', 'lease'],
]);
const RESULTS: ReadonlyMap<string, TransactionKeyComparison['result']> = new Map([
  ['=', 'equal'],
  ['!', 'not-equal'],
  ['>', 'greater'],
  ['<', 'less'],
]);
const OPERATIONS: ReadonlyMap<string, TransactionOperation['type']> = new Map([
  ['p', 'put'],
  ['d', 'delete'],
  ['r', 'range'],
]);
const REVERSE = 1;
const KEYS_ONLY = 2;
const COUNT_ONLY = 4;
const FLAGS = REVERSE | KEYS_ONLY | COUNT_ONLY;

export function encodeTransactionBody({ compares, success, failure }: TransactionCommand): string {
  const counts = `${compares.length} ${success.length} ${failure.length} `;
  return (
    counts + compares.map(comparisonText).join('') + success.map(operationText).join('') + failure.map(operationText).join('')
  );
}

function comparisonText(comparison: TransactionKeyComparison): string {
  const { key, result, target } = comparison;
  const value = target === 'value' ? encodeKvCommandValueField(storedOperand(comparison)) : `${comparison.operand} `;
  return `${signOf(TARGETS, target)} ${signOf(RESULTS, result)} ${key.length} ${key}${value}`;
}

function operationText(operation: TransactionOperation): string {
  switch (operation.type) {
    case 'put':
      return `p ${operation.lease ?? '-'} ${operation.key.length} ${operation.key}${encodeKvCommandValueField(storedValue(operation))}`;
    case 'delete':
      return `d ${operation.start.length} ${operation.end?.length ?? '-'} ${operation.start}${operation.end ?? ''}`;
    case 'range': {
      const { start, end, prefix, limit, reverse, keysOnly, countOnly } = operation.query;
      const flags = (reverse ? REVERSE : 0) | (keysOnly ? KEYS_ONLY : 0) | (countOnly ? COUNT_ONLY : 0);
      const lengths = `${start.length} ${end?.length ?? '-'} ${prefix?.length ?? '-'}`;
      return `r ${limit} ${flags} ${lengths} ${start}${end ?? ''}${prefix ?? ''}`;
    }
  }
}

function signOf<Meaning>(signs: ReadonlyMap<string, Meaning>, wanted: Meaning): string {
  for (const [sign, meaning] of signs) if (meaning === wanted) return sign;
  throw new RangeError(`no sign stands for ${wanted}`);
}

/** Decodes a transaction from the text of a log entry. Returns null for text that `encodeTransactionBody` does not write. */
export function decodeTransactionBody(fields: KvCommandFieldReader, request: SessionRequestId | null): TransactionCommand | null {
  const counts = [fields.number(), fields.number(), fields.number()];
  const compares = readAll(fields, counts[0] ?? 0, readComparison);
  const success = readAll(fields, counts[1] ?? 0, readOperation);
  const failure = readAll(fields, counts[2] ?? 0, readOperation);
  return fields.isComplete ? { type: 'transaction', compares, success, failure, request } : null;
}

function readAll<Item>(
  fields: KvCommandFieldReader,
  count: number,
  read: (fields: KvCommandFieldReader) => Item | null,
): readonly Item[] {
  const items: Item[] = [];
  while (items.length < count) {
    const item = read(fields);
    if (item === null) break;
    items.push(item);
  }
  return items;
}

function readComparison(fields: KvCommandFieldReader): TransactionKeyComparison | null {
  const target = fields.oneOf(TARGETS);
  const result = fields.oneOf(RESULTS);
  const key = fields.key(fields.number());
  if (target === null || result === null || key === null) return null;
  const comparison: TransactionKeyComparison =
    target === 'value'
      ? withValue({ key, result, target }, 'operand', fields.value())
      : { key, result, target, operand: fields.number() };
  return fields.hasFailed ? null : comparison;
}

function readOperation(fields: KvCommandFieldReader): TransactionOperation | null {
  const type = fields.oneOf(OPERATIONS);
  const operation =
    type === 'put' ? readPut(fields) : type === 'delete' ? readDelete(fields) : type === 'range' ? readRange(fields) : null;
  return fields.hasFailed ? null : operation;
}

function readPut(fields: KvCommandFieldReader): TransactionOperation | null {
  const lease = fields.numberOrDash();
  const key = fields.key(fields.number());
  const value = fields.value();
  return key === null ? null : withValue({ type: 'put', key: createFlatKeyString(key), lease }, 'value', value);
}

function readDelete(fields: KvCommandFieldReader): TransactionOperation | null {
  const startLength = fields.number();
  const endLength = fields.numberOrDash();
  const start = fields.take(startLength);
  const end = endLength === null ? null : fields.take(endLength);
  return start === null ? null : { type: 'delete', start, end };
}

function readRange(fields: KvCommandFieldReader): TransactionOperation | null {
  const limit = fields.number();
  const flags = fields.flags(FLAGS);
  const lengths = [fields.number(), fields.numberOrDash(), fields.numberOrDash()] as const;
  const start = fields.take(lengths[0]);
  const end = lengths[1] === null ? null : fields.take(lengths[1]);
  const prefix = lengths[2] === null ? null : fields.take(lengths[2]);
  if (start === null) return null;
  const has = (flag: number): boolean => (flags & flag) !== 0;
  const query: RangeQuery = {
    ...{ start, end, prefix, limit },
    ...{ reverse: has(REVERSE), keysOnly: has(KEYS_ONLY), countOnly: has(COUNT_ONLY) },
  };
  return { type: 'range', query };
}
