/** What a person reads when a connection does not come about: the cause and the next step. */

import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { realClock } from '../../../src/base/clock.ts';
import {
  connectRpcSocket,
  REAL_DIAL_HOST,
  type WebSocketDialOptions,
} from '../../../src/protocol/connection/connect.ts';
import { RpcSocket } from '../../../src/protocol/connection/rpc/rpc-socket.ts';
import {
  type NodeWebSocketServer,
  startWebSocketServer,
  type TlsCredentials,
} from '../../../src/store/net/server.ts';
import { accessTokens } from '../../support/access-tokens.ts';
import { CLUSTER, MEMBERS, TOKENS } from '../../support/fake-node.ts';

const pem = (name: string): string =>
  readFileSync(new URL(`../../store/net/fixtures/${name}.pem`, import.meta.url), 'utf8');
const full: TlsCredentials = { ca: pem('ca'), cert: pem('n1'), key: pem('n1.key') };
/** Names the node and no address. */
const bare: TlsCredentials = {
  ca: pem('names-ca'),
  cert: pem('names-n1'),
  key: pem('names-n1.key'),
};

const servers: NodeWebSocketServer[] = [];
afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => server.close()));
});

async function serve(tls: TlsCredentials | null): Promise<number> {
  const server = await startWebSocketServer({
    self: asNodeId('n1'),
    clusterId: CLUSTER,
    members: MEMBERS,
    tokens: accessTokens(TOKENS),
    hostNames: [],
    host: '127.0.0.1',
    port: 0,
    tls,
    log: () => {},
    onConnection: (socket, { role }) =>
      void new RpcSocket(socket, { role, handlers: new Map(), log: () => {}, clock: realClock }),
  });

  servers.push(server);
  return server.port;
}

async function problemOf(
  options: Omit<WebSocketDialOptions, 'token'> & { readonly token?: string },
): Promise<string> {
  try {
    (
      await connectRpcSocket(
        { token: TOKENS.client, ...options },
        { handlers: new Map(), log: () => {} },
        REAL_DIAL_HOST,
      )
    ).terminate();
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }

  return 'connected';
}

describe('a connection that fails says why', () => {
  it('where nothing listens', async () => {
    const port = await serve(null);
    await servers.splice(0)[0]?.close();
    expect(await problemOf({ url: `ws://127.0.0.1:${port}/` })).toMatch(
      /nothing listens at 127\.0\.0\.1:\d+/,
    );
  });

  it('for a wrong token, and takes one with a newline behind it', async () => {
    const url = `ws://127.0.0.1:${await serve(null)}/`;
    expect(await problemOf({ url, token: 'wrong' })).toMatch(/does not accept this token/);
    expect(await problemOf({ url, token: `${TOKENS.client}\n` })).toBe('connected');
  });

  it('for ws:// where TLS is spoken, and for wss:// where it is not', async () => {
    expect(await problemOf({ url: `ws://127.0.0.1:${await serve(full)}/` })).toMatch(
      /write wss:\/\/ instead of ws:\/\//,
    );
    expect(await problemOf({ url: `wss://127.0.0.1:${await serve(null)}/` })).toMatch(
      /write ws:\/\/ instead of wss:\/\//,
    );
  });

  it('for an authority that is not trusted', async () => {
    const url = `wss://127.0.0.1:${await serve(full)}/`;
    expect(await problemOf({ url, tls: { ca: bare.ca } })).toMatch(/authority that is not trusted/);
  });

  it('for a certificate that does not name the address, unless it names the node that is meant', async () => {
    const url = `wss://127.0.0.1:${await serve(bare)}/`;
    const tls = { ca: bare.ca };
    expect(await problemOf({ url, tls })).toMatch(/does not name this address/);
    expect(await problemOf({ url, tls, node: asNodeId('n2') })).toMatch(
      /does not name this address/,
    );
    expect(await problemOf({ url, tls, node: asNodeId('n1') })).toBe('connected');
  });

  it('when the other end accepts and says nothing: one limit counts for the whole handshake', async () => {
    const mute = createServer((socket) => {
      // A byte now and then is no progress.
      const bytes = [...`HTTP/1.1 101 Switching Protocols\r\nX: ${'x'.repeat(1_000)}`];
      const drip = setInterval(() => socket.write(bytes.shift() ?? 'x'), 20);
      socket.on('close', () => clearInterval(drip)).on('error', () => {});
    });

    await new Promise<void>((resolve) => mute.listen(0, '127.0.0.1', resolve));
    const address = mute.address();
    const port = typeof address === 'object' ? address?.port : 0;
    expect(await problemOf({ url: `ws://127.0.0.1:${port}/`, timeoutMs: 200 })).toMatch(
      /no answer within 200 ms/,
    );

    await new Promise((resolve) => mute.close(resolve));
  });
});
