/** Access tokens and TLS certificates of a node, which can be replaced while it runs. */

import { X509Certificate } from 'node:crypto';
import type { CancelTimer, Clock } from '../../../base/clock.ts';
import type { CredentialFingerprint } from '../../../protocol/calls/answers.ts';
import type { TlsCredentials } from '../../net/server.ts';
import type { NodeLogger } from '../log/node-log.ts';
import { fingerprintAuthorities, fingerprintTokens, parseCertificates } from './fingerprints.ts';
import type { LoadedNodeConfig } from './load-config.ts';

const DAY_MS = 86_400_000;
/**
 * Number of days before a TLS certificate expires from which the node logs a warning once a day.
 */
const EXPIRY_WARNING_DAYS = 30;

type Credentials = Pick<LoadedNodeConfig, 'accessTokens' | 'etcdTls' | 'tls' | 'tokens'>;

export class NodeCredentials {
  readonly #log: NodeLogger;
  readonly #clock: Clock;
  readonly #cancelWarnings: CancelTimer;
  #current: Credentials;

  constructor(current: Credentials, log: NodeLogger, clock: Clock) {
    this.#clock = clock;
    this.#current = current;
    this.#log = log;
    this.#warn();
    this.#cancelWarnings = clock.every(DAY_MS, () => this.#warn());
  }

  get current(): Credentials {
    return this.#current;
  }

  /**
   * Time at which the node's TLS certificate for new connections expires, in milliseconds since
   * 1970; null without TLS.
   */
  get certificateEndsAt(): number | null {
    const { tls } = this.#current;
    return tls === null ? null : new X509Certificate(tls.cert).validToDate.getTime();
  }

  get fingerprints(): readonly CredentialFingerprint[] {
    const { accessTokens, etcdTls, tls } = this.#current;
    return [
      ...fingerprintTokens(accessTokens),
      ...fingerprintAuthorities(tls?.ca ?? ''),
      ...fingerprintAuthorities(etcdTls?.ca ?? '', 'etcd-authority'),
    ];
  }

  /**
   * Throws, and keeps the present credentials, if the new ones would cut this node off from its
   * cluster.
   */
  replace(credentials: Credentials): void {
    if (this.#current.tls !== null) assertSameAuthority(this.#current.tls, credentials.tls);
    this.#current = credentials;
    const tokens = credentials.accessTokens.length;
    this.#log('info', 'reloaded tokens and certificates', { tokens }, 'reloaded');
    this.#warn();
  }

  stop(): void {
    this.#cancelWarnings();
  }

  #warn(): void {
    const endsAt = this.certificateEndsAt;
    if (endsAt === null) return;
    const days = Math.floor((endsAt - this.#clock.wallTime()) / DAY_MS);
    if (days >= EXPIRY_WARNING_DAYS) return;
    const text =
      days < 0 ? 'the certificate has expired' : `the certificate expires in ${days} days`;
    this.#log(days < 0 ? 'error' : 'warn', `${text}; renew it, and replace its file`, {
      endsAt: new Date(endsAt).toISOString(),
    });
  }
}

/**
 * An authority can still be replaced in steps, through a file that holds both the old and the new
 * one.
 */
function assertSameAuthority(old: TlsCredentials, fresh: TlsCredentials | null): void {
  if (fresh === null) {
    throw new Error('tls is missing from node.json; turning it off needs a restart');
  }

  const trusted = parseCertificates(old.ca);
  const authorities = parseCertificates(fresh.ca);
  if (
    !authorities.some(({ publicKey }) => trusted.some((each) => each.publicKey.equals(publicKey)))
  ) {
    throw new Error(
      "tls.caFile has none of the authorities that this node trusts; use this cluster's ca.crt",
    );
  }

  const chain = parseCertificates(fresh.cert);
  if (
    !chain.some((certificate) => authorities.some(({ publicKey }) => certificate.verify(publicKey)))
  ) {
    throw new Error(
      "tls.certFile is not signed by an authority in tls.caFile; use this node's node.crt and node.key",
    );
  }
}
