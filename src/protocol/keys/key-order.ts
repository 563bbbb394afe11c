/**
 * Compares and validates keys. A key is any bytes, held as a string (base/byte-text.ts). Keys are
 * ordered by their bytes, which for text is the order of its code points. Keys and values are
 * validated before they are proposed.
 */

import {
  bytesToText,
  byteTextLength,
  isByteText,
  isEscapedByteAt,
  textToBytes,
} from '../../base/byte-text.ts';
import { LIMITS } from '../../base/limits.ts';
import { bisect } from '../../base/numbers.ts';

/**
 * From this UTF-16 unit on, the UTF-16 order differs from the order of UTF-8 bytes: surrogates,
 * which encode U+10000 and above, sort before U+E000..U+FFFF.
 */
const FIRST_DISPUTED_UNIT = 0xd800;
const FIRST_AFTER_SURROGATES = 0xe000;
const DISPUTED_UNIT = /[\ud800-\uffff]/;
/** From this length on, a regular expression and `<` are faster than a loop. */
const LONG_KEY_UNITS = 32;

export function compareKeys(a: string, b: string): number {
  if (a === b) return 0;
  const shared = Math.min(a.length, b.length);
  if (shared > LONG_KEY_UNITS && canCompareAsUtf16(a) && canCompareAsUtf16(b)) {
    return a < b ? -1 : 1;
  }
  return compareKeysFrom(a, b, 0);
}

/** Compares two keys that are equal before `offset`. */
export function compareKeysFrom(a: string, b: string, offset: number): number {
  const shared = Math.min(a.length, b.length);
  for (let i = offset; i < shared; i += 1) {
    const left = a.charCodeAt(i);
    const right = b.charCodeAt(i);
    if (left === right) continue;
    // A single byte may equal the first byte of the other key's character. The bytes after it then
    // decide.
    if (left >= 0x80 && right >= 0x80 && isEscapedByteAt(a, i) !== isEscapedByteAt(b, i)) {
      return Buffer.compare(bytesNear(a, i), bytesNear(b, i));
    }
    return rankOfUnit(left) - rankOfUnit(right);
  }

  return a.length - b.length;
}

/**
 * A character has at most four bytes. The fifth unit completes a pair that begins at the fourth.
 */
const bytesNear = (key: string, offset: number): Buffer =>
  textToBytes(key.slice(offset, offset + 5));

/**
 * Maps a UTF-16 unit to a number, so that surrogates sort after U+E000..U+FFFF, as they do in
 * UTF-8.
 */
function rankOfUnit(unit: number): number {
  if (unit < FIRST_DISPUTED_UNIT) return unit;
  return unit < FIRST_AFTER_SURROGATES ? unit + 0x2000 : unit - 0x800;
}

/**
 * Whether `<`, which is faster than `compareKeys`, orders `key` and other such keys by their bytes.
 */
export function canCompareAsUtf16(key: string): boolean {
  if (key.length > LONG_KEY_UNITS) return !DISPUTED_UNIT.test(key);
  for (let i = 0; i < key.length; i += 1) {
    if (key.charCodeAt(i) >= FIRST_DISPUTED_UNIT) return false;
  }
  return true;
}

export function sortKeys(keys: Iterable<string>): string[] {
  const all = [...keys];
  return all.every(canCompareAsUtf16) ? all.sort() : all.sort(compareKeys);
}

/** The number of `sorted` keys before `bound`; null is after all keys. */
export function rankIn(sorted: readonly string[], bound: string | null): number {
  return bound === null
    ? sorted.length
    : bisect(0, sorted.length, (at) => compareKeys(sorted[at] ?? '', bound) < 0);
}

export function smallestKeyAfter(key: string): string {
  return `${key}\0`;
}

export function singleKeyRange(key: string): { readonly start: string; readonly end: string } {
  return { start: key, end: smallestKeyAfter(key) };
}

/**
 * The smallest key after all keys with this prefix; null if there is none. It may be binary even if
 * the prefix is text.
 */
export function prefixRangeEnd(prefix: string): string | null {
  const bytes = textToBytes(prefix);
  const last = bytes.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return null;
  bytes.writeUInt8(bytes.readUInt8(last) + 1, last);
  return bytesToText(bytes.subarray(0, last + 1));
}

/**
 * Returns the size of `text` in UTF-8 bytes. A lone surrogate counts as the three bytes of its
 * replacement character.
 */
export function utf8ByteLength(text: string): number {
  let bytes = text.length;
  for (let i = 0; i < text.length; i += 1) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) continue;
    if (isPairAt(text, i)) {
      // A surrogate pair has two UTF-16 units, which are already counted, but four UTF-8 bytes.
      bytes += 2;
      i += 1;
    } else {
      bytes += unit < 0x800 ? 1 : 2;
    }
  }

  return bytes;
}

function isPairAt(text: string, i: number): boolean {
  return (text.charCodeAt(i) & 0xfc00) === 0xd800 && (text.charCodeAt(i + 1) & 0xfc00) === 0xdc00;
}

export interface KeyOrValueProblem {
  readonly kind: 'INVALID_PARAMS' | 'TOO_LARGE';
  readonly detail: string;
}

/** A valid key stands for 1 to LIMITS.keyBytes bytes. */
export function findKeyProblem(key: string): KeyOrValueProblem | null {
  if (key === '') return { kind: 'INVALID_PARAMS', detail: 'a key has at least one byte' };
  if (key.isWellFormed() || !isByteText(key)) return textProblem('key', key, LIMITS.keyBytes);
  return byteTextLength(key) > LIMITS.keyBytes
    ? { kind: 'TOO_LARGE', detail: `a key has at most ${LIMITS.keyBytes} bytes` }
    : null;
}

/** A valid value is well-formed Unicode of 0 to LIMITS.valueBytes bytes of UTF-8. */
export function findValueProblem(value: string): KeyOrValueProblem | null {
  return textProblem('value', value, LIMITS.valueBytes);
}

function textProblem(what: string, text: string, limit: number): KeyOrValueProblem | null {
  const tooLarge: KeyOrValueProblem = {
    kind: 'TOO_LARGE',
    detail: `a ${what} has at most ${limit} bytes of UTF-8`,
  };
  // Each UTF-16 unit takes at least one byte of UTF-8, so a huge text is refused without scanning
  // it.
  if (text.length > limit) return tooLarge;

  // Lone surrogates become replacement characters on disk, so different keys could become equal.
  if (!text.isWellFormed()) {
    return { kind: 'INVALID_PARAMS', detail: `the ${what} contains a lone surrogate` };
  }

  return text.length * 3 > limit && utf8ByteLength(text) > limit ? tooLarge : null;
}

/** The smaller of two upper bounds, where null is after all keys. */
export function minBound(a: string | null, b: string | null): string | null {
  return a === null || (b !== null && compareKeys(a, b) > 0) ? b : a;
}
