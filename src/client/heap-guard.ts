/** Notices when the reads and updates that only their allowance has admitted exhaust the heap. */
import { type HeapGauge, HeapGrowth } from './heap-growth.ts';

/** The unfinished calls of a process. */
export interface CallCounts {
  calls: number;
  readsAndUpdates: number;
  bytes: number;
}

/**
 * The client cannot tell a burst that will only just fit into the heap from one that will not, so
 * its user chooses between a refusal and a warning.
 */
export interface HeapPolicy {
  shouldRefuse(): boolean;
  warn(): void;
}

/** A busy program runs out of memory once about 80 % of its heap survives a full collection. */
const EXHAUSTED_HEAP_SHARE = 0.75;
/** If the reads and updates without room keep less than this, they are not what fills the heap. */
const NOTABLE_HEAP_SHARE = 0.03;

/** Each burst or overload has its own guard. */
export class HeapGuard {
  readonly #heap: HeapGauge;
  readonly #counts: Readonly<CallCounts>;
  readonly #growth: HeapGrowth;
  #readsAndUpdatesWithoutRoom = 0;

  constructor(heap: HeapGauge, counts: Readonly<CallCounts>) {
    this.#heap = heap;
    this.#counts = counts;
    this.#growth = new HeapGrowth(heap);
  }

  noteWaitingCall(isExtraReadOrUpdate: boolean): void {
    this.#growth.noteWaitingCall(this.#counts.bytes);
    if (isExtraReadOrUpdate) this.#readsAndUpdatesWithoutRoom += 1;
  }

  isHeapExhausted(): boolean {
    const { bytes, calls, readsAndUpdates } = this.#counts;
    const live = this.#heap.measureLive();
    const keptPerCall = this.#growth.measurePerCall(live, bytes, calls);
    const extraCalls = Math.min(this.#readsAndUpdatesWithoutRoom, readsAndUpdates);

    return live > EXHAUSTED_HEAP_SHARE && extraCalls * keptPerCall > NOTABLE_HEAP_SHARE;
  }
}
