/**
 * Tries one order of a key group's operations before the linearizability search: that of the
 * reported revisions. Each step must satisfy the same rules as in the search, so a wrong revision
 * only costs time. Writes of unknown outcome have no revision. One pass puts each before its first
 * reader, and if that fails, a small search looks for their places.
 */
import type { KeyGroup } from './groups.ts';
import { latestEffectMicros, type RecordedOperation } from './history.ts';
import { createSequentialKvModel } from './kv-model.ts';
import { NO_TRANSITION, type SequentialKvModel } from './model.ts';
import { UnansweredWriteSearch } from './unanswered-write-search.ts';

/**
 * With more writes of unknown outcome, revision order is not tried: each write may have to be
 * compared with each.
 */
const MAX_UNANSWERED = 2_000;

/**
 * Whether the order of revisions explains all responses. False proves nothing, since another order
 * may.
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
  answered.sort(
    (a, b) =>
      revisionOf(a) - revisionOf(b) || Number(model.isRead(a)) - Number(model.isRead(b)) || a - b,
  );

  const order = new SuggestedOrder(group, model, unanswered);
  if (answered.every((at) => order.place(at) || operations[at]?.outcome === 'unknown')) return true;

  const hasReturned = (at: number): boolean =>
    latestEffectMicros(operations[at] as RecordedOperation) !== Number.POSITIVE_INFINITY;
  const open = [...operations.keys()].filter((at) => !hasReturned(at));
  const search = new UnansweredWriteSearch(operations, model);
  return open.length > 0 && search.explains(answered.filter(hasReturned), open);
}

class SuggestedOrder {
  readonly #operations: KeyGroup['operations'];
  readonly #model: SequentialKvModel;
  /** Writes of unknown outcome that are not yet in the tried order, by index in call order. */
  readonly #unanswered: Set<number>;
  #state: number;
  /**
   * Latest call time of all operations in the tried order. An operation that returned before it
   * cannot come next.
   */
  #latestCall = Number.NEGATIVE_INFINITY;

  constructor({ operations }: KeyGroup, model: SequentialKvModel, unanswered: readonly number[]) {
    this.#operations = operations;
    this.#model = model;
    this.#state = model.initial;
    this.#unanswered = new Set(unanswered);
  }

  /**
   * Appends an operation, after the writes of unknown outcome that it observed. False if its
   * response does not match.
   */
  place(at: number): boolean {
    if (this.#placeNext(at)) return true;
    const seen = this.#model.valuesSeen(at);
    for (const writer of this.#unanswered) {
      if (
        this.#isMissing(writer, at, seen) &&
        this.#unanswered.delete(writer) &&
        !this.place(writer)
      ) {
        return false;
      }
    }

    return this.#placeNext(at);
  }

  /**
   * Whether `viewer` may have observed a value of `writer` that the state lacks. Then `writer` must
   * be placed first.
   */
  #isMissing(writer: number, viewer: number, seen: readonly number[]): boolean {
    const missing = this.#model
      .valuesWritten(writer)
      .filter((value) => !this.#model.holds(this.#state, value));
    if (missing.length === 0) return false;
    if (seen.length > 0) return missing.some((value) => seen.includes(value));
    return this.#model.mayNotice(viewer, writer) && this.#next(viewer) === NO_TRANSITION;
  }

  /**
   * The next state, or NO_TRANSITION, also for a write of unknown outcome that changes nothing and
   * so explains nothing.
   */
  #next(at: number): number {
    const next = this.#model.step(this.#state, at);
    const isUnanswered =
      latestEffectMicros(this.#operations[at] as RecordedOperation) === Number.POSITIVE_INFINITY;
    return isUnanswered && next === this.#state ? NO_TRANSITION : next;
  }

  #placeNext(at: number): boolean {
    const operation = this.#operations[at];
    const next = this.#next(at);
    if (
      operation === undefined ||
      next === NO_TRANSITION ||
      latestEffectMicros(operation) < this.#latestCall
    ) {
      return false;
    }

    this.#state = next;
    this.#latestCall = Math.max(this.#latestCall, operation.call);
    return true;
  }
}
