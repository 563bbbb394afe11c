/**
 * Formats stored values for display. A value that is not UTF-8 is described instead, because a
 * terminal cannot show its bytes.
 */

import { isNonUtf8ByteText, textToBytes } from '../byte-text.ts';
import { formatByteSize } from './byte-size.ts';
import { canIndentJson, indentJson } from './json-layout.ts';
import { formatKubernetesObject, parseKubernetesObjectName } from './kubernetes-object.ts';
import { quoteConsoleShellWord } from './quote.ts';

/** Types of files by their first bytes, as Latin-1, to describe stored values that are not text. */
const SIGNATURES: readonly (readonly [string, string])[] = [
  ['\x89PNG\r\n\x1a\n', 'PNG image'],
  ['\xff\xd8\xff', 'JPEG image'],
  ['GIF8', 'GIF image'],
  ['II*\0', 'TIFF image'],
  ['MM\0*', 'TIFF image'],
  ['%PDF-', 'PDF document'],
  ['\x1f\x8b', 'gzip data'],
  ['\x28\xb5\x2f\xfd', 'zstd data'],
  ['BZh', 'bzip2 data'],
  ['\xfd7zXZ\0', 'xz data'],
  ['PK\x03\x04', 'zip archive'],
  ['SQLite format 3\0', 'SQLite database'],
  ['\x7fELF', 'ELF program'],
  ['\0asm', 'WebAssembly module'],
  ['ID3', 'MP3 audio'],
  ['OggS', 'Ogg media'],
];
const SIGNATURE_BYTES = 16;
/** A longer binary value is shown by its size only. */
const SHOWN_BYTES = 16;
/** Enough to fill the cell of a table, even with several marks on each letter. */
const CELL_UNITS = 512;

/**
 * Formats a stored value: text in quotes, as the shell reads it back, or a description such as
 * `(PNG image, 12 KiB)` for binary data and Kubernetes objects.
 */
export function formatStoredValue(value: string): string {
  return isText(value) ? quoteConsoleShellWord(value) : `(${describeStoredBinaryValue(value)})`;
}

/** For the cell of a table: formats only as much of a long text as the cell can show. */
export function formatStoredValueStart(value: string): string {
  return value.length <= CELL_UNITS || !isText(value)
    ? formatStoredValue(value)
    : `${quoteConsoleShellWord(value.slice(0, CELL_UNITS)).slice(0, -1)}…`;
}

const isText = (value: string): boolean =>
  !isNonUtf8ByteText(value) && parseKubernetesObjectName(value) === null;

/**
 * For a person: JSON is indented, and a text whose quotes or line ends would be escaped is shown as
 * it is.
 */
export function formatReadableValue(value: string): readonly string[] {
  if (!isText(value)) return [formatStoredValue(value)];
  if (canIndentJson(value)) return indentJson(value);
  return /["\\]|\n./.test(value)
    ? value.replace(/\r?\n$/, '').split(/\r?\n/)
    : [formatStoredValue(value)];
}

/**
 * Describes a stored binary value: `PNG image, 12 KiB`, `binary data, 1.2 KiB`,
 * `binary data, 2 B: ff 00`.
 */
export function describeStoredBinaryValue(value: string): string {
  const bytes = textToBytes(value);
  const object = parseKubernetesObjectName(value);
  const type = object === null ? findFileType(bytes) : formatKubernetesObject(object);
  const shown =
    type === null && bytes.length <= SHOWN_BYTES
      ? `: ${(bytes.toString('hex').match(/../g) ?? []).join(' ')}`
      : '';
  return `${type ?? 'binary data'}, ${formatByteSize(bytes.length)}${shown}`;
}

export function storedByteLength(value: string): number {
  return isNonUtf8ByteText(value) ? textToBytes(value).length : Buffer.byteLength(value);
}

function findFileType(bytes: Buffer): string | null {
  const start = bytes.toString('latin1', 0, SIGNATURE_BYTES);
  if (start.startsWith('RIFF') && start.startsWith('WEBP', 8)) return 'WebP image';
  if (start.startsWith('ftyp', 4)) return 'MP4 media';
  return SIGNATURES.find(([signature]) => start.startsWith(signature))?.[1] ?? null;
}
