/** The RPC handlers of a real node, on one process of a simulated node. */
import { asMillis } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { createPublicRpcHandlers } from '../../store/net/api/client-api.ts';
import type { NotificationChannel, RpcHandler } from '../../store/net/rpc/rpc-handler.ts';
import { NodeEventPublisher } from '../../store/node/publisher.ts';
import { ReplicaService, replicaStatus } from '../../store/node/service.ts';
import type { KvReplica } from '../../store/replica/replica.ts';
import type { MemberStatus } from '../../store/replica/status.ts';
import { parseNotificationParams } from '../../store/wire/check.ts';
import type { RpcMethodParams } from '../../store/wire/methods.ts';
import type { SimNode } from '../sim/machine/node.ts';

export const VIRTUAL_CLUSTER = 'virtual';

export class VirtualServer {
  readonly #publisher: NodeEventPublisher;
  readonly #handlers: ReadonlyMap<string, RpcHandler>;

  constructor(node: SimNode, replica: KvReplica) {
    const { id, clock } = node;
    const status = (): MemberStatus => virtualStatus(node, replica);
    // The driver injects the faults of simulated machines.
    const forbid = (): never => {
      throw new RpcError('FORBIDDEN');
    };
    this.#publisher = new NodeEventPublisher(id, status);
    const parts = { id, clock, replica, status, dataDir: '/data', logStore: { isFull: false }, growth: { shortage: () => null } };
    const service = new ReplicaService(parts, this.#publisher, { set: forbid, stall: forbid });
    this.#handlers = createPublicRpcHandlers({ self: id, clusterId: VIRTUAL_CLUSTER, service, admin: service, forwarder: null });
  }

  /** Takes all that the watch of `connection` has to report, so the last revision is complete. */
  drain({ notifications }: VirtualConnection): RpcMethodParams<'kv.event'>[] {
    for (let count = -1; count < notifications.length; this.#publisher.changed()) count = notifications.length;
    return notifications.splice(0).map((params) => parseNotificationParams('kv.event', params));
  }

  async serve(method: string, params: unknown, connection: VirtualConnection): Promise<unknown> {
    const handler = this.#handlers.get(method);
    if (handler === undefined) throw new RpcError('METHOD_NOT_FOUND');
    return handler(params, { role: 'admin', peer: null, connection });
  }
}

export class VirtualConnection implements NotificationChannel {
  readonly bufferedBytes = 0;
  readonly callerName = null;
  readonly notifications: unknown[] = [];
  readonly #onClose: (() => void)[] = [];

  notify(_method: string, params: unknown): boolean {
    this.notifications.push(params);
    return true;
  }

  whenClosed(run: () => void): void {
    this.#onClose.push(run);
  }

  terminate(): void {
    for (const run of this.#onClose.splice(0)) run();
  }
}

/** Values that need a real machine (memory, sync times) are 0. */
export function virtualStatus({ clock }: SimNode, replica: KvReplica): MemberStatus {
  return {
    ...replicaStatus(replica),
    cluster: VIRTUAL_CLUSTER,
    links: [],
    loopDelay: { p99Ms: 0, maxMs: 0 },
    sync: { p50Ms: 0, p99Ms: 0, maxMs: 0, count: 0 },
    memoryBytes: 0,
    uptimeMs: asMillis(clock.now()),
  };
}
