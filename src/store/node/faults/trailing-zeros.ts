import { findEndOfNonZeroBytes } from '../../storage/bytes.ts';

export function stripTrailingZeroBytes(bytes: Buffer): Buffer {
  return bytes.subarray(0, findEndOfNonZeroBytes(bytes));
}
