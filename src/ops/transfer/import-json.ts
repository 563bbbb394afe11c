/**
 * Reads JSON import files member by member: an object of keys and values, an array of records, and the output of etcdctl and
 * consul. Values that are not strings are kept as their JSON text.
 */
import { isUtf8 } from 'node:buffer';
import {
  createFatalImportProblem,
  createImportProblem,
  createImportRecord,
  createImportRecordOfBytes,
  decodeBase64OrNull,
  type LocatedImportRecord,
  MAX_IMPORT_RECORD_LENGTH,
  type ParsedImportRecord,
} from './import-items.ts';

export type JsonImportDialect = 'json' | 'etcd' | 'consul';

export async function* readJsonImportRecords(
  source: AsyncIterable<string>,
  format: JsonImportDialect,
): AsyncGenerator<readonly LocatedImportRecord[]> {
  const splitter = new JsonDocumentSplitter(format === 'etcd' ? 'kvs' : null);
  for await (const text of source) yield itemsOf(splitter.push(text), format);
  yield itemsOf(splitter.end(), format);
}

function itemsOf(members: readonly ImportJsonDocumentPart[], format: JsonImportDialect): readonly LocatedImportRecord[] {
  return members.flatMap((member): LocatedImportRecord[] => {
    const parsed = member.type === 'problem' ? createFatalImportProblem(member.text) : parseMember(member, format);
    return parsed === null ? [] : [{ ...parsed, line: member.line, end: 0 }];
  });
}

function parseMember({ type, text }: ImportJsonDocumentPart, format: JsonImportDialect): ParsedImportRecord | null {
  if (format === 'etcd') return type === 'element' ? etcdRecordOf(text) : null;
  if (format === 'consul')
    return type === 'element' ? consulRecordOf(text) : createImportProblem('not an array of records, as consul writes it');
  return type === 'element' ? parseNdjsonRecord(text) : keyAndValueOf(text);
}

/**
 * Parses a line of an NDJSON import file: `{"key": .., "value": ..}` or `{"key": .., "base64": ..}`. Other members are ignored.
 * Null for an empty line.
 */
export function parseNdjsonRecord(text: string): ParsedImportRecord | null {
  if (text.trim() === '') return null;
  const parsed = parseObject(text);
  if (typeof parsed === 'string') return createImportProblem(parsed);
  const { base64, key, value } = parsed;
  // For a value that is not UTF-8, `get --json` writes an empty `value` and the bytes in `base64`. An import accepts that form.
  const hasBytes = base64 !== undefined && (value === undefined || value === '');
  if (!Object.hasOwn(parsed, 'key') || !(hasBytes || Object.hasOwn(parsed, 'value')))
    return createImportProblem('not an object with "key" and "value"');
  if (typeof key !== 'string') return createImportProblem('"key" is not a string');
  if (hasBytes) {
    const bytes = decodeBase64OrNull(base64);
    return bytes === null ? createImportProblem('"base64" is not base64') : createImportRecordOfBytes(key, bytes);
  }
  return createImportRecord(key, typeof value === 'string' ? value : sourceOf(text, 'value'));
}

/** Parses one member of an imported JSON object: its name is a key of the store, its value the value. */
function keyAndValueOf(text: string): ParsedImportRecord {
  const member = splitMember(text);
  try {
    if (member === null) return createImportProblem('not a member of a JSON object');
    const value: unknown = JSON.parse(member.source);
    return createImportRecord(member.name, typeof value === 'string' ? value : member.source);
  } catch {
    return createImportProblem('the value is not JSON');
  }
}

/**
 * Parses a record of `etcdctl get -w json` for an import: key and value are base64. etcdctl omits an empty value, and with
 * --keys-only all values.
 */
function etcdRecordOf(text: string): ParsedImportRecord {
  const parsed = parseObject(text);
  if (typeof parsed === 'string') return createImportProblem(parsed);
  const key = decodeBase64OrNull(parsed['key']);
  const value = decodeBase64OrNull(parsed['value'] ?? '');
  if (key === null || value === null)
    return createImportProblem(`the ${key === null ? 'key' : 'value'} is not in base64, as etcdctl writes it`);
  if (!isUtf8(key)) return createImportProblem('the key is not UTF-8, as all keys of this store are');
  const hasLease = parsed['lease'] !== undefined && parsed['lease'] !== 0;
  const remark = hasLease ? 'lease' : parsed['value'] === undefined ? 'no-value' : undefined;
  return createImportRecordOfBytes(key.toString('utf8'), value, remark);
}

function consulRecordOf(text: string): ParsedImportRecord {
  const parsed = parseObject(text);
  if (typeof parsed === 'string') return createImportProblem(parsed);
  if (typeof parsed['key'] !== 'string') return createImportProblem('"key" is not a string');
  const value = decodeBase64OrNull(parsed['value'] ?? '');
  return value === null
    ? createImportProblem('the value is not in base64, as consul writes it')
    : createImportRecordOfBytes(parsed['key'], value);
}

/** Parses a JSON object of an import file. Returns an error text for other input. */
function parseObject(text: string): Readonly<Record<string, unknown>> | string {
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed)
      ? (parsed as Readonly<Record<string, unknown>>)
      : 'not a JSON object';
  } catch {
    return 'not JSON';
  }
}

/**
 * JSON text of the value that a member of a valid object has, as the import stores it. Of duplicate names the last one counts, as
 * in JSON.parse.
 */
function sourceOf(object: string, name: string): string {
  const splitter = new JsonDocumentSplitter(null);
  const members = [...splitter.push(object), ...splitter.end()].map(({ text }) => splitMember(text));
  return members.findLast((member) => member?.name === name)?.source ?? '';
}

