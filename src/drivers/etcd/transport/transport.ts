/**
 * Calls etcd at an address, over gRPC or the JSON gateway. The user's endpoints define the cluster,
 * and only they get the password. Any other address gets a call only after it has shown the ids of
 * this cluster and of the expected member.
 *
 * Newer releases report these ids only with a token. Such an address gets the token if its pages
 * show the expected member's id, and must then show both ids.
 */
import { ClientDeadline, TIMED_OUT } from '../../../client/waiting/deadline.ts';
import type { Int64, ResponseHeader } from '../../../protocol/etcd/generated/messages.ts';
import type { MethodName, ResponseOf } from '../../../protocol/etcd/services.ts';
import {
  EtcdCallError,
  isRefusal,
  lacksLeader,
  needsLogin,
  nullIfRefused,
  timeoutError,
} from './call-error.ts';
import type { Channel, Request, StreamOptions, Timing, TlsOptions } from './channel.ts';
import { HttpClient } from './http-client.ts';
import { identify, openChannel, readMemberId } from './open-channel.ts';
import { EtcdRequestMeter } from './request-meter.ts';

/** `ca`, `cert` and `key` are PEM texts. */
export interface EtcdCredentials {
  readonly ca: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly user: string | null;
  readonly password: string | null;
  /** Accepts any certificate of a server, as `--insecure-skip-tls-verify` asks. */
  readonly skipsVerification?: boolean;
}

export const NO_CREDENTIALS: EtcdCredentials = {
  ca: null,
  cert: null,
  key: null,
  user: null,
  password: null,
};

export interface Address {
  readonly url: string;
  /** The member that must answer, if `url` is not one of the user's endpoints. */
  readonly memberId?: string;
}

export interface TransportOptions extends Timing {
  readonly needsLeader?: boolean | undefined;
  /**
   * Checks first that the member responds: a write to a paused process would have an unknown
   * outcome.
   */
  readonly changes?: boolean;
}

/** Ids of clusters, members and leases, as etcdctl and the pages of etcd print them. */
export const toHex = (id: Int64): string => BigInt.asUintN(64, BigInt(id)).toString(16);
export const fromHex = (hex: string): bigint => BigInt(`0x${hex}`);

interface Connection {
  readonly channel: Channel;
  header: ResponseHeader | null;
  /** The member's id according to its pages, which are read only without a `header`. */
  pageId: string | null;
  answeredAt: number;
}

const CONNECT_MS = 5_000;
/** For this long after a response, a write needs no check that the member responds. */
const TRUSTED_MS = 3_000;
/**
 * Many releases answer these without a token. They do not wait for a login, which needs a quorum.
 */
const OPEN_METHODS: readonly MethodName[] = ['Status', 'MemberList'];

export class EtcdTransport {
  readonly meter: EtcdRequestMeter = new EtcdRequestMeter();
  readonly endpoints: readonly string[];
  readonly tls: TlsOptions;
  readonly #login: Request<'Authenticate'> | null;
  readonly #http: HttpClient;
  readonly #closed = new AbortController();
  readonly #connections = new Map<string, Connection>();
  readonly #opening = new Map<string, Promise<Connection>>();
  readonly #pageIds = new Map<string, Promise<string | null>>();
  readonly #logins = new Map<string, Promise<string | null>>();
  /** The first endpoint that reported its cluster. */
  #origin: { readonly url: string; readonly clusterId: Int64 } | null = null;
  /** Null while authentication is off; undefined before a login. */
  #token: string | null | undefined;

  constructor(
    endpoints: readonly string[],
    { ca, cert, key, user, password, skipsVerification }: EtcdCredentials,
  ) {
    this.endpoints = endpoints;
    const files = {
      ...(ca !== null && { ca }),
      ...(cert !== null && { cert }),
      ...(key !== null && { key }),
    };

    this.tls = {
      ...files,
      allowPartialTrustChain: true,
      rejectUnauthorized: skipsVerification !== true,
    };

    this.#login = user === null ? null : { name: user, password: password ?? '' };
    this.#http = new HttpClient(this.tls);
  }

  get hasLogin(): boolean {
    return this.#login !== null;
  }

  /** What the newest connection to `url` has shown; null if there was none. */
  describe(
    url: string,
  ):
    | (Pick<Channel, 'protocol' | 'certificateEndsAt'> & { readonly memberId: string | null })
    | null {
    const connection = this.#connections.get(url);
    if (connection === undefined) return null;
    const { channel, header } = connection;
    const memberId = header === null ? null : toHex(header.member_id);
    return { protocol: channel.protocol, certificateEndsAt: channel.certificateEndsAt, memberId };
  }

