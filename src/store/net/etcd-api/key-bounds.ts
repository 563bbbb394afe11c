import { bytesToText } from '../../../base/byte-text.ts';
import { singleKeyRange } from '../../../protocol/keys/key-order.ts';
import type { KeyRangeBounds } from '../../../protocol/keys/key-range.ts';

/** In etcd's API, an empty end selects one key, and a zero byte means that the range has no end. */
export function boundsOf(key: Buffer, rangeEnd: Buffer): KeyRangeBounds {
  const start = bytesToText(key);
  return rangeEnd.length === 0
    ? singleKeyRange(start)
    : { start, end: isOpenEnd(rangeEnd) ? null : bytesToText(rangeEnd) };
}

export function isOpenEnd(rangeEnd: Buffer): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}
