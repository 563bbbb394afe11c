import * as fc from 'fast-check';

const SURROGATES = { first: 0xd800, count: 0x800 };
const LAST_CODE_POINT = 0x10_ffff;

const toCharacter = (index: number): string =>
  String.fromCodePoint(index < SURROGATES.first ? index : index + SURROGATES.count);

function toIndex(character: unknown): number {
  const code = typeof character === 'string' ? (character.codePointAt(0) ?? 0) : 0;
  const index = code < SURROGATES.first ? code : code - SURROGATES.count;
  if (toCharacter(index) !== character) throw new TypeError('The value is not one code point.');
  return index;
}

/**
 * A unit for `fc.string` that draws the same characters as `'binary'`. For that one, fast-check
 * builds a map of all 1.1 million code points, which takes a second and stays in the worker's heap.
 */
export const anyCodePoint = fc.nat(LAST_CODE_POINT - SURROGATES.count).map(toCharacter, toIndex);
