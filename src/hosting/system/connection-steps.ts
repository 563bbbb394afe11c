/** Tests a connection to a node step by step and reports the failing one. */
import { lookup } from 'node:dns/promises';
import { connect as connectTcp, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls';
import { RpcError } from '../../base/errors.ts';
import { dialNode } from '../../client/connection/dial.ts';
import { parseRpcResult } from '../../protocol/calls/check.ts';
import { describeConnectError } from '../../protocol/connection/connect-problem.ts';

export type ConnectionCheckStepName =
  'address' | 'connection' | 'certificate' | 'version' | 'token' | 'login' | 'node';

export interface ConnectionCheckResult {
  readonly step: ConnectionCheckStepName;
  readonly ok: boolean;
  readonly text: string;
}

export interface ConnectionCheckTarget {
  readonly url: string;
  readonly token: string;
  /**
   * Certificate authority that must have signed the tested node's certificate, as PEM text. Null:
   * Node's default authorities.
   */
  readonly ca: string | null;
  readonly timeoutMs: number;
}

const DAY_MS = 86_400_000;

export type ConnectionCheckStep = readonly [ConnectionCheckStepName, () => Promise<string>];

/**
 * Tests the connection to a node step by step, from the address to the access token, up to the
 * first failure. Never rejects.
 */
export async function diagnoseConnection(
  target: ConnectionCheckTarget,
): Promise<readonly ConnectionCheckResult[]> {
  const at = parseUrlHostAndPort(target.url, target.timeoutMs);
  const trust = target.ca === null ? {} : { ca: target.ca };
  const checks: readonly ConnectionCheckStep[] = [
    ['address', () => describeHostNameResolution(at.host)],
    ['connection', () => describeTcpReachability(at)],
    ...(target.url.startsWith('wss:')
      ? [['certificate', () => describeServerCertificate(at, trust)] as const]
      : []),
    ['token', () => presentToken(target)],
    ['node', () => queryNode(target)],
  ];

  return runConnectionChecks(checks, (error) => {
    const detail = error instanceof RpcError ? error.data.detail : undefined;
    return detail ?? describeConnectError(target.url, error);
  });
}

export async function runConnectionChecks(
  checks: readonly ConnectionCheckStep[],
  describe: (error: unknown) => string,
): Promise<readonly ConnectionCheckResult[]> {
  const steps: ConnectionCheckResult[] = [];
  for (const [step, check] of checks) {
    try {
      steps.push({ step, ok: true, text: await check() });
    } catch (error) {
      steps.push({ step, ok: false, text: describe(error) });
      break;
    }
  }
  return steps;
}

export interface HostAndPort {
  readonly host: string;
  readonly port: number;
  readonly timeoutMs: number;
}

export function parseUrlHostAndPort(url: string, timeoutMs: number): HostAndPort {
  const { hostname, port, protocol } = new URL(url);
  const isSecure = protocol === 'wss:' || protocol === 'https:';
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port) || (isSecure ? 443 : 80),
    timeoutMs,
  };
}

export async function describeHostNameResolution(host: string): Promise<string> {
  const { address } = await lookup(host);
  return address === host ? `${host} is an address` : `${host} is ${address}`;
}

/**
 * Waits until a socket is connected: resolves with it when it emits `event`; rejects on a socket
 * error or after `timeoutMs`.
 */
function waitForConnection<S extends Socket>(
  socket: S,
  event: string,
  { host, port, timeoutMs }: HostAndPort,
): Promise<S> {
  return new Promise((resolve, reject) => {
    socket.setTimeout(timeoutMs, () =>
      socket.destroy(new Error(`no answer from ${host}:${port} within ${timeoutMs} ms`)),
    );
    socket.once('error', reject);
    socket.once(event, () => resolve(socket));
  });
}

export async function describeTcpReachability(at: HostAndPort): Promise<string> {
  const startedAt = performance.now();
  const socket = await waitForConnection(
    connectTcp({ host: at.host, port: at.port }),
    'connect',
    at,
  );
  socket.destroy();
  return `${at.host}:${at.port} accepts connections (${(performance.now() - startedAt).toFixed(1)} ms)`;
}

/** `tls` has the authority to trust, and a client certificate if the server requires one. */
export async function describeServerCertificate(
  at: HostAndPort,
  tls: Pick<
    ConnectionOptions,
    'ca' | 'cert' | 'key' | 'allowPartialTrustChain' | 'rejectUnauthorized'
  >,
): Promise<string> {
  // This TLS check ignores the name in the node's certificate, which may be the node's name instead
  // of its address. The later step "token" checks the name.
  const options = { host: at.host, port: at.port, ...tls, checkServerIdentity: () => undefined };
  const socket: TLSSocket = await waitForConnection(connectTls(options), 'secureConnect', at);
  const { subjectaltname = 'no names', valid_to } = socket.getPeerCertificate();
  socket.destroy();
  const days = Math.floor((Date.parse(valid_to) - Date.now()) / DAY_MS);
  const trust = tls.rejectUnauthorized === false ? 'was not verified' : 'is trusted';
  return `the certificate ${trust}, names ${subjectaltname} and expires in ${days} days`;
}

async function presentToken({ url, token, ca, timeoutMs }: ConnectionCheckTarget): Promise<string> {
  const connection = await dialNode({
    url,
    token,
    ca,
    timeoutMs,
    onNotification: () => {},
    onClose: () => {},
  });
  connection.close();
  return 'the token is accepted';
}

async function queryNode({ url, token, ca, timeoutMs }: ConnectionCheckTarget): Promise<string> {
  const connection = await dialNode({
    url,
    token,
    ca,
    timeoutMs,
    onNotification: () => {},
    onClose: () => {},
  });

  try {
    const status = parseRpcResult(
      'node.status',
      await connection.request('node.status', {}, timeoutMs),
    );
    const leader = status.leader === null ? 'it knows no leader' : `${status.leader} leads`;
    return `${status.id} of cluster ${status.cluster}: ${leader}`;
  } finally {
    connection.close();
  }
}
