/**
 * For `recover FOLDER --live`: joins copies of the members' data folders, and compares the result
 * with the running members.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import { clusterIdOf, type RecoveryState } from '../../protocol/calls/recovery-methods.ts';
import { type FolderReading, readFolder } from '../../store/offline/recovery/folder-facts.ts';
import type { UnusedRecords } from '../../store/offline/recovery/join/unused-records.ts';
import {
  idsOf,
  losesNothing,
  Obstacle,
  originOf,
  planRecovery,
} from '../../store/offline/recovery/plan.ts';
import { type DiskPlan, planFromReadings } from '../../store/offline/recovery/survivors.ts';
import type { LivePlan } from './live-plan.ts';

export interface CopyChoice extends UnusedRecords {
  /** Null if a running member has as much as the copies. */
  readonly plan: DiskPlan | null;
  /** The members whose copies were read. */
  readonly copied: readonly string[];
}

const NO_GAIN = { plan: null, leftBehind: 0, reasons: [] } as const;

/**
 * `path` has a folder for each copied member. Throws an Obstacle if it has none, or if one is not
 * the member's present disk.
 */
export async function chooseCopies(path: string, live: LivePlan): Promise<CopyChoice> {
  const present = live.members.filter(({ id }) => existsSync(join(path, id)));
  if (present.length === 0) {
    const folders = live.members.map(({ id }) => join(path, id));
    const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
    const problem = isFolder ? `${path} has no folder of a member` : `there is no folder ${path}`;
    throw new Obstacle(
      `${problem}. Copy the data folders of the members to ${list(folders, 'and')}.`,
    );
  }

  const members = present.filter((member) => canGainFromCopy(member, live));
  const [first] = members;
  if (first === undefined || losesNothing(live)) return { ...NO_GAIN, copied: idsOf(present) };

  const readings: FolderReading[] = [];
  for (const member of members) readings.push(await readCopy(join(path, member.id), member, live));

  const { plan, ...unused } = await planFromReadings(readings);
  if (plan === null) return { ...unused, plan, copied: idsOf(present) };

  // A stopped node's folder does not tell which cluster of the deployment it is from.
  const joined = { ...plan.best, configuredId: first.configuredId, successor: first.successor };
  const isBetter = planRecovery([...live.members, joined], 'Leave out the copies.').best === joined;
  return { ...unused, plan: isBetter ? plan : null, copied: idsOf(present) };
}

/**
 * A node that has lost its files has more in memory than in its folder. The log of an earlier
 * cluster is never continued.
 */
function canGainFromCopy(member: RecoveryState, { members }: LivePlan): boolean {
  const hasLostFiles = member.halt === 'files-removed' || member.halt === 'files-replaced';
  return !hasLostFiles && members.every((other) => originOf(other) <= originOf(member));
}

/** An older copy could bring back deleted keys. */
async function readCopy(
  dir: string,
  member: RecoveryState,
  live: LivePlan,
): Promise<FolderReading> {
  const reading = await readFolder(member.id, dir, idsOf(live.members));
  const problem = findMismatch(reading, member);
  if (problem === null) return reading;
  throw new Obstacle(
    `${dir} is not the present data folder of ${member.id}: ${problem.replace(/\.$/, '')}. Delete ${dir}, and copy that folder again.`,
  );
}

function findMismatch({ folder, remains }: FolderReading, member: RecoveryState): string | null {
  if (folder === null) {
    return member.last.index === 0 && remains.unreadable !== true ? null : remains.problem;
  }

  const { facts, hasLostEntries, owner } = folder;
  if (owner.nodeId !== member.id) return `it belongs to ${owner.nodeId}`;

  const knowsLives = facts.life !== undefined && member.life !== undefined;
  const isSameStore = knowsLives
    ? facts.life === member.life
    : owner.clusterId === clusterIdOf(member);
  if (!isSameStore) return 'it holds another store';

  // A node whose log was damaged while it ran still has the later entries in memory.
  const isCutShort =
    hasLostEntries && facts.last.index < member.last.index && member.disk === 'whole';
  const hasSameEnd = facts.last.index === member.last.index && facts.last.term === member.last.term;
  if (!hasSameEnd && !isCutShort) {
    return `its log ends at entry ${facts.last.index}, and that of the node at ${member.last.index}`;
  }

  return remains.term === member.term
    ? null
    : `it is from term ${remains.term}, and the node is in term ${member.term}`;
}
