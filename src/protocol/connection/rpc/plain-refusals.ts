/**
 * Refuses a flood of calls without decoding them. A plain call begins as a single call usually
 * does, with the version, a number as its id, and the method. Its refusal is a copy of that
 * beginning, followed by an error that is always the same.
 */
import { Buffer } from 'node:buffer';
import { OVERLOADS } from '../../../base/overloads.ts';
import { MAX_HEADER_BYTES, writeFrameHeader } from './frame-writer.ts';
import { buildRpcErrorResponse } from './wire-errors.ts';

const BEFORE_ID = Buffer.from('{"jsonrpc":"2.0","id":');
const AFTER_ID = Buffer.from(',"method":');
/** Every number of this length is a safe integer. */
const MAX_ID_DIGITS = 15;
const ZERO = 0x30;
const NINE = 0x39;
const ERROR = Buffer.from(
  `,"error":${JSON.stringify(buildRpcErrorResponse(0, 'OVERLOADED', OVERLOADS.admission.data).error)}}`,
);

export function isPlainCall(frame: Buffer): boolean {
  if (!hasAt(frame, 0, BEFORE_ID)) return false;
  const end = findEndOfId(frame);
  const digits = end - BEFORE_ID.length;
  return (
    (digits === 1 || (digits > 1 && frame[BEFORE_ID.length] !== ZERO)) &&
    hasAt(frame, end, AFTER_ID)
  );
}

/**
 * Returns a server's WebSocket frames with the response OVERLOADED to each of these plain calls.
 */
export function encodeRefusals(calls: readonly Buffer[]): Buffer {
  const frames = Buffer.allocUnsafe(
    calls.length * (MAX_HEADER_BYTES + BEFORE_ID.length + MAX_ID_DIGITS + ERROR.length),
  );

  let end = 0;
  for (const call of calls) {
    const copiedBytes = findEndOfId(call);
    end = writeFrameHeader(frames, end, copiedBytes + ERROR.length);
    for (let at = 0; at < copiedBytes; at += 1) frames[end + at] = call[at] ?? 0;
    frames.set(ERROR, end + copiedBytes);
    end += copiedBytes + ERROR.length;
  }

  return frames.subarray(0, end);
}

function findEndOfId(frame: Buffer): number {
  let end = BEFORE_ID.length;
  while (end < BEFORE_ID.length + MAX_ID_DIGITS && isDigit(frame[end] ?? 0)) end += 1;
  return end;
}

const isDigit = (byte: number): boolean => byte >= ZERO && byte <= NINE;

/** For so few bytes, a loop is faster than Buffer's methods. */
function hasAt(frame: Buffer, offset: number, expected: Buffer): boolean {
  for (let at = 0; at < expected.length; at += 1) {
    if (frame[offset + at] !== expected[at]) return false;
  }
  return true;
}
