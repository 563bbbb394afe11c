/** Diagnoses the cluster in one sentence: its health, and how many more failures it survives. Pure. */
import type { NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../ops/cluster/driver.ts';
import {
  type ClusterConnectivity,
  computeConnectivity,
  countReachableVotes,
  faultsBlockingLink,
  listVoters,
  maxVotersReachableByLeader,
} from '../../ops/explain/connectivity.ts';
import { findLeaderNode, findLogDivergence, knownDurableIndex, lacksSnapshot } from '../../ops/explain/log-cells.ts';
import { isFork } from '../../store/replica/divergence.ts';
import type { NoticeSeverity } from './screen.ts';

export interface ClusterHealthSummary {
  readonly severity: NoticeSeverity;
  readonly text: string;
  /** A shorter text about the cluster's health, for narrow screens. */
  readonly short?: string;
}

/** Number of log entries. A follower that lags by more is reported in the summary of the cluster's health. */
const LAG_WORTH_SAYING = 200;

/** Describes the cluster's health in one sentence. `healKey`: the key that heals all faults. */
export function summarizeClusterHealth(status: ClusterStatus, healKey = 'H'): ClusterHealthSummary {
  if (status.isReplaced) return { severity: 'error', text: 'The cluster was recovered or replaced. Quit, and attach again.' };
  if (status.nodes.length === 0) return { severity: 'warn', text: 'No node is known yet.' };
  const links = computeConnectivity(status);
  if (links.running.size === 0)
    return diverged(status) ?? { severity: 'error', text: `No node is running: no reads, no writes. ${remedy(status, healKey)}` };
  const quorum = majority(listVoters(status).length);
  const reach = maxVotersReachableByLeader(links);
  if (reach < quorum) return stopped(status, reach, quorum, healKey);
  const leader = findLeaderNode(status);
  if (leader === null) return halted(status, quorum) ?? leaderless(status);
  const own = countReachableVotes(leader.id, links);
  if (own < quorum) {
    return {
      severity: 'warn',
      text: `${leader.id} leads but reaches only ${own} of ${listVoters(status).length} nodes: a new leader will be elected.`,
    };
  }
  return (
    alarmed(status) ??
    diverged(status) ??
    thin(status, links, quorum) ??
    repairing(status, leader) ??
    behind(status, leader) ??
    allWell(status, leader, reach, quorum)
  );
}

function alarmed({ nodes }: ClusterStatus): ClusterHealthSummary | null {
  const full = nodes.filter(({ alarms = [] }) => alarms.includes('no-space')).map(({ id }) => id);
  if (full.length === 0) return null;
  const text = `Writes are refused: the database of ${joinWithConjunction(full)} is full. :compact, :defragment all, then :disarm`;
  return { severity: 'error', text, short: `Writes are refused: ${joinWithConjunction(full)} is full.` };
}

function stopped(status: ClusterStatus, reach: number, quorum: number, healKey: string): ClusterHealthSummary {
  const text = `Writes are stopped: ${reach} of ${listVoters(status).length} nodes connected, ${quorum} needed. ${remedy(status, healKey)}`;
  return { severity: 'error', text };
}

function remedy(status: ClusterStatus, healKey: string): string {
  const { nodes, faults } = status;
  const down = nodes.filter((node) => node.state === 'down').map(({ id }) => id);
  const paused = nodes.filter((node) => node.state === 'paused').map(({ id }) => id);
  if (faults.length > 0) return `${healKey} heals all faults.`;
  if (down.length > 0) return `Restart ${joinWithConjunction(down, 'or')}.`;
  return paused.length > 0 ? `Resume ${joinWithConjunction(paused, 'or')}.` : (diverged(status)?.short ?? '');
}

const repairers = ({ nodes }: ClusterStatus): readonly NodeId[] =>
  nodes.filter(({ state, status }) => state === 'up' && status?.repairing).map(({ id }) => id);

/**
 * Explains why no leader can be elected because of damaged logs; null if one can. An election needs a majority of
 * undamaged logs, and only a leader can repair the others.
 */
function halted(cluster: ClusterStatus, quorum: number): ClusterHealthSummary | null {
  const waiting = cluster.nodes.find(({ state, status }) => state === 'up' && status?.waitsFor !== undefined);
  if (waiting?.status?.waitsFor !== undefined) return { severity: 'error', text: `No leader: ${waiting.status.waitsFor}.` };
  const damaged = repairers(cluster);
  const whole = listVoters(cluster).filter((id) => !damaged.includes(id)).length;
  if (whole >= quorum) return null;
  const logs = damaged.length === 1 ? 'its log' : 'their logs';
  const text = `Writes are stopped: ${joinWithConjunction(damaged)} lost part of ${logs}, and ${formatCountWithNoun(whole, 'undamaged log')} cannot elect a leader. Restore one from a backup.`;
  return { severity: 'error', text };
}

function repairing(status: ClusterStatus, leader: ObservedNode): ClusterHealthSummary | null {
  const [first, ...others] = repairers(status);
  if (first === undefined) return null;
  const names = joinWithConjunction([first, ...others]);
  const logs = others.length === 0 ? 'is repairing its log: no vote' : 'are repairing their logs: no votes';
  return { severity: 'warn', text: `${names} ${logs} until ${leader.id} has restored the lost entries.` };
}

/**
 * Reports replicas whose data differ, first a node that stopped because of it. If no majority shows which node is
 * wrong, all nodes report the same.
 */
function diverged({ nodes }: ClusterStatus): ClusterHealthSummary | null {
  const told = nodes.flatMap(({ id, state, status }) =>
    state === 'up' && status?.divergence ? [{ id, ...status.divergence }] : [],
  );
  const found = told.find(({ stopped: hasStopped }) => hasStopped) ?? told[0];
  if (found === undefined) return null;
  const { id, from } = found;
  if (isFork(found)) {
    const text = `${id} runs from an outdated folder and does not serve. Stop it, move that folder aside, and copy its current one.`;
    return { severity: 'error', text, short: `${id} does not serve: replace its outdated folder. :why ${id}` };
  }
  if (found.stopped) {
    const text = `${id} stopped serving: its data differ from the majority's. refill ${id} shows the difference and copies the data again.`;
    return { severity: 'error', text, short: `${id} has other data than the majority: refill ${id}` };
  }
  const text = `${id} has other data than ${joinWithConjunction(from)}, and no majority agrees. refill NODE shows the difference.`;
  return { severity: 'error', text };
}

function leaderless({ nodes }: ClusterStatus): ClusterHealthSummary {
  const standing = nodes.filter(
    ({ state, status }) => state === 'up' && (status?.role === 'candidate' || status?.role === 'pre-candidate'),
  );
  const names = standing.map(
    ({ id, status }) => `${id} for T${(status?.term ?? 0) + (status?.role === 'pre-candidate' ? 1 : 0)}`,
  );
  if (names.length > 0)
    return {
      severity: 'warn',
      text: `No leader. Election in progress: ${joinWithConjunction(names)}.`,
    };
  return { severity: 'warn', text: 'No leader: an election starts at the next election timeout.' };
}

/** Reports the nodes whose failure alone would cost the quorum; null if there is no such node. */
function thin(status: ClusterStatus, links: ClusterConnectivity, quorum: number): ClusterHealthSummary | null {
  const critical = links.all.filter((id) => {
    if (!links.running.has(id)) return false;
    const without = { ...links, running: new Set([...links.running].filter((other) => other !== id)) };
    return maxVotersReachableByLeader(without) < quorum;
  });
  if (critical.length === 0) return null;
  if (status.nodes.length === 1)
    return { severity: 'info', text: 'A single node: while it is down, there are no reads and no writes.' };
  const healthy = critical.length === status.nodes.length;
  const text = healthy ? 'If any node fails, writes stop.' : `If ${joinWithConjunction(critical, 'or')} fails too, writes stop.`;
  return { severity: healthy ? 'info' : 'warn', text };
}

function behind(cluster: ClusterStatus, leader: ObservedNode): ClusterHealthSummary | null {
  const { nodes } = cluster;
  for (const node of nodes) {
    const gone = findLogDivergence(node, cluster);
    if (gone !== null) {
      const entries = formatCountWithNoun(gone.count, 'entry', 'entries');
      return {
        severity: 'info',
        text: `${node.id} holds ${entries} of ${joinWithConjunction(gone.terms.map((term) => `T${term}`))} that will be deleted once ${leader.id} reaches it.`,
      };
    }
  }
  const lags = nodes
    .filter(({ state, status }) => state === 'up' && status !== null)
    .map((node) => ({ ...node, lag: (leader.status?.commitIndex ?? 0) - knownDurableIndex(node, cluster) }))
    .filter(({ lag }) => lag > LAG_WORTH_SAYING);
  const [worst] = lags.toSorted((a, b) => b.lag - a.lag);
  if (worst === undefined) return null;
  const cause = cluster.faults.findLast(({ nodes: touched }) => touched.includes(worst.id));
  const why = cause === undefined ? ' and is catching up' : ` (fault ${cause.id}: ${cause.command})`;
  if (lacksSnapshot(worst, cluster)) return { severity: 'info', text: `${worst.id} has no data yet${why}.` };
  return { severity: 'info', text: `${worst.id} is ${formatCountWithNoun(worst.lag, 'entry', 'entries')} behind${why}.` };
}

/** Names the running nodes that get no messages from the leader, with the fault that blocks them; null when there are none. */
function cutOff(cluster: ClusterStatus, leader: ObservedNode): string | null {
  const names = cluster.nodes
    .filter(({ id, state, status }) => id !== leader.id && state === 'up' && status !== null && status.leader !== leader.id)
    .map(({ id }) => id);
  const [first] = names;
  if (first === undefined) return null;
  const [cut] = faultsBlockingLink(cluster, leader.id, first);
  const cause = cut === undefined ? '' : ` (fault ${cut.id}: ${cut.command})`;
  return `${joinWithConjunction(names)} ${names.length === 1 ? 'gets' : 'get'} no messages from ${leader.id}${cause}.`;
}

/** Names the nodes that are not running or have not answered yet, with the fault that caused it; null when there are none. */
function away({ nodes, faults }: ClusterStatus, leader: ObservedNode): string | null {
  const gone = nodes.filter(({ state, status }) => state !== 'up' || status === null);
  const [first] = gone;
  if (first === undefined) return null;
  const states = [...new Set(gone.map(({ state }) => (state === 'up' ? 'starting' : state)))].join(' or ');
  const fault = faults.findLast(({ kind, nodes: hit }) => ENDING.has(kind) && hit.includes(first.id));
  const cause = fault === undefined ? '' : ` (fault ${fault.id}: ${fault.command})`;
  const names = `${joinWithConjunction(gone.map(({ id }) => id))} ${gone.length === 1 ? 'is' : 'are'} ${states}${cause}`;
  return gone.length === nodes.length - 1 ? `${names}.` : `${names}, all other nodes follow ${leader.id}.`;
}

const ENDING: ReadonlySet<string> = new Set(['kill', 'pause', 'power-loss']);

function allWell(status: ClusterStatus, leader: ObservedNode, reach: number, quorum: number): ClusterHealthSummary {
  const spare = reach - quorum;
  const unreached = cutOff(status, leader);
  const problem = unreached ?? away(status, leader);
  const survives = `Writes survive ${formatCountWithNoun(spare, 'more failure')}.`;
  if (problem === null) return { severity: 'info', text: `All nodes follow ${leader.id}. ${survives}` };
  return {
    severity: unreached === null ? 'info' : 'warn',
    text: `${problem} ${survives}`,
    short: `${problem} ${spare} more may fail.`,
  };
}
