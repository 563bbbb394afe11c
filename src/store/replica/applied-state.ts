/**
 * The state machine with all applied entries, and the committed entries that are not applied yet.
 */

import { assert } from '../../base/assert.ts';
import { asLogIndex, type LogIndex, type Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { LogEntry } from '../../protocol/raft/log-entry.ts';
import type { KvCommandReply } from '../kv/commands.ts';
import { KvMachine, UnreadableEntryError } from '../kv/machine.ts';
import { createEmptyParts } from '../kv/machine-parts.ts';
import type { StoredSnapshot } from '../raft/stored-state.ts';
import { Backlog } from './backlog.ts';
import type { WritesAfter } from './catch-up.ts';
import { CatchUp } from './catch-up.ts';
import { Checkpoints, type StateHashCheckpoint } from './checkpoints.ts';
import type { ReplicaOptions } from './options.ts';

/**
 * In one turn of its loop, the replica applies about this many writes, or changes this many keys
 * of a large revision.
 */
const APPLY_SLICE = 512;

type OnApplied = (entry: LogEntry, replies: readonly KvCommandReply[]) => void;

export interface StoreCounts {
  readonly revision: Revision;
  readonly keys: number;
  readonly leases: number;
}

/** An entry that the machine has begun, but that does not count as applied yet. */
interface UnfinishedEntry {
  readonly entry: LogEntry;
  readonly replies: readonly KvCommandReply[];
  readonly hashBefore: number;
  readonly countsBefore: StoreCounts;
}

export class ReplicaAppliedState {
  readonly #options: Pick<ReplicaOptions, 'clock' | 'historyLimits'>;
  readonly #slice: number;
  readonly #backlog = new Backlog();
  readonly #checkpoints = new Checkpoints();
  readonly progress: CatchUp;
  #machine: KvMachine;
  #index: LogIndex;
  #maxHistoryBytes = Number.POSITIVE_INFINITY;
  #unfinished: UnfinishedEntry | null = null;
  #unreadableIndex: LogIndex | null = null;

  constructor(
    options: Pick<
      ReplicaOptions,
      'applySlice' | 'clock' | 'historyLimits' | 'recovered' | 'sessionLimits'
    >,
    writesAfter: WritesAfter,
  ) {
    const { applySlice = APPLY_SLICE, clock, historyLimits, recovered, sessionLimits } = options;
    const { commitHint, snapshot } = recovered;

    // The recovered log and state (`recovered`) are not kept in the options: they would stay in
    // memory.
    this.#options = { clock, ...(historyLimits === undefined ? {} : { historyLimits }) };
    this.#slice = applySlice;

    this.#machine = this.#withHistory(
      snapshot?.machine ?? new KvMachine(createEmptyParts(sessionLimits)),
    );
    this.#index = snapshot?.snapshot.last.index ?? asLogIndex(0);
    this.progress = new CatchUp(commitHint, this.#index, writesAfter);
  }

  /**
   * The state machine of this replica, with all applied entries. Installing a snapshot replaces the
   * object.
   */
  get machine(): KvMachine {
    return this.#machine;
  }

  get index(): LogIndex {
    return this.#index;
  }

  /** The hash of the state at `index`. */
  readonly hash = (): number => this.#unfinished?.hashBefore ?? this.#machine.hash();

  /** The counts of the state at `index`. */
  get counts(): StoreCounts {
    const { revision, size, leases } = this.#machine;
    return this.#unfinished?.countsBefore ?? { revision, keys: size, leases: leases.size };
  }

  /** Whether the machine has begun the entry after `index`. */
  get hasUnfinishedEntry(): boolean {
    return this.#unfinished !== null;
  }

  /**
   * Hashes at the newest multiples of STATE_HASH_INTERVAL_ENTRIES and at the last applied index,
   * ascending.
   */
  checkpoints(): readonly StateHashCheckpoint[] {
    return this.#checkpoints.upTo(this.#index, this.hash());
  }

  /** The committed entry that the machine cannot read, and at which it has stopped for good. */
  get unreadableIndex(): LogIndex | null {
    return this.#unreadableIndex;
  }

  get hasBacklog(): boolean {
    return this.#backlog.length > 0 || this.hasUnfinishedEntry;
  }

  /**
   * Whether the replica takes more committed entries. They stay packed in the log until nearly all
   * earlier ones are applied.
   */
  get takesCommitted(): boolean {
    return this.#backlog.length < this.#slice && this.#backlog.units < LIMITS.logStepBytes;
  }

  addCommitted(entries: readonly LogEntry[]): void {
    if (this.#unreadableIndex === null) this.#backlog.push(entries);
  }

  /**
   * Applies entries up to the limit per turn. `onApplied` gets no replies for those that Raft
   * itself appended.
   */
  applySome(onApplied: OnApplied): void {
    // The turn that finishes a large revision begins no other, so that reads and snapshots get
    // their turn in between.
    if (this.#unfinished !== null) {
      this.#continue(this.#unfinished, onApplied);
    } else {
      this.#backlog.slice(this.#slice, this.#options.clock, (entry) =>
        this.#begin(entry, onApplied),
      );
    }
    this.progress.applied(this.#index);
  }

  /** Begins to apply an entry, and returns whether it is finished. */
  #begin(entry: LogEntry, onApplied: OnApplied): boolean {
    assert(entry.index === this.#index + 1, 'entries are applied one by one, in order', () => ({
      applied: this.#index,
      entry: entry.index,
    }));

    const hashBefore = this.#machine.hash();
    const countsBefore = this.counts;
    const replies = entry.kind === 'command' ? this.#beginCommands(entry) : [];
    if (replies === null) return false;

    if (this.#machine.hasUnfinishedRevision) {
      this.#unfinished = { entry, replies, hashBefore, countsBefore };
    } else {
      this.#finish(entry, replies, onApplied);
    }

    return this.#unfinished === null;
  }

  /** Returns null if the entry is unreadable. */
  #beginCommands({ index, data, time }: LogEntry): readonly KvCommandReply[] | null {
    try {
      return this.#machine.beginEntry(index, data, time, this.#slice);
    } catch (error) {
      if (!(error instanceof UnreadableEntryError)) throw error;
      this.#unreadableIndex = index;
      this.#backlog.clear();
      return null;
    }
  }

  #continue({ entry, replies }: UnfinishedEntry, onApplied: OnApplied): void {
    this.#machine.continueRevision(this.#slice);
    if (!this.#machine.hasUnfinishedRevision) this.#finish(entry, replies, onApplied);
  }

  #finish(entry: LogEntry, replies: readonly KvCommandReply[], onApplied: OnApplied): void {
    this.#unfinished = null;
    this.#index = entry.index;
    this.#checkpoints.applied(entry.index, this.hash);
    onApplied(entry, replies);
  }

  /**
   * Replaces this replica's whole state at once with a snapshot, so that no reader sees parts of
   * both.
   */
  install({ last }: StoredSnapshot, machine: KvMachine): void {
    assert(last.index > this.#index, 'a state never goes back in time', () => [this.#index, last]);

    this.#machine = this.#withHistory(machine);
    this.#index = last.index;
    this.#unfinished = null;
    this.#backlog.clear();
  }

  /** Limits the memory of the history, also in the states of later snapshots. */
  limitHistory(bytes: number): void {
    this.#maxHistoryBytes = bytes;
    this.#withHistory(this.#machine);
  }

  #withHistory(machine: KvMachine): KvMachine {
    machine.limitHistory(this.#options.historyLimits, this.#maxHistoryBytes);
    return machine;
  }
}
