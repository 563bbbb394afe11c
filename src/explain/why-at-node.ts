/** Explains what one node has answered to a request that it was not allowed to forward. */

import type { NodeId } from '../base/brand.ts';
import { majority } from '../base/majority.ts';
import { formatCountWithNoun } from '../base/text/wording.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import { computeConnectivity, mutuallyReachableNodes } from './connectivity.ts';
import { isReporting, observeConnectivity } from './diagnosis/reports.ts';

export interface NodeFailure {
  /** A clause, such as `n4 is paused`. */
  readonly cause: string;
  readonly next: string | null;
  readonly isInMinority?: true;
}

/** Null if the node reaches a majority of the voters. */
function findMinority(
  status: ClusterStatus,
  id: NodeId,
): { readonly text: string; readonly needed: number } | null {
  const observed = observeConnectivity(status);
  // The nodes need some seconds to report a cut as silence.
  const links = {
    ...observed,
    cuts: new Set([...observed.cuts, ...computeConnectivity(status).cuts]),
  };

  const reached = mutuallyReachableNodes(id, links).filter((other) =>
    links.voters.includes(other),
  ).length;

  const needed = majority(links.voters.length);
  const noun = links.voters.length === links.all.length ? 'nodes' : 'voters';
  const isInMinority = links.running.has(id) && reached < needed;
  return isInMinority
    ? { text: `${id} reaches ${reached} of ${links.voters.length} ${noun}`, needed }
    : null;
}

/** Null if the status shows no reason why the node should not serve the request. */
export function explainFailureAt(
  status: ClusterStatus,
  id: NodeId,
  isWrite: boolean,
): NodeFailure | null {
  const node = status.nodes.find((each) => each.id === id);
  if (node === undefined) return null;
  if (node.state !== 'up') {
    return { cause: `${id} is ${node.state === 'down' ? 'not running' : 'paused'}`, next: null };
  }
  if (!isReporting(node)) return null;

  const minority = findMinority(status, id);
  if (minority !== null) {
    return {
      cause: `${minority.text}, and ${isWrite ? 'a write' : 'this read'} needs ${minority.needed}`,
      next: isWrite ? null : `--consistency stale reads the copy that ${id} has`,
      isInMinority: true,
    };
  }
  if (node.status.role === 'leader') return null;

  const { leader } = node.status;
  if (leader === null) {
    return { cause: `${id} knows no leader`, next: 'try again after the election' };
  }

  return { cause: `${id} is not the leader`, next: `write at ${leader}, or leave out at` };
}

/** How far a stale read of the node can be trusted. */
export function describeStaleness(status: ClusterStatus, id: NodeId): string {
  const applied = status.nodes.find((each) => each.id === id)?.status?.appliedIndex;
  if (applied === undefined) return `may be stale: ${id} has not reported its state`;
  const lag = Math.max(...status.nodes.map((each) => each.status?.commitIndex ?? 0)) - applied;
  if (lag > 0) return `stale: ${id} is ${formatCountWithNoun(lag, 'entry', 'entries')} behind`;
  const minority = findMinority(status, id);
  return minority === null ? `${id} is up to date` : `may be stale: ${minority.text}`;
}
