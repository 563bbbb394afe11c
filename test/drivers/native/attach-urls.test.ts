/**
 * What a person reads when a cluster is attached by urls and none of its nodes lets the program in.
 */

import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { realClock } from '../../../src/base/clock.ts';
import { connectByUrls } from '../../../src/drivers/native/open-driver.ts';
import { dialWebSocket } from '../../../src/protocol/connection/connect.ts';
import { RpcSocket } from '../../../src/protocol/connection/rpc/rpc-socket.ts';
import { type NodeWebSocketServer, startWebSocketServer } from '../../../src/store/net/server.ts';
import { accessTokens } from '../../support/access-tokens.ts';
import { CLUSTER, MEMBERS, TOKENS } from '../../support/fake-node.ts';

let dir = '';
let server: NodeWebSocketServer;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'raftkv-attach-'));
  server = await startWebSocketServer({
    self: asNodeId('n1'),
    clusterId: CLUSTER,
    members: MEMBERS,
    tokens: accessTokens(TOKENS),
    hostNames: [],
    host: '127.0.0.1',
    port: 0,
    tls: null,
    log: () => {},
    onConnection: (socket, { role }) =>
      void new RpcSocket(socket, { role, handlers: new Map(), log: () => {}, clock: realClock }),
  });
});
afterEach(async () => {
  await server.close();
  await rm(dir, { recursive: true });
});

async function problem(scheme: string, token: string): Promise<string> {
  const file = join(dir, 'token');
  await writeFile(file, token, { mode: 0o600 });
  return connectByUrls([`${scheme}://127.0.0.1:${server.port}/`], file).then(
    () => 'attached',
    (error) => String(error.message).replaceAll(String(server.port), 'PORT'),
  );
}

it('names the reason for each url', async () => {
  expect(await problem('ws', 'wrong')).toBe(
    'Cannot connect to any of these nodes: ws://127.0.0.1:PORT/: refused the connection (HTTP 401): it does not accept this token; use the token file of the same cluster',
  );
  expect(await problem('wss', TOKENS.client)).toMatch(
    /^Cannot connect to any of these nodes: wss:.* write ws:\/\/ instead of wss:\/\/$/,
  );
});

it('states a reason that several urls share once', async () => {
  const file = join(dir, 'token');
  await writeFile(file, 'wrong', { mode: 0o600 });
  const urls = [`ws://127.0.0.1:${server.port}/`, `ws://127.0.0.1:${server.port}`];
  await expect(connectByUrls(urls, file)).rejects.toThrow(
    `${urls.join(', ')}: refused the connection`,
  );
});

it('shows why a node refuses a host name', async () => {
  const options = {
    url: `ws://127.0.0.1:${server.port}/`,
    token: TOKENS.client,
    headers: { Host: 'kv.example.org' },
  };
  await expect(dialWebSocket(options, () => {})).rejects.toThrow(
    '(HTTP 403): unknown host name; add it to hostNames',
  );
});

it('escapes the reason of a refusal', async () => {
  const other = createServer((_, response) =>
    response.writeHead(403, { 'Content-Type': 'text/plain' }).end('no\x1b[2J\nmore'),
  );
  onTestFinished(() => void other.close());
  await once(other.listen(0, '127.0.0.1'), 'listening');
  const url = `ws://127.0.0.1:${(other.address() as AddressInfo).port}/`;
  await expect(dialWebSocket({ url, token: 'a' }, () => {})).rejects.toThrow(
    /\(HTTP 403\): no\P{Cc}+\[2J\.?$/u,
  );
});
