/**
 * Distinguishes the JSON formats by the members of their first records, in any order and with any
 * whitespace.
 */
import { isUtf8 } from 'node:buffer';
import { fromBase64, type ImportFormat, type ImportWarning, type Sample } from './items.ts';
import { ETCD_MEMBERS, type JsonObject, parseObject, parseRecord } from './json.ts';
import {
  guessKey,
  JSON_COMMENT,
  JsonSplitter,
  type Part,
  type SplitOptions,
  splitMember,
} from './json-splitter.ts';

const SAMPLE_PARTS = 1_000;
const CHUNK_UNITS = 4_096;
/** Such as `true` and `8080`, which are valid base64 by chance. */
const WORD_OR_NUMBER = /^(?:[A-Z]?[a-z/]+|\d+|[A-Z]{4})$/;
/** `export` writes the members of a map without indentation, and a space after an array's bracket. */
const EXPORTED = /^(?:\{\r?\n"(?:[^"\\]|\\.){0,8192}": "|\[ \r?\n\{"key":")/;

/** One format, or those between which the user must choose. */
type Detection = ImportFormat | readonly ImportFormat[];

function firstParts({ text, isComplete }: Sample, options: SplitOptions = {}): readonly Part[] {
  const splitter = new JsonSplitter(options);
  const parts: Part[] = [];
  for (let at = 0; at < text.length; at += CHUNK_UNITS) {
    parts.push(...splitter.push(text.slice(at, at + CHUNK_UNITS)));
    if (parts.length >= SAMPLE_PARTS || parts.at(-1)?.type === 'problem') return parts;
  }
  return isComplete ? [...parts, ...splitter.end()] : parts;
}

export function detectJson(sample: Sample, isNamedNdjson: boolean): Detection {
  if (/^\s*\[/.test(sample.text)) return byRecords(elements(sample, false), 'json');
  const objects = elements(sample, true);
  const [first = ''] = objects;
  if (objects.length < 2 && EXPORTED.test(sample.text)) return 'json';

  const parsed = parseRecord(first);
  const isRecord = parsed?.type === 'record';
  const isLine = isRecord ? !/[\r\n]/.test(first.trim()) : beginsLikeRecord(sample);
  const plain = isNamedNdjson || objects.length > 1 || isLine ? 'ndjson' : 'json';
  const found = (isRecord ? null : byMembers(sample)) ?? byRecords(objects, plain);
  if (!isRecord || isNamedNdjson || objects.length > 1) return found;

  // A single object with the members of a record may also be a map of keys. `get --json` prints
  // a record with its revisions.
  if (found === 'consul' && plain === 'json') return [found, plain];
  const hasOthers = parsed.remarks?.some(({ kind }) => kind === 'dropped') === true;
  return found === 'ndjson' && hasOthers && !('modRevision' in objectOf(first))
    ? [found, 'json']
    : found;
}

/**
 * A first line that is damaged or too large is still NDJSON, not a map with the keys `key` and
 * `value`.
 */
function beginsLikeRecord(sample: Sample): boolean {
  if ((guessKey(sample.text.trimStart().split(/[\r\n]/, 1)[0] ?? '') ?? '') === '') return false;
  const names = firstParts(sample).map(({ text, key }) => key ?? splitMember(text)?.name);
  return names.includes('key') && names.includes('value');
}

const elements = (sample: Sample, isSequence: boolean): readonly string[] =>
  firstParts(sample, { isSequence }).flatMap(({ type, text }) => (type === 'element' ? text : []));

function objectOf(text = ''): JsonObject {
  const parsed = parseObject(text);
  return typeof parsed === 'string' ? {} : parsed;
}

function isEtcdRecord(each: JsonObject): boolean {
  const key = fromBase64(each['key']);
  return key !== null && isUtf8(key) && ('mod_revision' in each || 'create_revision' in each);
}

function byRecords(texts: readonly string[], plain: ImportFormat): Detection {
  const votes = new Set(texts.map((text) => voteOf(objectOf(text))));
  const dump = (['etcd', 'consul'] as const).find((format) => votes.has(format));
  if (dump === undefined) {
    return votes.has('empty') && !votes.has('plain') && !votes.has('word') ? 'consul' : plain;
  }
  return votes.has('plain') ? [dump, plain] : dump;
}

/**
 * `empty` and `word`: the members of a Consul record, with a value that does not show whether
 * values are encoded.
 */
function voteOf(each: JsonObject): 'etcd' | 'consul' | 'plain' | 'empty' | 'word' | null {
  const { key, flags, value } = each;
  if (isEtcdRecord(each)) return 'etcd';
  if (typeof key !== 'string' || value === undefined) return null;
  if (typeof flags !== 'number' && !(typeof flags === 'string' && /^\d+$/.test(flags))) {
    return 'plain';
  }
  const bytes = fromBase64(value ?? '');
  if (bytes === null) return 'plain';
  if (!isUtf8(bytes) && WORD_OR_NUMBER.test(String(value))) return 'word';
  return bytes.length === 0 ? 'empty' : 'consul';
}

/** Null unless the object may be a dump of etcd. */
function byMembers(sample: Sample): Detection | null {
  const parts = firstParts(sample, { inner: 'kvs' });
  const members = parts.flatMap(({ type, text }) =>
    type === 'member' ? (splitMember(text) ?? []) : [],
  );

  const header = objectOf(members.find(({ name }) => name === 'header')?.source);
  const isOfEtcd = 'cluster_id' in header || 'raft_term' in header;
  const kv = objectOf(parts.find(({ type }) => type === 'element')?.text);
  if ('key' in kv) {
    if (isOfEtcd || isEtcdRecord(kv)) return 'etcd';
    return fromBase64(kv['key']) === null ? null : ['etcd', 'json'];
  }

  return isOfEtcd && members.every(({ name }) => ETCD_MEMBERS.includes(name)) ? 'etcd' : null;
}

/**
 * Whether the records of a dump follow each other without a document around them, as `jq '.[]'`
 * prints them.
 */
export function isSequence(sample: Sample): boolean {
  return /^\s*\{/.test(sample.text) && 'key' in objectOf(elements(sample, true)[0]);
}

/** A reason to write nothing of a JSON document. `isNamed`: an option has said how to read it. */
export function findJsonWarning(sample: Sample, isNamed: boolean): ImportWarning | null {
  const parts = firstParts(sample);
  const last = parts.at(-1);
  if (last?.text === JSON_COMMENT) return { line: last.line, message: JSON_COMMENT };

  const message = isNamed || EXPORTED.test(sample.text) ? null : findOtherReading(parts);
  return message === null ? null : { line: 1, message };
}

function findOtherReading(parts: readonly Part[]): string | null {
  if (parts[0]?.type === 'element') {
    return mayBeEncoded(parts.map((part) => objectOf(part.text)))
      ? 'all values look like base64: add --format consul to decode them, or --format json to store them as written'
      : null;
  }

  const names = parts.map((part) => splitMember(part.text)?.name);
  return names.includes('key') && names.includes('value')
    ? 'the object may be one record: put it in [ ] if it is, or add --format json to store "key" and "value" as two keys'
    : null;
}

/** Records with further members are those of an export, or say themselves how they are encoded. */
function mayBeEncoded(records: readonly JsonObject[]): boolean {
  const isLikely = ({ value }: JsonObject): boolean =>
    /=$/.test(`${value}`) ||
    (value !== '' && !WORD_OR_NUMBER.test(`${value}`) && isUtf8(Buffer.from(`${value}`, 'base64')));
  return (
    records.every((each) => Object.keys(each).length === 2 && fromBase64(each['value']) !== null) &&
    records.some(isLikely)
  );
}

export function mayBeJson(sample: Sample, firstLine: string): boolean {
  if (firstParts({ text: firstLine, isComplete: false }).some(({ type }) => type === 'problem')) {
    return false;
  }
  const [first] = firstParts(sample);
  if (first === undefined) return true;
  return (
    first.type !== 'problem' &&
    typeof parseObject(first.type === 'member' ? `{${first.text}}` : `{"":${first.text}}`) !==
      'string'
  );
}
