/**
 * The proxy of n1 in front of a mock member. This process makes the connections, so it stands for
 * the process of n2.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { createLinkFault } from '../../../../src/cluster/faults/presets.ts';
import { PeerProxy } from '../../../../src/hosting/local/proxy/peer-proxy.ts';
import { findFreePorts } from '../../../../src/hosting/system/ports.ts';
import type { LinkFault } from '../../../../src/protocol/fault/plan.ts';

const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');
const CUT = { drop: 1 };
const FROM_N2 = { 'x-peerurls': 'http://127.0.0.1:2' };

async function startProxy(pidOfN2: number | null = process.pid) {
  const [peerPort = 0, listenPort = 0] = await findFreePorts(2);
  const received: string[] = [];
  const streams: ServerResponse[] = [];
  const member = createServer(async (incoming, response) => {
    const body = await text(incoming).catch(() => 'aborted');
    received.push(`${incoming.url} ${body}`.trim());
    if (!incoming.url?.startsWith('/raft/stream/')) return void response.end('reply');
    streams.push(response);
    response.flushHeaders();
  }).listen(listenPort, '127.0.0.1');

  await once(member, 'listening');
  const self = { id: N1, peerPort, listenPort, pid: null };
  const members = [
    self,
    { id: N2, peerPort: 2, listenPort: 0, pid: pidOfN2 },
    { id: N3, peerPort: 3, listenPort: 0, pid: null },
  ];

  const proxy = new PeerProxy(self, { members, links: [] });
  expect(await proxy.listen()).toBe(true);
  onTestFinished(async () => {
    await proxy.close();
    member.close().closeAllConnections();
  });

  const send = (method: string, path: string, headers = {}, body = ''): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      request({ host: '127.0.0.1', port: peerPort, method, path, headers, agent: false }, resolve)
        .on('error', reject)
        .end(body);
    });

  return {
    received,
    streams,
    rival: new PeerProxy(self, { members, links: [] }),
    set: (...links: LinkFault[]) => proxy.update({ members, links }),
    stream: () => send('GET', '/raft/stream/message/2', FROM_N2),
    post: (path = '/raft') => send('POST', path, FROM_N2, 'message').then(text),
    call: () => send('POST', '/leases', {}, 'renew').then(text),
  };
}

const works = (exchange: Promise<unknown>): Promise<boolean> =>
  exchange.then(
    () => true,
    () => false,
  );

it.each([
  [
    'no link',
    [],
    [true, true, true, true],
    ['/raft/stream/message/2', '/raft message', '/raft/snapshot message', '/leases renew'],
  ],
  [
    'n2 to n1',
    [createLinkFault(N2, N1, CUT)],
    [true, false, false, false],
    ['/raft/stream/message/2'],
  ],
  [
    'n1 to n2',
    [createLinkFault(N1, N2, CUT)],
    [false, true, true, false],
    ['/raft message', '/raft/snapshot message', '/leases renew'],
  ],
  [
    'both',
    [createLinkFault(N1, N2, CUT), createLinkFault(N2, N1, CUT)],
    [false, false, false, false],
    [],
  ],
])(
  'treats the stream, posts and call of n2 by their directions when %s is cut',
  async (_, links, outcomes, delivered) => {
    const { set, stream, post, call, received } = await startProxy();
    set(...links);
    expect([
      await works(stream()),
      await works(post()),
      await works(post('/raft/snapshot')),
      await works(call()),
    ]).toEqual(outcomes);
    expect(received).toEqual(delivered);
  },
);

it('finds the sender of a call by its process, and assumes the worst if it finds none', async () => {
  const known = await startProxy();
  const unknown = await startProxy(null);
  for (const { set } of [known, unknown]) set(createLinkFault(N3, N1, CUT));
  expect([
    await works(known.call()),
    await works(unknown.call()),
    await works(unknown.post()),
  ]).toEqual([true, false, true]);
});

it('closes an open stream when its direction is cut, and keeps it when the other one is', async () => {
  const { set, stream, streams } = await startProxy();
  const reply = await stream();
  set(createLinkFault(N2, N1, CUT));
  streams[0]?.write('before');
  expect(String(await once(reply, 'data'))).toBe('before');
  set(createLinkFault(N1, N2, CUT));
  streams[0]?.write('after');
  const chunks: string[] = [];
  await expect(reply.forEach((chunk) => void chunks.push(String(chunk)))).rejects.toThrow(
    'aborted',
  );

  expect(chunks).toEqual([]);
});

it('ignores a fault that has expired', async () => {
  const { set, post } = await startProxy();
  set(createLinkFault(N2, N1, { ...CUT, until: Date.now() - 1 }));
  expect(await post()).toBe('reply');
});

it('delays a stream without losing or reordering bytes, also beyond its window', async () => {
  const { set, stream, streams } = await startProxy();
  set(createLinkFault(N1, N2, { delayMs: [20, 60] }));
  const reply = await stream();
  const chunks = Array.from({ length: 600 }, (_, at) => `${at} `.padEnd(10_000, '.'));
  const startedAt = performance.now();
  for (const chunk of chunks) streams[0]?.write(chunk);
  streams[0]?.end();
  await once(reply, 'readable');
  expect(performance.now() - startedAt).toBeGreaterThan(19);
  expect((await text(reply)) === chunks.join('')).toBe(true);
});

it('delays only the direction that a fault names', async () => {
  const { set, post, stream, streams } = await startProxy();
  const hour = { delayMs: [3_600_000, 3_600_000] } as const;
  set(createLinkFault(N1, N2, hour), createLinkFault(N2, N1, { delayMs: [50, 50] }));
  const startedAt = performance.now();
  await post();
  expect(performance.now() - startedAt).toBeGreaterThan(45);
  set(createLinkFault(N2, N1, hour));
  const reply = await stream();
  streams[0]?.end('at once');
  expect(await text(reply)).toBe('at once');
});

it('reports a port that is in use', async () => {
  expect(await (await startProxy()).rival.listen()).toBe(false);
});
