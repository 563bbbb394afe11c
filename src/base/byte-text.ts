/**
 * Represents any bytes as a string. Valid UTF-8 is decoded; each other byte is a lone surrogate,
 * 0xDC00 plus the byte (PEP 383). No text has lone surrogates, so different bytes are always
 * different strings.
 */
// biome-ignore lint/correctness/noNodejsModules: pure functions
import { isAscii, isUtf8 } from 'node:buffer';
import { lazyValue } from './once.ts';

export { isAscii as isAsciiArray, isUtf8 };

const FIRST_ESCAPE = 0xdc80;
const LAST_ESCAPE = 0xdcff;
export const ESCAPE_BASE = 0xdc00;
const REPLACEMENT = 0xfffd;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/** How much each byte outside of a longer sequence counts toward `maxJsonBytes`. */
const SINGLE_JSON_BYTES = new Uint8Array(256)
  .fill(6, 0, 0x20)
  .fill(1, 0x20, 0x80)
  .fill(2, 0x80)
  .with(QUOTE, 2)
  .with(BACKSLASH, 2);

export function isNonUtf8ByteText(text: string): boolean {
  return !text.isWellFormed();
}

/**
 * Whether `bytesToText` can return this string. Any other would share its bytes with one that it
 * does return.
 */
export function isByteText(text: string): boolean {
  return text.isWellFormed() || bytesToText(encodeWithEscapes(text)) === text;
}

/** Whether the unit at `offset` stands for one byte, and is not the second half of a character. */
export function isEscapedByteAt(text: string, offset: number): boolean {
  const unit = text.charCodeAt(offset);
  return (
    unit >= FIRST_ESCAPE && unit <= LAST_ESCAPE && (text.charCodeAt(offset - 1) & 0xfc00) !== 0xd800
  );
}

export function byteTextLength(text: string): number {
  return text.isWellFormed() ? Buffer.byteLength(text) : encodeWithEscapes(text).length;
}

/**
 * Decodes UTF-8. Each byte that is not valid UTF-8 becomes a lone surrogate, so that no byte is
 * lost.
 */
export function bytesToText(bytes: Uint8Array): string {
  return isUtf8(bytes) ? viewOf(bytes).toString('utf8') : decodeWithEscapes(viewOf(bytes));
}

/**
 * Restores the bytes from which `bytesToText` made the string. Other lone surrogates become the
 * replacement character.
 */
export function textToBytes(text: string): Buffer {
  return isNonUtf8ByteText(text) ? encodeWithEscapes(text) : Buffer.from(text, 'utf8');
}

/**
 * The JSON of each single byte, padded to eight bytes so that two writes copy it, and its length.
 */
const jsonEscapes = lazyValue(() => {
  const padded = Buffer.alloc(8 * 256);
  const lengths = Uint8Array.from({ length: 256 }, (_, byte) =>
    padded.write(JSON.stringify(bytesToText(Uint8Array.of(byte))).slice(1, -1), 8 * byte),
  );
  return { words: new DataView(padded.buffer, padded.byteOffset, padded.length), lengths };
});

/** The room that `writeBytesAsJson` needs. */
export const maxJsonBytesOf = (bytes: Uint8Array): number => 6 * bytes.length + 2;

/**
 * Writes the UTF-8 of `JSON.stringify(bytesToText(bytes))` and returns its end. JSON.stringify
 * itself takes 100 ms for a million lone surrogates.
 */
export function writeBytesAsJson(bytes: Uint8Array, json: Uint8Array, offset: number): number {
  const { words, lengths } = jsonEscapes();
  const view = new DataView(json.buffer, json.byteOffset, json.length);
  let end = offset;
  json[end++] = QUOTE;
  for (let at = 0; at < bytes.length;) {
    const length = multiByteLength(bytes, at);
    if (length > 0) {
      for (let i = 0; i < length; i += 1) json[end++] = bytes[at++] ?? 0;
    } else {
      const byte = bytes[at++] ?? 0;
      view.setUint32(end, words.getUint32(8 * byte));
      view.setUint16(end + 4, words.getUint16(8 * byte + 4));
      end += lengths[byte] ?? 0;
    }
  }

  json[end] = QUOTE;
  return end + 1;
}

export interface ByteTextSize {
  /** The length of the string. */
  readonly units: number;
  /**
   * Its `maxJsonStringBytes` (store/kv/range.ts), in which a lone surrogate counts as two bytes.
   */
  readonly maxJsonBytes: number;
}

