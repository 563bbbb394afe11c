/** One client connection: its login, and its place in the node's admission control. */

import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Clock } from '../../../base/clock.ts';
import type { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { USER_SHELL } from '../../../base/text/user-shell.ts';
import type { ClientLink } from '../../../protocol/connection/client-link.ts';
import { ANONYMOUS, nameClient } from '../../../protocol/connection/client-name.ts';
import { ADMIN_CERTIFICATE_UNIT } from '../../../protocol/connection/handshake.ts';
import type { ConnectionQueue } from '../../../protocol/connection/rpc/connection-queue.ts';
import { MAX_CLIENT_NAME_LENGTH } from '../../../protocol/fault/plan-limits.ts';
import type { TokenLimits } from '../access/token-limits.ts';
import type { CallAdmission } from '../call-admission.ts';
import type { ClientTable } from '../clients/client-table.ts';
import type { HandshakeAuthenticator } from '../handshake-authenticator.ts';
import { CODES, cancelledError, EtcdError, etcdError, ownError } from './errors.ts';

export interface Caller {
  readonly role: 'client' | 'admin';
  /** The name of its token, or the common name of its certificate. */
  readonly name: string;
  readonly limits?: TokenLimits;
}

export interface LoginRules {
  readonly tokens: Pick<HandshakeAuthenticator, 'roleOf' | 'nameOf' | 'limitsOf'>;
  readonly clients: Pick<ClientTable, 'join'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly needsLogin: boolean;
  readonly needsTls: boolean;
}

export interface ConnectionSocket {
  readonly destroyed: boolean;
  readonly remotePort?: number | undefined;
  destroy(): void;
  once(event: 'close', listener: () => void): void;
}

/** The part of a `ConnectionTable` that gives a socket its place. */
interface Places<S> {
  readonly limit: { readonly isReached: boolean };
  admit(socket: S, role: Caller['role']): RpcError | null;
}

/**
 * A request to log in has only a name and a token, and is the only one that is read without a
 * login.
 */
export const MAX_LOGIN_BYTES = 8_192;

const WITHOUT_LOGIN: Caller = { role: 'admin', name: ANONYMOUS };
/** Further names on a connection are ignored. */
const MAX_OWN_NAMES = 16;
/** A character takes up to four bytes, and each byte three characters. */
const MAX_NAME_HEADER_LENGTH = 12 * MAX_CLIENT_NAME_LENGTH;
const NO_FRAME = Buffer.alloc(0);
/**
 * The store's own client repeats a call that admission control refuses. etcd's clients do not, so
 * their calls wait longer.
 */
const EXTRA_WAIT_MS = LIMITS.requestDeadlineMs - LIMITS.maxCallWaitMs;

interface OpenCall {
  readonly fail: (error: EtcdError) => void;
  index: number;
}

export class EtcdConnection<S extends ConnectionSocket = Socket> {
  readonly socket: S;
  readonly #rules: LoginRules;
  readonly #table: Places<S>;
  readonly #admission: CallAdmission;
  readonly #queue: ConnectionQueue;
  /** The calls that wait for admission, oldest first. The queue holds an empty frame for each. */
  readonly #waiting: ((isAdmitted: boolean) => void)[] = [];
  /** When a waiting call was last admitted. */
  #servedAt = Number.NEGATIVE_INFINITY;
  /** The tokens that were accepted on this connection. */
  readonly #tokens = new Map<string, Caller>();
  readonly #links = new Map<Caller | string, ClientLink>();
  #certified: Caller | null = null;
  readonly #onClose = new Set<() => void>();
  #bytes = 0;
  /** Requests that a fault has delayed and that have not run yet. They outlive the socket. */
  #lateRequests = 0;
  #hasEnded = false;
  /**
   * The calls that have not been answered. A Set that changes with every call costs much more
   * garbage collection.
   */
  readonly #openCalls: OpenCall[] = [];
  /** When a call last ended. */
  #activeAt = Number.NEGATIVE_INFINITY;
  /** Whether it has a place among the node's connections. */
  isAdmitted = false;
  isPlain = true;
  /** Size of the responses that the client has not taken yet. */
  bufferedBytes = 0;
  /** Open watches of gRPC's health service. They keep a connection open without a login. */
  healthWatches = 0;

  constructor(socket: S, rules: LoginRules, admission: CallAdmission, table: Places<S>) {
    this.socket = socket;
    this.#rules = rules;
    this.#table = table;
    this.#admission = admission;
    if (!rules.needsLogin) this.#enterIfRoom();

    // Each call is a stream or request of its own, so there is nothing to pause: the transports
    // limit their number.
    this.#queue = admission.join({
      hasRoom: () =>
        this.#queue.calls < LIMITS.inflightPerConnection &&
        this.#bytes < LIMITS.inflightPerConnectionBytes,
      serve: () => {
        this.#servedAt = admission.now();
        this.#waiting.shift()?.(true);
      },
      refuse: () => this.#refuseIfStalled(),
      pause: () => {},
      resume: () => this.#queue.resumed(),
    });

    socket.once('close', () => this.#endIfIdle());
  }

  /** A call waits for as long as the calls before it advance. */
  #refuseIfStalled(): void {
    const waitsSince = this.#servedAt + EXTRA_WAIT_MS;
    if (this.#admission.now() - this.#servedAt >= LIMITS.requestDeadlineMs) {
      this.#waiting.shift()?.(false);
    } else {
      queueMicrotask(() => this.#queue.hold(NO_FRAME, waitsSince));
    }
  }

  #endIfIdle(): void {
    if (!this.isOpen && this.#lateRequests === 0) this.destroy();
  }

  /** Closes the socket, and drops the calls that have not started. */
  destroy(): void {
    this.socket.destroy();
    this.#hasEnded = true;
    this.#queue.close();
    for (const run of this.#onClose) run();
    this.#onClose.clear();
    for (const start of this.#waiting.splice(0)) start(false);
  }

  get isOpen(): boolean {
    return !this.socket.destroyed;
  }

  /**
   * Notes a call that a stopping node waits for. Call the returned function once, when its answer
   * has been sent.
   */
  track(fail: (error: EtcdError) => void): () => void {
    const call = { fail, index: this.#openCalls.length };
    this.#openCalls.push(call);
    return () => {
      const last = this.#openCalls.pop();
      if (last !== undefined && last !== call) {
        last.index = call.index;
        this.#openCalls[call.index] = last;
      }
      this.#activeAt = this.#rules.clock.now();
    };
  }

  /**
   * Whether a call is open, or ended so recently that its answer or the next call may be on the
   * way.
   */
  get isActive(): boolean {
    return (
      this.#openCalls.length > 0 || this.#rules.clock.now() - this.#activeAt < LIMITS.stopLingerMs
    );
  }

  failOpenCalls(error: EtcdError): void {
    for (const { fail } of [...this.#openCalls]) fail(error);
  }

  secured(socket: TLSSocket): void {
    this.isPlain = false;
    if (!socket.authorized) return;
    const { subject } = socket.getPeerCertificate();
    const role = subject?.OU === ADMIN_CERTIFICATE_UNIT ? 'admin' : 'client';
    this.#certified = { role, name: String(subject?.CN || role).slice(0, MAX_CLIENT_NAME_LENGTH) };
    this.#enterIfRoom();
  }

  /**
   * Returns the caller with this token, or else with the connection's certificate. Throws
   * EtcdError.
   */
  login(token: string | undefined): Caller {
    const caller = this.loginOrNull(token);
    if (caller !== null) return caller;
    const how = `send a client certificate, or a token as the password or as Authorization: Bearer TOKEN; on this machine: ${USER_SHELL.evaluate('raftkv-tui env')}`;
    // Clients that have a password log in when they find etcd's words.
    throw new EtcdError(
      CODES.unauthenticated,
      `etcdserver: user name is empty; a login is needed: ${how}`,
    );
  }

  loginOrNull(token: string | undefined): Caller | null {
    this.#checkTls();
    const caller = this.#rules.needsLogin ? this.#identify(token) : WITHOUT_LOGIN;
    // Without logins, every caller is an admin, so none may take the places that are kept for
    // admins.
    if (caller !== null) this.#enter(this.#rules.needsLogin ? caller.role : 'client');
    return caller;
  }

  /**
   * `ownName` is the header in which a client names itself. A pool of connections may use one for
   * several names.
   */
  linkOf(caller: Caller, ownName: unknown): ClientLink {
    const key =
      typeof ownName === 'string'
        ? `${caller.name}\n${ownName.slice(0, MAX_NAME_HEADER_LENGTH)}`
        : caller;

    const known = this.#links.get(key);
    if (known !== undefined) return known;
    if (key !== caller && this.#links.size >= MAX_OWN_NAMES) return this.linkOf(caller, undefined);

    const link = this.#rules.clients.join({
      name: nameClient(caller, ownName),
      port: 'etcd',
      etcdClientPort: this.socket.remotePort ?? 0,
      isExempt: false,
      terminate: () => this.destroy(),
      whenClosed: (run) => (this.#hasEnded ? run() : void this.#onClose.add(run)),
    });

    this.#links.set(key, link);
    return link;
  }

  #identify(token: string | undefined): Caller | null {
    if (token === undefined || token === '') return this.#certified;
    const caller = this.#callerOf(token.replace(/^bearer /i, ''));
    if (caller === null) throw etcdError('invalidToken');
    return caller;
  }

  /** Throws at the node's limit of connections. Each later call tries again. */
  #enter(role: Caller['role']): void {
    const full = this.isAdmitted ? null : this.#table.admit(this.socket, role);
    if (full !== null) throw ownError('exhausted', full.message);
    this.isAdmitted = true;
  }

  /** For a connection that is logged in before its first call, and may stay idle. */
  #enterIfRoom(): void {
    if (!this.#table.limit.isReached) this.#enter('client');
  }

  /**
   * etcd's Authenticate. The password is an access token, and serves as the token of later calls,
   * at every node.
   */
  authenticate(password: string): string {
    this.#checkTls();
    if (!this.#rules.needsLogin) throw etcdError('loginOff');
    const caller = this.#callerOf(password);
    if (caller === null) throw etcdError('loginFailed');
    this.#enter(caller.role);
    return password;
  }

  #checkTls(): void {
    if (this.isPlain && this.#rules.needsTls) {
      throw ownError('unauthenticated', 'this port needs TLS: use https:// and ca.crt');
    }
  }

  #callerOf(token: string): Caller | null {
    const known = this.#tokens.get(token);
    if (known !== undefined) return known;

    const role = this.#rules.tokens.roleOf(`Bearer ${token}`);
    if (role === null || role === 'peer') return null;

    const limits = this.#rules.tokens.limitsOf(`Bearer ${token}`);
    const caller = {
      role,
      ...(limits && { limits }),
      name: this.#rules.tokens.nameOf(`Bearer ${token}`) ?? role,
    };

    this.#tokens.set(token, caller);
    return caller;
  }

  /** Whether a token that was accepted here has been removed, or has other rights. */
  get hasOutdatedToken(): boolean {
    const { tokens } = this.#rules;
    return [...this.#tokens].some(
      ([token, { limits, role }]) =>
        tokens.roleOf(`Bearer ${token}`) !== role ||
        tokens.limitsOf(`Bearer ${token}`)?.version !== limits?.version,
    );
  }

  /**
   * Passes a request through the faults of its link, and runs it when it arrives. A delayed request
   * is like one in the network: it arrives even if its caller has closed the connection meanwhile.
   * Rejects if the link has lost it.
   */
  async receive<Result>(
    link: ClientLink,
    bytes: number,
    run: (delayMs: number) => Promise<Result>,
  ): Promise<Result> {
    const sentAt = this.#rules.clock.now();
    const arrival = Promise.withResolvers<boolean>();
    let hasArrived = false;
    link.pass('requests', bytes, () => {
      hasArrived = true;
      arrival.resolve(true);
    });

    if (hasArrived) return run(0);
    if (this.#hasEnded) throw cancelledError();

    const lose = (): void => arrival.resolve(false);
    this.#onClose.add(lose);
    this.#lateRequests += 1;
    try {
      if (!(await arrival.promise)) throw cancelledError();
      return await run(this.#rules.clock.now() - sentAt);
    } finally {
      this.#onClose.delete(lose);
      this.#lateRequests -= 1;
      this.#endIfIdle();
    }
  }

  /**
   * Runs a call of this size when the node has room for it. Rejects with "too many requests" after
   * 5 s without progress.
   */
  admit<Result>(bytes: number, run: () => Promise<Result>): Promise<Result> {
    return this.#admit(bytes, run, () => {
      this.#admission.overloads.refuse('admission');
      return Promise.reject(etcdError('tooManyRequests'));
    });
  }

  /**
   * For a message of a stream, whose refusal would end all its watches or leases. It waits without
   * a limit.
   */
  admitMessage<Result>(run: () => Promise<Result>): Promise<Result> {
    return this.#admit(0, run, () => Promise.resolve().then(() => this.admitMessage(run)));
  }

  #admit<Result>(
    bytes: number,
    run: () => Promise<Result>,
    onRefused: () => Promise<Result>,
  ): Promise<Result> {
    if (this.#queue.admits()) return this.#run(bytes, run);
    if (this.#hasEnded) return Promise.reject(etcdError('stopped'));
    return new Promise((resolve) => {
      this.#waiting.push((isAdmitted) => resolve(isAdmitted ? this.#run(bytes, run) : onRefused()));
      this.#queue.hold(NO_FRAME, this.#admission.now() + EXTRA_WAIT_MS);
    });
  }

  async #run<Result>(bytes: number, run: () => Promise<Result>): Promise<Result> {
    this.#bytes += bytes;
    this.#queue.began(1, bytes);
    try {
      return await run();
    } finally {
      this.#bytes -= bytes;
      this.#queue.ended(1);
    }
  }
}
