import { formatCountWithNoun } from '../../base/text/wording.ts';
import { isDeadlineId } from '../../protocol/keys/deadline.ts';
import { smallestKeyAfter } from '../../protocol/keys/key-order.ts';
import type { RangeQuery } from '../../protocol/keys/key-value.ts';
import { decodeKvCommand } from './command-text.ts';
import type {
  EtcdComparison,
  EtcdStep,
  EtcdTransaction,
  KvCommand,
  PutAllCommand,
} from './commands.ts';
import { bytesOf, isBinary, type StoredValue } from './memory/value-bytes.ts';

/**
 * Describes a command in a log entry for display, for example `put user:42 "ann"`. The text is not
 * escaped. It has at most `max` UTF-16 units, including an ellipsis if it was cut.
 */
export function describeKvCommand(
  text: string,
  max: number,
  command: KvCommand | null = decodeKvCommand(text),
): string {
  if (command === null) return cut(`unreadable: ${text}`, max);
  switch (command.type) {
    case 'open-session':
      return cut('open session', max);
    case 'put':
      return cut(`put ${command.key} ${quoted(command.value, max)}`, max);
    case 'put-all':
      return cut(describePutAll(command, max), max);
    case 'delete':
      return cut(`delete ${command.key}`, max);
    case 'cas': {
      const expect = command.expect === null ? 'absent' : quoted(command.expect, max >>> 2);
      return cut(
        `cas ${command.key} ${expect} -> ${quoted(command.value, max)}${describeTtl(command)}`,
        max,
      );
    }
    case 'transaction':
    case 'etcd-transaction':
      return cut(describeTransaction(command, max), max);
    case 'grant-lease':
      return cut(
        `grant lease of ${command.ttlMs / 1_000} s${command.alias === undefined ? '' : ` as ${command.alias}`}`,
        max,
      );
    case 'revoke-lease':
      return cut(`revoke lease ${command.lease}`, max);
    case 'compact':
      return cut(`compact to revision ${command.revision}`, max);
    case 'expire':
      return cut('check for expired keys', max);
    case 'raise-level':
      return cut(`use format ${command.level}`, max);
  }
}

/**
 * For example `2 writes: put a "1", delete b`. Each write gets a share of the room, so that one
 * value does not hide the rest.
 */
export function describeBatch(commands: readonly (KvCommand | null)[], max: number): string {
  let text = `${commands.length} writes: `;
  for (const [at, command] of commands.entries()) {
    if (text.length > max) break;
    text += `${at === 0 ? '' : ', '}${describeKvCommand('', max >>> 1, command)}`;
  }
  return cut(text, max);
}

/** For example `put 2 keys: a "1", b "2"`. */
function describePutAll({ lease, puts }: PutAllCommand, max: number): string {
  let text = `put ${formatCountWithNoun(puts.length, 'key')}${lease === null ? '' : ` with lease ${lease}`}: `;
  for (const [at, { key, value }] of puts.entries()) {
    if (text.length > max) break;
    text += `${at === 0 ? '' : ', '}${key} ${quoted(value, max >>> 2)}`;
  }
  return text;
}

/**
 * Describes a transaction for display, for example `if a.version = 0 then put a "1" else get a`.
 * Empty parts are omitted.
 */
function describeTransaction({ compares, success, failure }: EtcdTransaction, max: number): string {
  const conditions = compares
    .map((comparison) => describeComparison(comparison, max >>> 2))
    .join(' and ');
  const then = success.map((operation) => describeOperation(operation, max)).join(', ');
  const otherwise = failure.map((operation) => describeOperation(operation, max)).join(', ');
  const always = then === '' ? 'do nothing' : then;
  if (conditions === '') return always;
  return `if ${conditions} then ${always}${otherwise === '' ? '' : ` else ${otherwise}`}`;
}

const SIGNS = { equal: '=', 'not-equal': '!=', greater: '>', less: '<' } as const;

function describeComparison(comparison: EtcdComparison, max: number): string {
  const { key: start, end, target, result } = comparison;
  const key = end === undefined ? start : `(${describeRange({ start, end, prefix: null })})`;
  const field = target === 'value' ? key : `${key}.${target === 'public-lease' ? 'lease' : target}`;
  return `${field} ${SIGNS[result]} ${target === 'value' ? quoted(comparison.operand, max) : comparison.operand}`;
}

export function describeOperation(operation: EtcdStep, max: number): string {
  switch (operation.type) {
    case 'put': {
      const id =
        operation.keepsLease === true ? 'unchanged' : (operation.publicLease ?? operation.lease);
      const value = operation.keepsValue === true ? '(same value)' : quoted(operation.value, max);
      return `put ${operation.key} ${value}${describeLease(id)}${describeTtl(operation)}`;
    }
    case 'nested':
      return `(${describeTransaction(operation, max)})`;
    case 'delete':
      return `delete ${describeRange({ ...operation, prefix: null })}`;
    case 'range':
      return `${operation.query.countOnly ? 'count' : 'get'} ${describeRange(operation.query)}`;
  }
}

function describeLease(id: string | number | null): string {
  if (id === null) return '';
  return isDeadlineId(Number(id)) ? ' with a deadline' : ` with lease ${id}`;
}

const describeTtl = ({ ttlMs }: { readonly ttlMs?: number }): string =>
  ttlMs === undefined ? '' : ` for ${ttlMs / 1_000} s`;

function describeRange({
  start,
  end,
  prefix,
}: Pick<RangeQuery, 'start' | 'end' | 'prefix'>): string {
  if (end === smallestKeyAfter(start)) return start;
  if (prefix !== null && prefix !== '') return `${prefix}*`;
  return `from ${start === '' ? 'the first key' : start} ${end === null ? 'on' : `to ${end}`}`;
}

function quoted(value: StoredValue, max: number): string {
  return isBinary(value) ? `(${bytesOf(value).length} bytes)` : `"${cut(value.toString(), max)}"`;
}

/** Truncates text to `max` UTF-16 units, including the ellipsis, without splitting a character. */
export function cut(text: string, max: number): string {
  if (text.length <= max) return text;
  const head = text.slice(0, Math.max(0, max - 1));
  return `${head.isWellFormed() ? head : head.slice(0, -1)}…`;
}