/** Measures `bytesToText(bytes)` without creating it. */
export function measureByteText(bytes: Uint8Array): ByteTextSize {
  let units = 0;
  let maxJsonBytes = 0;
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at] ?? 0;
    const length = multiByteLength(bytes, at);
    units += length === 4 ? 2 : 1;
    maxJsonBytes += length === 0 ? (SINGLE_JSON_BYTES[first] ?? 0) : length;
    at += length === 0 ? 1 : length;
  }
  return { units, maxJsonBytes };
}

function viewOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function decodeWithEscapes(bytes: Uint8Array): string {
  // Reserves two bytes per input byte, which is always enough: each input byte becomes at most one
  // UTF-16 unit.
  const units = Buffer.allocUnsafe(2 * bytes.length);
  const view = new DataView(units.buffer, units.byteOffset, units.length);
  let end = 0;
  for (let at = 0; at < bytes.length; end += 2) {
    const first = bytes[at] ?? 0;
    const length = multiByteLength(bytes, at);
    let code = length === 0 ? first + (first >> 7) * ESCAPE_BASE : codePointOf(bytes, at, length);
    if (code > 0xffff) {
      view.setUint16(end, 0xd800 + ((code - 0x10000) >>> 10), true);
      end += 2;
      code = 0xdc00 + (code & 0x3ff);
    }
    view.setUint16(end, code, true);
    at += length === 0 ? 1 : length;
  }

  return units.toString('utf16le', 0, end);
}

/** Like `sequenceLength`, but 0 for ASCII. */
function multiByteLength(bytes: Uint8Array, at: number): number {
  // Random bytes defeat branch prediction, so one test covers all that begin no sequence: a lead
  // and a continuation byte.
  return (((bytes[at] ?? 0) & 0xc0) << 8) + ((bytes[at + 1] ?? 0) & 0xc0) === 0xc080
    ? sequenceLength(bytes, at)
    : 0;
}

/** Length in bytes of the valid UTF-8 sequence at `at`; 0 if there is none (Unicode, table 3-7). */
function sequenceLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at] ?? 0;
  if (first < 0x80) return 1;
  if (first < 0xc2 || first > 0xf4) return 0;

  const length = 2 + Number(first >= 0xe0) + Number(first >= 0xf0);
  const second = bytes[at + 1] ?? 0;

  // Lower and upper limit of a UTF-8 sequence's second byte. They exclude overlong forms,
  // surrogates and code points above U+10FFFF.
  let least = 0x80;
  let most = 0xbf;
  if (first === 0xe0) least = 0xa0;
  else if (first === 0xf0) least = 0x90;
  else if (first === 0xed) most = 0x9f;
  else if (first === 0xf4) most = 0x8f;

  if (second < least || second > most) return 0;
  for (let i = 2; i < length; i += 1) if (((bytes[at + i] ?? 0) & 0xc0) !== 0x80) return 0;
  return length;
}

function codePointOf(bytes: Uint8Array, at: number, length: number): number {
  let code = (bytes[at] ?? 0) & (length === 1 ? 0x7f : 0xff >>> (length + 1));
  for (let i = 1; i < length; i += 1) code = (code << 6) | ((bytes[at + i] ?? 0) & 0x3f);
  return code;
}

function encodeWithEscapes(text: string): Buffer {
  const bytes = Buffer.allocUnsafe(3 * text.length);
  let end = 0;
  for (let at = 0; at < text.length;) {
    const code = text.codePointAt(at) ?? 0;
    at += code > 0xffff ? 2 : 1;
    if (code < 0x80 || (code >= FIRST_ESCAPE && code <= LAST_ESCAPE)) bytes[end++] = code & 0xff;
    else end = writeCodePoint(bytes, end, code >= 0xd800 && code <= 0xdfff ? REPLACEMENT : code);
  }
  return bytes.subarray(0, end);
}

function writeCodePoint(bytes: Buffer, at: number, code: number): number {
  let end = at;
  if (code < 0x800) {
    end = bytes.writeUInt8(0xc0 | (code >>> 6), end);
  } else {
    if (code < 0x10000) {
      end = bytes.writeUInt8(0xe0 | (code >>> 12), end);
    } else {
      end = bytes.writeUInt8(0xf0 | (code >>> 18), end);
      end = bytes.writeUInt8(0x80 | ((code >>> 12) & 0x3f), end);
    }
    end = bytes.writeUInt8(0x80 | ((code >>> 6) & 0x3f), end);
  }

  return bytes.writeUInt8(0x80 | (code & 0x3f), end);
}
