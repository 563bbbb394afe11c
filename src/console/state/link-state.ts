/** Computes the state of the network link from one node to another. */
import type { ClusterStatus, ObservedNode } from '../../ops/cluster/driver.ts';
import { computeConnectivity } from '../../ops/explain/connectivity.ts';
import { findNewestLinkFault } from '../../ops/explain/link-rule.ts';
import { memoizeRenderingByStateFields } from './memoize.ts';

/** State of the network link from one node to another. `lost`: the nodes are not connected, although no fault explains it. */
export type NodeLinkState = 'self' | 'ok' | 'impaired' | 'cut' | 'down' | 'lost' | 'unknown';

export interface NodeLinkSummary {
  readonly state: NodeLinkState;
  readonly rttMs: number | null;
  readonly queuedBytes: number;
}

/** Computes the state of the network link between every two nodes, by `from>to`. */
export const summarizeNodeLinks = memoizeRenderingByStateFields(
  ['status', 'roundTrips'],
  ({ status, roundTrips }): ReadonlyMap<string, NodeLinkSummary> => {
    const { cuts } = computeConnectivity(status);
    const links = new Map<string, NodeLinkSummary>();
    for (const from of status.nodes) {
      for (const to of status.nodes)
        links.set(`${from.id}>${to.id}`, linkOf(status, from, to, cuts, roundTrips.get(`${from.id}>${to.id}`) ?? null));
    }
    return links;
  },
);

function linkOf(
  status: ClusterStatus,
  from: ObservedNode,
  to: ObservedNode,
  cuts: ReadonlySet<string>,
  rttMs: number | null,
): NodeLinkSummary {
  const told = from.status?.links.find(({ peer }) => peer === to.id);
  const view = (state: NodeLinkState): NodeLinkSummary => ({ state, rttMs, queuedBytes: told?.queuedBytes ?? 0 });
  if (from.id === to.id) return view('self');
  if (from.state !== 'up' || to.state !== 'up') return view('down');
  if (cuts.has(`${from.id}>${to.id}`)) return view('cut');
  if (findNewestLinkFault(status, from.id, to.id) !== null) return view('impaired');
  if (told === undefined) return view('unknown');
  return view(told.connected ? 'ok' : 'lost');
}
