/**
 * The figures of a replica that a node's status reports. No decision of the replica depends on
 * them.
 */

import type { Millis } from '../../base/brand.ts';
import type { RaftCore } from '../raft/core.ts';
import type { ReplicaAppliedState, StoreCounts } from './applied-state.ts';
import type { StateHashCheckpoint } from './checkpoints.ts';
import type { ClientCalls } from './client-calls.ts';
import { CommitTimer } from './commit-timer.ts';
import { CommitWait } from './commit-wait.ts';
import type { Persister } from './persister.ts';
import type { ReplicaClock } from './ports.ts';
import type { Snapshotter } from './snapshotter.ts';

export interface GaugedParts {
  readonly clock: Pick<ReplicaClock, 'now'>;
  readonly state: ReplicaAppliedState;
  readonly calls: ClientCalls;
  readonly persister: Persister;
  readonly snapshotter: Snapshotter;
}

export class ReplicaGauges {
  readonly #parts: GaugedParts;
  readonly #commitWait = new CommitWait();
  readonly #commitTimer = new CommitTimer();

  constructor(parts: GaugedParts) {
    this.#parts = parts;
  }

  noteCommits(core: RaftCore, now: Millis): void {
    this.#commitWait.update(core, now);
    this.#commitTimer.update(core, now);
  }

  /** The median time from append to commit, rounded up; null unless it leads and has writes. */
  commitTimeMs(): number | null {
    const ms = this.#commitTimer.medianMs(this.#parts.clock.now());
    return ms === null ? null : Math.ceil(ms);
  }

  get appliedCounts(): StoreCounts {
    return this.#parts.state.counts;
  }

  /**
   * Hashes at the newest multiples of STATE_HASH_INTERVAL_ENTRIES and at the last applied index,
   * ascending.
   */
  checkpoints(): readonly StateHashCheckpoint[] {
    return this.#parts.state.checkpoints();
  }

  get isSnapshotOverdue(): boolean {
    const { snapshotter, state } = this.#parts;
    return state.progress.hasFinishedStart && snapshotter.isOverdue(state.index);
  }

  get isSnapshotOutrun(): boolean {
    return this.#parts.snapshotter.isOutrun;
  }

  queues(): { readonly proposals: number; readonly reads: number; readonly unsynced: number } {
    const { calls, persister } = this.#parts;
    return {
      proposals: calls.queue.proposals.length + calls.pending.proposals,
      reads: calls.queue.reads.length + calls.pending.reads,
      unsynced: persister.batches,
    };
  }

  /** How long the log has waited for the disk, and for a commit. */
  waits(): { readonly diskMs: number; readonly commitMs: number } {
    const { clock, persister } = this.#parts;
    const now = clock.now();
    return {
      diskMs: now - (persister.waitingSince ?? now),
      commitMs: now - (this.#commitWait.since ?? now),
    };
  }
}
