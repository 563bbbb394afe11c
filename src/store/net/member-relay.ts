import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { NodeId } from '../../base/brand.ts';
import type { ConnectFailureCause } from '../../base/errors.ts';
import {
  causeOfConnectError,
  createCertificateVerifier,
  describeConnectError,
} from '../../protocol/connection/connect-problem.ts';
import { lookup } from '../../protocol/connection/real-lookup.ts';
import {
  RELAY_CAUSE_HEADER,
  RELAY_FAILURE_HEADER,
  RELAY_HEADER,
  RELAY_TIMEOUT_HEADER,
} from '../../protocol/connection/relay-protocol.ts';
import { LIMIT_HEADER } from '../../protocol/connection/rpc/connection-features.ts';
import type { ConnectionTable } from './connection-table.ts';
import type { ClientIdentity } from './handshake-authenticator.ts';

/**
 * Shorter than a client's timeout for a connection, so that the client learns where the attempt has
 * failed.
 */
const UPSTREAM_TIMEOUT_MS = 1_500;
const PASSED_HEADERS =
  /^(?:authorization|connection|upgrade|retry-after|www-authenticate|sec-websocket-.*|x-raftkv-.*)$/;

export interface RelayRequest {
  readonly member: NodeId;
  /**
   * The member's address in this node's configuration. It never comes from the caller. Null if
   * there is no such member.
   */
  readonly url: string | null;
  readonly ca: string | null;
  readonly role: ClientIdentity['role'];
  readonly headers: IncomingHttpHeaders;
  readonly socket: Duplex;
  readonly head: Buffer;
  readonly refuse: (
    status: number,
    hint: string,
    headers: Readonly<Record<string, string>>,
  ) => void;
}

/**
 * Connects a client that reaches only this node with another member. The server calls `open` with a
 * handshake that it has accepted. The relay repeats that handshake at the member, and then copies
 * bytes in both directions. It adds no token and no certificate of its own, so the member gives the
 * caller exactly the rights of the caller's token.
 */
export class MemberRelay {
  readonly #self: NodeId;
  readonly #connections: ConnectionTable;
  readonly #checkMember: (member: NodeId) => Promise<void>;
  /**
   * The sockets of the callers, each with the Authorization header of its handshake and the role
   * that it gave.
   */
  readonly #open = new Map<
    Duplex,
    readonly [authorization: string | undefined, role: ClientIdentity['role']]
  >();

  constructor(
    self: NodeId,
    connections: ConnectionTable,
    checkMember: (member: NodeId) => Promise<void> = async () => {},
  ) {
    this.#checkMember = checkMember;
    this.#self = self;
    this.#connections = connections;
  }

  open({ ca, head, headers, member, refuse, role, socket, url }: RelayRequest): void {
    const own = { [RELAY_HEADER]: this.#self };
    // A socket that is half open would keep its place.
    socket.once('finish', () => socket.destroy());
    if (url === null) {
      const problem = `${member} is not a member according to ${this.#self}`;
      refuse(502, problem, { ...own, [RELAY_FAILURE_HEADER]: problem });
      return;
    }

    const { request } = process.getBuiltinModule(
      url.startsWith('wss:') ? 'node:https' : 'node:http',
    );

    const trust = {
      ...(ca !== null && { ca }),
      minVersion: 'TLSv1.3',
      checkServerIdentity: createCertificateVerifier(member),
    } as const;

    const upstream = request(url.replace(/^ws/, 'http'), {
      ...trust,
      lookup,
      agent: false,
      headers: passedHeadersOf(headers),
    });

    const timer = setTimeout(
      () => fail(`no answer within ${UPSTREAM_TIMEOUT_MS} ms`, 'silent', true),
      UPSTREAM_TIMEOUT_MS,
    );

    let isAnswered = false;
    const refuseOnce: RelayRequest['refuse'] = (status, hint, more) => {
      if (!isAnswered) refuse(status, hint, { ...more, ...own });
      isAnswered = true;
      clearTimeout(timer);
      upstream.destroy();
    };

    const fail = (problem: string, cause: ConnectFailureCause = 'other', isTimeout = false): void =>
      refuseOnce(502, problem, {
        [RELAY_FAILURE_HEADER]: problem.replace(/[^ -~]/g, ' '),
        [RELAY_CAUSE_HEADER]: cause,
        ...(isTimeout && { [RELAY_TIMEOUT_HEADER]: '1' }),
      });
    this.#open.set(socket, [headers.authorization, role]);
    socket.once('close', () => {
      this.#open.delete(socket);
      clearTimeout(timer);
      upstream.destroy();
    });

    upstream.on('error', (error) =>
      fail(describeConnectError(url, error), causeOfConnectError(error)),
    );
    upstream.once('response', ({ headers: answered, statusCode = 0 }) => {
      if ([401, 403, 503].includes(statusCode)) {
        refuseOnce(statusCode, `${member} refuses`, passedHeadersOf(answered));
      } else {
        fail(`it refused the connection (HTTP ${statusCode})`);
      }
    });

    upstream.once('upgrade', (response: IncomingMessage, far: Duplex, farHead: Buffer) => {
      clearTimeout(timer);
      far.on('error', () => socket.destroy());
      socket.once('close', () => far.destroy());

      // The second socket takes a file descriptor too.
      this.#connections.add(far, UPSTREAM_TIMEOUT_MS);
      const full = this.#connections.admit(far, role);
      if (full !== null) return refuseOnce(503, full.message, { [LIMIT_HEADER]: full.message });

      isAnswered = true;
      const lines = Object.entries({ ...passedHeadersOf(response.headers), ...own }).map(
        ([name, value]) => `${name}: ${value}`,
      );

      socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('\r\n')}\r\n\r\n`);
      socket.write(farHead);
      far.write(head);
      far.once('close', () => socket.end());
      socket.pipe(far).pipe(socket);
    });

    upstream.once('socket', (far) => far.setNoDelay(true));
    // The headers with the caller's token leave only now.
    this.#checkMember(member).then(
      () => upstream.end(),
      (error: Error) => upstream.destroy(error),
    );
  }

  /** Ends the connections whose login matches. Default: all. */
  close(
    matches: (authorization: string | undefined, role: ClientIdentity['role']) => boolean = () =>
      true,
  ): void {
    for (const [socket, login] of this.#open) if (matches(...login)) socket.destroy();
  }
}

function passedHeadersOf(headers: IncomingHttpHeaders): Record<string, string> {
  const passed = Object.entries(headers).filter(([name]) => PASSED_HEADERS.test(name));
  return Object.fromEntries(passed.map(([name, value]) => [name, String(value)]));
}
