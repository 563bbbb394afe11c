import { smallestKeyAfter } from '../../protocol/keys/key-order.ts';
import type { LogEntry } from '../../protocol/raft/log-entry.ts';
import type { LoggedCommand, LogRow } from '../../protocol/status/status.ts';
import { splitBatch } from '../kv/batch-text.ts';
import {
  cut,
  describeBatch,
  describeKvCommand,
  describeOperation,
} from '../kv/command-description.ts';
import { decodeKvCommand } from '../kv/command-text.ts';
import type { EtcdStep, EtcdTransaction, KvCommand } from '../kv/commands.ts';
import { bytesOf, isBinary, type StoredValue } from '../kv/memory/value-bytes.ts';
import { decodeConfiguration } from '../raft/log/membership-history.ts';
import { isEntryCompacted, withoutValues } from './compacted-values.ts';
import type { Replica } from './replica.ts';

const ROW_TEXT = 120;
/**
 * With more, a full page of short writes would exceed the JSON tokens that a client accepts in one
 * frame.
 */
const MAX_LISTED = 6;

/** The row of an entry as a running node shows it. */
export function formatServedLogRow(
  entry: LogEntry,
  { machine, appliedIndex }: Pick<Replica, 'appliedIndex' | 'machine'>,
): LogRow {
  return isEntryCompacted(entry, machine.history, appliedIndex)
    ? { ...formatRow(entry, true), isCompacted: true }
    : formatRow(entry, false);
}

export const formatRaftLogRow = (entry: LogEntry): LogRow => formatRow(entry, false);

function formatRow({ index, term, kind, time, data }: LogEntry, hidesValues: boolean): LogRow {
  if (kind !== 'command') {
    // The text stays `config`: consoles compare it between nodes of different releases.
    const row = { index, term, kind, time, text: kind, request: null };
    const found = kind === 'config' ? decodeConfiguration(data) : null;
    return found === null
      ? row
      : {
          ...row,
          members: {
            voters: [...found.voters],
            outgoing: [...found.outgoing],
            learners: [...found.learners],
          },
        };
  }

  const commands = splitBatch(data)
    .map(decodeKvCommand)
    .map((command) => (hidesValues && command !== null ? withoutValues(command) : command));
  const [first = null] = commands;
  const row = { index, term, kind, time, request: requestOf(first) };
  if (commands.length === 1) {
    const only = summarize(first, ROW_TEXT, hidesValues ? '' : data);
    return {
      ...row,
      text: only.text,
      ...(first?.type === 'put-all' && { putCount: first.puts.length }),
      commands: [{ ...only, ...describeFirstPut(first, ROW_TEXT) }],
    };
  }

  const sequences = commands.map((command) => requestOf(command)?.sequence ?? 0);
  return {
    ...row,
    text: describeBatch(commands, ROW_TEXT),
    sequences,
    commands: summarizeBatch(commands),
  };
}

function summarizeBatch(commands: readonly (KvCommand | null)[]): LoggedCommand[] {
  const listed: LoggedCommand[] = [];
  let units = 0;
  for (const command of commands.slice(0, MAX_LISTED)) {
    const summary = summarize(command, ROW_TEXT / 2);
    // With these fields in every command, a full page would have too many JSON tokens.
    listed.push({
      ...summary,
      ...(listed.length === 0 && describeFirstPut(command, ROW_TEXT / 2)),
    });
    units += summary.text.length;
    if (units >= ROW_TEXT) break;
  }
  return listed;
}

function summarize(command: KvCommand | null, max: number, data = ''): LoggedCommand {
  const text = describeKvCommand(data, max, command);
  return {
    type: command?.type ?? 'unreadable',
    text,
    ...(command && fieldsOf(command, max)),
    ...(wasCut(text, max) && { isCut: true }),
  };
}

/** A cut that would split a character leaves one unit less. */
const wasCut = (text: string, max: number): boolean => text.length >= max - 1 && text.endsWith('…');

type Fields = Partial<LoggedCommand>;

function fieldsOf(command: KvCommand, max: number): Fields {
  if ('compares' in command) return fieldsOfOnlyWrite(command, max) ?? fieldsOfWrites(command, max);
  if (command.type === 'delete') return { key: cut(command.key, max) };
  if (command.type === 'put') return keyAndValue(command, max);
  if (command.type === 'put-all') return { writeCount: command.puts.length };
  if (command.type !== 'cas') return {};
  return {
    ...keyAndValue(command, max),
    ...(command.expect !== null && { expect: cut(command.expect, max / 4) }),
  };
}

/**
 * A put with a lease or with bytes is logged as a transaction, and so is each write through etcd's
 * API.
 */
function fieldsOfOnlyWrite({ compares, success }: EtcdTransaction, max: number): Fields | null {
  const step = compares.length === 0 && success.length === 1 ? success[0] : undefined;
  if (step?.type === 'delete' && step.end === smallestKeyAfter(step.start)) {
    return { type: 'delete', key: cut(step.start, max) };
  }
  if (step?.type !== 'put' || step.keepsValue === true) return null;
  const hasLease =
    step.keepsLease === true ||
    step.ttlMs !== undefined ||
    (step.publicLease ?? step.lease) !== null;
  return { type: 'put', ...keyAndValue(step, max), ...(hasLease && { hasLease }) };
}

/** The conditions of a transaction may fill all of its text. */
function fieldsOfWrites(transaction: EtcdTransaction, max: number): Fields {
  const writes = listWrites(transaction);
  return writes[0] === undefined
    ? {}
    : { firstWrite: cut(describeOperation(writes[0], max), max), writeCount: writes.length };
}

function describeFirstPut(command: KvCommand | null, max: number): Fields {
  if (command === null || !('compares' in command)) return {};
  if (fieldsOfOnlyWrite(command, max) !== null) return {};

  const [write] = listWrites(command);
  if (write?.type !== 'put' || write.keepsValue === true) return {};
  const isCut = describeOperation(write, max).length > max;
  return { firstWriteFields: { ...keyAndValue(write, max), ...(isCut && { isCut }) } };
}

/** The writes of the first branch that has any. */
function listWrites({ success, failure }: EtcdTransaction): readonly EtcdStep[] {
  const writesOf = (steps: readonly EtcdStep[]): readonly EtcdStep[] =>
    steps
      .flatMap((step) => (step.type === 'nested' ? listWrites(step) : step))
      .filter(({ type }) => type !== 'range');
  const writes = writesOf(success);
  return writes.length > 0 ? writes : writesOf(failure);
}

function keyAndValue(
  { key, value }: { readonly key: string; readonly value: StoredValue },
  max: number,
): Fields & { readonly key: string } {
  return {
    key: cut(key, max),
    ...(isBinary(value)
      ? { valueBytes: bytesOf(value).length }
      : { value: cut(value.toString(), max) }),
  };
}

function requestOf(command: KvCommand | null): LogRow['request'] {
  const request = command === null || command.type === 'open-session' ? null : command.request;
  return request === null ? null : { session: request.session, sequence: request.sequence };
}
