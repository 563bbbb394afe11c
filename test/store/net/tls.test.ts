import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { WebSocket } from 'ws';
import { asNodeId } from '../../../src/base/brand.ts';
import { realClock } from '../../../src/base/clock.ts';
import {
  connectRpcSocket,
  dialWebSocket,
  REAL_DIAL_HOST,
  type WebSocketDialOptions,
} from '../../../src/protocol/connection/connect.ts';
import { RpcSocket } from '../../../src/protocol/connection/rpc/rpc-socket.ts';
import { ConnectionTable } from '../../../src/store/net/connection-table.ts';
import {
  type AuthenticatedCaller,
  PEER_HANDSHAKE_HEADERS,
} from '../../../src/store/net/handshake-authenticator.ts';
import { PROTOCOL_HEADERS } from '../../../src/store/net/peers/protocol.ts';
import { type NodeWebSocketServer, startWebSocketServer } from '../../../src/store/net/server.ts';
import { accessTokens } from '../../support/access-tokens.ts';
import { CLUSTER, MEMBERS, TOKENS } from '../../support/fake-node.ts';
import { RawClient } from '../../support/raw-client.ts';

/** Made for these tests alone, by an authority whose key was thrown away. */
const pem = (name: string): string =>
  readFileSync(new URL(`fixtures/${name}.pem`, import.meta.url), 'utf8');
const ca = pem('ca');
const member = (id: string): { ca: string; cert: string; key: string } => ({
  ca,
  cert: pem(id),
  key: pem(`${id}.key`),
});

let server: NodeWebSocketServer;
let connections: ConnectionTable;
const identities: AuthenticatedCaller[] = [];
const echo = new Map([['echo', (params: unknown) => params]]);

async function serve(limits: { handshakeMs?: number } = {}): Promise<void> {
  connections = new ConnectionTable();
  server = await startWebSocketServer({
    self: asNodeId('n1'),
    clusterId: CLUSTER,
    members: MEMBERS,
    tokens: accessTokens(TOKENS),
    hostNames: [],
    host: '127.0.0.1',
    port: 0,
    tls: member('n1'),
    log: () => {},
    ...limits,
    connections,
    onConnection: (socket: WebSocket, identity) => {
      identities.push(identity);
      new RpcSocket(socket, {
        role: identity.role,
        handlers: echo,
        log: () => {},
        clock: realClock,
      });
    },
  });
}

beforeEach(() => serve());

afterEach(async () => {
  identities.length = 0;
  await server.close();
});

const url = (): string => `wss://127.0.0.1:${server.port}/`;

/** The first call must come back; the connection is closed then. */
async function call(options: Omit<WebSocketDialOptions, 'url'>): Promise<unknown> {
  const socket = await connectRpcSocket(
    { url: url(), ...options },
    { handlers: new Map(), log: () => {} },
    REAL_DIAL_HOST,
  );
  const answer = await socket.request('echo', { n: 1 });
  socket.terminate();
  return answer;
}

function callAsPeer(
  node: string,
  tls: NonNullable<WebSocketDialOptions['tls']>,
): Promise<RpcSocket> {
  const headers = {
    [PEER_HANDSHAKE_HEADERS.cluster]: CLUSTER,
    ...PROTOCOL_HEADERS,
    [PEER_HANDSHAKE_HEADERS.node]: node,
    [PEER_HANDSHAKE_HEADERS.target]: 'n1',
  };
  const take = (socket: WebSocket): RpcSocket =>
    new RpcSocket(socket, { role: 'peer', handlers: new Map(), log: () => {}, clock: realClock });
  return dialWebSocket({ url: url(), token: TOKENS.peer, headers, tls }, take);
}

describe('under TLS', () => {
  it('a connection has a place until it closes', async () => {
    const socket = await connectRpcSocket(
      { url: url(), token: TOKENS.client, tls: { ca } },
      { handlers: new Map(), log: () => {} },
      REAL_DIAL_HOST,
    );
    expect(connections.limit.used).toBe(1);
    socket.terminate();
    await expect.poll(() => connections.limit.used).toBe(0);
  });

  it('a client needs the authority and its token, no certificate', async () => {
    expect(await call({ token: TOKENS.client, tls: { ca } })).toEqual({ n: 1 });
    await expect(call({ token: 'wrong', tls: { ca } })).rejects.toMatchObject({
      kind: 'UNAUTHENTICATED',
    });
  });

  it('a client that does not know the authority does not talk', async () => {
    await expect(call({ token: TOKENS.client })).rejects.toMatchObject({
      kind: 'NO_QUORUM',
      outcome: 'definite',
    });
    expect(identities).toEqual([]);
  });

  it('an authenticated connection outlasts the time limit of handshakes', async () => {
    await server.close();
    await serve({ handshakeMs: 200 });
    const connect = () =>
      connectRpcSocket(
        { url: url(), token: TOKENS.client, tls: { ca } },
        { handlers: new Map(), log: () => {} },
        REAL_DIAL_HOST,
      );

    // On a busy machine, a handshake may miss so short a limit.
    const socket = await vi.waitFor(connect, 20_000);
    // The limit has passed when the server closes a connection that sent nothing.
    await (await RawClient.connect(server.port)).closed;
    expect(await socket.request('echo', { n: 2 })).toEqual({ n: 2 });
    socket.terminate();
  });

  it('a peer proves its id by certificate', async () => {
    const socket = await callAsPeer('n2', member('n2'));
    expect(identities).toMatchObject([{ role: 'peer', node: 'n2' }]);
    socket.terminate();
  });

  it.each([
    ['without a certificate', 'n2', { ca }],
    ['with the certificate of another member', 'n3', member('n2')],
  ])('a peer %s is refused', async (_, node, tls) => {
    await expect(callAsPeer(node, tls)).rejects.toMatchObject({ kind: 'FORBIDDEN' });
    expect(identities).toEqual([]);
  });
});
