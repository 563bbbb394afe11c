import { assert } from '../../../base/assert.ts';
import type { NodeId, Term } from '../../../base/brand.ts';
import { isNodeStateEmpty } from '../../../store/node/data/recovered-state.ts';
import type { RecoveredNodeState } from '../../../store/replica/ports.ts';
import { CrashableMemoryDisk } from '../../../store/storage/memory/memory-disk.ts';
import { DurabilityChecker } from './durability-checker.ts';
import { hasSyncedSnapshot } from './synced-files.ts';

/**
 * What a folder is to the member on whose machine it lies. Only the simulator knows this; the node
 * has to find out.
 *
 * - `own`: it holds all that the member has promised, or it is empty.
 * - `outdated`: it is an earlier state of the member's folder.
 * - `misplaced`: it belongs to another member.
 * - `forked`: it comes from a copy of the cluster that has run by itself.
 * - `other-life`: it belongs to a cluster that began anew on empty disks.
 * - `clone`: it is a copy on a second machine.
 */
export type FolderKind = 'own' | 'outdated' | 'misplaced' | 'forked' | 'other-life' | 'clone';

const DAMAGED_SNAPSHOT = /^\/data\/quarantine\/.*\.snap$/;

/**
 * A data folder, with the record of what it has acknowledged. Both stay together when the folder is
 * copied or moved.
 */
export class SimFolder {
  kind: FolderKind = 'own';
  /** Replaced whenever a process ends. */
  memory = new CrashableMemoryDisk();
  durability: DurabilityChecker;
  /** Whether a node was started on it with --new-cluster. */
  isOfFirstStart = false;
  /** The index of the first write that only a rehearsal has. */
  forkedAt = Number.POSITIVE_INFINITY;
  /** The number of flipped bits that no start has met yet. */
  flips = 0;
  /** Set from the moment at which the node begins to move the data aside, until it starts empty. */
  isBeingSetAside = false;
  readonly #member: NodeId;
  #damagedSnapshots = 0;

  constructor(member: NodeId) {
    this.#member = member;
    this.durability = new DurabilityChecker(member);
  }

  /**
   * Whether a node on this folder is outside the cluster's history. The monitors and the clients do
   * not see such a node.
   */
  get isStranger(): boolean {
    return this.kind === 'forked' || this.kind === 'other-life' || this.kind === 'clone';
  }

  /**
   * Whether an entry is durable. A received snapshot is durable before the log has restarted after
   * it.
   */
  holds(index: number, term: Term | null): boolean {
    return this.durability.holds(index, term) || hasSyncedSnapshot(this.memory, index);
  }

  /** All files at one instant, as in a snapshot of the volume. */
  copy(): SimFolder {
    const copy = new SimFolder(this.#member);
    copy.memory = this.memory.copy();
    copy.durability = this.durability.copy();
    copy.isOfFirstStart = this.isOfFirstStart;
    copy.flips = this.flips;
    copy.#damagedSnapshots = this.#damagedSnapshots;
    return copy;
  }

  /**
   * Checks what a start has found. `flipsAtStart` were in the files before it began to read them.
   */
  checkRecovered(recovered: RecoveredNodeState, flipsAtStart: number): void {
    assert(
      this.kind !== 'misplaced',
      'a node does not start with the folder of another member',
      () => this.#member,
    );

    const damaged = this.memory.paths().filter((path) => DAMAGED_SNAPSHOT.test(path));
    if (this.isBeingSetAside) {
      this.#startOver(recovered);
    } else {
      this.durability.checkRecovered(recovered, this.flips > 0);
      const isExplained = this.flips > 0 || damaged.length === this.#damagedSnapshots;
      assert(isExplained, 'only rot damages a snapshot', () => [this.#member, damaged]);
    }

    this.#damagedSnapshots = damaged.length;
    this.flips -= flipsAtStart;
  }

  /** After a crash in the middle of the move, any part of the data may be left. */
  #startOver(recovered: RecoveredNodeState): void {
    this.durability = new DurabilityChecker(this.#member);
    this.durability.adopt(recovered);
    if (!isNodeStateEmpty(recovered)) return;
    this.isBeingSetAside = false;
    this.isOfFirstStart = false;
    this.kind = 'own';
  }
}
