/**
 * The linearizability search. It looks for an order in which every operation takes effect at one
 * instant between its call and its return, and every response is true at that instant (Herlihy and
 * Wing 1990). It is Wing and Gong's depth-first search (1993) with Lowe's cache of configurations
 * (2017), over calls and returns in a doubly linked list.
 *
 * Three optimizations reduce the number of orders:
 * - A read that matches the current state is placed immediately and never reconsidered: it changes
 *   nothing, so any valid order with a later place for it stays valid.
 * - A value is not overwritten while another operation must still observe it and no write can
 *   restore it.
 * - An operation of unknown outcome, which has no return, is placed only right before an operation
 *   that could observe its effect.
 */

import type { KeyGroup } from './groups.ts';
import { latestEffectMicros, type RecordedOperation } from './history.ts';
import { createSequentialKvModel } from './kv-model.ts';
import { LinearizedOperationSet } from './linearized-operation-set.ts';
import { NO_TRANSITION, type SequentialKvModel } from './model.ts';
import { UnlinearizedOperations } from './unlinearized-operations.ts';
import { VisitedStates } from './visited-states.ts';

/**
 * Status of a linearizability search. `open`: it is not finished. `full`: it reached its memory
 * limit.
 */
export type LinearizationSearchStatus = 'open' | 'linearizable' | 'not-linearizable' | 'full';

/**
 * Longest valid order that the linearizability search found; `placed` has the operations' indexes
 * in the key group.
 */
export interface PartialLinearization {
  readonly placed: readonly number[];
  /**
   * Index of the operation that found no place in the order before its return; null for a complete
   * order.
   */
  readonly blocked: number | null;
  /**
   * Keys and values after the last operation of the longest valid order; a value of null means that
   * the key is absent.
   */
  readonly state: readonly (readonly [string, string | null])[];
}

const HEAD = 0;

