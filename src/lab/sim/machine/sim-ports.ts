import { asNodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import {
  connectError,
  type DialHost,
  dialTimeoutError,
  handshakeHeadersOf,
  refusalError,
  relayError,
  replacedError,
  unreachableNode,
  type WebSocketDialOptions,
} from '../../../protocol/connection/connect.ts';
import { describeConnectError } from '../../../protocol/connection/connect-problem.ts';
import {
  parseRelayPath,
  RELAY_FAILURE_HEADER,
  RELAY_HEADER,
} from '../../../protocol/connection/relay-protocol.ts';
import {
  PROTOCOL_HEADER,
  rememberConnectionFeatures,
} from '../../../protocol/connection/rpc/connection-features.ts';
import { flushQueuedWebSocketFrames } from '../../../protocol/connection/rpc/frame-writer.ts';
import { ConnectionGate, type GateVerdict } from '../../../store/net/connection-gate.ts';
import type { HandshakeRequest } from '../../../store/net/handshake-authenticator.ts';
import { protocolHeadersOf } from '../../../store/net/peers/protocol.ts';
import type { ListenOptions, NodeListener } from '../../../store/node/host.ts';
import type { SimProcess } from './sim-process.ts';
import { type SimCarrier, SimSocket } from './sim-socket.ts';

const GOING_AWAY = 1001;
const FORBIDDEN = 403;
const BAD_GATEWAY = 502;

interface Port {
  readonly owner: SimProcess;
  readonly options: ListenOptions;
  readonly gate: ConnectionGate;
  readonly accepted: Set<SimSocket>;
}

/** The answer to a handshake; null if nothing listens. */
type Answer =
  | (GateVerdict & { readonly ok: false })
  | { readonly ok: true; readonly headers: Record<string, string> }
  | null;

/**
 * Connects simulated processes. The host in a URL is the name of a machine, and each machine has
 * one port. A handshake travels there with the headers of a real one, and the node's own
 * ConnectionGate judges it.
 */
export class SimPorts {
  /** Whether a machine finds the port of another one closed, although a node listens there. */
  isClosedTo: (from: string, to: string) => boolean = () => false;
  /** Calls `done` when a process has resolved the name of a machine, which may be never. */
  resolveName: (owner: SimProcess, host: string, done: () => void) => void = (
    _owner,
    _host,
    done,
  ) => done();
  readonly #network: SimCarrier;
  readonly #ports = new Map<string, Port>();
  readonly #sockets = new Set<SimSocket>();

  constructor(network: SimCarrier) {
    this.#network = network;
  }

  listen(owner: SimProcess, options: ListenOptions): NodeListener {
    const gate = new ConnectionGate({ ...options, peerCertificates: false }, owner.clock);
    const port = { owner, options, gate, accepted: new Set<SimSocket>() };
    const { authenticator } = gate;
    if (owner.isAlive) this.#ports.set(owner.machine, port);
    return {
      port: options.port,
      authenticator,
      replaceMembers: (members, hostNames) => authenticator.replaceMembers(members, hostNames),
      replaceCredentials: (tokens) => authenticator.replaceTokens(tokens),
      close: async () => {
        if (this.#ports.get(owner.machine) === port) this.#ports.delete(owner.machine);
        flushQueuedWebSocketFrames();
        for (const socket of port.accepted) socket.close(GOING_AWAY, 'the node is shutting down');
      },
    };
  }

  dialHostOf(owner: SimProcess): DialHost {
    return {
      clock: owner.clock,
      dial: (options, take) =>
        new Promise((resolve, reject) =>
          this.#dial(owner, options, (socket) => resolve(take(socket)), reject),
        ),
    };
  }

  /**
   * Opens a connection without a handshake, for another protocol than WebSocket. Returns the end of
   * `owner`.
   */
  connect(owner: SimProcess, target: SimProcess): SimSocket {
    const near = this.#createConnection(owner, target.machine);
    this.#attach(near.other, target);
    for (const socket of [near, near.other]) socket.readyState = socket.OPEN;
    return near;
  }

  /** Called when a process has ended. */
  abandon(owner: SimProcess, hasLostPower: boolean): void {
    if (this.#ports.get(owner.machine)?.owner === owner) this.#ports.delete(owner.machine);
    for (const socket of this.#sockets) {
      if (socket.owner !== owner) continue;
      this.#sockets.delete(socket);
      socket.abandon(hasLostPower);
    }
  }

  /** Closes all connections between two machines. Both ends notice it at once. */
  reset(a: string, b: string): void {
    for (const socket of [...this.#sockets]) {
      const { from, to } = socket.link;
      if ((from === a && to === b) || (from === b && to === a)) {
        socket.owner?.enter(() => socket.end());
      }
    }
  }

  #dial(
    owner: SimProcess,
    options: WebSocketDialOptions,
    take: (socket: SimSocket) => void,
    reject: (error: Error) => void,
  ): void {
    if (!owner.isAlive) return;
    const { url, timeoutMs = LIMITS.handshakeMs, signal } = options;
    const address = new URL(url);
    const near = this.#createConnection(owner, address.hostname);
    const giveUp = (error: Error): void => {
      settle();
      reject(error);
      near.terminate();
    };

    const abort = (): void => giveUp(unreachableNode(url, 'the connection was given up', 'other'));
    const cancelTimeout = owner.clock.after(timeoutMs, () =>
      giveUp(dialTimeoutError(url, timeoutMs)),
    );

    const settle = (): void => {
      isWaiting = false;
      cancelTimeout();
      signal?.removeEventListener('abort', abort);
    };

    let isWaiting = true;
    signal?.addEventListener('abort', abort);
    near.on(
      'close',
      () =>
        isWaiting && giveUp(unreachableNode(url, 'it closed the connection (ECONNRESET)', 'reset')),
    );

    const onAnswer = (answer: Answer): void => {
      if (!isWaiting) return;
      if (answer?.ok !== true) {
        giveUp(errorOf(options, answer));
        return;
      }
      settle();
      near.readyState = near.OPEN;
      rememberConnectionFeatures(near, null, answer.headers);
      take(near);
    };

    const request = requestOf(owner, address, options);
    const arrive = (): void => {
      if (isWaiting && owner.isAlive) this.#accept(near.other, request, onAnswer);
    };

    this.resolveName(owner, address.hostname, () => this.#network.transmit(near.link, arrive));
  }

  #createConnection(owner: SimProcess, target: string): SimSocket {
    const network = this.#network;
    const near = new SimSocket(network, network.link(owner.machine, target));
    const far = new SimSocket(network, network.link(target, owner.machine));
    near.other = far;
    far.other = near;
    this.#attach(near, owner);
    return near;
  }

  #attach(socket: SimSocket, owner: SimProcess): void {
    socket.owner = owner;
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
  }

  /** The system of a paused node takes the connection, and the node answers when it continues. */
  #accept(socket: SimSocket, request: HandshakeRequest, onAnswer: (answer: Answer) => void): void {
    const answer = (sent: Answer): void => socket.transmit(() => onAnswer(sent));
    const port = this.#ports.get(socket.link.from);
    if (port === undefined || this.isClosedTo(socket.link.to, socket.link.from)) {
      answer(null);
      return;
    }

    const { accepted, gate, options, owner } = port;
    this.#attach(socket, owner);
    owner.enter(() => {
      options.onAccept?.();
      const member = parseRelayPath(request.url);
      const direct = member === null ? request : { ...request, url: '/' };
      const verdict = gate.judge(direct, {
        isClosing: this.#ports.get(owner.machine) !== port,
        takePlace: () => null,
      });
      if (!verdict.ok) return answer(verdict);
      if (member !== null && member !== options.self) {
        return this.#relay(port, member, socket, direct, answer);
      }

      answer({
        ok: true,
        headers:
          verdict.identity.role === 'peer' ? protocolHeadersOf(owner.level) : gate.clientHeaders,
      });
      socket.readyState = socket.OPEN;
      accepted.add(socket);
      socket.on('close', () => accepted.delete(socket));
      rememberConnectionFeatures(socket, null, request.headers);
      options.onConnection(socket, verdict.identity, verdict.isInternal);
    });
  }

  /** Repeats a handshake at another member, and joins the two connections. */
  #relay(
    { options, owner }: Port,
    member: string,
    socket: SimSocket,
    request: HandshakeRequest,
    answer: (sent: Answer) => void,
  ): void {
    const own = { [RELAY_HEADER]: options.self };
    const fail = (hint: string): void =>
      answer({
        ok: false,
        status: BAD_GATEWAY,
        hint,
        headers: { ...own, [RELAY_FAILURE_HEADER]: hint },
      });

    const url = options.memberUrl?.(asNodeId(member)) ?? null;
    if (url === null) {
      fail(`${member} is not a member`);
      return;
    }

    const { host, hostname } = new URL(url);
    const upstream = this.#createConnection(owner, hostname);
    const onAnswer = (answered: Answer): void => {
      if (answered === null) fail(describeConnectError(url, NOTHING_LISTENS));
      else answer({ ...answered, headers: { ...answered.headers, ...own } });
      upstream.pipe(socket);
    };

    socket.pipe(upstream);
    const repeated = {
      ...request,
      headers: { ...request.headers, host },
      socket: { remoteAddress: owner.machine },
    };

    this.#network.transmit(upstream.link, () => this.#accept(upstream.other, repeated, onAnswer));
  }
}

function requestOf(
  { level, machine }: SimProcess,
  { host, pathname }: URL,
  options: WebSocketDialOptions,
): HandshakeRequest {
  const headers: Record<string, string> = { host };
  const rawHeaders = ['host', host];
  for (const [name, value] of Object.entries(handshakeHeadersOf(options))) {
    headers[name.toLowerCase()] = value;
    rawHeaders.push(name, value);
  }
  if (PROTOCOL_HEADER in headers) Object.assign(headers, protocolHeadersOf(level));
  return { method: 'GET', url: pathname, headers, rawHeaders, socket: { remoteAddress: machine } };
}

function errorOf(
  { url, onRefused }: WebSocketDialOptions,
  refusal: (GateVerdict & { readonly ok: false }) | null,
): Error {
  if (refusal === null) return connectError(url, NOTHING_LISTENS);
  if (refusal.status === FORBIDDEN) onRefused?.(refusal.hint, refusal.headers);
  return (
    relayError(url, refusal.headers) ??
    replacedError(url, refusal.headers) ??
    refusalError(url, refusal.status)
  );
}

export const NOTHING_LISTENS = Object.assign(new Error('connection refused'), {
  code: 'ECONNREFUSED',
});
