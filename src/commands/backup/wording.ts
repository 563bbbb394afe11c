/** The lines that `recover` and `restore` print both with and without --live. */
import { formatByteSize } from '../../base/text/byte-size.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import type { RecoveryResult } from '../../hosting/recovery/recover-cluster.ts';
import { listMemberIds } from '../../protocol/raft/quorum.ts';
import type { SurvivingNodeData } from '../../store/offline/recovery/folder-facts.ts';
import type { SavedMemory } from '../../store/offline/recovery/memory-schema.ts';
import {
  type DiskFacts,
  idsOf,
  losesNothing,
  type PassedOverDisk,
  type RecoveryPlan,
} from '../../store/offline/recovery/plan.ts';
import {
  type FolderPlan,
  listUnreadable,
  type MemoryPlan,
} from '../../store/offline/recovery/survivors.ts';
import type { BackupDescription } from '../../store/storage/snapshots/backup-format.ts';

export function describeDisk({
  id,
  last,
  state,
  problem,
  unreadable,
}: Omit<SurvivingNodeData, 'state'> & { readonly state: string }): string {
  const has =
    last === null || last.index === 0 || state === 'empty'
      ? ''
      : `, has everything up to entry ${last.index} of term ${last.term}`;
  return `${id}  ${unreadable === true ? 'unreadable' : state}${has}${problem === null ? '' : `: ${problem}`}`;
}

const WHY_PASSED_OVER: Readonly<Record<PassedOverDisk['reason'], string>> = {
  diverged: "its data have diverged from the majority's",
  'other-store': 'it holds another store',
  superseded: 'its last entries were never committed, or are from an older term',
};

type AnyPlan = RecoveryPlan &
  Partial<Pick<MemoryPlan, 'isJoined' | 'leftBehind' | 'memory' | 'nodes'>>;

/** Says which disk a recovery continues from, and what is lost. */
export function describeChoice(plan: AnyPlan): readonly string[] {
  const { best, isJoined, longer } = plan;
  if (best === null) return [];
  if (plan.memory !== undefined) return describeMemory(plan.memory.copy);

  const { disk, id, last, lastTime } = best;
  const written = lastTime === null ? '' : `, written at ${new Date(lastTime).toISOString()}`;
  const rank = longer.length === 0 ? 'has the most data' : 'has the best log';
  const choice =
    isJoined === true ? `The log of ${id} can be rebuilt from the intact records` : `${id} ${rank}`;
  const warning = `WARNING: the data of ${id} have diverged from the majority's, so some values may be wrong. No other disk can be used. If you have a backup, consider restoring it instead.`;
  return [
    `${choice}: up to entry ${last.index} of term ${last.term}${written}.`,
    ...longer.map(
      (other) =>
        `${other.id} has a longer log, up to entry ${other.lastIndex}. It is not used, because ${WHY_PASSED_OVER[other.reason]}.`,
    ),
    ...(disk === 'diverged' ? [warning] : []),
    describeLoss(plan, best),
  ];
}

function describeMemory(copy: SavedMemory): readonly string[] {
  const { applied, file, hasRunSince, keys, node, savedAt } = copy;
  return [
    `The memory of ${node} has more than any disk: ${formatCountWithNoun(keys, 'key')}, up to entry ${applied.index} of term ${applied.term}.`,
    `It was saved at ${new Date(savedAt).toISOString()} in ${file}`,
    hasRunSince === true
      ? 'Nodes have run since then. No later write was found, but if they have acknowledged any, those are lost.'
      : 'If there were later entries, they are lost.',
    DROPPED_BY_BACKUP,
  ];
}

export const DROPPED_BY_BACKUP =
  "The keys keep their values, versions and leases. Leases without keys are dropped, and so are the ids of leases on etcd's API.";

/** A joined log never counts as complete, since the end of each damaged log may be gone. */
function describeLoss(plan: AnyPlan, { configuration }: DiskFacts): string {
  const { intact, isJoined = false, leftBehind = 0, nodes = [] } = plan;
  if (isJoined) {
    return leftBehind === 0
      ? 'No intact later entry was found. If there were later ones, they are lost.'
      : 'Any later entries are lost.';
  }
  if (losesNothing(plan)) return 'No acknowledged write is lost.';
  const lost = listMemberIds(configuration).filter((member) => !idsOf(intact).includes(member));
  const fate = listUnreadable(nodes).length === 0 ? 'lost' : 'left out';
  if (intact.length === 0) return `If there were later entries, they are ${fate}.`;
  return `Later entries that only ${joinWithConjunction(lost)} had are ${fate}. Their number is unknown. If you have a newer backup, restore it instead.`;
}

export function warnOfUnreadable({ nodes }: FolderPlan): readonly string[] {
  const ids = listUnreadable(nodes);
  if (ids.length === 0) return [];
  return [
    `WARNING: the data of ${joinWithConjunction(ids)} cannot be read, but may be intact and newer. They are kept with the old data. To use them, fix that error before you recover.`,
  ];
}

const LOCK_WARNING = [
  'A lock can get two holders: the new cluster may lack the claim of a running holder, and may never tell that holder.',
  'Fencing tokens still rise. Stop the programs that hold locks or lead elections first.',
];

/** Says what running programs will meet. */
export function describeEffect(plan: RecoveryPlan): readonly string[] {
  const { best } = plan;
  // A lost disk may have had leases.
  const isKnown =
    best !== null && losesNothing(plan) && (best.leader !== null || !best.hasUnappliedWrites);
  return [
    "Running programs must open a new client. Those on etcd's API continue, but their watches end as compacted.",
    ...(isKnown && best.leases === 0 ? [] : LOCK_WARNING),
  ];
}

export const describeRecovered = ({
  from,
  keys,
  revision,
}: Pick<RecoveryResult, 'from' | 'keys' | 'revision'>): string =>
  `recovered ${formatCountWithNoun(keys, 'key')} from ${from}; the revision is ${revision}`;

export function describeRestored(
  backup: BackupDescription,
  revision: number,
  cluster: string,
): readonly string[] {
  const what = `${formatCountWithNoun(backup.keys, 'key')} (backup taken at ${new Date(backup.time).toISOString()})`;
  return [
    `restored ${what} to ${cluster}, hash ${backup.keysHash}`,
    `  revision:  ${revision} (was ${backup.revision}), so that watches do not mix the two clusters`,
  ];
}

export function quotaNotes(
  { dataBytes }: BackupDescription,
  quotaBytes: number | undefined,
): readonly string[] {
  if (quotaBytes === undefined || dataBytes < quotaBytes) return [];
  const sizes = `The keys need ${formatByteSize(dataBytes)}, but the quota is ${formatByteSize(quotaBytes)}`;
  return [`${sizes}, so the cluster will refuse writes until you raise it or delete keys.`];
}

export const restoredJson = (backup: BackupDescription, revision: number): object => ({
  keys: backup.keys,
  time: new Date(backup.time).toISOString(),
  revision,
  backupRevision: backup.revision,
  hash: backup.keysHash,
  ...(backup.mayBeStale && { mayBeStale: true }),
});
