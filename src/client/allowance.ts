import { LIMITS } from '../base/limits.ts';
import { WINDOW } from '../store/wire/session-numbers.ts';
import type { Runtime } from './runtime.ts';

/** A lane accepts this many calls whatever their size. Programs rely on this number. */
export const ALLOWED_CALLS = LIMITS.proposalQueue + WINDOW;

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
 * if its lane has used up its allowance and the process has used up its memory for calls.
 */
export class Allowance {
  readonly #runtime: Runtime;
  readonly #calls: number;
  readonly #graceMs: number;
  #count = 0;
  #filledAt = Number.NEGATIVE_INFINITY;

  constructor(runtime: Runtime, kind: CallKind, calls: number = ALLOWED_CALLS) {
    this.#runtime = runtime;
    this.#calls = calls;
    this.#graceMs = GRACE_MS[kind];
  }

  admits(bytes: number): boolean {
    const { callMemory, clock } = this.#runtime;
    if (this.#count < this.#calls || callMemory.hasRoomFor(bytes)) return true;
    return clock.now() - this.#filledAt < this.#graceMs && !callMemory.isHeapNearlyFull();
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
