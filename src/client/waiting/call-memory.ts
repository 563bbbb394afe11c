/** Bounds the memory of unfinished calls, so that lasting overload cannot exhaust the heap. */
import { RpcError } from '../../base/errors.ts';
import { estimateJsonUnits } from '../../base/json-size.ts';
import { LIMITS } from '../../base/limits.ts';
import { WINDOW } from '../../store/wire/session-numbers.ts';

/** Each result is a share of the heap. */
export interface HeapGauge {
  measureUsed(): number;
  /** Leaves out garbage. The result rises only at a full collection. */
  measureLive(): number;
}

/**
 * The client cannot tell a burst that will only just fit into the heap from one that will not, so
 * its user chooses between a refusal and a warning.
 */
export interface HeapPolicy {
  shouldRefuse(): boolean;
  warn(): void;
}

/** A lane accepts this many calls whatever their size. Programs rely on this number. */
export const ALLOWED_CALLS = LIMITS.proposalQueue + WINDOW;
export const MAX_CALL_MEMORY_BYTES = 512 * 2 ** 20;
/** Roughly what an unfinished call takes besides its keys and values. */
export const BYTES_PER_CALL = 4_096;
/** A busy program runs out of memory well before its heap is full, since garbage needs room too. */
const FULL_HEAP_SHARE = 0.6;
/** A busy program runs out of memory once about 80 % of its heap survives a full collection. */
const EXHAUSTED_HEAP_SHARE = 0.75;
/** The default size of the young generation in Node 24. It is smaller in Node 22. */
const MAX_YOUNG_BYTES = 192 * 2 ** 20;
/** Room for 10,000 small calls. */
const MIN_SHARE_BYTES = 44 * 2 ** 20;

const BOUNDLESS_HEAP: HeapGauge = { measureUsed: () => 0, measureLive: () => 0 };
const SILENT_POLICY: HeapPolicy = { shouldRefuse: () => false, warn: () => {} };

export function estimateCallBytes(params: unknown): number {
  return BYTES_PER_CALL + estimateJsonUnits(params);
}

/**
 * Counts the calls of all clients of a process, since they share its heap. Calls that run count
 * too, but only a call that would have to wait is refused.
 */
export class CallMemory {
  readonly #findLimit: () => number;
  readonly #heap: HeapGauge;
  readonly #policy: HeapPolicy;
  #limitBytes: number | undefined;
  #wasHeapExhausted = false;
  #hasWarned = false;
  #calls = 0;
  #usedBytes = 0;

  /** `findLimit` is called once, when the first call has to wait. */
  constructor(
    findLimit: () => number = () => MAX_CALL_MEMORY_BYTES,
    heap: HeapGauge = BOUNDLESS_HEAP,
    policy: HeapPolicy = SILENT_POLICY,
  ) {
    this.#findLimit = findLimit;
    this.#heap = heap;
    this.#policy = policy;
  }

  /** This is measured, since the client cannot know what a program keeps for each waiting call. */
  isHeapNearlyFull(): boolean {
    return this.#heap.measureUsed() > FULL_HEAP_SHARE;
  }

  /** Call it when a call has to wait. */
  checkHeap(): void {
    if (this.#calls < WINDOW) return;

    // The gauge learns of collections only after its first use, so it is used before it is needed.
    const isExhausted = this.#heap.measureLive() > EXHAUSTED_HEAP_SHARE;
    if (!isExhausted || this.#calls < ALLOWED_CALLS) return;

    if (this.#policy.shouldRefuse()) {
      this.#wasHeapExhausted = true;
    } else if (!this.#hasWarned) {
      this.#hasWarned = true;
      this.#policy.warn();
    }
  }

  /**
   * Whether all lanes have to share one allowance, which they have used up. An overloaded program
   * that kept returning to the limit of its heap would run out sooner or later, so it is held well
   * below that until few calls are left.
   */
  isShortOfHeap(): boolean {
    return this.#wasHeapExhausted && this.#calls >= ALLOWED_CALLS && this.isHeapNearlyFull();
  }

  hasRoomFor(bytes: number): boolean {
    this.#limitBytes ??= this.#findLimit();
    return this.#usedBytes + bytes <= this.#limitBytes;
  }

  take(bytes: number): void {
    this.#calls += 1;
    this.#usedBytes += bytes;
  }

  free(bytes: number): void {
    this.#calls -= 1;
    this.#usedBytes -= bytes;
    if (this.#calls < WINDOW) this.#wasHeapExhausted = false;
  }

  /** The error for a call that has just been refused. */
  explainRefusal(): RpcError {
    const detail = this.isShortOfHeap()
      ? 'The heap of this program is nearly full and thousands of its calls are unfinished, so RAFTKV_HEAP_GUARD kept this call from being sent. Make fewer calls at once, shorten their deadlineMs so that fewer wait, or give the program a larger heap.'
      : 'The unfinished calls of this program have reached their limit on memory, so this call was not sent. Await some calls before you make more.';
    return new RpcError('OVERLOADED', { detail });
  }
}

/**
 * A quarter of the heap in which calls can stay, since the program keeps something for each call
 * too. V8's limit also includes the young generation, which is most of a small heap.
 */
export function limitForHeap(heapLimitBytes: number): number {
  const share = Math.max(MIN_SHARE_BYTES, (heapLimitBytes - MAX_YOUNG_BYTES) / 4);
  return Math.min(MAX_CALL_MEMORY_BYTES, heapLimitBytes / 4, share);
}
