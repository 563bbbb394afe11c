import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { type WebSocket, WebSocketServer } from 'ws';
import { LIMITS } from '../../../../src/base/limits.ts';
import { dialWebSocket } from '../../../../src/protocol/connection/connect.ts';
import {
  connectionFeatures,
  rememberConnectionFeatures,
} from '../../../../src/protocol/connection/rpc/connection-features.ts';
import {
  RECEIVING_EVERY_MS,
  ReceivingPings,
} from '../../../../src/protocol/connection/rpc/receiving-pings.ts';

const LONGEST_CALL_PINGS = LIMITS.maxRequestDeadlineMs / RECEIVING_EVERY_MS;

it.each([
  ['has reported its limit', true, LONGEST_CALL_PINGS],
  ['may have the default limit of ws', false, 45],
])(
  'keeps the connection of a client that cannot send its pongs and %s',
  async (_, isReported, expected) => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    onTestFinished(() => server.close());
    await once(server, 'listening');
    const accepted = Promise.withResolvers<WebSocket>();
    server.on('connection', (socket, { headers }) => {
      rememberConnectionFeatures(socket, null, isReported ? headers : {});
      accepted.resolve(socket);
    });

    const url = `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const client = await dialWebSocket({ url, token: 'token' }, (opened) => opened);
    onTestFinished(() => client.terminate());
    const node = await accepted.promise;
    const pings = new ReceivingPings(node);
    const { stream } = connectionFeatures(client);
    let received = 0;
    client.on('ping', () => {
      received += 1;
    });

    for (const call of [1, 2]) {
      stream?.cork();
      for (let sent = 0; sent < LONGEST_CALL_PINGS; sent += 1) pings.send();
      node.send('end');
      await new Promise((resolve) => {
        client.on('message', resolve);
        client.on('close', resolve);
      });
      expect([client.readyState, received]).toEqual([client.OPEN, call * expected]);
      stream?.uncork();
      client.send('end');
      await once(node, 'message');
    }
  },
);
