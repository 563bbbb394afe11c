import type { WebSocket } from 'ws';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { realClock } from '../../src/base/clock.ts';
import { connectRpcSocket, REAL_DIAL_HOST } from '../../src/protocol/connection/connect.ts';
import type { RpcHandler } from '../../src/protocol/connection/rpc/rpc-handler.ts';
import type { RpcConnectionLimits } from '../../src/protocol/connection/rpc/rpc-limits.ts';
import { RpcSocket } from '../../src/protocol/connection/rpc/rpc-socket.ts';
import { createPublicRpcHandlers } from '../../src/store/net/api/client-api.ts';
import { type ForwardedCallFaultDecision, Forwarder } from '../../src/store/net/api/forwarder.ts';
import type { CallAdmission } from '../../src/store/net/call-admission.ts';
import type { ConnectionTable } from '../../src/store/net/connection-table.ts';
import type { AuthenticatedCaller } from '../../src/store/net/handshake-authenticator.ts';
import { type NodeWebSocketServer, startWebSocketServer } from '../../src/store/net/server.ts';
import type { VoterList } from '../../src/store/raft/member-list.ts';
import { accessTokens } from './access-tokens.ts';
import { FakeService } from './fake-service.ts';

export const TOKENS = {
  client: 'client-secret',
  admin: 'admin-secret',
  peer: 'peer-secret',
} as const;
export const CLUSTER = '0123456789abcdef0123456789abcdef';
export const MEMBERS: readonly NodeId[] = ['n1', 'n2', 'n3'].map(asNodeId);

export interface FakeNodeOptions {
  readonly log?: Parameters<typeof startWebSocketServer>[0]['log'];
  readonly id?: string;
  readonly service?: FakeService;
  readonly connections?: ConnectionTable;
  readonly handshakeMs?: number;
  readonly rpcLimits?: Partial<RpcConnectionLimits>;
  readonly admission?: CallAdmission;
  readonly fate?: (from: NodeId, to: NodeId) => ForwardedCallFaultDecision;
  readonly onPeer?: (node: NodeId, socket: WebSocket) => void;
  readonly handlers?: ReadonlyMap<string, RpcHandler>;
  /** Whom the node counts as voters, and what it is told by others. */
  readonly memberList?: () => VoterList;
  readonly onPeerMembers?: (peer: NodeId, list: VoterList | null) => void;
}

/** A real server on 127.0.0.1 with the real network edge, in front of a fake store. */
export class FakeNode {
  readonly service: FakeService;
  readonly server: NodeWebSocketServer;
  readonly accepted: RpcSocket[];
  readonly bugs: unknown[];
  readonly #forwarder: Forwarder;
  readonly #clients: RpcSocket[] = [];

  private constructor(
    service: FakeService,
    server: NodeWebSocketServer,
    accepted: RpcSocket[],
    bugs: unknown[],
    forwarder: Forwarder,
  ) {
    this.service = service;
    this.server = server;
    this.accepted = accepted;
    this.bugs = bugs;
    this.#forwarder = forwarder;
  }

  static async start(options: FakeNodeOptions = {}): Promise<FakeNode> {
    const self = asNodeId(options.id ?? 'n1');
    const service = options.service ?? new FakeService(self);
    const { log = () => {} } = options;
    const fate = options.fate ?? (() => ({ delaysMs: [0] }));
    const forwarder = new Forwarder(
      {
        self,
        token: TOKENS.client,
        peerToken: TOKENS.peer,
        tls: null,
        fate,
        currentLeader: () => service.leader()?.id ?? null,
        log,
      },
      REAL_DIAL_HOST,
    );

    const handlers =
      options.handlers ??
      createPublicRpcHandlers({
        self,
        clusterId: 'c',
        service,
        admin: service,
        forwarder,
        clock: realClock,
      });

    const accepted: RpcSocket[] = [];
    const bugs: unknown[] = [];
    const onConnection = (socket: WebSocket, identity: AuthenticatedCaller): void => {
      if (identity.role === 'peer') {
        if (options.onPeer === undefined) socket.terminate();
        else options.onPeer(identity.node, socket);
        return;
      }

      const { role } = identity;
      const limits = options.rpcLimits ?? {};
      const admission = options.admission === undefined ? {} : { admission: options.admission };
      accepted.push(
        new RpcSocket(socket, {
          role,
          handlers,
          limits,
          ...admission,
          log,
          onBug: (error) => bugs.push(error),
          clock: realClock,
        }),
      );
    };

    const server = await startWebSocketServer({
      self,
      clusterId: CLUSTER,
      members: MEMBERS,
      tokens: accessTokens(TOKENS),
      hostNames: [],
      host: '127.0.0.1',
      port: 0,
      tls: null,
      log,
      ...(options.memberList === undefined ? {} : { memberList: options.memberList }),
      ...(options.onPeerMembers === undefined ? {} : { onPeerMembers: options.onPeerMembers }),
      onConnection,
      connections: options.connections,
      handshakeMs: options.handshakeMs,
    });

    const node = new FakeNode(service, server, accepted, bugs, forwarder);
    service.known = { id: self, url: node.url };
    return node;
  }

  get url(): string {
    return `ws://127.0.0.1:${this.server.port}/`;
  }

  /** An honest client; closed with the node. */
  async client(
    role: 'client' | 'admin' = 'client',
    handlers: ReadonlyMap<string, RpcHandler> = new Map(),
  ): Promise<RpcSocket> {
    const socket = await connectRpcSocket(
      { url: this.url, token: TOKENS[role] },
      { handlers, log: () => {} },
      REAL_DIAL_HOST,
    );
    this.#clients.push(socket);
    return socket;
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) client.terminate();
    this.#forwarder.close();
    await this.server.close();
  }
}
