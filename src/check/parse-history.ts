/**
 * Parses a history file line by line. Files are untrusted, so every field is validated and every
 * size is limited.
 */

import { errorMessageOf } from '../base/cluster-error.ts';
import type {
  OperationOutcome,
  RecordedCall,
  RecordedComparison,
  RecordedOperation,
  RecordedRangeQuery,
  RecordedRangeResult,
  RecordedRangeRow,
  RecordedStep,
  RecordedStepResult,
} from './history.ts';

/**
 * In UTF-16 units. A range response may hold a megabyte, and each unit may be a six-character
 * escape.
 */
export const MAX_LINE_LENGTH = 16_777_216;
/** The search needs some hundred bytes of memory for each operation. */
export const MAX_OPERATIONS = 2_000_000;

/** The error for an invalid history file. `line` is the number of the invalid line, from 1. */
export class HistoryParseError extends Error {
  override readonly name = 'HistoryError';
  readonly line: number;

  constructor(line: number, message: string) {
    super(`line ${line}: ${message}`);
    this.line = line;
  }
}

/**
 * Parses a history file that arrives in chunks of any size. All methods throw HistoryParseError at
 * the first invalid line.
 */
export class HistoryParser {
  readonly operations: RecordedOperation[] = [];
  #rest = '';
  #line = 0;

