/** Decides which disks may be joined, and lets the planner judge each result. */
import { BEFORE_FIRST_LOG_ENTRY } from '../../../raft/log/log.ts';
import type { ReadableFolder, ReplayableLog } from '../folder-facts.ts';
import {
  type DiskFacts,
  losesNothing,
  Obstacle,
  planRecovery,
  type RecoveryPlan,
} from '../plan.ts';
import { type JoinResult, joinDisks } from './join-disks.ts';
import type { SkipReason, UnusedRecords } from './unused-records.ts';

export interface JoinedPlan extends UnusedRecords {
  readonly plan: RecoveryPlan;
  /** The log of the plan's best disk, if that is the result of a join. */
  readonly joinedLog: ReplayableLog | null;
}

/** An index and a term identify an entry only within one life of one cluster. */
const historyOf = ({ configuredId, life }: DiskFacts): string => `${configuredId} ${life}`;

/** `plain` is the plan for the logs up to their damage. */
export async function improveByJoins(
  plain: RecoveryPlan,
  folders: readonly ReadableFolder[],
): Promise<JoinedPlan> {
  if (losesNothing(plain) || !folders.some(({ hasLostEntries }) => hasLostEntries)) {
    return { plan: plain, joinedLog: null, leftBehind: 0, reasons: [] };
  }

  const disks = folders.map(({ facts }) => facts);
  const reasons: SkipReason[] = [];
  const results: JoinResult[] = [];
  let plan = plain;
  let joinedLog: ReplayableLog | null = null;
  for (const group of groupDamagedHistories(folders, plain.best)) {
    const result = await joinDisks(group, isOfOtherLife(plan.best, group) ? null : plan.best);
    results.push(result);
    reasons.push(...result.reasons);
    if (result.joined === null) continue;
    const improved = offerToPlanner(result.joined.facts, disks);
    if (improved === null) {
      reasons.push({ kind: 'contradiction' });
      continue;
    }
    disks.push(result.joined.facts);
    plan = improved;
    joinedLog = result.joined.log;
  }

  const last = plan.best?.last ?? BEFORE_FIRST_LOG_ENTRY;
  const leftBehind = Math.max(0, ...results.map((result) => result.countNewerThan(last)));
  return { plan, joinedLog, leftBehind, reasons: [...listLeftOut(folders, plan.best), ...reasons] };
}

function groupDamagedHistories(
  folders: readonly ReadableFolder[],
  best: DiskFacts | null,
): readonly (readonly ReadableFolder[])[] {
  const usable = folders.filter(
    ({ facts, problem }) =>
      problem === null && (best === null || facts.configuredId === best.configuredId),
  );
  const groups = Map.groupBy(usable, ({ facts }) => historyOf(facts));
  return [...groups.values()].filter((group) => group.some(({ hasLostEntries }) => hasLostEntries));
}

/** The planner chooses between two lives by their keys, and does not compare their logs. */
function isOfOtherLife(best: DiskFacts | null, group: readonly ReadableFolder[]): boolean {
  return (
    best?.life !== undefined &&
    group.some(({ facts }) => facts.life !== undefined && facts.life !== best.life)
  );
}

/**
 * Null unless the planner chooses the joined log. A conflict that lies after the damage only
 * prevents the join.
 */
function offerToPlanner(joined: DiskFacts, disks: readonly DiskFacts[]): RecoveryPlan | null {
  try {
    const plan = planRecovery([...disks, joined], '');
    return plan.best === joined
      ? { ...plan, longer: plan.longer.filter(({ id }) => id !== joined.id) }
      : null;
  } catch (error) {
    if (error instanceof Obstacle) return null;
    throw error;
  }
}

function listLeftOut(
  folders: readonly ReadableFolder[],
  best: DiskFacts | null,
): readonly SkipReason[] {
  const withRecords = folders.filter(
    ({ facts, hasLostEntries }) => hasLostEntries || facts.last.index > 0,
  );
  return withRecords.flatMap(({ facts, problem }): SkipReason[] => {
    if (problem !== null) return [{ kind: 'distrusted', id: facts.id, problem }];
    return best === null || historyOf(facts) === historyOf(best)
      ? []
      : [{ kind: 'other-history', id: facts.id }];
  });
}
