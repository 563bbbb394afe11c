/**
 * What the client takes from its surroundings, apart from its connections. The simulator passes its
 * own.
 */
import { type Clock, realClock } from '../base/clock.ts';
import { CallMemory, limitForHeap } from './call-memory.ts';
import { measureHeap, measureLiveHeap, readHeap, shareOf } from './heap-use.ts';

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

/** The client cannot tell a burst that will only just fit from one that will not, but its user can. */
const isHeapGuardOff = (): boolean =>
  /^(off|0|false|no)$/i.test(process.env['RAFTKV_HEAP_GUARD'] ?? '');

export const REAL_RUNTIME: Runtime = {
  clock: realClock,
  random: () => Math.random(),
  callMemory: new CallMemory(() => limitForHeap(readHeap().heap_size_limit), {
    measureUsed: measureHeap,
    measureLive: () => (isHeapGuardOff() ? 0 : measureLiveHeap()),
    shareOf,
  }),
  warn: (message, options) => process.emitWarning(message, options),
};

/** Shortens a pause by up to half, so that clients which failed together do not retry together. */
export function jitter({ random }: Runtime, pauseMs: number): number {
  return pauseMs * (0.5 + random() / 2);
}