  push(text: string): void {
    const lines = (this.#rest + text).split('\n');
    this.#rest = lines.pop() ?? '';
    if (this.#rest.length > MAX_LINE_LENGTH) {
      throw new HistoryParseError(this.#line + 1, `longer than ${MAX_LINE_LENGTH} characters`);
    }
    for (const line of lines) this.#take(line);
  }

  /**
   * The last newline is optional. A truncated line is an error: a missing write would look like a
   * fault of the store.
   */
  end(): readonly RecordedOperation[] {
    if (this.#rest !== '') this.#take(this.#rest);
    this.#rest = '';
    return this.operations;
  }

  #take(line: string): void {
    this.#line += 1;
    if (line.trim() === '') return;
    if (line.length > MAX_LINE_LENGTH) {
      throw new HistoryParseError(this.#line, `longer than ${MAX_LINE_LENGTH} characters`);
    }
    if (this.operations.length >= MAX_OPERATIONS) {
      throw new HistoryParseError(
        this.#line,
        `more than ${MAX_OPERATIONS} operations; check the history in parts, each from fresh keys`,
      );
    }

    try {
      this.operations.push(parseOperation(line));
    } catch (error) {
      throw new HistoryParseError(this.#line, errorMessageOf(error));
    }
  }
}

type Fields = Readonly<Record<string, unknown>>;

function parseOperation(line: string): RecordedOperation {
  const fields = object(parseJson(line), 'a line');
  const outcome = parseOutcome(fields['outcome']);
  const call = time(fields['call'], 'call');
  const ended =
    fields['return'] === null || fields['return'] === undefined
      ? null
      : time(fields['return'], 'return');
  if (ended === null && outcome !== 'unknown') {
    throw new Error(`an operation with outcome "${outcome}" needs a "return" time`);
  }
  if (ended !== null && ended < call) throw new Error('"return" is before "call"');

  const { process } = fields;
  if (typeof process !== 'string' && typeof process !== 'number') {
    throw new Error('"process" must be a string or a number');
  }

  return {
    process: String(process),
    call,
    return: ended,
    outcome,
    revision: optional(fields['revision'], (value) => integer(value, 'revision')),
    stale: fields['consistency'] === 'stale',
    ...parseCall(fields, outcome === 'ok' ? parseResult(fields) : null),
  };
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    throw new Error('not JSON');
  }
}

function parseOutcome(value: unknown): OperationOutcome {
  if (value === 'ok' || value === 'failed' || value === 'unknown') return value;
  throw new Error('"outcome" must be "ok", "failed" or "unknown"');
}

/** The field may be absent for operations without a result, such as a put. */
function parseResult(fields: Fields): Fields {
  return object(fields['result'] ?? {}, '"result"');
}

function parseCall(fields: Fields, result: Fields | null): RecordedCall {
  const { op } = fields;
  if (op === 'range') {
    return { op, range: parseRange(fields), result: result && rangeAnswerOf(result) };
  }
  if (op === 'txn') return createTransactionAction(fields, result);
  if (op === 'revoke') {
    const deleted = optional(result?.['deleted'], (value) => integer(value, 'result.deleted'));
    return { op, lease: text(fields['lease'], 'lease'), result: result && { deleted } };
  }
  if (op !== 'put' && op !== 'get' && op !== 'delete' && op !== 'cas') {
    throw new Error('"op" must be "put", "get", "delete", "cas", "range", "txn" or "revoke"');
  }

  const key = text(fields['key'], 'key');
  switch (op) {
    case 'put':
      return putOf(fields);
    case 'get':
      return { op, key, result: result && { value: textOrNull(result['value'], 'result.value') } };
    case 'delete':
      return {
        op,
        key,
        result: result && {
          deleted: optional(result['deleted'], (value) => flag(value, 'result.deleted')),
        },
      };
    case 'cas':
      return {
        op,
        key,
        expect: textOrNull(fields['expect'], 'expect'),
        value: text(fields['value'], 'value'),
        result: result && casAnswerOf(result),
      };
  }
}

function putOf(fields: Fields): RecordedStep & { readonly op: 'put' } {
  const lease = optional(fields['lease'], (value) => text(value, 'lease'));
  const put = {
    op: 'put',
    key: text(fields['key'], 'key'),
    value: text(fields['value'], 'value'),
  } as const;
  return lease === null ? put : { ...put, lease };
}

function createTransactionAction(
  fields: Fields,
  result: Fields | null,
): RecordedCall & { readonly op: 'txn' } {
  const steps = (name: string): readonly RecordedStep[] => listOf(fields[name], name).map(stepOf);
  const compare = listOf(fields['compare'], 'compare').map(parseComparison);
  const success = steps('success');
  const failure = steps('failure');
  if (result === null) return { op: 'txn', compare, success, failure, result };

  const succeeded = flag(result['succeeded'], 'result.succeeded');
  const { length } = succeeded ? success : failure;
  const results = parseResults(result);
  if (results.length !== length) {
    throw new Error(
      `"result.results" must have one element for each of the ${length} steps that ran`,
    );
  }

  return { op: 'txn', compare, success, failure, result: { succeeded, results } };
}

function parseComparison(fields: Fields): RecordedComparison {
  const equal = optional(fields['equal'], (value) => flag(value, 'equal')) ?? true;
  return { key: text(fields['key'], 'key'), value: textOrNull(fields['value'], 'value'), equal };
}

function stepOf(fields: Fields): RecordedStep {
  const { op } = fields;
  if (op === 'put') return putOf(fields);
  if (op === 'get' || op === 'delete') return { op, key: text(fields['key'], 'key') };
  throw new Error('"op" of a step must be "put", "get" or "delete"');
}

function parseResults(result: Fields): readonly RecordedStepResult[] {
  return listOf(result['results'], 'result.results').map(({ deleted, value }) => ({
    ...(value === undefined ? {} : { value: textOrNull(value, 'value') }),
    ...(deleted === undefined ? {} : { deleted: flag(deleted, 'deleted') }),
  }));
}

/** Reads a list of objects from a line of the history file; an absent field is an empty list. */
function listOf(value: unknown, name: string): readonly Fields[] {
  if (value === undefined) return [];
  if (!Array.isArray(value)) throw new Error(`"${name}" must be a list`);
  return value.map((each) => object(each, `an element of "${name}"`));
}

function casAnswerOf(result: Fields): {
  readonly swapped: boolean;
  readonly current?: string | null;
} {
  const swapped = flag(result['swapped'], 'result.swapped');
  return result['current'] === undefined
    ? { swapped }
    : { swapped, current: textOrNull(result['current'], 'result.current') };
}

function parseRange(fields: Fields): RecordedRangeQuery {
  const option = (name: string): boolean =>
    optional(fields[name], (value) => flag(value, name)) ?? false;
  return {
    start: optional(fields['start'], (value) => text(value, 'start')) ?? '',
    end: optional(fields['end'], (value) => text(value, 'end')),
    prefix: optional(fields['prefix'], (value) => text(value, 'prefix')),
    limit: optional(fields['limit'], (value) => integer(value, 'limit')) ?? 0,
    reverse: option('reverse'),
    keysOnly: option('keysOnly'),
    countOnly: option('countOnly'),
  };
}

function rangeAnswerOf(result: Fields): RecordedRangeResult {
  const kvs = result['kvs'] ?? [];
  if (!Array.isArray(kvs)) throw new Error('"result.kvs" must be a list');
  return {
    kvs: kvs.map(parseRow),
    count: optional(result['count'], (value) => integer(value, 'result.count')),
    more: optional(result['more'], (value) => flag(value, 'result.more')),
  };
}

function parseRow(row: unknown): RecordedRangeRow {
  const fields = object(row, 'a row of "result.kvs"');
  return {
    key: text(fields['key'], 'key'),
    value: optional(fields['value'], (value) => text(value, 'value')) ?? '',
  };
}

function object(value: unknown, what: string): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new Error(`${what} must be an object`);
  }
  return Object.fromEntries(Object.entries(value));
}

function optional<T>(value: unknown, read: (value: unknown) => T): T | null {
  return value === undefined || value === null ? null : read(value);
}

function text(value: unknown, name: string): string {
  if (typeof value !== 'string') throw new Error(`"${name}" must be a string`);
  return value;
}

/** An absent field is an error: it may be a forgotten value, not an absent key. */
function textOrNull(value: unknown, name: string): string | null {
  if (value === null || typeof value === 'string') return value;
  throw new Error(`"${name}" must be a string or null`);
}

function flag(value: unknown, name: string): boolean {
  if (typeof value !== 'boolean') throw new Error(`"${name}" must be true or false`);
  return value;
}

function integer(value: unknown, name: string): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw new Error(`"${name}" must be a whole number, 0 or more`);
}

function time(value: unknown, name: string): number {
  if (typeof value === 'number' && Number.isFinite(value)) return value;
  throw new Error(`"${name}" must be a time in microseconds`);
}
