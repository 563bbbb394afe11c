/** Counts the memory of unfinished calls. Nothing is measured, so a user can predict the limit. */
import { estimateJsonUnits } from '../../base/json-size.ts';

/** The unfinished calls of all clients of a process, which share its heap. */
export interface CallMemory {
  usedBytes: number;
  readonly limitBytes: () => number;
}

/** Roughly what an unfinished call and its caller take besides its keys and values. */
export const BYTES_PER_CALL = 4_096;
/** The most that Node gives to the young generation, in which no waiting call stays. */
export const MAX_YOUNG_BYTES = 96 * 2 ** 20;
/** Room for 10,000 small calls. A small heap has a young generation of only a few megabytes. */
export const MIN_SHARE_BYTES = 44 * 2 ** 20;

export function estimateCallBytes(params: unknown): number {
  return BYTES_PER_CALL + estimateJsonUnits(params);
}

/** V8 reports only the limit of both generations together. */
export function quarterOfHeap(heapLimitBytes: number): number {
  const share = Math.max(MIN_SHARE_BYTES, (heapLimitBytes - MAX_YOUNG_BYTES) / 4);
  return Math.min(heapLimitBytes / 4, share);
}

let heapLimitBytes: number | undefined;

export const PROCESS_CALL_MEMORY: CallMemory = {
  usedBytes: 0,
  limitBytes() {
    // Few programs get here, and loading node:v8 would slow the start of every command.
    heapLimitBytes ??= process.getBuiltinModule('node:v8').getHeapStatistics().heap_size_limit;
    return quarterOfHeap(heapLimitBytes);
  },
};
