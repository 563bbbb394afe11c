/**
 * The port for etcd's API on a simulated node. It stands in for the transports, gRPC and the
 * gateway: messages travel as protocol buffers over a simulated socket. Logins, admission control
 * and all handlers are those of a real node.
 */
import { grpcMethod, type MethodName } from '../../../protocol/etcd/services.ts';
import type { EtcdApiStatus } from '../../../protocol/status/status.ts';
import { EtcdApi } from '../../../store/net/etcd-api/api.ts';
import { type Call, isStream, type StreamMethod } from '../../../store/net/etcd-api/call.ts';
import { EtcdConnection } from '../../../store/net/etcd-api/connection.ts';
import { type EtcdError, etcdError } from '../../../store/net/etcd-api/errors.ts';
import type { EtcdPortOptions } from '../../../store/net/etcd-api/port.ts';
import { answerUnary } from '../../../store/net/etcd-api/unary-call.ts';
import type { EtcdListener } from '../../../store/node/host.ts';
import type { SimProcess } from '../machine/sim-process.ts';
import type { SimSocket } from '../machine/sim-socket.ts';

/** The metadata with which a call begins. */
export interface CallHeaders {
  readonly method: MethodName;
  readonly token: string;
  readonly timeoutMs: number;
  readonly needsLeader: boolean;
}

/** The client's end of a call. */
export interface ResponseSink {
  receive(message: Buffer): void;
  end(error: EtcdError | null): void;
}

/** The node's end of a call. */
export interface RequestSink {
  receive(message: Buffer): void;
  cancel(): void;
}

export type OpenCall = (headers: CallHeaders, responses: ResponseSink) => RequestSink;

const NO_LIMIT = { limit: { isReached: false }, admit: () => null };

export class SimEtcdPort implements EtcdListener {
  readonly owner: SimProcess;
  readonly #options: EtcdPortOptions;
  readonly #api: EtcdApi;
  readonly #connections = new Set<EtcdConnection<NodeSocket>>();
  readonly #closed = new AbortController();
  #isStopping = false;

  constructor(owner: SimProcess, options: EtcdPortOptions) {
    this.owner = owner;
    this.#options = options;
    this.#api = new EtcdApi(options);
  }

  get isListening(): boolean {
    return this.owner.isAlive && !this.#isStopping;
  }

  get isDrained(): boolean {
    return ![...this.#connections].some(({ isActive }) => isActive);
  }

  async listen(): Promise<void> {
    void this.#api.start(this.#closed.signal);
  }

  status(): EtcdApiStatus {
    const { calls, streams } = this.#api;
    return {
      url: this.#options.url,
      connections: this.#connections.size,
      watches: streams.watches,
      calls: { ...calls },
    };
  }

  replaceCredentials(): void {
    for (const connection of this.#connections) {
      if (connection.hasOutdatedToken) connection.destroy();
    }
  }

  announceStop(): void {
    this.#isStopping = true;
    this.#api.endStreams();
  }

  async close(): Promise<void> {
    this.#closed.abort();
    this.announceStop();
    for (const connection of this.#connections) {
      connection.failOpenCalls(etcdError('timedOut'));
      connection.destroy();
    }
  }

  /** Call it in the node's process, with the node's end of a new connection. */
  accept(socket: SimSocket): OpenCall {
    const { admission, authenticator: tokens, clients, clock, needsLogin } = this.#options;
    const rules = { tokens, clients, clock, needsLogin, needsTls: false };
    const connection = new EtcdConnection(new NodeSocket(socket), rules, admission, NO_LIMIT);
    const calls = new Set<ServedCall>();
    this.#connections.add(connection);
    socket.on('close', () => {
      this.#connections.delete(connection);
      for (const call of calls) call.cancel();
    });

    return (headers, responses) => {
      const call = new ServedCall(socket, responses);
      calls.add(call);
      call.onClose(() => calls.delete(call));
      this.#respond(connection, headers, call).then(
        () => call.end(null),
        (error: unknown) => call.end(this.#api.explain(error)),
      );
      return call;
    };
  }

  async #respond(
    connection: EtcdConnection<NodeSocket>,
    headers: CallHeaders,
    served: ServedCall,
  ): Promise<void> {
    const { method, needsLeader, timeoutMs, token } = headers;
    const { clock } = this.#options;
    const caller = connection.login(token);
    const call: Call = {
      clock,
      connection,
      caller,
      link: connection.linkOf(caller, undefined),
      expiresAt: clock.now() + timeoutMs,
      needsLeader,
      isCancelled: () => !served.isOpen,
      onClose: (listener) => served.onClose(listener),
    };

    served.onClose(connection.track((error) => served.end(error)));
    await (isStream(method)
      ? this.#serveStream(method, call, served)
      : this.#serveUnary(method, call, served));
  }

  async #serveUnary(method: MethodName, call: Call, served: ServedCall): Promise<void> {
    const { requestDeserialize, responseSerialize: encode } = grpcMethod(method);
    const { value: message } = await served.read((bytes) => bytes).next();
    if (message === undefined) return;

    const reservation = {
      bytes: message.length,
      isGranted: true,
      complete: () => {},
      release: () => {},
    };

    const send = (parts: readonly Buffer[]): void => served.send(Buffer.concat(parts));
    await answerUnary(this.#api, call, {
      method,
      reservation,
      decode: () => requestDeserialize(message),
      encode,
      send,
    });
  }

  #serveStream(method: StreamMethod, call: Call, served: ServedCall): Promise<void> {
    const { requestDeserialize, responseSerialize } = grpcMethod(method);
    const send = (response: object): void => served.send(responseSerialize(response));
    return this.#api.streams.serve(
      method,
      { requests: served.read(requestDeserialize), bufferedBytes: 0, send },
      call,
    );
  }
}

/** What `EtcdConnection` needs of a TCP socket. */
class NodeSocket {
  readonly #socket: SimSocket;

  constructor(socket: SimSocket) {
    this.#socket = socket;
  }

  get destroyed(): boolean {
    return this.#socket.readyState !== this.#socket.OPEN;
  }

  destroy(): void {
    if (!this.destroyed) this.#socket.terminate();
  }

  once(event: 'close', listener: () => void): void {
    this.#socket.on(event, listener);
  }
}

class ServedCall implements RequestSink {
  isOpen = true;
  readonly #socket: SimSocket;
  readonly #responses: ResponseSink;
  readonly #unread: Buffer[] = [];
  readonly #closeListeners: (() => void)[] = [];
  #wakeReader = (): void => {};

  constructor(socket: SimSocket, responses: ResponseSink) {
    this.#socket = socket;
    this.#responses = responses;
  }

  receive(message: Buffer): void {
    this.#unread.push(message);
    this.#wakeReader();
  }

  cancel(): void {
    this.isOpen = false;
    this.#wakeReader();
    for (const listener of this.#closeListeners.splice(0)) listener();
  }

  onClose(listener: () => void): void {
    this.#closeListeners.push(listener);
  }

  async *read<Request>(decode: (message: Buffer) => Request): AsyncGenerator<Request, undefined> {
    while (this.isOpen) {
      const message = this.#unread.shift();
      if (message === undefined) await this.#untilWoken();
      else yield decode(message);
    }
  }

  #untilWoken(): Promise<void> {
    return new Promise((resolve) => {
      this.#wakeReader = resolve;
    });
  }

  send(message: Buffer): void {
    if (this.isOpen) this.#socket.transmit(() => this.#responses.receive(message));
  }

  end(error: EtcdError | null): void {
    if (this.isOpen) this.#socket.transmit(() => this.#responses.end(error));
    this.cancel();
  }
}
