/** A real node meets a peer that answers handshakes without a protocol number. */

import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { type AddressInfo, WebSocket, WebSocketServer } from 'ws';
import { asNodeId, asTerm } from '../../../../src/base/brand.ts';
import { createSeededRandom } from '../../../../src/base/random.ts';
import { REAL_DIAL_HOST } from '../../../../src/protocol/connection/connect.ts';
import { onClientWork } from '../../../../src/protocol/connection/long-turn.ts';
import { PeerTransport } from '../../../../src/store/net/peers/peer-transport.ts';
import { CLUSTER, FakeNode, TOKENS } from '../../../support/fake-node.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const MESSAGE = { type: 'timeout-now', from: n1, to: n2, term: asTerm(3) } as const;

function dialAsPeer(url: string, headers: Record<string, string>): WebSocket {
  const socket = new WebSocket(url, {
    headers: {
      authorization: `Bearer ${TOKENS.peer}`,
      'x-raftkv-cluster': CLUSTER,
      'x-raftkv-node': n2,
      'x-raftkv-target': n1,
      ...headers,
    },
  }).on('error', () => {});
  onTestFinished(() => socket.terminate());
  return socket;
}

async function meetPeerWithoutNumber() {
  const peer = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(peer, 'listening');

  const seen = new EventTarget();
  const dropped: unknown[] = [];
  const transport = new PeerTransport({
    self: n1,
    clusterId: CLUSTER,
    token: TOKENS.peer,
    peers: [{ id: n2, url: `ws://127.0.0.1:${(peer.address() as AddressInfo).port}/` }],
    tls: null,
    random: createSeededRandom(1),
    log: (level) => seen.dispatchEvent(new Event(level)),
    onMessage: () => {},
    onDrop: (message) => dropped.push(message),
    onPeerOpen: () => seen.dispatchEvent(new Event('open')),
    host: { ...REAL_DIAL_HOST, onClientWork },
  });
  const node = await FakeNode.start({
    id: n1,
    onPeer: (from, socket) => transport.accept(from, socket),
  });
  onTestFinished(async () => {
    transport.close();
    peer.close();
    await node.stop();
  });

  const warned = once(seen, 'warn');
  transport.start();
  await warned;
  return { transport, node, peer, seen, dropped };
}

it('refuses an older handshake, and says which node to upgrade', async () => {
  const { node } = await meetPeerWithoutNumber();
  const [, response] = await once(
    dialAsPeer(node.url, { 'x-raftkv-pending-pongs': '16' }),
    'unexpected-response',
  );

  expect(response.headers['x-raftkv-refusal']).toBe('old-release');
  expect((await response.toArray()).join('')).toContain('upgrade n2');
});

it('sends nothing to such a peer and reports it, until that peer is upgraded', async () => {
  const { transport, node, peer, seen, dropped } = await meetPeerWithoutNumber();
  transport.send(MESSAGE);
  expect(dropped).toEqual([MESSAGE]);
  expect(transport.links()).toMatchObject([{ connected: false, refusalKind: 'old-release' }]);

  peer.on('headers', (headers) => headers.push('x-raftkv-protocol: 1'));
  const opened = once(seen, 'open');
  const [response] = await once(dialAsPeer(node.url, { 'x-raftkv-protocol': '1' }), 'upgrade');
  expect(response.headers['x-raftkv-protocol']).toBe('2');
  await opened;
  expect(transport.links()).toMatchObject([{ connected: true }]);
  expect(transport.links()[0]).not.toHaveProperty('refusal');
});
