/**
 * Tries one order of a key group's operations before the linearizability search: that of the reported revisions. Each step must
 * satisfy the same rules as in the search, so a wrong revision only costs time.
 */
import type { KeyGroup } from './groups.ts';
import { latestEffectMicros, type RecordedOperation } from './history.ts';
import { createSequentialKvModel } from './kv-model.ts';
import { NO_TRANSITION, type SequentialKvModel } from './model.ts';

/**
 * Maximum number of writes of unknown outcome in a key group. With more of them, its operations are not tried in revision order
 * before the linearizability search, since each write may have to be compared with each.
 */
const MAX_UNANSWERED = 2_000;

/**
 * Whether the operations of a key group, in the order of their revisions, explain all responses. False proves nothing: another
 * order may explain them, which the linearizability search finds.
 */
export function isLinearizableByRevision(group: KeyGroup): boolean {
  const { operations } = group;
  /** Indexes of the key group's operations whose response has a revision. */
  const answered: number[] = [];
  const unanswered: number[] = [];
  for (const [at, operation] of operations.entries()) {
    if (operation.revision !== null) answered.push(at);
    else if (latestEffectMicros(operation) === Number.POSITIVE_INFINITY) unanswered.push(at);
    else return false;
  }
  if (unanswered.length > MAX_UNANSWERED) return false;
  const model = createSequentialKvModel(group);
  const revisionOf = (at: number): number => operations[at]?.revision ?? 0;
  // In the tried order, reads at a revision come after the write that created it.
  answered.sort((a, b) => revisionOf(a) - revisionOf(b) || Number(model.isRead(a)) - Number(model.isRead(b)) || a - b);
  const order = new SuggestedOrder(group, model, unanswered);
  return answered.every((at) => order.place(at) || operations[at]?.outcome === 'unknown');
}

class SuggestedOrder {
  readonly #operations: KeyGroup['operations'];
  readonly #model: SequentialKvModel;
  /** Writes of unknown outcome that are not yet in the tried order, by index in call order. */
  readonly #unanswered: Set<number>;
  #state: number;
  /** Latest call time of all operations in the tried order. An operation that returned before it cannot come next. */
  #latestCall = Number.NEGATIVE_INFINITY;

  constructor({ operations }: KeyGroup, model: SequentialKvModel, unanswered: readonly number[]) {
    this.#operations = operations;
    this.#model = model;
    this.#state = model.initial;
    this.#unanswered = new Set(unanswered);
  }

  /**
   * Appends an operation to the tried order, preceded by the writes of unknown outcome that it observed. Returns false if its
   * response does not match.
   */
  place(at: number): boolean {
    if (this.#placeNext(at)) return true;
    const seen = this.#model.valuesSeen(at);
    for (const writer of this.#unanswered) {
      if (this.#isMissing(writer, at, seen) && this.#unanswered.delete(writer) && !this.place(writer)) return false;
    }
    return this.#placeNext(at);
  }

  /**
   * Whether operation `viewer` may have observed a value of `writer` that the current state does not contain. The write `writer`
   * must then be placed first.
   */
  #isMissing(writer: number, viewer: number, seen: readonly number[]): boolean {
    const missing = this.#model.valuesWritten(writer).filter((value) => !this.#model.holds(this.#state, value));
    if (missing.length === 0) return false;
    if (seen.length > 0) return missing.some((value) => seen.includes(value));
    return this.#model.mayNotice(viewer, writer) && this.#next(viewer) === NO_TRANSITION;
  }

  /**
   * Returns the state after the operation, or NO_TRANSITION. A write of unknown outcome that changes nothing explains no
   * response, so it is also impossible.
   */
  #next(at: number): number {
    const next = this.#model.step(this.#state, at);
    const isUnanswered = latestEffectMicros(this.#operations[at] as RecordedOperation) === Number.POSITIVE_INFINITY;
    return isUnanswered && next === this.#state ? NO_TRANSITION : next;
  }

  #placeNext(at: number): boolean {
    const operation = this.#operations[at];
    const next = this.#next(at);
    if (operation === undefined || next === NO_TRANSITION || latestEffectMicros(operation) < this.#latestCall) return false;
    this.#state = next;
    this.#latestCall = Math.max(this.#latestCall, operation.call);
    return true;
  }
}
