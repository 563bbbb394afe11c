/**
 * Checks a recorded history of client operations for linearizability in three ways: quick rules, a
 * search per group of keys, and a replay by revision. A history passes only if every search
 * finished; one that was given up does not pass.
 */
import { assert } from '../base/assert.ts';
import { checkRevisionConsistency, type RevisionConsistencyReport } from './by-revision.ts';
import { type KeyGroup, splitByKeys } from './groups.ts';
import type { ConsistencyViolation, RecordedOperation } from './history.ts';
import { LinearizationSearch, type PartialLinearization } from './linearization-search.ts';
import { describeOperation, formatModelState } from './operation-description.ts';
import { findObviousViolations } from './quick-checks.ts';
import { isLinearizableByRevision } from './suggested-order.ts';

export type LinearizabilityVerdict = 'linearizable' | 'not-linearizable' | 'gave-up';

/**
 * The number of states that all searches of one history may visit together, in some seconds.
 * Unfinished searches are then given up.
 */
export const MAX_SEARCH_STATES = 5_000_000;

/**
 * Counterexample to linearizability: a group of keys, and the longest valid order found for its
 * operations.
 */
export interface Counterexample {
  readonly group: KeyGroup;
  readonly order: PartialLinearization;
}

export interface LinearizabilityReport {
  readonly verdict: LinearizabilityVerdict;
  readonly violations: readonly ConsistencyViolation[];
  /**
   * Null if the history passes, the search was given up, or the violation is in revisions or in a
   * stale read.
   */
  readonly culprit: Counterexample | null;
  readonly groups: number;
  readonly givenUp: readonly (readonly string[])[];
  readonly states: number;
  readonly revisions: number;
}

interface Task {
  readonly group: KeyGroup;
  /**
   * Linearizability search of this key group; null before its first step, since a search uses much
   * memory.
   */
  search: LinearizationSearch | null;
}

/**
 * The number of states that a group may visit in the first round. Each later round allows four
 * times as many.
 */
const FIRST_ROUND_STATES = 20_000;
const ROUND_GROWTH = 4;
/**
 * The number of states that are visited before `advance` returns: about ten milliseconds of work.
 */
const SLICE_STATES = 20_000;
/**
 * Memory of all postponed searches together, in 4-byte words. A search that would exceed it is
 * given up.
 */
const MAX_WORDS = 134_217_728;
/** States visited only to draw a violation that is already proven. */
const TIMELINE_BUDGET = 200_000;

/**
 * Runs the check in slices, so that a caller can show progress or stop. Call `advance` until it
 * returns false, and then `report`.
 *
 * The first slice applies the quick rules. The key groups that remain are searched in rounds. Each
 * group may visit a limited number of states in a round, and is postponed to the next round if that
 * does not decide it. So one hard group cannot hide a violation in an easy one.
 */
export class LinearizabilityChecker {
  readonly #history: readonly RecordedOperation[];
  readonly #groups: readonly KeyGroup[];
  readonly #undecided: KeyGroup[] = [];
  #violations: ConsistencyViolation[] = [];
  #revisions: RevisionConsistencyReport | null = null;
  #thisRound: Task[] = [];
  #postponed: Task[] = [];
  #statesPerGroup = FIRST_ROUND_STATES;
  #statesLeftForGroup = FIRST_ROUND_STATES;
  #budget: number;
  #states = 0;
  #settled = 0;
  #culprit: Counterexample | null = null;
  #isDone = false;

  constructor(history: readonly RecordedOperation[], options: { readonly budget?: number } = {}) {
    this.#history = history;
    this.#budget = options.budget ?? MAX_SEARCH_STATES;
    this.#groups = splitByKeys(history);
  }

