/**
 * Encodes commands of the key-value store as the text of a log entry, and decodes them. Each key
 * and value has a known length, so it needs no quotes or escapes. Lengths count UTF-16 units.
 *
 *     p <request> <key length> <key><value>                          put
 *     d <request> <key>                                              delete
 *     c <request> <key length> <expect length> <key><expect><value>  cas; length - expects no key
 *     o                                                              open-session
 *     t <request> ...                                                transaction (transaction-text.ts)
 *     g <request> <ttl in ms>                                        grant-lease
 *     r <request> <lease>                                            revoke-lease
 *     k <request> <revision>                                         compact
 *     e <request> ...                                                etcd-transaction (transaction-text.ts)
 *     a <request> <ttl in ms> <alias>                                grant-lease with an alias
 *     u <request> ...                                                etcd-transaction that may delete any number of keys
 *     m <request> ...                                                put-all (put-all-text.ts)
 *     l 0 0 0 <level>                                                raise-level
 *     n 0 0 0 <reading>                                              expire
 *
 * <request> is <session> <sequence> <acknowledged>, or 0 0 0 for a client without a session.
 * In a `c`, `t` or `m` that has a time to live, `@ <reading> ` follows the request, and
 * `+ <ttl in ms> ` precedes the fields of each such put. From `t` on, each number ends with a space. batch-text.ts puts several commands
 * into one entry, and binary-key-text.ts wraps one whose keys are not UTF-8.
 */

import { asClusterTime, asRevision } from '../../base/brand.ts';
import type { SessionRequestId } from '../../protocol/calls/session-numbers.ts';
import { type ClusterLevel, toClusterLevel } from '../../protocol/raft/level.ts';
import { countBatch, isBatch } from './batch-text.ts';
import { hasBinaryKeys, unwrapBinaryKeys, wrapBinaryKeys } from './binary-key-text.ts';
import {
  CommandFields,
  createFlatKeyString,
  encodeMarkedNumber,
  TTL_MARK,
} from './command-fields.ts';
import type { KvCommand } from './commands.ts';
import { type CasCommand, type CommandWithTtl, hasTimeToLive } from './commands.ts';
import { decodePutAllBody, encodePutAllBody } from './put-all-text.ts';
import {
  decodeEtcdTransactionBody,
  decodeTransactionBody,
  encodeTransactionBody,
} from './transaction-text.ts';

const REQUEST_FIELDS = 3;
const READING_MARK = '@ ';

/** The values of `put` and `cas` must be UTF-8; only a transaction can write other bytes. */
export function encodeKvCommand(command: KvCommand): string {
  const text = commandText(command);
  return text.isWellFormed() ? text : wrapBinaryKeys(text);
}

/** Whether the command may be a `cas` or a transaction, whose reply can contain values. */
export function mayHaveLargeReply(text: string): boolean {
  return hasBinaryKeys(text) || 'cteu'.includes(text.charAt(0));
}

/** The level to which a log entry raises the cluster; null for any other entry. */
export function raisedLevelOf(entry: string): ClusterLevel | null {
  const command = entry.startsWith('l ') ? decodeKvCommand(entry) : null;
  return command?.type === 'raise-level' ? command.level : null;
}

/** How many writes a log entry has, without decoding them. It is at least 1. */
export function countWrites(entry: string): number {
  if (isBatch(entry)) return countBatch(entry);
  const text = hasBinaryKeys(entry) ? unwrapBinaryKeys(entry) : entry;
  if (text?.startsWith('m ') !== true) return 1;

  const fields = new CommandFields(text);
  for (let field = 0; field < REQUEST_FIELDS; field += 1) fields.number();
  fields.markedNumber(READING_MARK);
  return Math.max(1, fields.number());
}

function commandText(command: KvCommand): string {
  if (command.type === 'open-session') return 'o';
  const request = requestText(command.request);
  switch (command.type) {
    case 'put':
      return `p ${request} ${command.key.length} ${command.key}${command.value}`;
    case 'put-all':
      return `m ${request} ${readingText(command)}${encodePutAllBody(command)}`;
    case 'delete':
      return `d ${request} ${command.key}`;
    case 'cas': {
      const { key, expect, ttlMs, value } = command;
      const expiry = readingText(command) + encodeMarkedNumber(TTL_MARK, ttlMs);
      return `c ${request} ${expiry}${key.length} ${expect === null ? '-' : expect.length} ${key}${expect ?? ''}${value}`;
    }
    case 'transaction':
      return `t ${request} ${readingText(command)}${encodeTransactionBody(command)}`;
    case 'etcd-transaction':
      return `${command.isUnbounded === true ? 'u' : 'e'} ${request} ${encodeTransactionBody(command)}`;
    case 'grant-lease':
      return command.alias === undefined
        ? `g ${request} ${command.ttlMs} `
        : `a ${request} ${command.ttlMs} ${command.alias} `;
    case 'revoke-lease':
      return `r ${request} ${command.lease} `;
    case 'compact':
      return `k ${request} ${command.revision} `;
    case 'expire':
      return `n ${request} ${command.reading} `;
    case 'raise-level':
      return `l ${request} ${command.level} `;
  }
}

