/** Finds the nodes of a cluster that do not run, and the reason for each. */
import { ClusterError } from '../../../base/cluster-error.ts';
import { majority } from '../../../base/majority.ts';
import type { ExitCause } from '../../../protocol/process/exit-causes.ts';
import { readNodeExit } from './node-log-file.ts';
import { findNodeProcess } from './processes.ts';

export interface UnavailableNode {
  readonly node: string;
  /** Why the node does not run, as the predicate of a sentence: `cannot start: …`. */
  readonly reason: string;
  readonly cause?: ExitCause | undefined;
}

/**
 * A start has failed, and `nodes` have halted, are repairing their logs, or refuse their own data.
 */
export class LostDataError extends ClusterError {
  readonly nodes: readonly string[];
  /** Advice for the case that `recover` would choose the wrong disk, or is not needed. */
  readonly otherChoices: readonly string[];

  constructor(message: string, nodes: readonly string[], otherChoices: readonly string[]) {
    super(message);
    this.nodes = nodes;
    this.otherChoices = otherChoices;
  }
}

export async function findEndedNodes(
  dir: string,
  ids: readonly string[],
): Promise<readonly UnavailableNode[]> {
  const found = await Promise.all(
    ids.map(async (node) => {
      if ((await findNodeProcess(dir, node)).state !== 'down') return null;
      const { cause, reason } = await readNodeExit(dir, node);
      return { node, cause, reason: `exited while the cluster was starting: ${reason}` };
    }),
  );
  return found.filter((node) => node !== null);
}

/**
 * Lists all reasons if fewer than a majority of the `count` nodes are available, and otherwise
 * returns null.
 */
export function explainMissingMajority(
  cluster: string,
  count: number,
  unavailable: readonly UnavailableNode[],
): string | null {
  if (count - unavailable.length >= majority(count)) return null;

  const reasons = unavailable.map(({ node, reason }) => `${node} ${reason}`);
  if (count === 1) return reasons.join('\n');

  const needed = `'${cluster}' needs ${majority(count)} of its ${count} nodes to serve.`;
  return [needed, ...reasons.map((reason) => `  ${reason}`)].join('\n');
}

export function assertMajorityAvailable(
  cluster: string,
  count: number,
  unavailable: readonly UnavailableNode[],
): void {
  const message = explainMissingMajority(cluster, count, unavailable);
  if (message !== null) throw new ClusterError(message);
}
