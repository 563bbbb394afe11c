/** Checks whether a condition of a scenario is met. */
import { assertUnreachable } from '../../base/assert.ts';
import { asLogIndex, asTerm, type NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import type { ObservedNode } from '../../cluster/driver.ts';
import { describeSplitVote } from '../../cluster/trace/split-vote.ts';
import { listVoters } from '../../explain/connectivity.ts';
import { findAppliedTerm, type LogRow } from '../../protocol/status/status.ts';
import { isLogAtLeastAsUpToDate } from '../../store/raft/log/log.ts';
import type { ScenarioCondition, ScenarioNodeState } from './condition.ts';
import { describeEntry, type ScenarioContext } from './context.ts';

const READ_MS = 500;

/** Throws a UsageError if the condition's node selector is invalid. */
export async function isScenarioConditionMet(
  condition: ScenarioCondition,
  context: ScenarioContext,
): Promise<boolean> {
  switch (condition.type) {
    case 'leader':
      return isLed(context, context.nodes(condition.among));
    case 'no-leader':
      return context.status.leader === null;
    case 'elected':
      return context.status.leader !== null;
    case 'agree':
      return agree(context.views(condition.nodes));
    case 'follow': {
      const leader = context.node(condition.leader);
      return context
        .views(condition.nodes)
        .every((node) => isNodeInScenarioState(node, 'follower') && node.status?.leader === leader);
    }
    case 'standing':
      return context
        .views(condition.nodes)
        .every((node) => isNodeInScenarioState(node, condition.standing) !== condition.not);
    case 'snapshot':
      return context
        .views(condition.nodes)
        .every(({ status }) => (status?.snapshotIndex ?? 0) > 0 !== condition.not);
    case 'entries':
      return holdsOnAll(
        context.views(condition.nodes),
        async ({ id, status }) =>
          status !== null && (await context.entries(id))?.length === condition.count,
      );
    case 'in-log': {
      const test = async (id: NodeId): Promise<boolean> =>
        (await context.entries(id))?.some((row) => describeEntry(row) === condition.entry) ===
        !condition.not;
      return condition.nodes === null
        ? holdsOnMajority(context, test)
        : holdsOnAll(context.nodes(condition.nodes), test);
    }
    case 'committed':
      return !(await holdsOnAll(context.status.nodes, async ({ id, status }) => {
        const isCommitted = (row: LogRow): boolean =>
          row.index <= (status?.commitIndex ?? 0) && describeEntry(row) === condition.entry;
        return (await context.entries(id))?.some(isCommitted) !== true;
      }));
    case 'can-win':
      return holdsOnAll(context.nodes(condition.nodes), (id) =>
        holdsOnMajority(context, (voter) => wouldVote(context, voter, id)),
      );
    case 'would-vote':
      return holdsOnAll(context.nodes(condition.nodes), (voter) =>
        wouldVote(context, voter, context.node(condition.candidate)),
      );
    case 'split-vote':
      return describeSplitVote(context.status) !== null;
    case 'value':
      return holdsOnAll(
        context.nodes(condition.nodes),
        async (id) => (await valueAt(context, id, condition.key)) === condition.value,
      );
    default:
      return assertUnreachable(condition);
  }
}

/** Whether one of `candidates` leads the newest term and has committed an entry in it. */
function isLed({ status: cluster }: ScenarioContext, candidates: readonly NodeId[]): boolean {
  const leader = cluster.nodes.find(({ id }) => id === cluster.leader)?.status ?? null;
  if (leader === null || !candidates.includes(leader.id)) return false;
  const newest = Math.max(
    ...cluster.nodes.filter(({ state }) => state === 'up').map(({ status }) => status?.term ?? 0),
  );
  return leader.term === newest && findAppliedTerm(leader) === leader.term;
}

function agree(views: readonly ObservedNode[]): boolean {
  const [first] = views;
  const status = first?.status ?? null;
  return views.every(({ state, status: each }) => {
    if (state !== 'up' || each === null || status === null) return false;
    const { lastIndex, lastTerm, appliedIndex } = each;
    return (
      lastIndex === status.lastIndex && lastTerm === status.lastTerm && appliedIndex === lastIndex
    );
  });
}

export function isNodeInScenarioState(
  { state, status }: ObservedNode,
  standing: ScenarioNodeState,
): boolean {
  const isUp = state === 'up' && status !== null;
  switch (standing) {
    case 'up':
    case 'paused':
    case 'down':
      return state === standing;
    case 'leader':
      return isUp && status.role === 'leader';
    case 'candidate':
      return isUp && status.role === 'candidate';
    case 'follower':
      return isUp && status.role === 'follower' && status.leader !== null;
    case 'leaderless':
      return isUp && status.role !== 'leader' && status.leader === null;
  }
}

/**
 * Reads a key from one node, possibly stale. Null if the key does not exist, undefined if the node
 * does not respond.
 */
async function valueAt(
  context: ScenarioContext,
  node: NodeId,
  key: string,
): Promise<string | null | undefined> {
  try {
    const { kv } = await context.env.run(
      context.kvAt(node).get(key, { consistency: 'stale', deadlineMs: READ_MS }),
    );
    return kv?.value ?? null;
  } catch {
    return undefined;
  }
}

async function wouldVote(
  context: ScenarioContext,
  voter: NodeId,
  candidate: NodeId,
): Promise<boolean> {
  // The logs were equal before the scenario added its first entry.
  const start = { index: asLogIndex(0), term: asTerm(0) };
  const own = await context.entries(voter);
  const other = await context.entries(candidate);
  return (
    own !== null &&
    other !== null &&
    isLogAtLeastAsUpToDate(other.at(-1) ?? start, own.at(-1) ?? start)
  );
}

async function holdsOnMajority(
  context: ScenarioContext,
  test: (node: NodeId) => Promise<boolean>,
): Promise<boolean> {
  const voters = listVoters(context.status);
  const results = await Promise.all(voters.map(test));
  return results.filter(Boolean).length >= majority(voters.length);
}

async function holdsOnAll<T>(
  nodes: readonly T[],
  test: (node: T) => Promise<boolean>,
): Promise<boolean> {
  for (const node of nodes) if (!(await test(node))) return false;
  return true;
}
