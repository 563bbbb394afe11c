import { findEndOfNonZeroBytes } from '../../storage/bytes.ts';

/** Returns the bytes without their trailing zeros, which the disk operation log omits to save space. */
export function stripTrailingZeroBytes(bytes: Buffer): Buffer {
  return bytes.subarray(0, findEndOfNonZeroBytes(bytes));
}
