/**
 * Checks that a node's key, certificate and authority work together. The node shakes hands with
 * itself in memory, so OpenSSL judges chains, purposes, dates and key sizes as it does for a peer.
 */
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { duplexPair } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { errorMessageOf, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import type { StartProblem } from '../../../protocol/status/status.ts';
import type { TlsCredentials } from '../../net/server.ts';
import { parseCertificates } from '../config/fingerprints.ts';
import type { LoadedNodeConfig } from '../config/load-config.ts';
import { hostNameOf } from './address.ts';

const DAY_MS = 86_400_000;
const EXPIRY_WARNING_DAYS = 30;
const REPLACE = 'correct that file, or use the certificates from raftkv-tui renew';

const problem = (level: StartProblem['level'], text: string, remedy = REPLACE): StartProblem => ({
  topic: 'certificate',
  level,
  text,
  remedy,
});

export async function checkCertificates({
  config,
  etcdTls,
  tls,
}: LoadedNodeConfig): Promise<readonly StartProblem[]> {
  const unusable = [...checkUsable('tls', tls), ...checkUsable('etcdApi.tls', etcdTls ?? null)];
  if (unusable.length > 0) return unusable;

  // The authority of that port signs its clients, and need not have signed its own certificate.
  const ofEtcd = [
    ...checkExpiry('etcdApi.tls.certFile', parseCertificates(etcdTls?.cert ?? '')),
    ...checkAuthorities('etcdApi.tls.caFile', etcdTls?.ca ?? ''),
  ];
  if (tls === null) return ofEtcd;

  const chain = parseCertificates(tls.cert);
  const [own] = chain;
  if (own === undefined) return [problem('error', 'tls.certFile holds no certificate'), ...ofEtcd];

  // A single node works with a certificate that peers would refuse.
  const level = config.members.length > 1 ? 'error' : 'note';
  const failure = await shakeHands(tls);
  const names = own.subjectAltName ?? 'no subject alternative names';
  const host = hostNameOf(config.members.find(({ id }) => id === config.id)?.url ?? '');
  const problems = [...ofEtcd];
  if (failure === null) {
    problems.push(
      ...checkExpiry('tls.certFile', chain.slice(1)),
      ...checkAuthorities('tls.caFile', tls.ca),
    );
  } else {
    problems.push(
      problem(
        level,
        `its certificate ${failure}: ${describeFailure(failure, chain, parseCertificates(tls.ca))}`,
      ),
    );
  }

  if (!names.split(', ').includes(`DNS:${config.id}`)) {
    problems.push(
      problem(
        level,
        `its certificate lacks the name DNS:${config.id}, which peers require; it has ${names}`,
      ),
    );
  } else if ((isIP(host) === 0 ? own.checkHost(host) : own.checkIP(host)) === undefined) {
    problems.push(
      problem(
        'note',
        `its certificate does not name ${host}, so clients refuse it at that address; it has ${names}`,
      ),
    );
  }

  return problems;
}

function checkUsable(setting: string, files: TlsCredentials | null): readonly StartProblem[] {
  try {
    if (files !== null) process.getBuiltinModule('node:tls').createSecureContext({ ...files });
    return [];
  } catch (error) {
    return [problem('fatal', `the files of ${setting} cannot be used: ${errorMessageOf(error)}`)];
  }
}

/** Resolves with a clause that says how the certificate fails, or with null. */
function shakeHands(files: TlsCredentials): Promise<string | null> {
  const { connect, createServer } = process.getBuiltinModule('node:tls');
  const options = { ...files, minVersion: 'TLSv1.3', rejectUnauthorized: false } as const;
  const [near, far] = duplexPair();
  return new Promise<string | null>((resolve) => {
    const fail = (error: Error): void =>
      resolve(`fails in a TLS 1.3 handshake (${systemErrorCodeOf(error) ?? error.message})`);
    const client = connect({ ...options, socket: near, checkServerIdentity: () => undefined }).on(
      'error',
      fail,
    );

    const judge = (accepted: TLSSocket): void => {
      accepted.on('error', fail);
      if (!client.authorized) {
        resolve(`is refused as that of a server (${client.authorizationError})`);
      } else {
        resolve(
          accepted.authorized
            ? null
            : `is refused as that of a client (${accepted.authorizationError})`,
        );
      }
    };

    createServer({ ...options, requestCert: true }, judge)
      .on('tlsClientError', fail)
      .emit('connection', far);
  }).finally(() => {
    near.destroy();
    far.destroy();
  });
}

const quoteName = (name = ''): string => `"${name.replaceAll('\n', ', ').slice(0, 128)}"`;

/** The facts that OpenSSL's verdict is about. */
function describeFailure(
  failure: string,
  chain: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): string {
  if (failure.includes('INVALID_PURPOSE')) {
    return 'a node needs the extended key usages serverAuth and clientAuth, from an issuer that may sign certificates';
  }

  const now = new Date();
  const invalid = [...chain, ...authorities].find(
    ({ validFromDate, validToDate }) => now < validFromDate || now > validToDate,
  );
  if (invalid !== undefined && /EXPIRED|NOT_YET_VALID/.test(failure)) {
    return `${quoteName(invalid.subject)} in ${chain.includes(invalid) ? 'tls.certFile' : 'tls.caFile'} is valid from ${invalid.validFromDate.toISOString()} to ${invalid.validToDate.toISOString()}, and the machine's clock shows ${now.toISOString()}`;
  }

  const trusted =
    authorities
      .slice(0, 4)
      .map(({ subject }) => quoteName(subject))
      .join(', ') || 'no certificate';

  return `the chain in tls.certFile ends with the issuer ${quoteName(chain.at(-1)?.issuer)}, and tls.caFile holds ${trusted}`;
}

/** A bundle may keep old authorities, so only the one that lasts longest counts. */
function checkAuthorities(setting: string, pem: string): readonly StartProblem[] {
  return checkExpiry(
    setting,
    parseCertificates(pem)
      .toSorted((a, b) => a.validToDate.getTime() - b.validToDate.getTime())
      .slice(-1),
  );
}

/** The node's own certificate is not checked here, since its status reports that date. */
function checkExpiry(
  setting: string,
  certificates: readonly X509Certificate[],
): readonly StartProblem[] {
  return certificates
    .filter(({ validToDate }) => validToDate.getTime() - Date.now() < EXPIRY_WARNING_DAYS * DAY_MS)
    .map(({ subject, validToDate }) =>
      problem(
        'warning',
        `${quoteName(subject)} in ${setting} ${validToDate.getTime() < Date.now() ? 'expired' : 'expires'} at ${validToDate.toISOString()}`,
        'renew that certificate',
      ),
    );
}
