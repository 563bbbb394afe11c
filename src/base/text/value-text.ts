/**
 * A stored value as a person reads it. JSON is indented, bytes are shown in hex, and a Kubernetes
 * object is only named.
 */

import { isNonUtf8ByteText, textToBytes } from '../byte-text.ts';
import { isSingleWidthText, sanitizeUntrustedText } from './cell-width.ts';
import { decodeJsonEscapes, looksLikeJson, toReadableText } from './json-escapes.ts';
import { indentJson, isJsonDocument, isNestedTooDeeply } from './json-layout.ts';
import {
  formatKubernetesObject,
  type KubernetesObjectName,
  parseKubernetesObjectName,
} from './kubernetes-object.ts';
import { escapeLines, escapeValueLines, type PagedText, type StyledRange } from './paged-text.ts';
import { keepRecentResults } from './recent-results.ts';
import { describeStoredBinaryValue, storedByteLength } from './stored-value.ts';
import { diffTexts } from './text-diff.ts';

export interface ValueText extends PagedText {
  readonly kind: 'JSON' | 'text' | 'bytes' | '(empty)' | 'Kubernetes object';
}

/** More lines take too long to create. A usual document of 1 MiB has about 100,000. */
export const MAX_JSON_LINES = 300_000;
const MAX_NAME_UNITS = 1_000;
/** The indentation, and the name if there is one. */
const JSON_NAME = /^ *(?:"(?:[^"\\]|\\.)*": )?/;
const LABEL_CELLS = 11;
const OFFSET_CELLS = 6;
/** A hex dump has three cells for each byte, a space, and then one cell for each byte. */
const WIDE_DUMP_CELLS = OFFSET_CELLS + 4 * 16 + 1;
/** The length of the escapes of a surrogate pair. */
const MAX_ESCAPE_UNITS = 12;
/** A shorter value is measured faster than it is looked up. */
const LARGE_VALUE_UNITS = 16_384;

const ONLY_SPELLING = 'The two values differ only in spacing or escapes.';
const ONLY_ONE_JSON = 'Only one value can be indented as JSON, so neither is.';

/** `width` decides only how many bytes a line of a hex dump has. */
export const layOutValue = (value: string, width: number): ValueText =>
  layOutRecent(value, width < WIDE_DUMP_CELLS && isNonUtf8ByteText(value) ? 8 : 16);

const layOutRecent = keepRecentResults(4, (value: string, bytesPerLine: number): ValueText => {
  if (value === '') return { kind: '(empty)', wrapping: 'value', lines: [] };
  const object = parseKubernetesObjectName(value);
  if (object !== null) return layOutObjectName(object);
  if (isNonUtf8ByteText(value)) return layOutBytes(value, bytesPerLine);
  return isJsonDocument(value) ? layOutJson(value) : layOutText(value);
});

/** `after` with its changes marked. If `before` is null, all of it is new. */
export function layOutChange(before: string | null, after: string, width: number): PagedText {
  const text = layOutValue(after, width);
  const old = before === after ? text : layOutValue(before ?? '', width);
  const diff =
    before !== null && isFormattedDifferently(old, text)
      ? diffUnindented(before, after)
      : diffRecent(old, text);
  const looksUnchanged = diff.changes?.length === 0 && before !== null && before !== after;
  return looksUnchanged && text.kind !== 'Kubernetes object'
    ? diffSpellings(before, after, diff)
    : diff;
}

const diffRecent = keepRecentResults(2, diffTexts);

const isIndented = ({ findStyles }: ValueText): boolean => findStyles === styleJsonLine;

/** If only one of two texts were formatted, the diff would show changes that no write has made. */
const isFormattedDifferently = (one: ValueText, other: ValueText): boolean =>
  [one, other].every(({ kind }) => kind === 'JSON' || kind === 'text') &&
  isIndented(one) !== isIndented(other);

const diffUnindented = keepRecentResults(2, (before: string, after: string): PagedText => {
  const layOut = looksLikeJson(before) && looksLikeJson(after) ? layOutText : splitIntoLines;
  const diff = diffTexts(layOut(before), layOut(after));
  return { ...diff, notes: [...(diff.notes ?? []), ONLY_ONE_JSON] };
});

/** Indenting JSON and decoding its escapes hide such a change, so the stored lines are compared. */
const diffSpellings = keepRecentResults(
  2,
  (before: string, after: string, readable: PagedText): PagedText => {
    const stored = diffTexts(splitIntoLines(before), splitIntoLines(after));
    const diff = stored.marks === undefined ? readable : stored;
    return { ...diff, notes: [...(diff.notes ?? []), ONLY_SPELLING] };
  },
);

/** The beginning of a value, for a cell of a list. The list marks where it cuts it. */
export function summarizeValue(value: string, width: number): string {
  const object = parseKubernetesObjectName(value);
  if (object !== null) return sanitizeUntrustedText(formatKubernetesObject(object), width);
  if (isNonUtf8ByteText(value)) return `(${describeBytes(value)})`;

  const readable = looksLikeJson(value)
    ? decodeJsonEscapes(value.slice(0, (width + 2) * MAX_ESCAPE_UNITS))
    : value;
  return sanitizeUntrustedText(readable, width);
}

