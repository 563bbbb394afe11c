/**
 * Updates the list of nodes when members join, leave or move: from the cluster's folder, or from
 * node statuses.
 */
import { asNodeId, type NodeId } from '../../base/brand.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { ClusterStatusStore } from '../../cluster/status/status-store.ts';
import { readClusterConfig } from '../../hosting/local/folder/directory.ts';
import type { ClusterConfig } from '../../hosting/local/folder/file-schemas.ts';
import { listMemberIds } from '../../protocol/raft/quorum.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';

export interface MemberTrackerOptions {
  readonly clients: readonly ClusterClient[];
  readonly statuses: ClusterStatusStore;
  /**
   * Folder and configuration of a local cluster; null for a cluster that is known only by its URLs.
   */
  readonly local: { readonly dir: string; readonly file: ClusterConfig } | null;
}

const REQUEST_MS = 1_000;

export class MemberTracker {
  readonly #options: MemberTrackerOptions;
  /** The last content of `cluster.json`; null for a cluster that is known only by its URLs. */
  #file: ClusterConfig | null;
  #isFetching = false;

  constructor(options: MemberTrackerOptions) {
    this.#options = options;
    this.#file = options.local?.file ?? null;
  }

  get file(): ClusterConfig | null {
    return this.#file;
  }

  /**
   * Reads the local cluster's configuration file again. Returns true if its list of nodes has
   * changed.
   */
  async poll(beforeChange?: () => Promise<void>): Promise<boolean> {
    const { local } = this.#options;
    if (local === null) return false;
    const file = await readClusterConfig(local.dir, this.#file);
    if (file === null || file === this.#file) return false;
    await beforeChange?.();
    this.#file = file;
    this.#options.statuses.updateReplaced(file.clusterId !== local.file.clusterId);
    return this.#replace(file.nodes.map(({ id, url }) => ({ id: asNodeId(id), url })));
  }

  /**
   * Returns whether the nodes have changed. Only the leader's status counts, since it has the
   * newest configuration.
   */
  async onStatus({ configuration, id, role }: MemberStatus): Promise<boolean> {
    const { clients, statuses, local } = this.#options;
    if (local !== null || role !== 'leader' || this.#isFetching) return false;

    const members = listMemberIds(configuration);
    const known = statuses.status.nodes;
    if (members.length === known.length && known.every((node) => members.includes(node.id))) {
      return false;
    }

    this.#isFetching = true;
    try {
      const present =
        (await clients[0]?.members(id, { deadlineMs: REQUEST_MS, retry: false })) ?? [];
      return this.#replace(
        present.map((member) => ({
          id: member.id,
          url: member.url || (statuses.node(member.id)?.url ?? ''),
        })),
      );
    } catch {
      // A failed request for the list of members is ignored: the next status of the leader triggers
      // it again.
      return false;
    } finally {
      this.#isFetching = false;
    }
  }

  #replace(nodes: readonly { readonly id: NodeId; readonly url: string }[]): boolean {
    const { clients, statuses } = this.#options;
    if (!statuses.replaceNodes(nodes)) return false;
    for (const client of clients) client.replaceMembers(nodes);
    return true;
  }
}
