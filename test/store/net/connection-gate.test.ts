import { Socket } from 'node:net';
import { expect, it, vi } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import { ConnectionGate } from '../../../src/store/net/connection-gate.ts';
import { PEER_HANDSHAKE_HEADERS } from '../../../src/store/net/handshake-authenticator.ts';

const TOKEN = 'p'.repeat(43);

function judge(token: string, more: Readonly<Record<string, string>> = {}) {
  const log = vi.fn();
  const self = asNodeId('n1');
  const gate = new ConnectionGate(
    {
      self,
      clusterId: 'own',
      members: [self],
      hostNames: [],
      peerCertificates: false,
      tokens: [{ role: 'peer', name: 'peer', token: TOKEN }],
      log,
    },
    { now: () => asMillis(0) },
  );

  const headers = { host: 'localhost', authorization: `Bearer ${token}`, ...more };
  const request = { method: 'GET', url: '/', headers, rawHeaders: [], socket: new Socket() };
  return {
    ...gate.judge(request, { isClosing: false, takePlace: () => null }),
    logged: log.mock.calls.length,
  };
}

it('does not take a command that checks the peer token for another cluster', () => {
  expect(judge(TOKEN)).toMatchObject({
    status: 403,
    hint: expect.not.stringContaining('another cluster'),
    logged: 0,
  });
});

it('logs a wrong token and a peer of another cluster', () => {
  expect(judge('x'.repeat(43))).toMatchObject({ status: 401, logged: 1 });
  expect(judge(TOKEN, { [PEER_HANDSHAKE_HEADERS.cluster]: 'other' })).toMatchObject({
    hint: 'a peer of another cluster',
    logged: 1,
  });
});
