/** Opens the connections of a client to the nodes over WebSocket. */
import { connectRpcSocket } from '../store/net/connect.ts';
import type { NetworkLogger } from '../store/net/rpc/rpc-handler.ts';
import type { RpcSocket } from '../store/net/rpc/rpc-socket.ts';
import type { NodeConnection, NodeDialOptions } from './connection.ts';

const NOTIFICATIONS = ['node.event', 'kv.event'] as const;

/** Opens a WebSocket connection to a node. Rejects with an RpcError if that fails; nothing was sent then. */
export async function dialNode(request: NodeDialOptions): Promise<NodeConnection> {
  const { url, token, ca, timeoutMs, onNotification, onClose } = request;
  const handlers = new Map(NOTIFICATIONS.map((method) => [method, (params: unknown) => onNotification(method, params)]));
  const tls = ca === null ? null : { ca };
  return new OpenConnection(
    await connectRpcSocket({ url, token, tls, timeoutMs }, { handlers, log: SILENT, onClose: () => onClose() }),
  );
}

/** A client logs nothing: its output could appear on the screen of the program that uses it. */
const SILENT: NetworkLogger = () => {};

class OpenConnection implements NodeConnection {
  readonly #socket: RpcSocket;

  constructor(socket: RpcSocket) {
    this.#socket = socket;
  }

  get open(): boolean {
    return this.#socket.isOpen;
  }

  request(method: string, params: object, timeoutMs: number): Promise<unknown> {
    return this.#socket.request(method, params, timeoutMs);
  }

  close(): void {
    this.#socket.close();
  }
}
