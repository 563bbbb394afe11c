/**
 * Checks the durability of a simulated node's log: records what the disk has acknowledged to all
 * processes of the node, and checks that the log recovered after a crash is a possible one.
 */

import { assert } from '../../../base/assert.ts';
import { asTerm, type Term } from '../../../base/brand.ts';
import type { LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type { DiskPosition } from '../../../store/net/peers/disk-messages.ts';
import type { RaftPersistBatch } from '../../../store/raft/effects.ts';
import type { HardState } from '../../../store/raft/stored-state.ts';
import type { RaftLogStore, RecoveredNodeState } from '../../../store/replica/ports.ts';

/** Stands for the unknown term of a log entry that only a snapshot contains. */
const UNKNOWN = asTerm(0);

/** A written entry, or with `isReset` the end of a snapshot after which the log restarted. */
type WrittenEntry = LogEntryId & { readonly isReset: boolean };
type Found = Pick<RecoveredNodeState, 'entries' | 'offset'>;

const NOTHING: HardState = { term: asTerm(0), votedFor: null, repairFrom: null };

export class DurabilityChecker {
  readonly #node: string;
  /**
   * Terms of the acknowledged entries, from index 1; UNKNOWN for entries that only a snapshot
   * contains.
   */
  #terms: Term[] = [];
  #hardState: HardState = NOTHING;
  #pending: RaftPersistBatch[] = [];
  /**
   * All written entries that were not lost. Replaced ones stay in the files, and damage can bring
   * them back.
   */
  #history: WrittenEntry[] = [];

  constructor(node: string) {
    this.#node = node;
  }

  /**
   * Wraps the log store of a simulated node to record its writes; `onStored` gets what the store
   * acknowledges.
   */
  watch(store: RaftLogStore, onStored?: (batch: RaftPersistBatch) => void): RaftLogStore {
    return {
      append: (batch, done) => {
        this.#pending.push(batch);
        if (batch.reset !== undefined) this.#history.push({ ...batch.reset.last, isReset: true });
        for (const { index, term: at } of batch.entries) {
          this.#history.push({ index, term: at, isReset: false });
        }

        store.append(batch, (error, lacksRoom) => {
          if (error === null) {
            this.#acknowledge(lacksRoom === true);
            onStored?.(lacksRoom === true ? { ...batch, entries: [] } : batch);
          }
          done(error, lacksRoom);
        });
      },
      get isFull() {
        return store.isFull;
      },
      get takesDeletes() {
        return store.takesDeletes === true;
      },
      compact: (upTo, done) => store.compact(upTo, done),
      syncTimes: () => store.syncTimes(),
      close: (done) => store.close(done),
    };
  }

  /**
   * Throws if an acknowledged batch is missing or was replaced. With `isCorrupted` (flipped bits),
   * damage is acceptable.
   */
  checkRecovered(recovered: RecoveredNodeState, isCorrupted: boolean): void {
    const { hardState } = recovered;
    // An earlier start of the simulated node may already have removed the damage, and ended before
    // the log was open. Its new term may equal one that never reached the disk: a node acknowledges
    // nothing in such a term.
    const isNewRepair =
      hardState.repairFrom === hardState.term && this.#hardState.term < hardState.term;
    const wasRepaired = isNewRepair && !this.#written().some((state) => isSame(state, hardState));
    if (recovered.damage === null && !wasRepaired) {
      this.#checkWhole(recovered);
    } else {
      assert(isCorrupted, 'only rot damages a log', () => ({
        node: this.#node,
        damage: recovered.damage,
      }));
      this.#checkRepairing(recovered);
    }

    this.#continueFrom(recovered);
  }

  /** The acknowledged term and vote. */
  get hardState(): HardState {
    return this.#hardState;
  }

  /**
   * Whether the disk has acknowledged an entry at this index. With `term` null, it may be of any
   * term.
   */
  holds(index: number, term: Term | null): boolean {
    const stored = this.#terms[index - 1];
    return (
      index === 0 ||
      (stored !== undefined && (term === null || stored === term || stored === UNKNOWN))
    );
  }

  /** Takes what a start has found without a check. */
  adopt(recovered: RecoveredNodeState): void {
    this.#history.push({ ...recovered.offset, isReset: true });
    for (const { index, term } of recovered.entries) {
      this.#history.push({ index, term, isReset: false });
    }
    this.#continueFrom(recovered);
  }

  copy(): DurabilityChecker {
    const copy = new DurabilityChecker(this.#node);
    copy.#terms = [...this.#terms];
    copy.#hardState = this.#hardState;
    copy.#pending = [...this.#pending];
    copy.#history = [...this.#history];
    return copy;
  }

  /** The highest term and the highest index that the disk may hold, acknowledged or not. */
  get reach(): DiskPosition {
    const ends = this.#pending.map(
      ({ entries, reset }) => entries.at(-1)?.index ?? reset?.last.index ?? 0,
    );
    return {
      term: Math.max(...this.#written().map(({ term }) => term)),
      index: Math.max(this.#terms.length, ...ends),
    };
  }

  #continueFrom({ entries, hardState, offset }: RecoveredNodeState): void {
    if (entries.length === 0 && offset.index > 0) this.#history.push({ ...offset, isReset: true });
    this.#terms = [...termsAfterSnapshot(offset), ...Array.from(entries, (entry) => entry.term)];
    this.#hardState = hardState;
    this.#pending = [];
  }

  /**
   * What remains of a damaged log must be an earlier state of it, and the node has no vote in its
   * current term.
   */
  #checkRepairing(recovered: RecoveredNodeState): void {
    const { term: now, votedFor, repairFrom } = recovered.hardState;
    const known = Math.max(this.#hardState.term, ...this.#terms);
    const isNewTerm = now > known && votedFor === null && repairFrom === now;

    // A simulated disk that was never used has lost nothing, so the node begins no repair of its
    // log.
    const isUnused = known === 0 && now === 0 && repairFrom === null;
    assert(isNewTerm || isUnused, 'a repair begins in a new term', () => ({
      node: this.#node,
      known,
      now,
      votedFor,
      repairFrom,
    }));

    const given = lastMatchingWrite(this.#history, recovered);
    assert(given !== null, 'what remains of a damaged log is an earlier state of that log', () => ({
      node: this.#node,
      recovered: endOf(recovered),
    }));

    this.#history.length = given;
  }

  /**
   * A snapshot from the leader may be on the disk although the log was not yet restarted after it.
   */
  #checkWhole(recovered: RecoveredNodeState): void {
    const { hardState, snapshot } = recovered;
    const last = snapshot?.snapshot.last ?? null;
    const fits = (log: readonly Term[]): boolean =>
      isEqual(
        recovered,
        last === null || (log[last.index - 1] ?? -1) === last.term ? log : termsAfterSnapshot(last),
      ) || isEqual(recovered, log);

    let expected: readonly Term[] = this.#terms;
    let found = fits(expected);
    for (const batch of this.#pending) {
      if (found) break;
      expected = appended(expected, batch);
      found = fits(expected);
    }

    assert(found, 'what the disk acknowledged is there after a restart', () => ({
      node: this.#node,
      acknowledged: this.#terms.length,
      pending: this.#pending.length,
      recovered: endOf(recovered),
    }));

    const states = this.#written();
    const known = states.some((state) => isSame(state, hardState));
    assert(known, 'term and vote are there after a restart', () => ({
      node: this.#node,
      hardState,
      states,
    }));
  }

  get hasEntries(): boolean {
    return this.#terms.length > 0;
  }

  /** Whether the disk gives its node a vote. */
  get isWhole(): boolean {
    return this.hasEntries && this.#hardState.repairFrom === null;
  }

  /**
   * Terms and votes that the simulated disk may contain after a crash: the acknowledged ones and
   * those being written.
   */
  #written(): readonly HardState[] {
    return [this.#hardState, ...this.#pending.flatMap((batch) => batch.hardState ?? [])];
  }

  #acknowledge(lacksRoom: boolean): void {
    const batch = this.#pending.shift();
    if (batch === undefined) return;
    this.#hardState = batch.hardState ?? this.#hardState;
    if (batch.reset !== undefined) this.#terms = termsAfterSnapshot(batch.reset.last);
    const first = batch.entries[0];
    if (first === undefined || lacksRoom) return;
    this.#terms.length = Math.min(this.#terms.length, first.index - 1);
    for (const entry of batch.entries) this.#terms.push(entry.term);
  }
}

/**
 * Terms of a log that begins after a snapshot: only the term of the snapshot's last entry is known.
 */
function termsAfterSnapshot({ index, term: last }: LogEntryId): Term[] {
  return index === 0 ? [] : [...Array.from({ length: index - 1 }, () => UNKNOWN), last];
}

const endOf = ({ entries, offset }: Found): number => offset.index + entries.length;

function appended(before: readonly Term[], { entries, reset }: RaftPersistBatch): readonly Term[] {
  const terms = reset === undefined ? before : termsAfterSnapshot(reset.last);
  const first = entries[0];
  return first === undefined
    ? terms
    : [...terms.slice(0, first.index - 1), ...entries.map((entry) => entry.term)];
}

/**
 * Whether the log that a simulated node recovered is equal to `log`, where the terms of both are
 * known.
 */
function isEqual({ entries, offset }: Found, log: readonly Term[]): boolean {
  if (log.length !== offset.index + entries.length) return false;
  return [offset, ...entries].every(
    ({ index, term: at }) => index === 0 || log[index - 1] === at || log[index - 1] === UNKNOWN,
  );
}

/**
 * Number of log writes after which the simulated node's log was last equal to the recovered one;
 * null: never.
 */
function lastMatchingWrite(history: readonly WrittenEntry[], found: Found): number | null {
  let log: Term[] = [];
  // A recovered log without entries is only a snapshot. Its entries may never have been in this
  // node's log.
  let last = found.entries.length === 0 ? 0 : null;
  for (const [at, given] of history.entries()) {
    if (given.isReset) {
      log = termsAfterSnapshot(given);
    } else {
      log.length = Math.min(log.length, given.index - 1);
      log.push(given.term);
    }
    if (isEqual(found, log)) last = at + 1;
  }

  return last;
}

function isSame(a: HardState, b: HardState): boolean {
  return (
    a.term === b.term &&
    a.votedFor === b.votedFor &&
    a.repairFrom === b.repairFrom &&
    a.boundMs === b.boundMs
  );
}
