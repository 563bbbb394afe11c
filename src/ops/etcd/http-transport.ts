/**
 * Sends requests to the members of an etcd cluster over HTTP or HTTPS. It uses `node:https`, since Node's `fetch`
 * accepts neither a certificate authority nor a client certificate.
 */
import { type ClientRequest, Agent as HttpAgent, type IncomingMessage, request as requestHttp } from 'node:http';
import { Agent as HttpsAgent, request as requestHttps } from 'node:https';
import { TLSSocket } from 'node:tls';
import { errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { describeConnectError } from '../../store/net/connect-problem.ts';
import { EtcdCallError, isEtcdLoginRequiredError } from './gateway-errors.ts';
import { parseEtcdReply } from './replies.ts';
import { EtcdRequestRateMeter } from './request-meter.ts';

/** Credentials for an etcd cluster. `ca`, `cert` and `key` are PEM texts. */
export interface EtcdCredentials {
  readonly ca: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly user: string | null;
  readonly password: string | null;
}

export interface EtcdRequestOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** Maximum size in bytes of a reply from etcd. A larger reply is refused, since it could fill the memory of this program. */
const MAX_REPLY_BYTES = 256 * 1_024 * 1_024;
const MAX_SOCKETS = 8;
const GRPC_INVALID_ARGUMENT = 3;
const CERTIFICATE_WITH_NAME =
  'while authentication is on, etcd refuses client certificates with a CommonName here: use one without it, or none, and --user';
const GATEWAY_PREFIX = '/v3/';

export class EtcdTransport {
  readonly meter: EtcdRequestRateMeter = new EtcdRequestRateMeter();
  readonly #credentials: EtcdCredentials;
  readonly #http: HttpAgent;
  readonly #https: HttpsAgent;
  #token: string | null = null;
  /**
   * Logins to etcd members in progress, by URL. They are separate, so that a member that is down does not delay calls to the
   * others.
   */
  readonly #logins = new Map<string, Promise<string>>();
  readonly #certificateEnds = new Map<string, number>();

  constructor(credentials: EtcdCredentials) {
    this.#credentials = credentials;
    this.#http = new HttpAgent({ keepAlive: true, maxSockets: MAX_SOCKETS });
    this.#https = new HttpsAgent({ keepAlive: true, maxSockets: MAX_SOCKETS, ...this.tls });
  }

  get tls(): { readonly ca?: string; readonly cert?: string; readonly key?: string } {
    const { ca, cert, key } = this.#credentials;
    return { ...(ca === null ? {} : { ca }), ...(cert === null ? {} : { cert }), ...(key === null ? {} : { key }) };
  }

  get hasLogin(): boolean {
    return this.#credentials.user !== null;
  }

  /** End of validity of the certificate that the etcd member at `url` serves, in milliseconds since 1970; null without TLS. */
  certificateEndsAt(url: string): number | null {
    return this.#certificateEnds.get(url) ?? null;
  }

  /** Calls etcd's JSON gateway, for example `kv/range`, after a login if there is a user. Throws EtcdCallError. */
  async call(url: string, path: string, body: object, options: EtcdRequestOptions): Promise<unknown> {
    const text = JSON.stringify(body);
    const attempt = async (): Promise<unknown> => {
      const token = await this.#tokenFor(url, options);
      return JSON.parse(await readReply(await this.#send(url, GATEWAY_PREFIX + path, text, token, options), options));
    };
    try {
      return await attempt();
    } catch (error) {
      // If etcd's login token has expired, the call is repeated after a new login. That is safe, since a refused call was not
      // carried out.
      if (this.#token === null || !(error instanceof EtcdCallError) || !isEtcdLoginRequiredError(error.message)) throw error;
      this.#token = null;
      return attempt();
    }
  }

  /** Reads a page of an etcd member that needs no login, such as `/metrics`. Resolves with its text. */
  async read(url: string, path: string, options: EtcdRequestOptions): Promise<string> {
    return readReply(await this.#send(url, path, null, null, options), options);
  }

  /** Sends a request to etcd and yields each line of the streamed reply, parsed as JSON, until `signal` is aborted. */
  async *stream(url: string, path: string, body: object, options: EtcdRequestOptions): AsyncGenerator<unknown> {
    const token = await this.#tokenFor(url, options);
    const reply = await this.#send(url, GATEWAY_PREFIX + path, JSON.stringify(body), token, options);
    let rest = '';
    reply.setEncoding('utf8');
    for await (const chunk of reply) {
      const lines = (rest + String(chunk)).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) if (line.trim() !== '') yield JSON.parse(line);
    }
  }

  close(): void {
    this.#http.destroy();
    this.#https.destroy();
  }

  async #tokenFor(url: string, options: EtcdRequestOptions): Promise<string | null> {
    const { user, password } = this.#credentials;
    if (user === null) return null;
    if (this.#token !== null) return this.#token;
    const login =
      this.#logins.get(url) ??
      this.#logIn(url, { name: user, password: password ?? '' }, options).finally(() => this.#logins.delete(url));
    this.#logins.set(url, login);
    this.#token = await login;
    return this.#token;
  }

  async #logIn(url: string, login: object, options: EtcdRequestOptions): Promise<string> {
    const reply = await this.#send(url, `${GATEWAY_PREFIX}auth/authenticate`, JSON.stringify(login), null, options);
    return parseEtcdReply('login', JSON.parse(await readReply(reply, options))).token;
  }

  /** Sends a request to an etcd member. Resolves with the reply once its HTTP status indicates success. */
  async #send(
    url: string,
    path: string,
    body: string | null,
    token: string | null,
    options: EtcdRequestOptions,
  ): Promise<IncomingMessage> {
    this.meter.count(url, performance.now());
    const isSecure = url.startsWith('https:');
    const headers = {
      ...(body === null ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
      ...(token === null ? {} : { authorization: token }),
    };
    const settings = { method: body === null ? 'GET' : 'POST', headers };
    const target = new URL(path, url);
    const request = isSecure
      ? requestHttps(target, { ...settings, agent: this.#https })
      : requestHttp(target, { ...settings, agent: this.#http });
    const reply = await replyTo(request, body, url, options);
    if (reply.socket instanceof TLSSocket) this.#noteCertificate(url, reply.socket);
    if (reply.statusCode !== 200) throw await refusalOf(reply, options);
    return reply;
  }

  #noteCertificate(url: string, socket: TLSSocket): void {
    const endsAt = Date.parse(socket.getPeerCertificate().valid_to ?? '');
    if (!Number.isNaN(endsAt)) this.#certificateEnds.set(url, endsAt);
  }
}

/**
 * Sends the request body to an etcd member and resolves with the reply. Rejects with an EtcdCallError that tells whether the
 * member may have received the request.
 */
function replyTo(
  request: ClientRequest,
  body: string | null,
  url: string,
  { signal, timeoutMs }: EtcdRequestOptions,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    let isAccepted = false;
    // With TLS, the request is sent only after the handshake. Until then, the etcd member cannot have received it.
    let isConnected = false;
    let isTimeout = false;
    const end = (isLate: boolean): void => {
      isTimeout = isLate;
      request.destroy();
    };
    const abort = (): void => end(false);
    const timer = setTimeout(() => end(true), timeoutMs);
    const settle = (): void => clearTimeout(timer);
    signal?.addEventListener('abort', abort, { once: true });
    request.once('socket', (socket) => {
      isAccepted = !socket.connecting;
      isConnected = isAccepted;
      if (isConnected) return;
      socket.once('connect', () => {
        isAccepted = true;
      });
      socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', () => {
        isConnected = true;
      });
    });
    request.once('response', (reply) => {
      settle();
      reply.once('close', () => signal?.removeEventListener('abort', abort));
      resolve(reply);
    });
    request.on('error', (cause) => {
      settle();
      signal?.removeEventListener('abort', abort);
      const wasSent = isConnected && body !== null;
      const reason = isTimeout ? `no answer within ${timeoutMs} ms` : describeEtcdConnectionFailure(url, cause);
      reject(new EtcdCallError(`${url}: ${reason}`, { wasSent, isTimeout: isTimeout && isAccepted, cause }));
    });
    if (signal?.aborted === true) end(false);
    request.end(body ?? undefined);
  });
}

/** Explains why a connection to an `http://` or `https://` URL of etcd failed. */
export function describeEtcdConnectionFailure(url: string, error: unknown): string {
  const code = systemErrorCodeOf(error) ?? '';
  if (/ALERT_(?:BAD_CERTIFICATE|CERTIFICATE_REQUIRED)/.test(code))
    return 'the server wants a client certificate of its own authority: --cert FILE --key FILE';
  return describeConnectError(url.replace(/^http/, 'ws'), error).replace(/\bws(s?):\/\//g, 'http$1://');
}

async function readReply(reply: IncomingMessage, { timeoutMs }: EtcdRequestOptions): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  const timer = setTimeout(() => reply.destroy(new Error(`no end within ${timeoutMs} ms`)), timeoutMs);
  try {
    for await (const chunk of reply) {
      const piece = Buffer.from(chunk);
      bytes += piece.length;
      if (bytes > MAX_REPLY_BYTES) throw new Error(`the reply has more than ${MAX_REPLY_BYTES} bytes`);
      chunks.push(piece);
    }
  } catch (error) {
    throw new EtcdCallError(`the reply ended early: ${errorMessageOf(error)}`, { wasSent: true, cause: error });
  } finally {
    clearTimeout(timer);
  }
  return Buffer.concat(chunks).toString('utf8');
}

/**
 * Creates the error for a call that etcd refused. etcd 3.4 and 3.5 send the reason in the field `error`, later releases in
 * `message`.
 */
async function refusalOf(reply: IncomingMessage, options: EtcdRequestOptions): Promise<EtcdCallError> {
  const text = await readReply(reply, options);
  try {
    const { code, error, message } = parseEtcdReply('failure', JSON.parse(text));
    return new EtcdCallError(message ?? error ?? text, { wasSent: true, ...(code === undefined ? {} : { grpcCode: code }) });
  } catch {
    // With authentication enabled, etcd's gateway rejects client certificates with a common name.
    if (/CommonName of client/.test(text))
      return new EtcdCallError(CERTIFICATE_WITH_NAME, { wasSent: true, grpcCode: GRPC_INVALID_ARGUMENT });
    const detail = text.trim().slice(0, 200);
    const page = reply.statusCode === 404 ? 'this server has no such page: it is no etcd 3.4 or newer' : detail;
    return new EtcdCallError(`HTTP ${reply.statusCode}: ${page}`, { wasSent: true, grpcCode: 12 });
  }
}