  /** Throws EtcdCallError, as do all other methods. */
  async connect(address: Address, timing: Timing): Promise<void> {
    await this.#connect(address, timing);
  }

  /** Checks the password, if there is one. */
  async logIn(address: Address, timing: Timing): Promise<void> {
    await this.#tokenFor(address, timing);
  }

  async call<M extends MethodName>(
    address: Address,
    method: M,
    request: Request<M>,
    options: TransportOptions,
  ): Promise<ResponseOf<M>> {
    const deadline = new ClientDeadline(options.timeoutMs);
    for (let isRetry = false; ; isRetry = true) {
      const isOpen = !isRetry && OPEN_METHODS.includes(method);
      const { connection, token } = await this.#prepare(
        address,
        { ...options, timeoutMs: deadline.remainingMs },
        isOpen,
      );
      try {
        const response = await connection.channel.call(method, request, {
          ...options,
          timeoutMs: deadline.remainingMs,
          token,
        });
        this.#noteResponse(
          address.url,
          connection,
          'header' in response ? response.header : undefined,
        );
        return response;
      } catch (error) {
        if (!isRefusal(error)) connection.answeredAt = Number.NEGATIVE_INFINITY;
        // A call that lacked a valid token was not executed.
        if (isRetry || !this.#dropToken(error, token)) throw error;
      }
    }
  }

  async *stream<M extends MethodName>(
    address: Address,
    method: M,
    request: Request<M>,
    options: TransportOptions & Pick<StreamOptions<M>, 'observer'>,
  ): AsyncGenerator<ResponseOf<M>> {
    for (let mayRetry = true; ; mayRetry = false) {
      const { connection, token } = await this.#prepare(address, options);
      const signal = AbortSignal.any([
        this.#closed.signal,
        ...(options.signal === undefined ? [] : [options.signal]),
      ]);
      try {
        for await (const response of connection.channel.stream(method, request, {
          ...options,
          signal,
          token,
        })) {
          mayRetry = false;
          yield response;
        }
        return;
      } catch (error) {
        if (!this.#dropToken(error, token) || !mayRetry) throw error;
      }
    }
  }

  /**
   * Reads a page such as `/metrics`. Null if the member answers calls but does not serve the page,
   * as on a gRPC-only port.
   */
  async read(address: Address, path: string, timing: Timing): Promise<string | null> {
    const { channel } = await this.#connect(address, timing);
    this.meter.count(address.url, performance.now());
    return this.#http.read(address.url, path, timing).catch((error: unknown) => {
      if (
        channel.protocol === 'gRPC' &&
        error instanceof EtcdCallError &&
        error.problem !== 'timeout'
      ) {
        return null;
      }
      throw error;
    });
  }

  close(): void {
    this.#closed.abort();
    for (const { channel } of this.#connections.values()) channel.close();
    this.#http.close();
  }

  /** Does all that comes before a request. A failure here means that the request was not sent. */
  async #prepare(
    address: Address,
    options: TransportOptions,
    maySkipLogin = false,
  ): Promise<{ connection: Connection; token: string | null }> {
    const { timeoutMs, signal } = options;
    const deadline = new ClientDeadline(timeoutMs);
    try {
      let connection = await this.#connect(address, options);
      if (options.changes === true && performance.now() - connection.answeredAt > TRUSTED_MS) {
        const timing = { timeoutMs: Math.min(timeoutMs / 2, CONNECT_MS), signal };
        const status = await connection.channel.call('Status', {}, timing).catch(nullIfRefused);
        this.#noteResponse(address.url, connection, status?.header);
      }
      const skipsLogin = maySkipLogin && connection.header !== null;
      const token = skipsLogin
        ? (this.#token ?? null)
        : await this.#tokenFor(address, { timeoutMs: deadline.remainingMs, signal });
      connection = await this.#connect(address, { timeoutMs: deadline.remainingMs, signal });
      if (connection.header === null && connection.pageId !== null) {
        const { header } = await identify(connection.channel, {
          timeoutMs: deadline.remainingMs,
          signal,
          token,
        });
        this.#noteResponse(address.url, connection, header ?? undefined);
        this.#verifyIdentity(address, connection);
      }
      this.meter.count(address.url, performance.now());
      return { connection, token };
    } catch (error) {
      if (!(error instanceof EtcdCallError)) throw error;
      throw new EtcdCallError(error.message, { ...error, wasSent: false });
    }
  }

  async #connect(address: Address, timing: Timing): Promise<Connection> {
    const { url } = address;
    const known = this.#connections.get(url);
    const connection =
      known?.channel.isOpen === true
        ? known
        : await shareAttempt(this.#opening, url, timing, () => this.#open(url));

    if (connection.header === null && !this.endpoints.includes(url)) {
      const read = () =>
        readMemberId(url, this.#http, { timeoutMs: CONNECT_MS, signal: this.#closed.signal });
      connection.pageId ??= await shareAttempt(this.#pageIds, url, timing, read);
    }

    this.#verifyIdentity(address, connection);
    return connection;
  }

  async #open(url: string): Promise<Connection> {
    const { signal } = this.#closed;
    this.#connections.get(url)?.channel.close();
    if (!signal.aborted) {
      this.meter.count(url, performance.now());
      const { channel, header } = await openChannel(url, this.tls, this.#http, {
        timeoutMs: CONNECT_MS,
        signal,
      });
      const connection = { channel, header: null, pageId: null, answeredAt: 0 };
      this.#noteResponse(url, connection, header ?? undefined);
      this.#connections.set(url, connection);
      if (!signal.aborted) return connection;
      channel.close();
    }

    throw new EtcdCallError('the connection to etcd is closed', {
      wasSent: false,
      problem: 'final',
    });
  }

  #noteResponse(url: string, connection: Connection, header: ResponseHeader | undefined): void {
    connection.answeredAt = performance.now();
    // Some responses have an empty header.
    if (header === undefined || header.member_id === 0) return;
    connection.header = header;
    if (this.endpoints.includes(url)) this.#origin ??= { url, clusterId: header.cluster_id };
  }

  #verifyIdentity(address: Address, connection: Connection): void {
    if (connection.header !== null && connection.header.cluster_id !== this.#origin?.clusterId) {
      const message = `${address.url}: it belongs to another cluster than ${this.#origin?.url}`;
      throw new EtcdCallError(message, { wasSent: false, problem: 'other-cluster' });
    }
    const problem = this.#findMismatch(address, connection);
    if (problem !== null) throw new EtcdCallError(`${address.url}: ${problem}`, { wasSent: false });
  }

  #findMismatch({ url, memberId }: Address, { header, pageId }: Connection): string | null {
    if (this.endpoints.includes(url)) return null;
    const id = header === null ? pageId : toHex(header.member_id);
    if (id === null) {
      return 'it reports its id only after a login, and serves neither /debug/vars nor /metrics';
    }
    return id === memberId ? null : 'another member answers there';
  }

  async #tokenFor({ url }: Address, timing: Timing): Promise<string | null> {
    if (this.#login === null) return null;
    if (this.#token !== undefined) return this.#token;

    // All members accept the token of one. Each endpoint has its own login, so that a silent one
    // delays no other.
    const logIn = (at: string): Promise<string | null> =>
      shareAttempt(this.#logins, at, timing, () => this.#logIn(at)).catch((error: unknown) => {
        if (!(error instanceof EtcdCallError) || error.problem !== 'timeout') throw error;
        throw new EtcdCallError(`${error.message} to the login, which needs a quorum`, error);
      });

    const token = await (this.endpoints.includes(url)
      ? logIn(url)
      : firstSuccess(this.endpoints.map(logIn)));

    this.#token = token;
    return token;
  }

  async #logIn(url: string): Promise<string | null> {
    const timing = { timeoutMs: CONNECT_MS, signal: this.#closed.signal };
    const { channel } = await this.#connect({ url }, timing);
    try {
      return (
        await channel.call('Authenticate', this.#login ?? {}, { ...timing, needsLeader: true })
      ).token;
    } catch (error) {
      if (isRefusal(error) && error.kind === 'login-off') return null;
      if (lacksLeader(error)) {
        throw new EtcdCallError(`${url}: it answers, but has no leader, so the login fails`, error);
      }
      throw error;
    }
  }

  /** True if `error` asks for a new login, and there is a user. */
  #dropToken(error: unknown, used: string | null): boolean {
    if (this.#login === null || !isRefusal(error) || !error.wasSent || !needsLogin(error)) {
      return false;
    }
    if (this.#token === used) this.#token = undefined;
    return true;
  }
}

/**
 * Lets concurrent callers share the work for one URL. Each waits only as long as its own timing
 * allows.
 */
async function shareAttempt<T>(
  running: Map<string, Promise<T>>,
  url: string,
  timing: Timing,
  start: () => Promise<T>,
): Promise<T> {
  const work = running.get(url) ?? start().finally(() => running.delete(url));
  running.set(url, work);
  const result = await new ClientDeadline(timing.timeoutMs, timing.signal).within(work);
  if (result === TIMED_OUT) throw timeoutError(url, timing.timeoutMs, false);
  return result;
}

function firstSuccess<T>(attempts: readonly Promise<T>[]): Promise<T> {
  return Promise.any(attempts).catch((error: AggregateError) =>
    Promise.reject(error.errors.find(isRefusal) ?? error.errors[0]),
  );
}
