import type { RpcSocket } from '../../../protocol/connection/rpc/rpc-socket.ts';
import type { NodeKvService } from './service.ts';

/**
 * Tells waiting clients when this node learns of a leader, so that they need not keep asking during
 * an outage.
 *
 * Each call of `node.role` with `notify` passes its connection to `request`. The connection then
 * gets `node.leader` once, however often it has asked.
 */
export class LeaderNotices {
  readonly #waiting = new Set<RpcSocket>();
  readonly #known = new WeakSet<RpcSocket>();

  constructor(service: Pick<NodeKvService, 'onLeader'>) {
    service.onLeader((leader, term) => {
      for (const connection of this.#waiting) connection.notify('node.leader', { leader, term });
      this.#waiting.clear();
    });
  }

  request(connection: RpcSocket): void {
    this.#waiting.add(connection);
    if (this.#known.has(connection)) return;
    this.#known.add(connection);
    connection.whenClosed(() => this.#waiting.delete(connection));
  }
}
