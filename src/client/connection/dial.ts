/** Opens the connections of a client to the nodes over WebSocket. */

import { isClientLimit } from '../../base/errors.ts';
import { CLIENT_NAME_HEADER, OPERATOR_HEADER } from '../../protocol/connection/client-name.ts';
import { type DialHost, REAL_DIAL_HOST } from '../../protocol/connection/connect.ts';
import { causeOfConnectError } from '../../protocol/connection/connect-problem.ts';
import {
  type ConnectionFeatures,
  connectionFeatures,
} from '../../protocol/connection/rpc/connection-features.ts';
import type { NetworkLogger } from '../../protocol/connection/rpc/rpc-handler.ts';
import { RpcSocket } from '../../protocol/connection/rpc/rpc-socket.ts';
import { WriteBatcher } from '../write/write-batcher.ts';
import type { NodeConnection, NodeDialer, NodeDialOptions } from './connection.ts';

const NOTIFICATIONS = [
  'node.event',
  'node.leader',
  'node.life',
  'kv.event',
  'trace.records',
] as const;

/**
 * Opens a WebSocket connection to a node. Rejects with an RpcError if that fails; nothing was sent
 * then.
 */
export const dialNode: NodeDialer = createNodeDialer(REAL_DIAL_HOST);

export function createNodeDialer(host: DialHost): NodeDialer {
  return (request) => openConnection(host, request);
}

async function openConnection(
  { clock, dial }: DialHost,
  request: NodeDialOptions,
): Promise<NodeConnection> {
  const { url, token, ca, timeoutMs, headers = {}, pollMs, onNotification, onClose } = request;
  const handlers = new Map(
    NOTIFICATIONS.map((method) => [method, (params: unknown) => onNotification(method, params)]),
  );

  const tls = ca === null ? null : { ca };
  const { socket, clusterId, isReplaced, relayedBy } = await dial(
    { url, token, tls, timeoutMs, headers },
    (open) => ({
      ...connectionFeatures(open),
      socket: new RpcSocket(open, {
        role: 'server',
        clock,
        handlers,
        pollMs,
        log: SILENT,
        onClose: () => onClose(),
      }),
    }),
  );

  const batcher = new WriteBatcher((...call) => socket.request(...call), clock);
  return new OpenConnection(socket, batcher, clusterId ?? undefined, {
    isReplaced,
    relayedBy,
  });
}

function withHeader(dial: NodeDialer, name: string, value: string): NodeDialer {
  return (request) => dial({ ...request, headers: { ...request.headers, [name]: value } });
}

export const withName = (dial: NodeDialer, name: string): NodeDialer =>
  withHeader(dial, CLIENT_NAME_HEADER, encodeURIComponent(name));

/**
 * For the console and the commands. A node that accepts `adminToken` applies no faults to their
 * connections.
 */
export const asOperator = (dial: NodeDialer, adminToken: string): NodeDialer =>
  withHeader(dial, OPERATOR_HEADER, adminToken.trim());

/**
 * For the operator's commands: a node that is full, or whose cluster was replaced, still admits the
 * admin token.
 */
export function withAdminFallback(dial: NodeDialer, adminToken: string): NodeDialer {
  return (request) =>
    dial(request).catch((error: unknown) => {
      const admitsAdmin = isClientLimit(error) || causeOfConnectError(error) === 'replaced';
      if (!admitsAdmin || request.token === adminToken) throw error;
      return dial({ ...request, token: adminToken }).catch(() => Promise.reject(error));
    });
}

/** A client logs nothing: its output could appear on the screen of the program that uses it. */
const SILENT: NetworkLogger = () => {};

class OpenConnection implements NodeConnection {
  readonly #socket: RpcSocket;
  readonly #batcher: WriteBatcher;
  readonly clusterId: string | undefined;
  readonly isReplaced: boolean;
  readonly relayedBy: string | undefined;

  constructor(
    socket: RpcSocket,
    batcher: WriteBatcher,
    clusterId: string | undefined,
    { isReplaced, relayedBy }: Pick<ConnectionFeatures, 'isReplaced' | 'relayedBy'>,
  ) {
    this.isReplaced = isReplaced;
    this.relayedBy = relayedBy ?? undefined;
    this.clusterId = clusterId;
    this.#socket = socket;
    this.#batcher = batcher;
  }

  get open(): boolean {
    return this.#socket.isOpen;
  }

  get stalledMs(): number {
    return this.#socket.stalledMs;
  }

  request(method: string, params: object, timeoutMs: number): Promise<unknown> {
    return this.#batcher.request(method, params, timeoutMs);
  }

  close(): void {
    this.#socket.close();
  }
}
