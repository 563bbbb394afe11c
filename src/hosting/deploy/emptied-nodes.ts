/**
 * After a restore or a recovery over the network, a node with an empty disk starts with the id in
 * its node.json, and takes that of the new cluster from the first peer that it meets. Until then,
 * it looks like a second cluster.
 */
import { poll } from '../../base/wait.ts';

/** Peers dial again within 1.5 s, and the node then has to move its data folder aside. */
const JOIN_WAIT_MS = 5_000;
const RETRY_MS = 200;

export interface SeenNode {
  readonly clusterId: string | undefined;
  /** The id in node.json, if the node runs in a later cluster. */
  readonly configuredId?: string | undefined;
  readonly isEmpty: boolean;
}

const isAboutToJoin = ({ clusterId, isEmpty }: SeenNode, all: readonly SeenNode[]): boolean =>
  isEmpty &&
  clusterId !== undefined &&
  all.some((other) => other.configuredId === clusterId && other.clusterId !== clusterId);

/**
 * Repeats `ask` while such a node answers, for a limited time. It leaves out no answer, so the
 * caller still refuses every mix.
 */
export async function askUntilJoined<Answer extends SeenNode | { readonly reason: string }>(
  ask: () => Promise<readonly Answer[]>,
): Promise<readonly Answer[]> {
  let answers: readonly Answer[] = [];
  const haveJoined = async (): Promise<boolean> => {
    answers = await ask();
    const nodes = answers.filter((answer): answer is Answer & SeenNode => 'isEmpty' in answer);
    return !nodes.some((node) => isAboutToJoin(node, nodes));
  };
  await poll(haveJoined, { timeoutMs: JOIN_WAIT_MS, intervalMs: RETRY_MS });
  return answers;
}
