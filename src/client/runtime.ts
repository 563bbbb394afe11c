/**
 * What the client takes from its surroundings, apart from its connections. The simulator passes its
 * own.
 */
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
const readHeapLimit = (): number =>
  process.getBuiltinModule('node:v8').getHeapStatistics().heap_size_limit;

export const REAL_RUNTIME: Runtime = {
  clock: realClock,
  random: () => Math.random(),
  callMemory: new CallMemory(
    () => limitForHeap(readHeapLimit()),
    () =>
      findOldGenerationBytes(
        readHeapLimit(),
        [process.env['NODE_OPTIONS'], ...process.execArgv].join(' '),
      ),
  ),
  warn: (message, options) => process.emitWarning(message, options),
};

/** Shortens a pause by up to half, so that clients which failed together do not retry together. */
export function jitter({ random }: Runtime, pauseMs: number): number {
  return pauseMs * (0.5 + random() / 2);
}
