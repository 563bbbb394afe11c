import { readFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { AddressProbes } from '../../../src/protocol/connection/address-probes.ts';
import { probeAddress } from '../../../src/protocol/connection/probe-address.ts';
import { create, setUpRealNodes, urlOf } from '../../store/node/real-nodes.ts';

setUpRealNodes();

const fixture = (name: string): Buffer =>
  readFileSync(new URL(`../../store/net/fixtures/${name}`, import.meta.url));
const probe = (url: string) => probeAddress(url, new AbortController().signal);
const ignoreErrors = (socket: Socket): Socket => socket.on('error', () => {}).resume();

it.each<readonly [string, () => Server, string, RegExp]>([
  [
    'an HTTP server',
    () => createHttpServer((_, response) => response.writeHead(401, { Server: 'nginx' }).end()),
    'other-program',
    /\("nginx"\).*401.*without TLS/,
  ],
  [
    'an HTTPS server',
    () =>
      createHttpsServer({ cert: fixture('n1.pem'), key: fixture('n1.key.pem') }, (_, response) =>
        response.end(),
      ),
    'other-program',
    /200 OK", with a certificate for/,
  ],
  [
    'a greeting',
    () => createServer((socket) => ignoreErrors(socket).end('SSH-2.0-x\u001b\r\n')),
    'other-program',
    /"SSH-2.0-x\?"/,
  ],
  [
    'a proxy without a target',
    () => createServer((socket) => socket.destroy()),
    'closed',
    /closes them/,
  ],
  [
    'a path on which only the short request arrives',
    () =>
      createServer((socket) =>
        ignoreErrors(socket).on('data', (bytes) => bytes.includes('GET /') && socket.destroy()),
      ),
    'closed',
    /TLS handshake stalls.*MTU/,
  ],
  ['a silent listener', () => createServer(ignoreErrors), 'mute', /does not respond/],
])('describes %s', async (_, createListener, kind, text) => {
  const server = createListener();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const answer = await probe(`wss://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  expect(answer).toMatchObject({ kind, text: expect.stringMatching(text) });
});

it('recognizes a node', async () => {
  await create(['n1']);
  expect(await probe(urlOf('n1'))).toEqual({ kind: 'node', text: 'a node of raftkv-tui answers' });
});

it('keeps an answer whichever end gives up on the handshake, but not for another failure', async () => {
  await create(['n1']);
  const probes = new AddressProbes(() => {});
  const id = asNodeId('n1');
  probes.noteFailure(id, urlOf('n1'), 'no answer within 3000 ms', 'silent');
  await probes.settle();
  const reset = 'it closed the connection (ECONNRESET)';
  probes.noteFailure(id, urlOf('n1'), reset, 'reset');
  expect(probes.answerOf(id, reset)).toMatchObject({ kind: 'node' });
  await probes.settle();
  probes.noteFailure(id, urlOf('n1'), 'HTTP 401', 'token');
  expect(probes.answerOf(id, 'HTTP 401')).toBeUndefined();
  probes.stop();
});
