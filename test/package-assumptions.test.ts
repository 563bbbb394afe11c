/**
 * What decision 26 assumes of Ink and `ws` beyond their documentation. An update that breaks either
 * assumption fails here.
 */
import { on, once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { renderToString } from 'ink';
import { createElement } from 'react';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { realClock } from '../src/base/clock.ts';
import { Body, Footer, Frame, Header } from '../src/console/terminal/layout.tsx';
import { rememberConnectionFeatures } from '../src/protocol/connection/rpc/connection-features.ts';
import { FrameWriter } from '../src/protocol/connection/rpc/frame-writer.ts';
import { webSocketLimitOptions } from '../src/protocol/connection/ws-limits.ts';

it('Ink writes whole rows in place of their blanks, and cuts off only those below the body', () => {
  const body = ['\x1b[31mred\x1b[39m and plain', '', '宽 characters', 'has no room'];
  const children = [
    createElement(Header, { key: 'header', lines: ['the full row.'] }),
    createElement(Body, { key: 'body', lines: body }),
    createElement(Footer, { key: 'footer', lines: ['footer'] }),
  ];
  const props = { columns: 13, rows: 5, drawnColumns: 13, children };
  const screen = renderToString(createElement(Frame, props), { columns: 13 });
  expect(screen.split('\n')).toEqual(['the full row.', ...body.slice(0, 3), 'footer']);
});

it('ws queues nothing of its own, so a burst does not overtake the frames before it, even on a full socket', async () => {
  const server = new WebSocketServer({
    host: '127.0.0.1',
    port: 0,
    ...webSocketLimitOptions(1_024),
  });

  await once(server, 'listening');
  const client = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(async () => {
    client.terminate();
    await new Promise((resolve) => server.close(resolve));
  });

  const messages = on(client, 'message');
  const [socket, request] = await once(server, 'connection');
  rememberConnectionFeatures(socket, request.socket, {}, { isServer: true });
  const writer = new FrameWriter(socket, realClock);
  const burst = Array.from({ length: 100 }, (_, place) => `${place}`.repeat(place + 1));
  const turns = [
    ['small'],
    burst,
    ['large'.repeat(4_000_000)],
    ['after the large one'],
    burst,
    ['last'],
  ];

  for (const texts of turns) {
    for (const text of texts) writer.write(text);
    writer.flush();
  }

  expect(socket.bufferedAmount).toBeGreaterThan(0);
  for (const text of turns.flat()) {
    expect(String((await messages.next()).value?.[0]).slice(-300)).toBe(text.slice(-300));
  }
});
