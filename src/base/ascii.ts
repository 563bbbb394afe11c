import { isAsciiArray } from './byte-text.ts';

/** From this length on, a call of native code is faster than a loop. */
const LONG_BYTES = 256;

/** Whether all bytes in [from, to) are ASCII. Such text has the same bytes in UTF-8 and Latin-1. */
export function isAscii(view: DataView, from: number, to: number): boolean {
  if (to - from >= LONG_BYTES) {
    return isAsciiArray(new Uint8Array(view.buffer, view.byteOffset + from, to - from));
  }
  let all = 0;
  let at = from;
  for (; at + 4 <= to; at += 4) all |= view.getInt32(at, true);
  for (; at < to; at += 1) all |= view.getUint8(at);
  return (all & 0x8080_8080) === 0;
}
