/** Measures which share of the heap is in use. */
import type { HeapInfo } from 'node:v8';
import { findOldGenerationBytes } from './old-generation.ts';

/** Few programs make a burst, and loading node:v8 would slow the start of every command. */
export const readHeap = (): HeapInfo => process.getBuiltinModule('node:v8').getHeapStatistics();

let oldGenerationBytes: number | undefined;
let survivingShare: number | undefined;

/** What lives in the young generation counts too, since it will move to the old one. */
export function measureHeap(): number {
  return shareOf(readHeap().used_heap_size);
}

/**
 * Leaves out garbage, by measuring after each full collection. Those are frequent near the limit.
 * The first call begins to observe them, and the result is 0 until one has happened.
 */
export function measureLiveHeap(): number {
  if (survivingShare === undefined) {
    survivingShare = 0;
    afterEachFullCollection(noteSurvivors);
  }

  // A collection during a burst is reported only after it.
  return Math.min(survivingShare, measureHeap());
}

/** The young generation holds only what has been made since the collection, much of it garbage. */
function noteSurvivors(): void {
  const spaces = process.getBuiltinModule('node:v8').getHeapSpaceStatistics();
  const old = spaces.filter((space) => !space.space_name.startsWith('new_'));
  survivingShare = shareOf(old.reduce((sum, space) => sum + space.space_used_size, 0));
}

function afterEachFullCollection(callback: () => void): void {
  const { constants, PerformanceObserver } = process.getBuiltinModule('node:perf_hooks');
  const isFull = (entry: object): boolean =>
    (entry as { detail: { kind: number } }).detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR;

  new PerformanceObserver((list) => {
    if (list.getEntries().some(isFull)) callback();
  }).observe({ type: 'gc' });
}

function shareOf(bytes: number): number {
  oldGenerationBytes ??= findOldGenerationBytes(
    readHeap().heap_size_limit,
    [process.env['NODE_OPTIONS'], ...process.execArgv].join(' '),
    process.getBuiltinModule('node:worker_threads').resourceLimits.maxOldGenerationSizeMb,
  );
  return bytes / oldGenerationBytes;
}
