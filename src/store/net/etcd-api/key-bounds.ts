/** etcd's bounds of ranges are any bytes; the store's keys are text, in the same order. */
import { isUtf8 } from 'node:buffer';
import { bisect } from '../../../base/numbers.ts';
import { prefixRangeEnd, singleKeyRange } from '../../kv/key-order.ts';
import type { KeyRangeBounds } from '../../kv/range.ts';

const NO_KEYS: KeyRangeBounds = { start: '\0', end: '\0' };
const SURROGATES = 0x800;
const CHARACTERS = 0x110000 - SURROGATES;

export function boundsOf(key: Buffer, rangeEnd: Buffer): KeyRangeBounds {
  if (rangeEnd.length === 0) return isUtf8(key) ? singleKeyRange(key.toString()) : NO_KEYS;
  const start = leastTextFrom(key);
  return start === null ? NO_KEYS : { start, end: isOpenEnd(rangeEnd) ? null : leastTextFrom(rangeEnd) };
}

export function isOpenEnd(rangeEnd: Buffer): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

/** The least text whose UTF-8 is not before `bytes`; null if all texts are. */
function leastTextFrom(bytes: Buffer): string | null {
  if (isUtf8(bytes)) return bytes.toString();
  // Decoding changes nothing before the first invalid sequence.
  const decoded = Buffer.from(bytes.toString());
  let valid = 0;
  while (valid < bytes.length && bytes[valid] === decoded[valid]) valid += 1;
  while (!isUtf8(bytes.subarray(0, valid))) valid -= 1;
  const [head, rest] = [bytes.toString('utf8', 0, valid), bytes.subarray(valid)];
  const next = bisect(0, CHARACTERS, (at) => Buffer.compare(Buffer.from(characterAt(at)), rest) < 0);
  return next < CHARACTERS ? head + characterAt(next) : prefixRangeEnd(head);
}

function characterAt(rank: number): string {
  return String.fromCodePoint(rank < 0xd800 ? rank : rank + SURROGATES);
}
