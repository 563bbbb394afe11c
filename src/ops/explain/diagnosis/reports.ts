/** What the nodes report of themselves and of each other. */
import type { NodeId } from '../../../base/brand.ts';
import { isPeerSilent, type MemberStatus } from '../../../store/replica/status.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { type ClusterConnectivity, canReplicate, faultsBlockingLink, listVoters } from '../connectivity.ts';

export type ReportingNode = ObservedNode & { readonly status: MemberStatus };

/** Whether the node's status describes the present. */
export const isReporting = (node: ObservedNode): node is ReportingNode =>
  node.state === 'up' && node.status !== null && node.silence === undefined && node.unknown === undefined;

/** The leader. One that cannot be asked is known from its followers. */
export function findNamedLeader({ leader, nodes, term }: ClusterStatus): NodeId | null {
  const named = nodes.filter(isReporting).flatMap(({ status }) => (status.term === term ? [status.leader] : []));
  return leader ?? nodes.find(({ id, unknown }) => unknown !== undefined && named.includes(id))?.id ?? null;
}

/** A disk that has not answered for this long counts as stalled, and a leader that has not committed as stuck. */
export const MAX_WAIT_MS = 2_000;

export const isDiskStalled = ({ status }: ReportingNode): boolean => (status.diskWaitMs ?? 0) >= MAX_WAIT_MS;

/** `lost`: there is no connection. `cut`: there is one, but nothing arrives. */
export type ObservedLinkState = 'ok' | 'lost' | 'cut' | 'unknown';

/** The state of the link from one running node to another. The sender knows its connection, the receiver what arrives. */
export function observeLink(cluster: ClusterStatus, from: ObservedNode, to: ObservedNode): ObservedLinkState {
  const [sent, received] = [reportOn(from, to.id), reportOn(to, from.id)];
  if (sent?.connected === false) return 'lost';
  if (received?.silentMs !== undefined) return isPeerSilent(received) ? 'cut' : 'ok';
  // Simulated nodes, older releases and their recordings do not report what arrives.
  if (cluster.faults.length > 0 && faultsBlockingLink(cluster, from.id, to.id).length > 0) return 'cut';
  return sent === undefined ? 'unknown' : 'ok';
}

export function reportOn(node: ObservedNode, peer: NodeId): MemberStatus['links'][number] | undefined {
  return isReporting(node) ? node.status.links.find((link) => link.peer === peer) : undefined;
}

const OBSERVED = new WeakMap<ClusterStatus, ClusterConnectivity>();

/** Which nodes run and reach each other now. `computeConnectivity` predicts what the injected faults will lead to. */
export function observeConnectivity(cluster: ClusterStatus): ClusterConnectivity {
  const known = OBSERVED.get(cluster);
  if (known !== undefined) return known;
  const running = cluster.nodes.filter(canReplicate);
  const cuts = new Set<string>();
  for (const from of running) {
    for (const to of running) {
      const state = from === to ? 'ok' : observeLink(cluster, from, to);
      if (state === 'lost' || state === 'cut') cuts.add(`${from.id}>${to.id}`);
    }
  }
  const all = cluster.nodes.map(({ id }) => id);
  const connectivity = { all, voters: listVoters(cluster), running: new Set(running.map(({ id }) => id)), cuts };
  OBSERVED.set(cluster, connectivity);
  return connectivity;
}
