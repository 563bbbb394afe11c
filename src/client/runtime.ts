/**
 * What the client takes from its surroundings, apart from its connections. The simulator passes its
 * own.
 */
import type { HeapInfo } from 'node:v8';
import { type Clock, realClock } from '../base/clock.ts';
import { CallMemory, limitForHeap } from './call-memory.ts';
import { findOldGenerationBytes } from './old-generation.ts';

export interface Runtime {
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly callMemory: CallMemory;
  readonly warn: (
    message: string,
    options: { readonly code: string; readonly detail: string },
  ) => void;
}

/** Few programs make a burst, and loading node:v8 would slow the start of every command. */
const readHeap = (): HeapInfo => process.getBuiltinModule('node:v8').getHeapStatistics();

let oldGenerationBytes: number | undefined;

/** What lives in the young generation counts too, since it will move to the old one. */
function measureHeap(): number {
  const heap = readHeap();
  oldGenerationBytes ??= findOldGenerationBytes(
    heap.heap_size_limit,
    [process.env['NODE_OPTIONS'], ...process.execArgv].join(' '),
    process.getBuiltinModule('node:worker_threads').resourceLimits.maxOldGenerationSizeMb,
  );
  return heap.used_heap_size / oldGenerationBytes;
}

export const REAL_RUNTIME: Runtime = {
  clock: realClock,
  random: () => Math.random(),
  callMemory: new CallMemory(() => limitForHeap(readHeap().heap_size_limit), measureHeap),
  warn: (message, options) => process.emitWarning(message, options),
};

/** Shortens a pause by up to half, so that clients which failed together do not retry together. */
export function jitter({ random }: Runtime, pauseMs: number): number {
  return pauseMs * (0.5 + random() / 2);
}
