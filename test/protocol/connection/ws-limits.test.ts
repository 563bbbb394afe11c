import type { AddressInfo } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { WebSocketServer } from 'ws';
import { connectRpcSocket, REAL_DIAL_HOST } from '../../../src/protocol/connection/connect.ts';

const servers: WebSocketServer[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

/**
 * The bytes of the first frame that a client sends to a server on this machine that it knows as
 * `host`.
 */
async function firstFrameSentTo(host: string): Promise<string> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  servers.push(server);
  await new Promise((resolve) => server.once('listening', resolve));
  const { promise, resolve } = Promise.withResolvers<string>();
  server.on('connection', (_, request) => {
    // Before ws, which takes the mask off in place. The liveness check of the client sends a ping
    // first.
    request.socket.prependListener('data', (chunk: Buffer) => {
      if (chunk.length > 20) resolve(chunk.toString('latin1'));
    });
  });

  const url = `ws://${host}:${(server.address() as AddressInfo).port}/`;
  const client = await connectRpcSocket(
    { url, token: 'token' },
    { handlers: new Map(), log: () => {} },
    REAL_DIAL_HOST,
  );

  client.notify('hello', { to: host });
  const sent = await promise;
  client.terminate();
  return sent;
}

it('a client masks what it sends, unless no proxy can be between it and the node', async () => {
  expect(await firstFrameSentTo('127.0.0.1')).toContain('{"to":"127.0.0.1"}');
  // Another name of this machine, which stands for any other machine.
  expect(await firstFrameSentTo('0.0.0.0')).not.toContain('"to"');
});
