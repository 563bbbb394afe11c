/**
 * Updates a node's connections when the cluster members change: the peers' ids and URLs, and the
 * host names under which this node accepts connections.
 */

import type { NodeId } from '../../../base/brand.ts';
import type { PeerTransport } from '../../net/peers/peer-transport.ts';
import type { LoadedNodeConfig } from '../config/load-config.ts';
import { MembersFileWriter } from '../config/members-file.ts';
import type { NodeHost, NodeListener } from '../host.ts';
import type { NodeLogger } from '../log/node-log.ts';

type Members = ReadonlyMap<NodeId, string>;

export class PeerMembership {
  readonly #config: LoadedNodeConfig['config'];
  readonly #peers: PeerTransport;
  readonly #file: MembersFileWriter | null;
  #committed: Members | null = null;
  #hasHadLeader = false;

  constructor(
    host: NodeHost,
    { config, configuredMembers = config.members, folder }: LoadedNodeConfig,
    peers: PeerTransport,
    log: NodeLogger,
  ) {
    this.#config = { ...config, members: [...config.members, ...configuredMembers] };
    this.#peers = peers;
    this.#file =
      folder === undefined ? null : new MembersFileWriter(host, folder, configuredMembers, log);
  }

  async close(): Promise<void> {
    await this.#file?.written;
  }

  /**
   * Returns the member ids and host names by which the node's server authorizes peers and clients.
   */
  serverOptions(members: Members): {
    readonly members: readonly NodeId[];
    readonly hostNames: readonly string[];
  } {
    const { hostNames = [], members: initial } = this.#config;
    const urls = [...members.values(), ...initial.map(({ url }) => url)];
    const names = [...urls.map((url) => new URL(url).hostname), ...hostNames];
    return { members: [...members.keys()], hostNames: names.map((name) => name.toLowerCase()) };
  }

  /**
   * Updates the node's connections to a new list of cluster members. `server` is null until the
   * node listens on its port.
   */
  follow(members: Members, isCommitted: boolean, server: NodeListener | null): void {
    const options = this.serverOptions(members);
    this.#peers.replaceMembers(members);
    server?.replaceMembers(options.members, options.hostNames);
    // The next start takes the file for the truth, so it must not hold a change that may be undone.
    if (isCommitted) this.#committed = members;
    this.#save();
  }

  noteLeader(): void {
    this.#hasHadLeader = true;
    this.#save();
  }

  /**
   * Until the node has a leader, its data may be an old copy or a rehearsal's, whose members must
   * not outlive a refill.
   */
  #save(): void {
    if (this.#committed !== null && (this.#hasHadLeader || this.#file?.exists === false)) {
      this.#file?.update(this.#committed);
    }
  }
}
