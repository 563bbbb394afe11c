/** The interface between the client and its open connection to a node. */

export interface NodeConnection {
  /** Whether the connection to the node is open. False from the moment it closes. */
  readonly open: boolean;
  /** The node's cluster. */
  readonly clusterId?: string | undefined;
  /**
   * Whether the node is halted because a restore or a recovery has replaced its cluster. It admits
   * only the admin then.
   */
  readonly isReplaced?: boolean | undefined;
  /** The node that relays the connection, if it is not a direct one. */
  readonly relayedBy?: string | undefined;
  /**
   * The time since a response, or a part of a large call or response, has last crossed the
   * connection.
   */
  readonly stalledMs?: number | undefined;
  /**
   * Sends one request to the connected node. Rejects with the node's RpcError, or with
   * UNKNOWN_OUTCOME if the connection closed or `timeoutMs` passed before a response: the request
   * may have been executed.
   */
  request(method: string, params: object, timeoutMs: number): Promise<unknown>;
  close(): void;
}

export interface NodeDialOptions {
  readonly url: string;
  readonly token: string;
  /** PEM text of the certificate authorities to trust for `wss:`; null: those of the system. */
  readonly ca: string | null;
  readonly timeoutMs: number;
  /** Further headers of the handshake. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The least time between pings. */
  readonly pollMs?: () => number;
  readonly onNotification: (method: string, params: unknown) => void;
  /** Called once when the connection to the node closes, also when this client closes it. */
  readonly onClose: () => void;
}

/**
 * Opens a client's connection to a node. Rejects with an RpcError, always one of definite outcome:
 * nothing was sent.
 */
export type NodeDialer = (request: NodeDialOptions) => Promise<NodeConnection>;
