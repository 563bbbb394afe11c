/** Lets nodes that have halted as out of date continue with their disks (docs/operate/disks.md). */
import type { NodeId } from '../../base/brand.ts';
import { ClusterError } from '../../base/cluster-error.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { ClusterActionResult } from '../../cluster/actions.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';

export async function trustDisks(
  admin: Pick<ClusterClient, 'admin'>,
  { leader, nodes }: ClusterStatus,
  ids: readonly NodeId[],
): Promise<ClusterActionResult> {
  const outdated = nodes
    .filter(({ status }) => status?.halted?.cause === 'older-disk')
    .map(({ id }) => id);

  const halted = outdated.filter((id) => ids.includes(id));
  if (leader !== null && halted.length > 0) {
    throw new ClusterError(
      `${leader} leads without ${list(halted)}, so there is no need to risk an old disk. Nothing was changed. Use refill ${halted[0]} instead.`,
    );
  }

  const lifted: NodeId[] = [];
  for (const id of halted) {
    if ((await admin.admin(id, 'node.trustDisk', {}, { retry: false })).lifted) lifted.push(id);
  }

  if (lifted.length === 0) {
    const hint =
      outdated.length === 0
        ? 'doctor shows the state of the nodes'
        : `that applies to ${list(outdated)}`;
    throw new ClusterError(
      `${list(ids)} ${ids.length === 1 ? 'has' : 'have'} not halted as out of date; ${hint}. Nothing was changed.`,
    );
  }

  const notes = ids
    .filter((id) => !lifted.includes(id))
    .map((id) => `${id} has not halted as out of date`);

  const left = outdated.filter((id) => !ids.includes(id));
  if (left.length > 0) {
    notes.push(
      `${list(left)} ${left.length === 1 ? 'is' : 'are'} still halted; doctor shows what to do next`,
    );
  }

  return { text: `lifted the halt of ${list(lifted)}`, fault: null, notes };
}