  /** `settled` counts the key groups whose check has ended. */
  get progress(): { readonly settled: number; readonly groups: number; readonly states: number } {
    return { settled: this.#settled, groups: this.#groups.length, states: this.#states };
  }

  /**
   * Continues the linearizability check for about ten milliseconds. Returns false once it is
   * complete.
   */
  advance(): boolean {
    if (this.#isDone) return false;
    if (this.#revisions === null) this.#begin();
    else this.#search();
    return !this.#isDone;
  }

  /**
   * Returns the result of the linearizability check. Call it only after `advance` has returned
   * false.
   */
  report(): LinearizabilityReport {
    assert(this.#isDone, 'a report comes after the check');
    const withoutViolation = this.#undecided.length > 0 ? 'gave-up' : 'linearizable';
    return {
      verdict: this.#violations.length > 0 ? 'not-linearizable' : withoutViolation,
      violations: this.#violations,
      culprit: this.#culprit,
      groups: this.#groups.length,
      givenUp: this.#undecided.map(({ keys }) => keys),
      states: this.#states,
      revisions: this.#revisions?.checked ?? 0,
    };
  }

  #begin(): void {
    this.#revisions = checkRevisionConsistency(this.#history);
    const quick = findObviousViolations(this.#history);
    this.#violations = [...quick, ...this.#revisions.violations];
    const [first] = quick;
    if (first !== undefined) {
      this.#findOrderForTimeline(first);
      return;
    }
    const open = this.#groups.filter((group) => !isLinearizableByRevision(group));
    this.#settled = this.#groups.length - open.length;
    this.#thisRound = open.map((group) => ({ group, search: null }));
  }

  /**
   * Called after a quick rule has proven a violation. It searches only for the longest valid order,
   * which the timeline shows.
   */
  #findOrderForTimeline(violation: ConsistencyViolation): void {
    // A stale read, which the caller permitted, may also violate a rule. It belongs to no key
    // group, so there is no order to draw for it.
    const [culprit] = violation.operations;
    const group = this.#groups.find(
      ({ operations }) => culprit !== undefined && operations.includes(culprit),
    );

    this.#isDone = true;
    if (group === undefined) return;

    const search = new LinearizationSearch(group);
    const found = search.run(Math.min(this.#budget, TIMELINE_BUDGET));
    this.#states += search.visited;
    assert(
      found !== 'linearizable',
      'the quick rules and the search disagree',
      () => violation.text,
    );

    this.#culprit = { group, order: longestOrder(group, search.best()) };
  }

  #search(): void {
    const [task] = this.#thisRound;
    if (task === undefined) {
      this.#nextRound();
      return;
    }

    task.search ??= new LinearizationSearch(task.group);
    const before = task.search.visited;
    const found = task.search.run(Math.min(SLICE_STATES, this.#statesLeftForGroup, this.#budget));
    const visited = task.search.visited - before;
    this.#states += visited;
    this.#budget -= visited;
    this.#statesLeftForGroup -= visited;
    if (found === 'not-linearizable') {
      this.#recordViolation(task.group, longestOrder(task.group, task.search.best()));
    } else if (found !== 'open') {
      this.#settle(task, found === 'full');
    } else if (this.#budget <= 0) {
      this.#giveUpAll();
    } else if (this.#statesLeftForGroup <= 0) {
      this.#postpone(task);
    }
  }

  #settle(task: Task, gaveUp: boolean): void {
    if (gaveUp) this.#undecided.push(task.group);
    this.#settled += 1;
    this.#thisRound.shift();
    this.#statesLeftForGroup = this.#statesPerGroup;
  }

  #postpone(task: Task): void {
    this.#thisRound.shift();
    this.#statesLeftForGroup = this.#statesPerGroup;
    this.#postponed.push(task);
    const words = this.#postponed.reduce((sum, { search }) => sum + (search?.words ?? 0), 0);
    if (words <= MAX_WORDS) return;
    this.#postponed.pop();
    this.#undecided.push(task.group);
    this.#settled += 1;
  }

  #nextRound(): void {
    this.#thisRound = this.#postponed;
    this.#postponed = [];
    this.#statesPerGroup *= ROUND_GROWTH;
    this.#statesLeftForGroup = this.#statesPerGroup;
    if (this.#thisRound.length === 0) this.#isDone = true;
  }

  #giveUpAll(): void {
    this.#undecided.push(...[...this.#thisRound, ...this.#postponed].map(({ group }) => group));
    this.#isDone = true;
  }

  #recordViolation(group: KeyGroup, order: PartialLinearization): void {
    this.#culprit = { group, order };
    this.#violations.unshift(orderViolation(group, order));
    this.#isDone = true;
  }
}

export function checkLinearizability(
  history: readonly RecordedOperation[],
  options: { readonly budget?: number } = {},
): LinearizabilityReport {
  const check = new LinearizabilityChecker(history, options);
  while (check.advance());
  return check.report();
}

/**
 * The normal search prunes dead ends and stops before the contradiction. A second one without
 * pruning reaches it.
 */
function longestOrder(group: KeyGroup, found: PartialLinearization): PartialLinearization {
  if (found.blocked === null) return found;
  const search = new LinearizationSearch(group, { prunes: false });
  search.run(TIMELINE_BUDGET);
  const other = search.best();
  return other.placed.length >= found.placed.length ? other : found;
}

function orderViolation(
  { keys, operations }: KeyGroup,
  { placed, blocked, state }: PartialLinearization,
): ConsistencyViolation {
  const culprit = blocked === null ? undefined : operations[blocked];
  const extent = `the longest order has ${placed.length} of ${operations.length} operations`;
  const contradiction =
    culprit === undefined
      ? ''
      : `; then ${formatModelState(state)}, and ${describeOperation(culprit)} must come next`;

  return {
    rule: 'no-order',
    keys,
    text: `${extent}${contradiction}`,
    operations: culprit === undefined ? [] : [culprit],
  };
}
