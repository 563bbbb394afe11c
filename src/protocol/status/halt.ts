/**
 * Why a node has stopped taking part in its cluster although its process runs
 * (docs/decisions/0017-one-disk.md).
 */
import type { LogIndex, NodeId } from '../../base/brand.ts';

/** Programs of 0.15.0 reject the last cause, which occurs only from level 7 on. */
export const HALT_CAUSES = [
  'files-removed',
  'files-replaced',
  'older-disk',
  'second-copy',
  'log-conflict',
  'unreadable-entry',
] as const;
export const RECOVERY_HALTS = ['left-cluster', 'replaced-cluster'] as const;

export interface Halt {
  readonly cause: (typeof HALT_CAUSES)[number];
  /**
   * Refines `log-conflict`, if a restore or a recovery is the reason why this log cannot continue.
   */
  readonly recovery?: (typeof RECOVERY_HALTS)[number] | undefined;
  /** The file that was removed or replaced. */
  readonly file?: string | undefined;
  /** The member that refused this disk, or the leader whose log conflicts with it. */
  readonly peer?: NodeId | undefined;
  /** Where `peer` last saw the member's current disk, if that is not this node's address. */
  readonly address?: string | undefined;
  /**
   * The unreadable entry, or this node's commit index when it found the conflict. After a conflict,
   * it has applied the later entries too.
   */
  readonly index?: LogIndex | undefined;
}

/** Whether a peer is the source of this halt. The node then keeps dialling, and may be refilled. */
export const isVerdict = (cause: Halt['cause'] | undefined): boolean =>
  cause === 'older-disk' || cause === 'second-copy';

export const hasLostFiles = (halt: Halt | null): boolean =>
  halt?.cause === 'files-removed' || halt?.cause === 'files-replaced';

export function describeHalt(
  id: string,
  { cause, recovery, file, peer, address, index }: Halt,
): string {
  const backup = `raftkv-tui backup FILE --from ${id}`;
  const elsewhere = address === undefined ? '' : ` at ${address}`;
  switch (recovery ?? cause) {
    case 'files-removed':
    case 'files-replaced':
      return (
        `${id} does not serve: ${file} was ${cause === 'files-removed' ? 'removed' : 'replaced'} while it ran. ` +
        `Its data are still in memory. Save them with ${backup} before you restart it. raftkv-tui doctor shows how to continue.`
      );
    case 'older-disk':
      return (
        `${id} does not serve: ${peer} has seen a newer state of its disk${elsewhere}, so this one was restored or is an old copy. ` +
        `If it is a leftover, stop it and delete its folder. At the address of ${id}, it refills itself once the other members ` +
        'serve and hold all its data. If they cannot, raftkv-tui doctor shows the choices.'
      );
    case 'second-copy':
      return (
        `${id} does not serve: ${peer} refused this copy because another ${id} was running${elsewhere}. Stop this copy and delete ` +
        `its folder. If this is the one to keep, stop the other instead: this copy then continues, or refills itself.`
      );
    case 'left-cluster':
      return (
        `${id} does not serve: it has left its cluster for a restore or a recovery, and waits for the new one. Its data are intact. ` +
        'If that command was interrupted, repeat it, or continue with the present data: raftkv-tui recover --live'
      );
    case 'replaced-cluster':
      return (
        `${id} does not serve: its data are from before the restore or recovery in which ${peer} took part. They are intact, and ` +
        `${backup} saves them, given the admin token and this node's address. Restart ${id} with an empty data folder, or stop it if it was removed. ` +
        'If the new cluster has lost its majority, run raftkv-tui recover --live'
      );
    case 'unreadable-entry':
      return (
        `${id} does not serve: its release cannot read the command in log entry ${index}. Its data are intact up to that entry, and ` +
        `${backup} saves them. Install the newest release on ${id}, and restart it.`
      );
    case 'log-conflict':
      return (
        `${id} does not serve: the leader ${peer} lacks entries that ${id} has committed up to entry ${index}, so other disks have lost ` +
        `acknowledged writes, or this folder is from a copy of the cluster. Its data are intact. Save them with ${backup}. Then raftkv-tui refill ${id} shows what only ${id} has, ` +
        'and fills it again from the leader.'
      );
  }
}