/** Restoring the bytes of a large value takes milliseconds, and a list does it in every frame. */
function keepIfLarge<Result>(compute: (value: string) => Result): (value: string) => Result {
  const recent = keepRecentResults(32, compute);
  return (value) => (value.length < LARGE_VALUE_UNITS ? compute(value) : recent(value));
}

const describeBytes = keepIfLarge(describeStoredBinaryValue);

export const measureValueBytes: (value: string) => number = keepIfLarge(storedByteLength);

function splitIntoLines(text: string): ValueText {
  const unescapedLines = text.split('\n');
  return {
    kind: 'text',
    wrapping: 'value',
    lines: escapeValueLines(unescapedLines),
    unescapedLines,
  };
}

const layOutText = (value: string): ValueText => splitIntoLines(toReadableText(value));

function layOutJson(json: string): ValueText {
  const unindented = (reason: string): ValueText => ({
    ...layOutText(json),
    kind: 'JSON',
    notes: [`This JSON is not indented, because ${reason}.`],
  });
  if (isNestedTooDeeply(json)) return unindented('it is nested too deeply');

  const readable = toReadableText(json);
  const lines = indentNatively(readable) ?? indentJson(readable, MAX_JSON_LINES);
  if (lines.length > MAX_JSON_LINES) return unindented('it would have too many lines');

  const escaped = isSingleWidthText(readable) ? lines : escapeLines(lines);
  return {
    kind: 'JSON',
    wrapping: 'value',
    lines: escaped,
    unescapedLines: lines,
    findStyles: styleJsonLine,
  };
}

/**
 * Gives the lines of `indentJson` at a fraction of its cost. Null if parsing would change the JSON,
 * for example by rounding a number.
 */
function indentNatively(json: string): readonly string[] | null {
  const compact = json.trim();
  if (compact.includes('\n')) return null;

  const parsed: unknown = JSON.parse(compact);
  return JSON.stringify(parsed) === compact
    ? JSON.stringify(parsed, null, 2).split('\n', MAX_JSON_LINES + 1)
    : null;
}

/** An indented line has at most one name and one value, so only its beginning is read. */
function styleJsonLine(line: string): readonly StyledRange[] {
  const { length } = JSON_NAME.exec(line.slice(0, MAX_NAME_UNITS))?.[0] ?? '';
  const first = line.charAt(length);
  const style = first === '"' ? 'string' : 'literal';
  return [
    [0, line.charAt(length - 2) === ':' ? length : 0, 'name'],
    [0, line.length, '[]{}'.includes(first) ? 'dim' : style],
  ];
}

/** A description and a hex dump: `0010  89 50 4e 47 …  .PNG`. */
function layOutBytes(value: string, perLine: number): ValueText {
  const bytes = textToBytes(value);
  const hex = formatSpacedHex(bytes);
  const printable = bytes.toString('latin1').replace(/[^ -~]/g, '.');

  const description = describeBytes(value);
  const lines = [description];
  for (let at = 0; at < bytes.length; at += perLine) {
    const offset = at.toString(16).padStart(4, '0').padEnd(OFFSET_CELLS);
    const digits = hex.slice(3 * at, 3 * (at + perLine)).padEnd(3 * perLine);
    lines.push(`${offset}${digits} ${printable.slice(at, at + perLine)}`);
  }

  const continuesFrom = OFFSET_CELLS + 3 * perLine + 1;
  const findStyles = (line: string): readonly StyledRange[] =>
    /^[\da-f]{4}/.test(line)
      ? [
          [0, OFFSET_CELLS, 'dim'],
          [continuesFrom, line.length, 'dim'],
        ]
      : [];

  return { kind: 'bytes', wrapping: 'value', lines, continuesFrom, findStyles };
}

/** Two digits and a space for each byte. */
function formatSpacedHex(bytes: Buffer): string {
  const digits = bytes.toString('hex');
  const spaced = Buffer.alloc(3 * bytes.length, ' ');
  for (let at = 0; at < bytes.length; at += 1) {
    spaced[3 * at] = digits.charCodeAt(2 * at);
    spaced[3 * at + 1] = digits.charCodeAt(2 * at + 1);
  }
  return spaced.toString('latin1');
}

function layOutObjectName({ apiVersion, kind, name, namespace }: KubernetesObjectName): ValueText {
  const fields = { kind: `${kind} (${apiVersion})`, namespace: namespace ?? 'none', name };
  return {
    kind: 'Kubernetes object',
    wrapping: 'value',
    lines: escapeLines(
      Object.entries(fields).map(([label, text]) => label.padEnd(LABEL_CELLS) + text),
    ),
    findStyles: () => [[0, LABEL_CELLS, 'title']],
  };
}
