/** Computes the state of the network link from one node to another. */
import type { ClusterStatus, ObservedNode } from '../../ops/cluster/driver.ts';
import { computeConnectivity } from '../../ops/explain/connectivity.ts';
import { observeLink } from '../../ops/explain/diagnosis/reports.ts';
import { findNewestLinkFault } from '../../ops/explain/link-rule.ts';
import { memoize } from './memoize.ts';

/** State of a link as the nodes observe it. `impaired`: it works, and a fault is set on it, whose effect may be yet to show. */
export type LinkState = 'self' | 'ok' | 'impaired' | 'cut' | 'down' | 'lost' | 'unknown';

export interface LinkSummary {
  readonly state: LinkState;
  readonly rttMs: number | null;
  readonly queuedBytes: number;
  readonly failure: string | null;
}

/** Computes the state of the network link between every two nodes, by `from>to`. */
export const linksOf = memoize(['status', 'roundTrips'], ({ status, roundTrips }): ReadonlyMap<string, LinkSummary> => {
  const { cuts } = computeConnectivity(status);
  const links = new Map<string, LinkSummary>();
  for (const from of status.nodes) {
    for (const to of status.nodes)
      links.set(`${from.id}>${to.id}`, linkOf(status, from, to, cuts, roundTrips.get(`${from.id}>${to.id}`) ?? null));
  }
  return links;
});

function linkOf(
  status: ClusterStatus,
  from: ObservedNode,
  to: ObservedNode,
  cuts: ReadonlySet<string>,
  rttMs: number | null,
): LinkSummary {
  const reported = from.status?.links.find(({ peer }) => peer === to.id);
  const view = (state: LinkState): LinkSummary => ({
    state,
    rttMs,
    queuedBytes: reported?.queuedBytes ?? 0,
    failure: reported?.refusal ?? reported?.failure ?? null,
  });
  if (from.id === to.id) return view('self');
  if ([from, to].some(({ state, unknown }) => state !== 'up' && unknown === undefined)) return view('down');
  if (from.unknown !== undefined) return view('unknown');
  const observed = observeLink(status, from, to);
  // Nodes of release 0.4.0 still hear a peer through an injected cut while it commits.
  if (cuts.has(`${from.id}>${to.id}`)) return view('cut');
  const hasFault = findNewestLinkFault(status, from.id, to.id) !== null;
  return view(hasFault && (observed === 'ok' || observed === 'unknown') ? 'impaired' : observed);
}
