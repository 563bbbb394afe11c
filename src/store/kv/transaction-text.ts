/**
 * Encodes a transaction as text for a log entry, and decodes it. The text follows the fields of the
 * client session. Each number and each sign ends with a space.
 *
 *     <comparison count> <success count> <failure count> <comparison>...<operation>...<operation>...
 *
 *     comparison   <target: v n c m l> <result: = ! > <> <key length> <key><operand: value or number>
 *     operation    p <lease or -> <key length> <key><value>
 *                  d <start length> <end length or -> <start><end>
 *                  r <limit> <flags> <start length> <end length or -> <prefix length or -> <start><end><prefix>
 *     value        <length> <text>, or - <length> <base64> for bytes that are not UTF-8
 *
 * Only an etcd-transaction has these too:
 *
 *     comparison   R <end length or -> <end><comparison>
 *                  L <result> <key length> <key><public lease id>
 *     operation    P <flags> <public lease id or 0> <put>
 *                  S <sort by: k n c m v> <least created> <most created> <least modified> <most modified> <range>
 *                  T <transaction>
 */

import type { SessionRequestId } from '../../protocol/calls/session-numbers.ts';
import type { RangeQuery } from '../../protocol/keys/key-value.ts';
import {
  type CommandFields,
  createFlatKeyString,
  encodeKvCommandValueField,
  encodeMarkedNumber,
  TTL_MARK,
} from './command-fields.ts';
import type {
  EtcdComparison,
  EtcdStep,
  EtcdTransaction,
  EtcdTransactionCommand,
  RowSelection,
  TransactionCommand,
  TransactionKeyComparison,
  TransactionOperation,
} from './commands.ts';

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
const ORDERS: ReadonlyMap<string, RowSelection['sortBy']> = new Map([
  ['k', 'key'],
  ['n', 'version'],
  ['c', 'create-revision'],
  ['m', 'mod-revision'],
  ['v', 'value'],
]);
const KEEPS_VALUE = 1;
const KEEPS_LEASE = 2;
/** More than a request can have, and far less than the stack holds. */
const MAX_DEPTH = 128;
const REVERSE = 1;
const KEYS_ONLY = 2;
const COUNT_ONLY = 4;
const FLAGS = REVERSE | KEYS_ONLY | COUNT_ONLY;

export function encodeTransactionBody({ compares, success, failure }: EtcdTransaction): string {
  const counts = `${compares.length} ${success.length} ${failure.length} `;
  return (
    counts +
    compares.map(comparisonText).join('') +
    success.map(stepText).join('') +
    failure.map(stepText).join('')
  );
}

function comparisonText(comparison: EtcdComparison): string {
  const { key, end, result, target } = comparison;
  const range = end === undefined ? '' : `R ${end?.length ?? '-'} ${end ?? ''}`;
  const sign = target === 'public-lease' ? 'L' : signOf(TARGETS, target);
  const value =
    target === 'value' ? encodeKvCommandValueField(comparison.operand) : `${comparison.operand} `;
  return `${range}${sign} ${signOf(RESULTS, result)} ${key.length} ${key}${value}`;
}

function stepText(step: EtcdStep): string {
  if (step.type === 'nested') return `T ${encodeTransactionBody(step)}`;
  if (step.type === 'range' && step.selection !== undefined) {
    const { sortBy, created, modified } = step.selection;
    return `S ${signOf(ORDERS, sortBy)} ${created.join(' ')} ${modified.join(' ')} ${operationText(step)}`;
  }
  if (step.type !== 'put') return operationText(step);

  const flags =
    (step.keepsValue === true ? KEEPS_VALUE : 0) | (step.keepsLease === true ? KEEPS_LEASE : 0);
  return (
    (flags === 0 && step.publicLease === undefined ? '' : `P ${flags} ${step.publicLease ?? 0} `) +
    operationText(step)
  );
}

function operationText(operation: TransactionOperation): string {
  switch (operation.type) {
    case 'put':
      return `p ${encodeMarkedNumber(TTL_MARK, operation.ttlMs)}${operation.lease ?? '-'} ${operation.key.length} ${operation.key}${encodeKvCommandValueField(operation.value)}`;
    case 'delete':
      return `d ${operation.start.length} ${operation.end?.length ?? '-'} ${operation.start}${operation.end ?? ''}`;
    case 'range': {
      const { start, end, prefix, limit, reverse, keysOnly, countOnly } = operation.query;
      const flags =
        (reverse ? REVERSE : 0) | (keysOnly ? KEYS_ONLY : 0) | (countOnly ? COUNT_ONLY : 0);
      const lengths = `${start.length} ${end?.length ?? '-'} ${prefix?.length ?? '-'}`;
      return `r ${limit} ${flags} ${lengths} ${start}${end ?? ''}${prefix ?? ''}`;
    }
  }
}

function signOf<Meaning>(signs: ReadonlyMap<string, Meaning>, wanted: Meaning): string {
  for (const [sign, meaning] of signs) if (meaning === wanted) return sign;
  throw new RangeError(`there is no operator for ${wanted}`);
}

/**
 * Decodes a transaction from the text of a log entry. Returns null for text that
 * `encodeTransactionBody` does not write.
 */
export function decodeTransactionBody(
  fields: CommandFields,
  request: SessionRequestId | null,
): TransactionCommand | null {
  const counts = [fields.number(), fields.number(), fields.number()];
  const compares = readAll(fields, counts[0] ?? 0, readComparison);
  const success = readAll(fields, counts[1] ?? 0, readOperation);
  const failure = readAll(fields, counts[2] ?? 0, readOperation);
  return fields.isComplete ? { type: 'transaction', compares, success, failure, request } : null;
}

