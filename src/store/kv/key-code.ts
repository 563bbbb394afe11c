/**
 * Offset-value codes, which let a search order most keys without reading them. A key is divided
 * into groups of three UTF-16 units. Its code relative to an earlier key, the base, is one integer:
 * the first group in which the two differ, and the key's units in that group. For keys A < B < C:
 *
 * - If B and C have different codes relative to A, then B has the smaller one, and C keeps its code
 *   relative to B.
 * - If they have the same code, they are equal before its group, and the rest of their text must be
 *   compared.
 * - The code of C relative to A is the larger of the code of B relative to A and the code of C
 *   relative to B.
 *
 * These rules need keys with the same first units to be neighbours. A byte that is not UTF-8 breaks
 * that: C3 A9, which is one character, lies between C3 61 and C3 FF. Such a byte and the rest of
 * its key therefore count as a single unit.
 */

import { ESCAPE_BASE, isEscapedByteAt } from '../../base/byte-text.ts';
import { compareKeysFrom } from '../../protocol/keys/key-order.ts';

const GROUP_UNITS = 3;
const UNIT_BITS = 7;
const GROUP_BITS = GROUP_UNITS * UNIT_BITS;
/**
 * All units from this one on count as the same. The units after it then tell nothing about the
 * order, and are left out.
 */
const MAX_UNIT = 2 ** UNIT_BITS - 1;
/** Keeps a code below 2^30. This group and all later ones have the code 0. */
const MAX_GROUP = 511;

/** The code of `key` relative to a base from which it first differs at `offset`. */
export function keyCodeAt(key: string, offset: number): number {
  const group = Math.floor(offset / GROUP_UNITS);
  if (group >= MAX_GROUP) return 0;

  let code = (MAX_GROUP - group) << GROUP_BITS;
  let at = group * GROUP_UNITS;
  for (
    let shift = GROUP_BITS - UNIT_BITS;
    shift >= 0 && at < key.length;
    shift -= UNIT_BITS, at += 1
  ) {
    const unit = Math.min(MAX_UNIT, key.charCodeAt(at));
    code |= unit << shift;
    if (unit === MAX_UNIT) break;
  }

  return code;
}

/** The offset at which the group of a code begins. */
export function offsetOfKeyCode(code: number): number {
  return (MAX_GROUP - (code >> GROUP_BITS)) * GROUP_UNITS;
}

/**
 * The first offset at which two keys differ, or at which one of them ends. They must be equal
 * before `from`.
 */
export function firstDifference(a: string, b: string, from: number): number {
  const end = Math.min(a.length, b.length);
  let offset = from;
  for (; offset < end; offset += 1) {
    const unit = a.charCodeAt(offset);
    if (unit !== b.charCodeAt(offset)) break;
    if (unit > ESCAPE_BASE && isEscapedByteAt(a, offset)) return a === b ? end : offset;
  }
  return offset;
}

/** Whether `a` sorts before `b`, given their first difference. */
export function isBeforeAt(a: string, b: string, offset: number): boolean {
  return compareKeysFrom(a, b, offset) < 0;
}