function splitMember(text: string): { readonly name: string; readonly source: string } | null {
  const start = text.indexOf('"');
  if (start < 0 || text.slice(0, start).trim() !== '') return null;
  let end = start + 1;
  while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1;
  const colon = text.indexOf(':', end);
  if (colon < 0 || text.slice(end + 1, colon).trim() !== '') return null;
  try {
    return { name: String(JSON.parse(text.slice(start, end + 1))), source: text.slice(colon + 1).trim() };
  } catch {
    return null;
  }
}

/**
 * One part of a JSON import file: a `member` of an object, an `element` of an array, or a `problem`, after which nothing is
 * returned.
 */
export interface ImportJsonDocumentPart {
  readonly type: 'member' | 'element' | 'problem';
  readonly text: string;
  readonly line: number;
}

const LINE_FEED = 0x0a;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/**
 * Splits a JSON document of any size into the members of its outer object or array, without parsing the members. So an import
 * needs no memory for the whole file.
 */
export class JsonDocumentSplitter {
  /**
   * Name of a member of the JSON document's outermost object whose array elements are returned one by one; null to return the
   * object's own members.
   */
  readonly #inner: string | null;
  #line = 1;
  /**
   * The objects and arrays of the JSON document that enclose the current position, from the outermost to the one that is being
   * split.
   */
  #containers: ('{' | '[')[] = [];
  #closed = false;
  #failed = false;
  #depth = 0;
  #inString = false;
  #escaped = false;
  #text = '';
  /** Line number at which the current member of the JSON document starts; null before its first character. */
  #startedAt: number | null = null;

  constructor(inner: string | null) {
    this.#inner = inner;
  }

  push(text: string): readonly ImportJsonDocumentPart[] {
    const members: ImportJsonDocumentPart[] = [];
    let from = 0;
    for (let at = 0; at < text.length && !this.#failed; at += 1) {
      const code = text.charCodeAt(at);
      if (code === LINE_FEED) this.#line += 1;
      if (this.#inString) this.#stepString(code, members);
      else if (this.#stepOutside(text.charAt(at), members, text, from, at)) from = at + 1;
    }
    if (!this.#failed) this.#append(text.slice(from), members);
    return members;
  }

  end(): readonly ImportJsonDocumentPart[] {
    if (this.#failed || this.#closed) return [];
    return [
      this.#problem(this.#containers.length === 0 ? 'there is nothing in it' : 'the file ends in the middle of a JSON document'),
    ];
  }

  #stepString(code: number, members: ImportJsonDocumentPart[]): void {
    if (this.#escaped) this.#escaped = false;
    else if (code === BACKSLASH) this.#escaped = true;
    else if (code === QUOTE) this.#inString = false;
    else if (code === LINE_FEED) this.#fail('a JSON string does not end on its line: a quote is missing', members);
  }

  /** Processes a character of the JSON document outside of strings. True if the character ends the text collected so far. */
  #stepOutside(character: string, members: ImportJsonDocumentPart[], text: string, from: number, at: number): boolean {
    if (this.#containers.length === 0 || this.#closed) return this.#stepAround(character, members);
    if (this.#startedAt === null && character > ' ') this.#startedAt = this.#line;
    if (character === '"') this.#inString = true;
    const opens = character === '{' || character === '[';
    const closes = character === '}' || character === ']';
    if (character === '[' && this.#opensInner(text.slice(from, at))) return true;
    if (opens) this.#depth += 1;
    if (closes) this.#depth -= 1;
    const base = this.#containers.length;
    if (!(character === ',' && this.#depth === base) && !(closes && this.#depth < base)) return false;
    const container = this.#containers.at(-1);
    if (closes && (character === ']') !== (container === '[')) {
      this.#fail(`${container} is closed by ${character}`, members);
      return true;
    }
    this.#append(text.slice(from, at), members);
    this.#finishMember(closes, members);
    if (closes) this.#containers.pop();
    this.#closed = this.#containers.length === 0;
    return true;
  }

  #opensInner(pending: string): boolean {
    if (this.#inner === null || this.#containers.length !== 1 || this.#depth !== 1) return false;
    if (splitMember(`${this.#text}${pending}`)?.name !== this.#inner) return false;
    this.#text = '';
    this.#startedAt = null;
    this.#containers.push('[');
    this.#depth = 2;
    return true;
  }

  #stepAround(character: string, members: ImportJsonDocumentPart[]): boolean {
    if (/\s/.test(character)) return true;
    if (!this.#closed && (character === '{' || character === '[')) {
      this.#containers = [character];
      this.#depth = 1;
      return true;
    }
    this.#fail(this.#closed ? 'something follows the end of the JSON document' : 'neither an object nor an array', members);
    return true;
  }

  #append(text: string, members: ImportJsonDocumentPart[]): void {
    this.#text += text;
    if (this.#text.length > MAX_IMPORT_RECORD_LENGTH) this.#fail('a member is too long', members);
  }

  #finishMember(isLast: boolean, members: ImportJsonDocumentPart[]): void {
    const text = this.#text;
    const line = this.#startedAt ?? this.#line;
    this.#text = '';
    this.#startedAt = null;
    if (isLast && text.trim() === '') return;
    members.push({ type: this.#containers.at(-1) === '[' ? 'element' : 'member', text, line });
  }

  #fail(text: string, members: ImportJsonDocumentPart[]): void {
    members.push(this.#problem(text));
    this.#failed = true;
  }

  #problem(text: string): ImportJsonDocumentPart {
    return { type: 'problem', text, line: this.#line };
  }
}
