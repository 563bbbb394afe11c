import { createServer } from 'node:net';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { realClock } from '../../../src/base/clock.ts';
import { diagnoseConnection } from '../../../src/hosting/system/connection-steps.ts';
import { findFreePorts } from '../../../src/hosting/system/ports.ts';
import { RpcSocket } from '../../../src/protocol/connection/rpc/rpc-socket.ts';
import { type NodeWebSocketServer, startWebSocketServer } from '../../../src/store/net/server.ts';
import { accessTokens } from '../../support/access-tokens.ts';
import { CLUSTER, MEMBERS, TOKENS } from '../../support/fake-node.ts';

let server: NodeWebSocketServer;
beforeEach(async () => {
  const self = {
    self: asNodeId('n1'),
    clusterId: CLUSTER,
    members: MEMBERS,
    tokens: accessTokens(TOKENS),
    hostNames: [],
  };

  server = await startWebSocketServer({
    ...self,
    host: '127.0.0.1',
    port: 0,
    tls: null,
    log: () => {},
    onConnection: (socket, { role }) =>
      void new RpcSocket(socket, { role, handlers: new Map(), log: () => {}, clock: realClock }),
  });
});
afterEach(() => server.close());

async function lastStep(url: string, token: string = TOKENS.client) {
  const steps = await diagnoseConnection({ url, token, ca: null, timeoutMs: 2_000 });
  expect(steps.slice(0, -1).every(({ ok }) => ok)).toBe(true);
  return steps.at(-1);
}

it('finds that there is no such host', async () => {
  expect(await lastStep('ws://no-such-host.invalid:7000')).toMatchObject({
    step: 'address',
    ok: false,
    text: expect.stringContaining('host name is unknown'),
  });
});

it('finds that nothing listens', async () => {
  const [port] = await findFreePorts(1);
  expect(await lastStep(`ws://127.0.0.1:${port}`)).toMatchObject({
    step: 'connection',
    text: expect.stringContaining('nothing listens'),
  });
});

it('finds that the node speaks no TLS', async () => {
  expect(await lastStep(`wss://127.0.0.1:${server.port}`)).toMatchObject({
    step: 'certificate',
    ok: false,
  });
});

it('finds that the token is of another cluster', async () => {
  expect(await lastStep(`ws://127.0.0.1:${server.port}`, 'x'.repeat(40))).toMatchObject({
    step: 'token',
    text: expect.stringContaining('token'),
  });
});

it('finds that a program listens which never answers', async () => {
  const silent = createServer((socket) => socket.resume());
  await new Promise<void>((done) => silent.listen(0, '127.0.0.1', done));
  const address = silent.address();
  const port = typeof address === 'object' ? address?.port : 0;
  expect(
    await diagnoseConnection({
      url: `ws://127.0.0.1:${port}`,
      token: 'x',
      ca: null,
      timeoutMs: 100,
    }),
  ).toMatchObject([
    { step: 'address', ok: true },
    { step: 'connection', ok: true },
    { step: 'token', ok: false, text: expect.stringContaining('100 ms') },
  ]);

  silent.close();
});
