/** Finds the nodes of a cluster that do not run, and the reason for each. */
import { ClusterError } from '../../../base/cluster-error.ts';
import { majority } from '../../../base/majority.ts';
import { readNodeExitReason } from '../processes/node-log-file.ts';
import { findNodeProcess } from '../processes/processes.ts';

export interface UnavailableNode {
  readonly node: string;
  /** Why the node does not run, as the predicate of a sentence: `cannot start: …`. */
  readonly reason: string;
}

export async function findEndedNodes(dir: string, ids: readonly string[]): Promise<readonly UnavailableNode[]> {
  const found = await Promise.all(
    ids.map(async (node) => {
      if ((await findNodeProcess(dir, node)).state !== 'down') return null;
      return { node, reason: `exited while the cluster was starting: ${await readNodeExitReason(dir, node)}` };
    }),
  );
  return found.filter((node) => node !== null);
}

/** Throws a ClusterError that lists all reasons if fewer than a majority of the `count` nodes are available. */
export function assertMajorityAvailable(cluster: string, count: number, unavailable: readonly UnavailableNode[]): void {
  if (count - unavailable.length >= majority(count)) return;
  const reasons = unavailable.map(({ node, reason }) => `${node} ${reason}`);
  if (count === 1) throw new ClusterError(reasons.join('\n'));
  const needed = `'${cluster}' needs ${majority(count)} of its ${count} nodes to serve.`;
  throw new ClusterError([needed, ...reasons.map((reason) => `  ${reason}`)].join('\n'));
}