export function decodeEtcdTransactionBody(
  fields: CommandFields,
  request: SessionRequestId | null,
): EtcdTransactionCommand | null {
  const transaction = readEtcdTransaction(fields, 0);
  return transaction !== null && fields.isComplete
    ? { type: 'etcd-transaction', ...transaction, request }
    : null;
}

function readEtcdTransaction(fields: CommandFields, depth: number): EtcdTransaction | null {
  if (depth > MAX_DEPTH) return null;
  const counts = [fields.number(), fields.number(), fields.number()] as const;
  const compares = readAll(fields, counts[0], readEtcdComparison);
  const success = readAll(fields, counts[1], () => readStep(fields, depth));
  const failure = readAll(fields, counts[2], () => readStep(fields, depth));
  const isComplete =
    compares.length === counts[0] && success.length === counts[1] && failure.length === counts[2];
  return isComplete ? { compares, success, failure } : null;
}

function readEtcdComparison(fields: CommandFields): EtcdComparison | null {
  const endLength = fields.skips('R ') ? fields.numberOrDash() : undefined;
  const range =
    endLength === undefined ? {} : { end: endLength === null ? null : fields.take(endLength) };
  const comparison = fields.skips('L ') ? readLeaseComparison(fields) : readComparison(fields);
  return comparison && Object.assign(comparison, range);
}

function readLeaseComparison(fields: CommandFields): EtcdComparison | null {
  const result = fields.oneOf(RESULTS);
  const key = fields.key(fields.number());
  return result === null || key === null
    ? null
    : { key, result, target: 'public-lease', operand: fields.int64() };
}

function readStep(fields: CommandFields, depth: number): EtcdStep | null {
  if (fields.skips('T ')) {
    const nested = readEtcdTransaction(fields, depth + 1);
    return nested && { type: 'nested', ...nested };
  }
  if (fields.skips('S ')) {
    const sortBy = fields.oneOf(ORDERS);
    const created = [fields.number(), fields.number()] as const;
    const modified = [fields.number(), fields.number()] as const;
    const range = readOperation(fields);
    return sortBy !== null && range?.type === 'range'
      ? { ...range, selection: { sortBy, created, modified } }
      : null;
  }
  if (!fields.skips('P ')) return readOperation(fields);

  const flags = fields.flags(KEEPS_VALUE | KEEPS_LEASE);
  const publicLease = fields.int64();
  const put = readOperation(fields);
  if (put?.type !== 'put' || (flags === 0 && publicLease === '0')) return null;

  return Object.assign(put, {
    ...((flags & KEEPS_VALUE) !== 0 && { keepsValue: true }),
    ...((flags & KEEPS_LEASE) !== 0 && { keepsLease: true }),
    ...(publicLease !== '0' && { publicLease }),
  });
}

function readAll<Item>(
  fields: CommandFields,
  count: number,
  read: (fields: CommandFields) => Item | null,
): readonly Item[] {
  const items: Item[] = [];
  while (items.length < count) {
    const item = read(fields);
    if (item === null) break;
    items.push(item);
  }
  return items;
}

function readComparison(fields: CommandFields): TransactionKeyComparison | null {
  const target = fields.oneOf(TARGETS);
  const result = fields.oneOf(RESULTS);
  const key = fields.key(fields.number());
  if (target === null || result === null || key === null) return null;
  const comparison: TransactionKeyComparison =
    target === 'value'
      ? { key, result, target, operand: fields.value() }
      : { key, result, target, operand: fields.number() };
  return fields.hasFailed ? null : comparison;
}

function readOperation(fields: CommandFields): TransactionOperation | null {
  const type = fields.oneOf(OPERATIONS);
  let operation: TransactionOperation | null = null;
  if (type === 'put') operation = readPut(fields);
  else if (type === 'delete') operation = readDelete(fields);
  else if (type === 'range') operation = readRange(fields);
  return fields.hasFailed ? null : operation;
}

function readPut(fields: CommandFields): TransactionOperation | null {
  const ttlMs = fields.markedNumber(TTL_MARK);
  const lease = fields.numberOrDash();
  const key = fields.key(fields.number());
  const value = fields.value();
  if (key === null) return null;

  const put = { type: 'put', key: createFlatKeyString(key), lease, value } as const;
  return ttlMs === undefined ? put : { ...put, ttlMs };
}

function readDelete(fields: CommandFields): TransactionOperation | null {
  const startLength = fields.number();
  const endLength = fields.numberOrDash();
  const start = fields.take(startLength);
  const end = endLength === null ? null : fields.take(endLength);
  return start === null ? null : { type: 'delete', start, end };
}

function readRange(fields: CommandFields): TransactionOperation | null {
  const limit = fields.number();
  const flags = fields.flags(FLAGS);
  const lengths = [fields.number(), fields.numberOrDash(), fields.numberOrDash()] as const;
  const start = fields.take(lengths[0]);
  const end = lengths[1] === null ? null : fields.take(lengths[1]);
  const prefix = lengths[2] === null ? null : fields.take(lengths[2]);
  if (start === null) return null;

  const has = (flag: number): boolean => (flags & flag) !== 0;
  const query: RangeQuery = {
    start,
    end,
    prefix,
    limit,
    reverse: has(REVERSE),
    keysOnly: has(KEYS_ONLY),
    countOnly: has(COUNT_ONLY),
  };

  return { type: 'range', query };
}
