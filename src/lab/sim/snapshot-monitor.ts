import { assert } from '../../base/assert.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import { PEER_DISKS_FILE } from '../../store/node/data/disk-files.ts';
import type { Replica } from '../../store/replica/replica.ts';
import { DATA_DIR } from './machine/disk.ts';
import type { SimNode } from './machine/node.ts';

export const DUE_SNAPSHOT = 'a snapshot that is due is taken';

/**
 * A busy node waits for twice the usual number of entries, and a follower may wait for its leader's
 * snapshot to be due too.
 */
const LATEST_FACTOR = 3;
const GRACE_TURNS = 20;

interface Growth {
  /** The applied index at which the node has last worked on a snapshot, or had a reason not to. */
  readonly from: number;
  appliedIndex: number;
  /** The applied index when the snapshot became late. Turns count once that entry is durable. */
  dueIndex?: number;
  lateTurns: number;
}

export function isWorkingOnSnapshot({ disk }: SimNode): boolean {
  for (const { path } of disk.unfinished) if (path.includes('/snap')) return true;
  return false;
}

/** A snapshot that is written gets its name only once the lineage is stored. */
function isWaitingForLineage({ disk }: SimNode): boolean {
  for (const { path } of disk.unfinished) {
    if (path === DATA_DIR || path.includes(PEER_DISKS_FILE)) {
      return disk.files.exists(`${DATA_DIR}/snap/taking.tmp`);
    }
  }
  return false;
}

/**
 * Checks that no node keeps applying entries without beginning a snapshot that is due. It judges by
 * the operations on the disk, so an attempt that a fault has spoiled counts too.
 */
export class SnapshotMonitor {
  readonly #latestEntries: number;
  readonly #growths = new WeakMap<Replica, Growth>();

  constructor(snapshotEntries: number) {
    this.#latestEntries = LATEST_FACTOR * snapshotEntries;
  }

  afterTurn(node: SimNode, { leader, repairing }: RaftStatus): void {
    const { id, replica } = node;
    if (replica === null) return;

    const { appliedIndex } = replica;
    const growth = this.#growths.get(replica);
    const isWorking = isWorkingOnSnapshot(node) || isWaitingForLineage(node);
    // Without a leader or during a repair, the node may not be sure of the members that the
    // snapshot would record.
    if (
      growth === undefined ||
      leader === null ||
      repairing ||
      replica.halted !== null ||
      isWorking
    ) {
      this.#growths.set(replica, { from: appliedIndex, appliedIndex, lateTurns: 0 });
      return;
    }
    if (appliedIndex === growth.appliedIndex) return;

    growth.appliedIndex = appliedIndex;
    if (appliedIndex < growth.from + this.#latestEntries) return;

    growth.dueIndex ??= appliedIndex;
    if (replica.disk.durable.index >= growth.dueIndex) growth.lateTurns += 1;
    assert(growth.lateTurns <= GRACE_TURNS, DUE_SNAPSHOT, () => ({ id, ...growth }));
  }
}