export class LinearizationSearch {
  readonly #model: SequentialKvModel;
  readonly #operations: readonly RecordedOperation[];
  readonly #isOpenEnded: readonly boolean[];
  /**
   * Calls and returns by time, as a circular linked list of the operations that the search has not
   * placed. Node 0 is the head; node 1 + i is the call of operation i, and node 1 + count + i its
   * return.
   */
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly #placed: LinearizedOperationSet;
  readonly #remaining: UnlinearizedOperations;
  readonly #prunes: boolean;
  readonly #cache = new VisitedStates();
  /**
   * Operations in the order in which the search has placed them. For each branch of the search,
   * `#branchAt` is its start in this list and `#branchState` the state before it.
   */
  readonly #order: Int32Array;
  #length = 0;
  readonly #branchAt: Int32Array;
  readonly #branchState: Int32Array;
  #branches = 0;
  #state: number;
  #node = HEAD;
  #left: number;
  #best: {
    readonly placed: Int32Array;
    readonly known: number;
    readonly blocked: number | null;
    readonly state: number;
  };
  #visited = 0;
  #result: LinearizationSearchStatus = 'open';

  /**
   * Without `prunes` the search is slower, but it ends at a contradiction that is easier to
   * understand.
   */
  constructor(group: KeyGroup, options: { readonly prunes?: boolean } = {}) {
    const { operations } = group;
    const count = operations.length;
    this.#operations = operations;
    this.#model = createSequentialKvModel(group);
    this.#isOpenEnded = operations.map(
      (operation) => latestEffectMicros(operation) === Number.POSITIVE_INFINITY,
    );

    this.#placed = new LinearizedOperationSet(this.#isOpenEnded);
    this.#remaining = new UnlinearizedOperations(this.#model, count);
    this.#prunes = options.prunes !== false;
    this.#next = new Int32Array(2 * count + 1);
    this.#previous = new Int32Array(2 * count + 1);
    this.#order = new Int32Array(count);
    this.#branchAt = new Int32Array(count);
    this.#branchState = new Int32Array(count);
    this.#state = this.#model.initial;
    this.#left = this.#isOpenEnded.filter((isOpenEnded) => !isOpenEnded).length;
    this.#best = { placed: new Int32Array(0), known: -1, blocked: null, state: this.#state };
    this.#link();
    this.#sweep();
    this.#node = this.#after(HEAD);
  }

  get visited(): number {
    return this.#visited;
  }

  get words(): number {
    return this.#cache.words;
  }

  get result(): LinearizationSearchStatus {
    return this.#result;
  }

  /**
   * Continues the linearizability search until it has visited `configurations` more search states,
   * or has ended.
   */
  run(configurations: number): LinearizationSearchStatus {
    const max = this.#visited + configurations;
    while (this.#result === 'open' && this.#visited < max) {
      if (this.#left === 0) this.#result = 'linearizable';
      else if (this.#node <= this.#operations.length) this.#tryCall(this.#node - 1);
      else this.#backtrack(this.#node - 1 - this.#operations.length);
    }
    return this.#result;
  }

  best(): PartialLinearization {
    if (this.#left === 0 || this.#best.known < 0) {
      const placed = [...this.#order.subarray(0, this.#length)];
      return { placed, blocked: null, state: this.#model.describe(this.#state) };
    }
    const { placed, blocked, state } = this.#best;
    return { placed: [...placed], blocked, state: this.#model.describe(state) };
  }

  /**
   * Links calls and returns by time. At equal times calls come first, so that the operations count
   * as concurrent.
   */
  #link(): void {
    const operations = this.#operations;
    const ends = operations.map(latestEffectMicros);
    const returns = ends.flatMap((end, at) => (end === Number.POSITIVE_INFINITY ? [] : [at]));
    returns.sort((a, b) => (ends[a] ?? 0) - (ends[b] ?? 0));
    let last = HEAD;
    const append = (node: number): void => {
      this.#next[last] = node;
      this.#previous[node] = last;
      last = node;
    };

    let call = 0;
    for (const at of returns) {
      while (call < operations.length && (operations[call]?.call ?? 0) <= (ends[at] ?? 0)) {
        append(1 + call++);
      }
      append(1 + operations.length + at);
    }

    while (call < operations.length) append(1 + call++);
    append(HEAD);
  }

  #tryCall(operation: number): void {
    // The search has already placed all reads that match the current state, so a read that is left
    // does not match it.
    const next = this.#model.isRead(operation)
      ? NO_TRANSITION
      : this.#model.step(this.#state, operation);
    if (next === NO_TRANSITION || this.#isDeadEnd(operation, next)) {
      this.#node = this.#after(this.#node);
      return;
    }

    this.#branchAt[this.#branches] = this.#length;
    this.#branchState[this.#branches] = this.#state;
    this.#branches += 1;
    this.#state = next;
    this.#place(operation);
    this.#sweep();
    this.#visited += 1;
    if (this.#cache.isFull(this.#placed.size)) this.#result = 'full';
    else if (this.#cache.add(this.#placed, this.#state)) this.#node = this.#after(HEAD);
    else this.#undo();
  }

  /**
   * Whether it is useless to place `operation` next in the order: its outcome is unknown and no
   * other operation could observe its effect, or it overwrites a value that another operation must
   * still observe.
   */
  #isDeadEnd(operation: number, next: number): boolean {
    if (next === this.#state) return this.#isOpenEnded[operation] === true;
    if (!this.#prunes) return false;
    if (this.#isOpenEnded[operation] === true && !this.#isAwaited(operation)) return true;
    const overwritten = this.#model.valueIn(this.#state, operation);
    return overwritten !== null && this.#remaining.wouldStrandReader(overwritten, operation);
  }

  /**
   * Whether an operation that may come next could observe `operation`, which never returned. If
   * not, it can wait.
   */
  #isAwaited(operation: number): boolean {
    const count = this.#operations.length;
    for (let node = this.#after(HEAD); node !== HEAD && node <= count; node = this.#after(node)) {
      if (node - 1 !== operation && this.#model.mayNotice(node - 1, operation)) return true;
    }
    return false;
  }

  /**
   * Reverts the latest branch, since `blocked` returned before it was placed. Without a branch, the
   * search has failed.
   */
  #backtrack(blocked: number): void {
    const known = this.#operations.length - this.#left;
    if (known > this.#best.known) {
      this.#best = {
        placed: this.#order.slice(0, this.#length),
        known,
        blocked,
        state: this.#state,
      };
    }
    if (this.#branches === 0) this.#result = 'not-linearizable';
    else this.#undo();
  }

  /**
   * Reverts the latest branch of the search and continues with the call after the one that started
   * it.
   */
  #undo(): void {
    this.#branches -= 1;
    const from = this.#branchAt[this.#branches] ?? 0;
    this.#state = this.#branchState[this.#branches] ?? 0;
    while (this.#length > from) this.#unplace();
    this.#node = this.#after(1 + (this.#order[from] ?? 0));
  }

  /** Places all reads that may come next in the order and match the current state. */
  #sweep(): void {
    const count = this.#operations.length;
    for (
      let last = HEAD, node = this.#after(HEAD);
      node !== HEAD && node <= count;
      node = this.#after(last)
    ) {
      const operation = node - 1;
      if (
        this.#model.isRead(operation) &&
        this.#model.step(this.#state, operation) !== NO_TRANSITION
      ) {
        this.#place(operation);
      } else {
        last = node;
      }
    }
  }

  #place(operation: number): void {
    this.#order[this.#length] = operation;
    this.#length += 1;
    this.#placed.add(operation);
    this.#remaining.place(operation);
    this.#unlink(1 + operation);
    if (this.#isOpenEnded[operation] === true) return;
    this.#left -= 1;
    this.#unlink(1 + this.#operations.length + operation);
  }

  #unplace(): void {
    this.#length -= 1;
    const operation = this.#order[this.#length] ?? 0;
    this.#placed.remove(operation);
    this.#remaining.unplace(operation);
    if (this.#isOpenEnded[operation] !== true) {
      this.#left += 1;
      this.#relink(1 + this.#operations.length + operation);
    }
    this.#relink(1 + operation);
  }

  #after(node: number): number {
    return this.#next[node] ?? HEAD;
  }

  /** The node keeps its links to its neighbours, so removals can be reverted in reverse order. */
  #unlink(node: number): void {
    const next = this.#next[node] ?? HEAD;
    const previous = this.#previous[node] ?? HEAD;
    this.#next[previous] = next;
    this.#previous[next] = previous;
  }

  #relink(node: number): void {
    this.#next[this.#previous[node] ?? HEAD] = node;
    this.#previous[this.#next[node] ?? HEAD] = node;
  }
}
