/**
 * Looks for the places of the writes of unknown outcome in an order of the other operations. It
 * goes through that order once, and after each operation keeps only the few states that the fewest
 * such writes can reach. So it may miss a valid order, but does not try every subset of the writes.
 */
import { latestEffectMicros, type RecordedOperation } from './history.ts';
import { NO_TRANSITION, type SequentialKvModel } from './model.ts';

/** The states that are kept after an operation. */
const MAX_CANDIDATES = 32;
/** The writes that may be tried to explain one operation, and all of them. */
const MAX_TRIES_FOR_OPERATION = 1_000;
const MAX_TRIES = 2_000_000;

/** A state that the operations so far can have left. */
interface Candidate {
  readonly state: number;
  /** The writes of unknown outcome that lead to it. */
  readonly writes: readonly number[];
}

/** It names each operation by its index in `operations`. */
export class UnansweredWriteSearch {
  readonly #operations: readonly RecordedOperation[];
  readonly #model: SequentialKvModel;
  #tries = 0;

  constructor(operations: readonly RecordedOperation[], model: SequentialKvModel) {
    this.#operations = operations;
    this.#model = model;
  }

  /** Whether all responses are explained with some of the `unanswered` between the `ordered`. */
  explains(ordered: readonly number[], unanswered: readonly number[]): boolean {
    const latest = findLatestTimes(ordered.flatMap((at) => this.#operations[at] ?? []));

    let candidates: readonly Candidate[] = [{ state: this.#model.initial, writes: [] }];
    for (const [place, at] of ordered.entries()) {
      const isCalled = (operation: number): boolean =>
        (this.#operations[operation]?.call ?? 0) <= (latest[place] ?? 0);
      if (!isCalled(at)) return false;

      const writes = this.#findNoticedWrites(at, unanswered.filter(isCalled));
      candidates = this.#explain(candidates, at, writes);
      if (candidates.length === 0 || this.#tries > MAX_TRIES) return false;
    }

    return true;
  }

  /** The writes that `viewer` could observe, also through one another. The others can wait. */
  #findNoticedWrites(viewer: number, writes: readonly number[]): readonly number[] {
    const noticed = [viewer];
    const others = new Set(writes);
    for (const each of noticed) {
      this.#tries += others.size;
      for (const write of others) {
        if (this.#model.mayNotice(each, write) && others.delete(write)) noticed.push(write);
      }
    }
    return noticed.slice(1);
  }

  /** The states after `operation`, which some of `writes` may precede. Fewer writes come first. */
  #explain(
    candidates: readonly Candidate[],
    operation: number,
    writes: readonly number[],
  ): readonly Candidate[] {
    const explained = new Map<number, Candidate>();
    const visited = new Set<number>();
    const byWrites = Map.groupBy(candidates, (candidate) => candidate.writes.length);
    const lastTry = this.#tries + MAX_TRIES_FOR_OPERATION;

    for (let count = Math.min(...byWrites.keys()); byWrites.size > 0; count += 1) {
      for (const candidate of byWrites.get(count) ?? []) {
        if (visited.has(candidate.state)) continue;
        visited.add(candidate.state);

        const state = this.#model.step(candidate.state, operation);
        if (state !== NO_TRANSITION) explained.getOrInsert(state, { ...candidate, state });
        if (explained.size === MAX_CANDIDATES) return [...explained.values()];
        if (this.#tries < lastTry) {
          byWrites.getOrInsert(count + 1, []).push(...this.#addOneWrite(candidate, writes));
        }
      }
      byWrites.delete(count);
    }

    return [...explained.values()];
  }

  #addOneWrite(candidate: Candidate, writes: readonly number[]): readonly Candidate[] {
    this.#tries += writes.length;
    return writes.flatMap((write) => {
      if (candidate.writes.includes(write)) return [];
      const state = this.#model.step(candidate.state, write);
      return state === NO_TRANSITION ? [] : { state, writes: [...candidate.writes, write] };
    });
  }
}

/** The latest time at which each can take effect: neither it nor a later one has returned yet. */
function findLatestTimes(ordered: readonly RecordedOperation[]): readonly number[] {
  const latest = ordered.map(latestEffectMicros);
  for (let at = latest.length - 2; at >= 0; at -= 1) {
    latest[at] = Math.min(latest[at] ?? 0, latest[at + 1] ?? 0);
  }
  return latest;
}
