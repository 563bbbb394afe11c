import { LIMITS } from '../../base/limits.ts';
import type { Runtime } from '../runtime.ts';
import { ALLOWED_CALLS } from './call-memory.ts';

export type CallKind = 'read' | 'write' | 'update';

/**
 * For how long a full lane admits further calls, unless the heap is nearly full. This is enough for
 * a burst, but stops a server under lasting overload. Writes get no such time, since they hold
 * values.
 */
const GRACE_MS: Readonly<Record<CallKind, number>> = {
  read: LIMITS.requestDeadlineMs,
  update: LIMITS.requestDeadlineMs,
  write: 0,
};

/**
 * The rule of admission, for the unfinished calls of one lane of one client. A call is refused only
 * if its lane has used up its allowance and the process has used up its memory for calls. If the
 * allowances together exhaust the heap, a program can choose that all its lanes share one.
 */
export class Allowance {
  readonly #runtime: Runtime;
  readonly #kind: CallKind;
  readonly #calls: number;
  #count = 0;
  #filledAt = Number.NEGATIVE_INFINITY;

  constructor(runtime: Runtime, kind: CallKind, calls: number = ALLOWED_CALLS) {
    this.#runtime = runtime;
    this.#kind = kind;
    this.#calls = calls;
  }

  /** The steps of locks and watches are urgent. `isAllowed` can extend the allowance. */
  admits(bytes: number, isUrgent = false, isAllowed?: () => boolean): boolean {
    const { callMemory, clock } = this.#runtime;
    if (!isUrgent) callMemory.checkHeap();
    if (callMemory.isShortOfHeap() && !isUrgent) return false;

    const hasRoom = callMemory.hasRoomFor(bytes);
    if (hasRoom || this.#count < this.#calls || isAllowed?.() === true) return true;
    return clock.now() - this.#filledAt < GRACE_MS[this.#kind] && !callMemory.isHeapNearlyFull();
  }

  take(bytes: number): void {
    this.#count += 1;
    if (this.#count === this.#calls) this.#filledAt = this.#runtime.clock.now();
    this.#runtime.callMemory.take(bytes);
  }

  free(bytes: number): void {
    this.#count -= 1;
    this.#runtime.callMemory.free(bytes);
  }
}
