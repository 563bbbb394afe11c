/**
 * Rounds the bounds of ranges up to text. Many ranges of text keys have a binary bound, such as the
 * end of the prefix `¿`. In a store without binary keys, the rounded range has the same keys, and
 * older releases can read its command.
 */
import { isEscapedByteAt } from '../../base/byte-text.ts';
import { bisect } from '../../base/numbers.ts';
import type {
  EtcdComparison,
  EtcdOperation,
  EtcdStep,
  EtcdTransaction,
  KvCommand,
} from './commands.ts';
import { compareKeys, prefixRangeEnd, smallestKeyAfter } from './key-order.ts';
import { type KeyRangeBounds, resolveKeyRange } from './range.ts';

const NO_KEYS: KeyRangeBounds = { start: '\0', end: '\0' };
const SURROGATES = 0x800;
const CHARACTERS = 0x110000 - SURROGATES;

/** The least text that is not before `key`; null if all texts are. */
function leastTextFrom(key: string): string | null {
  let valid = 0;
  while (valid < key.length && !isEscapedByteAt(key, valid)) valid += 1;
  if (valid === key.length) return key;
  const head = key.slice(0, valid);
  const rest = key.slice(valid);
  const next = bisect(0, CHARACTERS, (at) => compareKeys(characterAt(at), rest) < 0);
  if (next < CHARACTERS) return head + characterAt(next);
  // No character follows U+10FFFF, so the one before it must grow.
  while (head.endsWith('\u{10ffff}', valid)) valid -= 2;
  const end = prefixRangeEnd(head.slice(0, valid));
  return end === null ? null : leastTextFrom(end);
}

function characterAt(rank: number): string {
  return String.fromCodePoint(rank < 0xd800 ? rank : rank + SURROGATES);
}

export function roundRange(range: KeyRangeBounds): KeyRangeBounds {
  const start = leastTextFrom(range.start);
  return start === null
    ? NO_KEYS
    : { start, end: range.end === null ? null : leastTextFrom(range.end) };
}

/** Keys that cannot be written as a range, such as that of a put, stay as they are. */
export function withTextBounds(command: KvCommand): KvCommand {
  if (command.type === 'etcd-transaction') return { ...command, ...roundTransaction(command) };
  if (command.type !== 'transaction') return command;
  return {
    ...command,
    success: command.success.map(roundOperation),
    failure: command.failure.map(roundOperation),
  };
}

function roundTransaction({ compares, success, failure }: EtcdTransaction): EtcdTransaction {
  const round = (step: EtcdStep): EtcdStep =>
    step.type === 'nested' ? { ...step, ...roundTransaction(step) } : roundOperation(step);
  return {
    compares: compares.map(roundComparison),
    success: success.map(round),
    failure: failure.map(round),
  };
}

function roundComparison(comparison: EtcdComparison): EtcdComparison {
  const { key, end = smallestKeyAfter(key) } = comparison;
  const range = roundRange({ start: key, end });
  return range.start === key && range.end === end
    ? comparison
    : { ...comparison, key: range.start, end: range.end };
}

function roundOperation<Operation extends EtcdOperation>(operation: Operation): Operation {
  if (operation.type === 'put') return operation;
  if (operation.type === 'delete') return { ...operation, ...roundRange(operation) };
  return {
    ...operation,
    query: { ...operation.query, ...roundRange(resolveKeyRange(operation.query)), prefix: null },
  };
}
