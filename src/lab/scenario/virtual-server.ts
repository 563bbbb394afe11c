/**
 * Reads the state of a simulated node through the RPC handlers of a real one, at once and without a
 * connection.
 */
import { asMillis } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { NotificationChannel, RpcHandler } from '../../protocol/connection/rpc/rpc-handler.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import { createPublicRpcHandlers } from '../../store/net/api/client-api.ts';
import { ReplicaService, replicaStatus } from '../../store/node/replica-service.ts';
import { NodePublisher } from '../../store/node/report/publisher.ts';
import type { Replica } from '../../store/replica/replica.ts';
import type { SimNode } from '../sim/machine/node.ts';

export const VIRTUAL_CLUSTER = 'virtual';

const NO_CONNECTION: NotificationChannel = {
  bufferedBytes: 0,

  notify: () => false,
  whenClosed: () => {},
  terminate: () => {},
};

export class VirtualServer {
  readonly #handlers: ReadonlyMap<string, RpcHandler>;

  constructor(node: SimNode, replica: Replica) {
    const { id, processClock: clock } = node;
    const status = (): MemberStatus => virtualStatus(node, replica);

    // The driver injects the faults of simulated machines.
    const forbid = (): never => {
      throw new RpcError('FORBIDDEN');
    };

    const publisher = new NodePublisher(id, status, clock);
    const parts = {
      id,
      clock,
      replica,
      status,
      dataDir: '/data',
      logStore: { isFull: false },
      growth: { shortage: () => null },
    };

    const service = new ReplicaService(parts, publisher, { set: forbid, stall: forbid });
    this.#handlers = createPublicRpcHandlers({
      self: id,
      clusterId: VIRTUAL_CLUSTER,
      service,
      admin: service,
      forwarder: null,
      clock,
    });
  }

  async serve(method: string, params: unknown): Promise<unknown> {
    const handler = this.#handlers.get(method);
    if (handler === undefined) throw new RpcError('METHOD_NOT_FOUND');
    return handler(params, { role: 'admin', peer: null, connection: NO_CONNECTION });
  }
}

/** Values that need a real machine (memory, sync times) are 0. */
export function virtualStatus({ clock }: SimNode, replica: Replica): MemberStatus {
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