const readingText = ({ reading }: CommandWithTtl): string =>
  encodeMarkedNumber(READING_MARK, reading);

function requestText(request: SessionRequestId | null): string {
  return request === null
    ? '0 0 0'
    : `${request.session} ${request.sequence} ${request.acknowledged}`;
}

/**
 * Decodes the text of a log entry to a key-value command. Returns null, and never throws, for text
 * that `encodeKvCommand` does not write. Sizes are not checked, so that log entries keep their
 * meaning when a limit changes. The value shares memory with `entry`, which the log holds anyway.
 * The key is a copy, since the store keeps it after the value was replaced.
 */
export function decodeKvCommand(entry: string): KvCommand | null {
  const isWrapped = hasBinaryKeys(entry);
  const text = isWrapped ? unwrapBinaryKeys(entry) : entry;
  if (text === 'o') return { type: 'open-session' };
  if (text?.[1] !== ' ') return null;

  const fields = new CommandFields(text, isWrapped);
  const session = fields.number();
  const sequence = fields.number();
  const acknowledged = fields.number();
  const request = requestOf(session, sequence, acknowledged);
  if (request === undefined) return null;

  switch (text[0]) {
    case 'p':
      return bodyOfPut(fields, request);
    case 'm':
      return withReading(fields, request, decodePutAllBody);
    case 'd':
      return bodyOfDelete(fields, request);
    case 'c':
      return withReading(fields, request, bodyOfCas);
    case 't':
      return withReading(fields, request, decodeTransactionBody);
    case 'n': {
      const reading = asClusterTime(fields.number());
      return request === null && fields.isComplete ? { type: 'expire', reading, request } : null;
    }
    case 'e':
      return decodeEtcdTransactionBody(fields, request);
    case 'u': {
      const command = decodeEtcdTransactionBody(fields, request);
      return command && { ...command, isUnbounded: true };
    }
    case 'a': {
      const command = {
        type: 'grant-lease',
        ttlMs: fields.number(),
        alias: fields.int64(),
        request,
      } as const;
      return fields.isComplete && command.alias !== '0' ? command : null;
    }
    case 'l': {
      const level = toClusterLevel(fields.number());
      const isValid = level !== null && request === null && fields.isComplete;
      return isValid ? { type: 'raise-level', level, request } : null;
    }
    case 'g':
    case 'r':
    case 'k':
      return bodyOfNumber(text[0], fields, request);
    default:
      return null;
  }
}

function withReading(
  fields: CommandFields,
  request: SessionRequestId | null,
  decodeBody: (fields: CommandFields, request: SessionRequestId | null) => CommandWithTtl | null,
): KvCommand | null {
  const reading = fields.markedNumber(READING_MARK);
  const command = decodeBody(fields, request);
  if (command === null || reading === undefined) return command;
  return hasTimeToLive(command) ? { ...command, reading: asClusterTime(reading) } : null;
}

/** Null for a client without a session, and undefined if the numbers are invalid. */
function requestOf(
  session: number,
  sequence: number,
  acknowledged: number,
): SessionRequestId | null | undefined {
  if (session === 0 && sequence === 0 && acknowledged === 0) return null;
  return session >= 1 && sequence >= 1 && acknowledged >= 0
    ? { session, sequence, acknowledged }
    : undefined;
}

function bodyOfPut(fields: CommandFields, request: SessionRequestId | null): KvCommand | null {
  const key = fields.take(fields.number());
  const value = fields.rest();
  return key === null || key === '' || value === null
    ? null
    : { type: 'put', key: createFlatKeyString(key), value, request };
}

function bodyOfDelete(fields: CommandFields, request: SessionRequestId | null): KvCommand | null {
  const key = fields.rest();
  return key === null || key === ''
    ? null
    : { type: 'delete', key: createFlatKeyString(key), request };
}

function bodyOfCas(fields: CommandFields, request: SessionRequestId | null): CasCommand | null {
  const ttlMs = fields.markedNumber(TTL_MARK);
  const keyLength = fields.number();
  const absent = fields.dash();
  const expectLength = absent ? 0 : fields.number();
  const key = fields.take(keyLength);
  const expect = fields.take(expectLength);
  const value = fields.rest();
  if (key === null || key === '' || expect === null || value === null) return null;

  return {
    type: 'cas',
    key: createFlatKeyString(key),
    expect: absent ? null : expect,
    value,
    request,
    ...(ttlMs !== undefined && { ttlMs }),
  };
}

function bodyOfNumber(
  kind: 'g' | 'r' | 'k',
  fields: CommandFields,
  request: SessionRequestId | null,
): KvCommand | null {
  const number = fields.number();
  if (!fields.isComplete) return null;
  if (kind === 'g') return { type: 'grant-lease', ttlMs: number, request };
  return kind === 'r'
    ? { type: 'revoke-lease', lease: number, request }
    : { type: 'compact', revision: asRevision(number), request };
}
