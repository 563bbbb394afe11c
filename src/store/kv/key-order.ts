/**
 * Compares and validates keys. They are ordered by their UTF-8 bytes, which is the order of their code points. Keys and
 * values are validated before they are proposed.
 */
import { LIMITS } from '../../base/limits.ts';
import { bisect } from '../../base/numbers.ts';

/**
 * From this UTF-16 unit on, the UTF-16 order differs from the order of UTF-8 bytes: surrogates, which encode U+10000
 * and above, sort before U+E000..U+FFFF.
 */
const FIRST_DISPUTED_UNIT = 0xd800;
const FIRST_AFTER_SURROGATES = 0xe000;
const DISPUTED_UNIT = /[\ud800-\uffff]/;
/** From this length on, a regular expression and `<` are faster than a loop. */
const LONG_KEY_UNITS = 32;

/** Compares by UTF-8 bytes. Strings with lone surrogates also have a consistent order. */
export function compareKeys(a: string, b: string): number {
  if (a === b) return 0;
  const shared = Math.min(a.length, b.length);
  if (shared > LONG_KEY_UNITS && (canCompareAsUtf16(a) || canCompareAsUtf16(b))) return a < b ? -1 : 1;
  for (let i = 0; i < shared; i += 1) {
    const left = a.charCodeAt(i);
    const right = b.charCodeAt(i);
    if (left !== right) return rankOfUnit(left) - rankOfUnit(right);
  }
  return a.length - b.length;
}

/** Maps a UTF-16 unit to a number, so that surrogates sort after U+E000..U+FFFF, as they do in UTF-8. */
export function rankOfUnit(unit: number): number {
  if (unit < FIRST_DISPUTED_UNIT) return unit;
  return unit < FIRST_AFTER_SURROGATES ? unit + 0x2000 : unit - 0x800;
}

/** Whether `<`, which is faster than `compareKeys`, orders `key` and any other string by their UTF-8 bytes. */
export function canCompareAsUtf16(key: string): boolean {
  if (key.length > LONG_KEY_UNITS) return !DISPUTED_UNIT.test(key);
  for (let i = 0; i < key.length; i += 1) if (key.charCodeAt(i) >= FIRST_DISPUTED_UNIT) return false;
  return true;
}

export function sortKeys(keys: Iterable<string>): string[] {
  const all = [...keys];
  return all.every(canCompareAsUtf16) ? all.sort() : all.sort(compareKeys);
}

/** The number of `sorted` keys before `bound`; null is after all keys. */
export function rankIn(sorted: readonly string[], bound: string | null): number {
  return bound === null ? sorted.length : bisect(0, sorted.length, (at) => compareKeys(sorted[at] ?? '', bound) < 0);
}

export function smallestKeyAfter(key: string): string {
  return `${key}\0`;
}

export function singleKeyRange(key: string): { readonly start: string; readonly end: string } {
  return { start: key, end: smallestKeyAfter(key) };
}

/** The smallest string that sorts after all strings with this prefix; null if there is none. */
export function prefixRangeEnd(prefix: string): string | null {
  const points = [...prefix];
  for (let last = points.pop(); last !== undefined; last = points.pop()) {
    const code = last.codePointAt(0) ?? 0;
    // 0xdcff represents the byte 0xff in a key of etcd (base/byte-text.ts).
    if (code === 0x10ffff || code === 0xdcff) continue;
    const next = code === FIRST_DISPUTED_UNIT - 1 ? FIRST_AFTER_SURROGATES : code + 1;
    return points.join('') + String.fromCodePoint(next);
  }
  return null;
}

/** Returns the size of `text` in UTF-8 bytes. A lone surrogate counts as the three bytes of its replacement character. */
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

/** A valid key is well-formed Unicode of 1 to LIMITS.keyBytes bytes of UTF-8. */
export function findKeyProblem(key: string): KeyOrValueProblem | null {
  if (key === '') return { kind: 'INVALID_PARAMS', detail: 'a key has at least one byte' };
  return textProblem('key', key, LIMITS.keyBytes);
}

/** A valid value is well-formed Unicode of 0 to LIMITS.valueBytes bytes of UTF-8. */
export function findValueProblem(value: string): KeyOrValueProblem | null {
  return textProblem('value', value, LIMITS.valueBytes);
}

function textProblem(what: string, text: string, limit: number): KeyOrValueProblem | null {
  const tooLarge: KeyOrValueProblem = { kind: 'TOO_LARGE', detail: `a ${what} has at most ${limit} bytes of UTF-8` };
  // Each UTF-16 unit takes at least one byte of UTF-8, so a huge text is refused without scanning it.
  if (text.length > limit) return tooLarge;
  // Lone surrogates become replacement characters on disk, so different keys could become equal.
  if (!text.isWellFormed()) return { kind: 'INVALID_PARAMS', detail: `the ${what} contains a lone surrogate` };
  return text.length * 3 > limit && utf8ByteLength(text) > limit ? tooLarge : null;
}

/** The smaller of two upper bounds, where null is after all keys. */
export function minBound(a: string | null, b: string | null): string | null {
  return a === null || (b !== null && compareKeys(a, b) > 0) ? b : a;
}
