/**
 * Describes why a connection failed, with a hint for the user, and verifies the certificates of
 * nodes.
 */
import type { PeerCertificate } from 'node:tls';
import type { NodeId } from '../../base/brand.ts';
import { errorMessageOf, isError, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { CONNECT_FAILURE_CAUSES, type ConnectFailureCause, RpcError } from '../../base/errors.ts';

const MAX_FAILURE_LENGTH = 400;
const PROBLEMS: Readonly<Record<string, string>> = {
  ENOTFOUND: 'the host name is unknown',
  EHOSTUNREACH: 'there is no route to that host',
  CERT_HAS_EXPIRED: 'its certificate has expired',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet: compare the clocks',
  INVALID_PURPOSE: 'its certificate may not be used by a server',
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate does not name this address',
};
const UNKNOWN_AUTHORITY: ReadonlySet<string> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
]);
/**
 * Matches OpenSSL's error messages for a server that does not respond with TLS, such as one that
 * listens for plain HTTP.
 */
const NO_TLS = /wrong version number|packet length too long|unknown protocol/i;
const ABRUPT_END: ReadonlySet<string> = new Set([
  'ECONNRESET',
  'EPIPE',
  'HPE_INVALID_CONSTANT',
  'HPE_INVALID_VERSION',
]);

/**
 * Describes why a connection to `url` failed. `error` is from the system, from TLS or from the HTTP
 * parser.
 */
export function describeConnectError(url: string, error: unknown): string {
  if (!isError(error)) return String(error);
  const code = systemErrorCodeOf(error) ?? '';
  const isSecure = url.startsWith('wss:');
  if (UNKNOWN_AUTHORITY.has(code)) {
    return `its certificate is from an authority that is not trusted here (${code}); use the CA certificate of the cluster`;
  }
  if (isSecure && NO_TLS.test(error.message)) {
    return 'it does not speak TLS: write ws:// instead of wss://';
  }
  if (ABRUPT_END.has(code)) {
    const hint = isSecure
      ? 'if it speaks no TLS, write ws:// instead of wss://'
      : 'if it speaks TLS, write wss:// instead of ws://';
    return `it closed the connection (${code}): ${hint}`;
  }
  if (code === 'ECONNREFUSED') return `nothing listens at ${URL.parse(url)?.host ?? url} (${code})`;

  const words = Object.hasOwn(PROBLEMS, code) ? PROBLEMS[code] : undefined;
  return words === undefined ? code || error.message : `${words} (${code})`;
}

const CAUSE_BY_CODE: ReadonlyMap<string, ConnectFailureCause> = new Map([
  ['ECONNREFUSED', 'not-listening'],
  ['ENOTFOUND', 'no-such-host'],
  ['EAI_AGAIN', 'no-such-host'],
  ['ETIMEDOUT', 'silent'],
  ['ETIMEOUT', 'silent'],
  ['ERR_SOCKET_CONNECTION_TIMEOUT', 'silent'],
  ['ECONNRESET', 'reset'],
  ['EHOSTUNREACH', 'silent'],
  ['ENETUNREACH', 'silent'],
  ['CERT_HAS_EXPIRED', 'expired'],
  ['CERT_NOT_YET_VALID', 'not-yet-valid'],
  ['ERR_TLS_CERT_ALTNAME_INVALID', 'misnamed'],
]);

/** `code` is an error code of the system or of TLS. */
export const causeOfCode = (code: string): ConnectFailureCause =>
  UNKNOWN_AUTHORITY.has(code) ? 'untrusted' : (CAUSE_BY_CODE.get(code) ?? 'other');

export function causeOfConnectError(error: unknown): ConnectFailureCause {
  if (error instanceof RpcError) return error.data.failureCause ?? 'other';
  return causeOfCode(systemErrorCodeOf(error) ?? '');
}

export const chooseMainCause = (causes: readonly ConnectFailureCause[]): ConnectFailureCause =>
  CONNECT_FAILURE_CAUSES.find((cause) => causes.includes(cause)) ?? 'other';

/** Undefined if another node has named no cause, or one that this release does not know. */
export const toKnownCause = (name: unknown): ConnectFailureCause | undefined =>
  CONNECT_FAILURE_CAUSES.find((cause) => cause === name);

export const describeReplacedNode = (clusterId: string | undefined): string =>
  `it is halted in the old cluster ${clusterId}, which a restore or a recovery has replaced`;

/** Describes why a call to the node at `url` failed, as a clause without the URL. */
export function describeDialFailure(url: string, error: unknown): string {
  return withoutUrl(url, errorMessageOf(error));
}

/** For a place that names the node already. */
export function withoutUrl(url: string, failure: string): string {
  return failure
    .replace(`cannot reach ${url}: `, '')
    .replace(`${url} `, '')
    .replace(/\.$/, '')
    .slice(0, MAX_FAILURE_LENGTH);
}

/**
 * Returns a certificate check for a client that knows which node must answer. The cluster's
 * certificate authority vouches for the names of its nodes, so a certificate with the node's name
 * need not contain the address.
 */
export function createCertificateVerifier(
  node: NodeId,
): (host: string, certificate: PeerCertificate) => Error | undefined {
  return (host, certificate) => {
    const names = (certificate.subjectaltname ?? '').split(', ');
    return names.includes(`DNS:${node}`)
      ? undefined
      : process.getBuiltinModule('node:tls').checkServerIdentity(host, certificate);
  };
}
