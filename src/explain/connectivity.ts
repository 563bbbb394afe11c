/**
 * Computes which nodes can exchange messages, from running processes and active faults. All
 * predictions use it.
 */
import type { NodeId } from '../base/brand.ts';
import type { ClusterAction } from '../cluster/actions.ts';
import type { ActiveFault, ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import {
  type ClusterFaultKind,
  findFaultDescriptor,
  isLastingFaultAction,
  isNodeFaultAction,
  type LastingFaultAction,
  listLinksCutByFault,
  listNodesAffectedByFault,
} from '../cluster/faults/cluster-faults.ts';
import { operationsBlockedBy } from '../cluster/faults/node-fault-effect.ts';
import { listVoters } from '../cluster/voters.ts';
import { isFork } from '../protocol/status/divergence.ts';
import { hasWithdrawn, whyNotServing } from '../protocol/status/status.ts';

/** Which nodes run, and which directed links (`from>to`) lose every message. */
export interface ClusterConnectivity {
  readonly all: readonly NodeId[];
  readonly voters: readonly NodeId[];
  readonly running: ReadonlySet<NodeId>;
  readonly cuts: ReadonlySet<string>;
}

/** Whether a node is known to run. A node whose state is unknown is neither up nor down. */
export const isUp = ({ state, unknown }: ObservedNode): boolean =>
  state === 'up' && unknown === undefined;

/**
 * Whether a node counts as up. A diverged or halted node has a process, but neither serves nor
 * votes.
 */
export const isServing = (node: ObservedNode): boolean => isUp(node) && !hasWithdrawn(node.status);

/** Whether a node runs from an outdated folder, and so refuses all peers. */
export const isOutdated = ({ status }: ObservedNode): boolean =>
  status?.divergence !== undefined && isFork(status.divergence);

/** Whether a node runs, but keeps no connections with its peers. */
export const isDetached = (node: ObservedNode): boolean =>
  isOutdated(node) || node.status?.halted !== undefined;

/**
 * Whether a node counts for a commit, as other diverged nodes do
 * (docs/decisions/0010-divergence.md).
 */
export const canReplicate = (node: ObservedNode): boolean => isUp(node) && !isDetached(node);

// The console may not import it from the drivers' folder.
export { listVoters };

/**
 * Cached for each list of faults, since the console asks for the connectivity several times a
 * frame.
 */
const KNOWN = new WeakMap<
  readonly ActiveFault[],
  { readonly nodes: string; readonly connectivity: ClusterConnectivity }
>();

export function computeConnectivity(status: ClusterStatus): ClusterConnectivity {
  const nodes = [
    ...status.nodes.map((node) => `${node.id} ${canReplicate(node)}`),
    ...listVoters(status),
  ].join();
  const known = KNOWN.get(status.faults);
  if (known?.nodes === nodes) return known.connectivity;
  const connectivity = freshConnectivity(status);
  KNOWN.set(status.faults, { nodes, connectivity });
  return connectivity;
}

function freshConnectivity(status: ClusterStatus): ClusterConnectivity {
  const all = status.nodes.map((node) => node.id);
  const impaired = listNodesWithBlockingFault(status.faults);
  const running = new Set(
    status.nodes
      .filter((node) => canReplicate(node) && !impaired.includes(node.id))
      .map(({ id }) => id),
  );
  return { all, voters: listVoters(status), running, cuts: cutsOf(status.faults, all) };
}

export function connectivityAfterAction(
  before: ClusterConnectivity,
  status: ClusterStatus,
  action: ClusterAction,
): ClusterConnectivity {
  if (isLastingFaultAction(action)) {
    const stops = blocksDisk(action) || stopsProcesses(action.type);
    const running = stops
      ? without(before.running, listNodesAffectedByFault(action))
      : before.running;
    return {
      ...before,
      running,
      cuts: new Set([...before.cuts, ...listLinksCutByFault(action, before.all)]),
    };
  }

  switch (action.type) {
    case 'restart':
    case 'resume':
      return { ...before, running: new Set([...before.running, ...action.nodes]) };
    case 'heal':
      return afterHeal(
        before,
        status,
        action.fault === null ? status.faults : status.faults.filter((f) => f.id === action.fault),
      );
    case 'undo':
      return afterHeal(before, status, newestActiveFault(status), true);
    case 'stop':
      return { ...before, running: new Set() };
    case 'rot':
    case 'stall':
    case 'transfer':
    case 'campaign':
    case 'trust':
    case 'add-member':
    case 'remove-member':
    case 'promote-member':
    case 'update-member':
    case 'compact':
    case 'defragment':
    case 'disarm':
      return before;
    case 'refill':
      return { ...before, running: without(before.running, [action.node]) };
  }
}

const stopsProcesses = (kind: ClusterFaultKind): boolean =>
  findFaultDescriptor(kind)?.stopsProcesses === true;

export function newestActiveFault({ faults }: ClusterStatus): readonly ActiveFault[] {
  const newest = faults.reduce<ActiveFault | null>(
    (best, each) => (best === null || each.id > best.id ? each : best),
    null,
  );
  return newest === null ? [] : [newest];
}

/** A node that cannot write to its disk counts for no majority. A slow disk only delays it. */
function blocksDisk(action: LastingFaultAction): boolean {
  return isNodeFaultAction(action) && operationsBlockedBy(action.type, action.effect) !== null;
}

export function listNodesWithBlockingFault(faults: readonly ActiveFault[]): readonly NodeId[] {
  return faults.filter(({ action }) => blocksDisk(action)).flatMap(({ nodes }) => nodes);
}

function without(running: ReadonlySet<NodeId>, nodes: readonly NodeId[]): ReadonlySet<NodeId> {
  return new Set([...running].filter((id) => !nodes.includes(id)));
}

/** With `goesBack`, a fault that was changed returns to its former rule instead of ending. */
function afterHeal(
  before: ClusterConnectivity,
  status: ClusterStatus,
  healed: readonly ActiveFault[],
  goesBack = false,
): ClusterConnectivity {
  const former = goesBack
    ? healed.flatMap((fault) =>
        fault.formerAction ? [{ ...fault, action: fault.formerAction }] : [],
      )
    : [];

  const left = [...status.faults.filter((fault) => !healed.includes(fault)), ...former];
  const held = new Set([
    ...listNodesWithBlockingFault(left),
    ...left.filter(({ kind }) => stopsProcesses(kind)).flatMap(({ nodes }) => nodes),
  ]);

  const back = healed
    .filter(({ kind }) => kind === 'disk' || stopsProcesses(kind))
    .flatMap(({ nodes }) => nodes)
    .filter((id) => !held.has(id));

  return {
    ...before,
    running: new Set([...before.running, ...back]),
    cuts: cutsOf(left, before.all),
  };
}

/**
 * Returns the nodes with which `id` can exchange messages in both directions, itself included;
 * empty if it does not run.
 */
export function mutuallyReachableNodes(
  id: NodeId,
  { all, running, cuts }: ClusterConnectivity,
): readonly NodeId[] {
  if (!running.has(id)) return [];
  return all.filter(
    (other) =>
      other === id ||
      (running.has(other) && !cuts.has(`${id}>${other}`) && !cuts.has(`${other}>${id}`)),
  );
}

/**
 * Number of votes that node `id` can collect: the voters that it can exchange messages with, itself
 * included. 0 for a learner.
 */
export function countReachableVotes(id: NodeId, links: ClusterConnectivity): number {
  const { voters } = links;
  return voters.includes(id)
    ? mutuallyReachableNodes(id, links).filter((other) => voters.includes(other)).length
    : 0;
}

const REACHES = new WeakMap<ClusterConnectivity, number>();

/**
 * The most voters that one node can reach, itself included. Writes are possible exactly if this is
 * a majority.
 */
export function maxVotersReachableByLeader(state: ClusterConnectivity): number {
  const known = REACHES.get(state);
  if (known !== undefined) return known;
  const reach = Math.max(0, ...state.voters.map((id) => countReachableVotes(id, state)));
  REACHES.set(state, reach);
  return reach;
}

/**
 * Maximum number of log entries by which a follower may lag and still replace a failed node, so
 * that writes continue.
 */
const CLOSE_ENTRIES = 4_096;

/**
 * Removes running nodes that cannot replace a failed one yet: those that start, catch up or do not
 * serve.
 */
export function withoutUnready(
  state: ClusterConnectivity,
  { leader, nodes }: ClusterStatus,
): ClusterConnectivity {
  const progress = nodes.find(({ id }) => id === leader)?.status;
  const isReady = ({ id, status }: ObservedNode): boolean => {
    if (status === null || whyNotServing(status) !== null) return false;
    const peer = progress?.peers.find((each) => each.id === id);
    if (progress == null || peer === undefined) return true;
    // Decides whether a follower is close to the leader. A new leader does not know its followers'
    // progress yet, so the log length that each node reports counts as well.
    return (
      peer.state !== 'snapshot' &&
      progress.lastIndex - Math.max(peer.matchIndex, status.durableIndex) <= CLOSE_ENTRIES
    );
  };

  const ready = nodes.filter(isReady).map(({ id }) => id);
  return { ...state, running: new Set([...state.running].filter((id) => ready.includes(id))) };
}

/** Returns the active faults each of which alone blocks all messages from `from` to `to`. */
export function faultsBlockingLink(
  { faults, nodes }: ClusterStatus,
  from: NodeId,
  to: NodeId,
): readonly ActiveFault[] {
  const all = nodes.map((node) => node.id);
  return faults.filter((fault) => cutsOf([fault], all).has(`${from}>${to}`));
}

function cutsOf(faults: readonly ActiveFault[], all: readonly NodeId[]): ReadonlySet<string> {
  return new Set(faults.flatMap(({ action }) => listLinksCutByFault(action, all)));
}
