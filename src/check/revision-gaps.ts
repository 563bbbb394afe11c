/**
 * Store revisions that no response in a history claims, and the writes of unknown outcome that may
 * have created them.
 */

import { bisect } from '../base/numbers.ts';
import type { RecordedOperation } from './history.ts';
import { type KeysOfLeases, possibleWrites } from './transactions.ts';

/**
 * Store revisions that no response in the history claims. Each can explain one write of unknown
 * outcome.
 */
export class UnclaimedRevisions {
  /**
   * Maps a claimed revision to the next one that may be unclaimed: a union-find forest with path
   * compression.
   */
  readonly #next = new Map<number, number>();

  constructor(taken: readonly number[]) {
    for (const revision of taken) this.take(revision);
  }

  take(revision: number): void {
    this.#next.set(revision, revision + 1);
  }

  /** Returns the lowest revision in (from, to] that no response claims; null if there is none. */
  firstIn(from: number, to: number): number | null {
    const free = this.#from(from + 1);
    return free <= to ? free : null;
  }

  #from(revision: number): number {
    let free = revision;
    for (let next = this.#next.get(free); next !== undefined; next = this.#next.get(free)) {
      free = next;
    }
    for (let at = revision; at !== free;) {
      const next = this.#next.get(at) ?? free;
      this.#next.set(at, free);
      at = next;
    }
    return free;
  }
}

/** Finds the highest store revision that any response had reported before a given time. */
export class HighestRevisionByTime {
  readonly #ends: Float64Array;
  readonly #highest: Float64Array;

  constructor(answers: readonly { readonly end: number; readonly revision: number }[]) {
    const sorted = [...answers].sort((a, b) => a.end - b.end);
    let highest = 0;
    this.#ends = Float64Array.from(sorted, ({ end }) => end);
    this.#highest = Float64Array.from(sorted, ({ revision }) => {
      highest = Math.max(highest, revision);
      return highest;
    });
  }

  before(time: number): number {
    const low = bisect(0, this.#ends.length, (at) => (this.#ends[at] ?? 0) < time);
    return low === 0 ? 0 : (this.#highest[low - 1] ?? 0);
  }
}

export interface UnknownOutcomeWrite {
  readonly value: string | null;
  readonly lease: string | null;
  /**
   * Whether the write belongs to a transaction or a revocation, which may change several keys at
   * one revision.
   */
  readonly isShared: boolean;
  readonly call: number;
  /**
   * Highest revision reported before the write was called. If the write was applied, its own
   * revision is higher.
   */
  readonly floor: number;
  used: boolean;
}

/**
 * Writes of unknown outcome that may have been applied at an unclaimed revision, by key. Writes of
 * transactions and revocations come first, since they use up no unclaimed revision. The others are
 * sorted by call time, since an earlier one fits wherever a later one does.
 */
export class UnknownOutcomeWritesByKey {
  readonly #byKey = new Map<string, UnknownOutcomeWrite[]>();

  constructor(
    operations: readonly RecordedOperation[],
    floor: HighestRevisionByTime,
    leases: KeysOfLeases,
  ) {
    for (const operation of operations) {
      const isShared = operation.op === 'txn' || operation.op === 'revoke';
      for (const { key, lease, value } of possibleWrites(operation, leases)) {
        const write = {
          value,
          lease,
          isShared,
          call: operation.call,
          floor: floor.before(operation.call),
          used: false,
        };
        const others = this.#byKey.get(key);
        if (others === undefined) this.#byKey.set(key, [write]);
        else others.push(write);
      }
    }

    for (const writes of this.#byKey.values()) {
      writes.sort((a, b) => Number(b.isShared) - Number(a.isShared) || a.call - b.call);
    }
  }

  of(key: string): readonly UnknownOutcomeWrite[] {
    return this.#byKey.get(key) ?? [];
  }
}
