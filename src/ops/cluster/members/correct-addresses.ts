/**
 * Corrects the members' addresses in the log. A local cluster that was down may have started on other ports than its log names.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { ClusterClient } from '../../../client/client.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';

const ASK_MS = 2_000;

/**
 * Sends the members' current addresses to the leader, which stores them in the log. Until then, nodes find each other through
 * node.json, but clients get wrong leader addresses. Never rejects: the next start tries again.
 */
export async function sendMemberAddressesToLeader(admin: ClusterClient, file: ClusterConfig, leader: NodeId): Promise<void> {
  try {
    const known = await admin.members(leader, { deadlineMs: ASK_MS, retry: false });
    for (const { id, url } of file.nodes) {
      const member = known.find((each) => each.id === id);
      if (member === undefined || new URL(member.url).host === new URL(url).host) continue;
      await admin.admin(leader, 'cluster.updateMember', { id, url, deadlineMs: ASK_MS }, { deadlineMs: ASK_MS, retry: false });
    }
  } catch {
    // A failure to correct the members' addresses is ignored: the next start of the cluster tries again.
  }
}
