/** The state machine with all applied entries, and the committed entries that are not applied yet. */
import { assert } from '../../base/assert.ts';
import { asLogIndex, type LogIndex } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { KvCommandReply } from '../kv/commands.ts';
import { createEmptyParts, KvMachine } from '../kv/machine.ts';
import type { LogEntry, StoredSnapshot } from '../raft/stored-state.ts';
import { Backlog } from './backlog.ts';
import { CatchUp } from './catch-up.ts';
import { Checkpoints, type StateHashCheckpoint } from './checkpoints.ts';
import type { ReplicaOptions } from './options.ts';

/** Maximum number of committed entries that the replica applies in one turn of its loop, which takes about a millisecond. */
const ENTRIES_PER_TURN = 512;

export class ReplicaAppliedState {
  readonly #options: Pick<ReplicaOptions, 'clock' | 'historyLimits'>;
  readonly #entriesPerTurn: number;
  readonly #backlog = new Backlog();
  readonly #checkpoints = new Checkpoints();
  readonly progress: CatchUp;
  #machine: KvMachine;
  #index: LogIndex;

  constructor(options: Pick<ReplicaOptions, 'applySlice' | 'clock' | 'historyLimits' | 'recovered' | 'sessionLimits'>) {
    const { applySlice = ENTRIES_PER_TURN, clock, historyLimits, recovered, sessionLimits } = options;
    const { commitHint, snapshot } = recovered;
    // The recovered log and state (`recovered`) are not kept in the options: they would stay in memory.
    this.#options = { clock, ...(historyLimits === undefined ? {} : { historyLimits }) };
    this.#entriesPerTurn = applySlice;
    this.#machine = this.#withHistory(snapshot?.machine ?? new KvMachine(createEmptyParts(sessionLimits)));
    this.#index = snapshot?.snapshot.last.index ?? asLogIndex(0);
    this.progress = new CatchUp(commitHint, this.#index);
  }

  /** The state machine of this replica, with all applied entries. Installing a snapshot replaces the object. */
  get machine(): KvMachine {
    return this.#machine;
  }

  get index(): LogIndex {
    return this.#index;
  }

  readonly hash = (): number => this.#machine.hash();

  /** Hashes at the newest multiples of STATE_HASH_INTERVAL_ENTRIES and at the last applied index, ascending. */
  checkpoints(): readonly StateHashCheckpoint[] {
    return this.#checkpoints.upTo(this.#index, this.#machine.hash());
  }

  get hasBacklog(): boolean {
    return this.#backlog.length > 0;
  }

  /** Committed entries stay packed in the log until nearly all earlier ones are applied. */
  get takesCommitted(): boolean {
    return this.#backlog.length < this.#entriesPerTurn && this.#backlog.units < LIMITS.logStepBytes;
  }

  addCommitted(entries: readonly LogEntry[]): void {
    this.#backlog.push(entries);
  }

  /** Applies entries up to the limit per turn. `onApplied` gets no replies for those that Raft itself appended. */
  applySome(onApplied: (entry: LogEntry, replies: readonly KvCommandReply[]) => void): void {
    const apply = (entry: LogEntry): void => {
      assert(entry.index === this.#index + 1, 'entries are applied one by one, in order', () => ({
        applied: this.#index,
        entry: entry.index,
      }));
      this.#index = entry.index;
      const replies = entry.kind === 'command' ? this.#machine.applyEntry(entry.index, entry.data, entry.time) : [];
      this.#checkpoints.applied(entry.index, this.hash);
      onApplied(entry, replies);
    };
    this.#backlog.slice(this.#entriesPerTurn, this.#options.clock, apply);
    this.progress.applied(this.#index);
  }

  /** Replaces this replica's whole state at once with a snapshot, so that no reader sees parts of both. */
  install({ last }: StoredSnapshot, machine: KvMachine): void {
    assert(last.index > this.#index, 'a state never goes back in time', () => [this.#index, last]);
    this.#machine = this.#withHistory(machine);
    this.#index = last.index;
    this.#backlog.clear();
  }

  #withHistory(machine: KvMachine): KvMachine {
    machine.limitHistory(this.#options.historyLimits);
    return machine;
  }
}
