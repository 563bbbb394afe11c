/** Access tokens and TLS certificates of a node, which can be replaced while it runs. */
import { X509Certificate } from 'node:crypto';
import type { LoadedNodeConfig } from './load-config.ts';
import type { NodeLogger } from './node-log.ts';

const DAY_MS = 86_400_000;
/** Number of days before a TLS certificate expires from which the node logs a warning once a day. */
const EXPIRY_WARNING_DAYS = 30;

type Credentials = Pick<LoadedNodeConfig, 'accessTokens' | 'tls' | 'tokens'>;

export class NodeCredentials {
  readonly #log: NodeLogger;
  readonly #timer: NodeJS.Timeout;
  #current: Credentials;

  constructor(current: Credentials, log: NodeLogger) {
    this.#current = current;
    this.#log = log;
    this.#warn();
    this.#timer = setInterval(() => this.#warn(), DAY_MS).unref();
  }

  get current(): Credentials {
    return this.#current;
  }

  /** Time at which the node's TLS certificate for new connections expires, in milliseconds since 1970; null without TLS. */
  get certificateEndsAt(): number | null {
    const { tls } = this.#current;
    return tls === null ? null : new X509Certificate(tls.cert).validToDate.getTime();
  }

  replace(credentials: Credentials): void {
    this.#current = credentials;
    this.#log('info', 'tokens and certificates read again', { tokens: credentials.accessTokens.length });
    this.#warn();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #warn(): void {
    const endsAt = this.certificateEndsAt;
    if (endsAt === null) return;
    const days = Math.floor((endsAt - Date.now()) / DAY_MS);
    if (days >= EXPIRY_WARNING_DAYS) return;
    const text = days < 0 ? 'the certificate has expired' : `the certificate expires in ${days} days`;
    this.#log(days < 0 ? 'error' : 'warn', `${text}; replace its file, then send SIGHUP`, {
      endsAt: new Date(endsAt).toISOString(),
    });
  }
}
