import type { NodeId } from '../../../base/brand.ts';
import type { Clock } from '../../../base/clock.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import {
  grpcMethod,
  type MethodName,
  type RequestOf,
  type ResponseOf,
} from '../../../protocol/etcd/services.ts';
import {
  CODES,
  cancelledError,
  deadlineError,
  EtcdError,
} from '../../../store/net/etcd-api/errors.ts';
import type { ClientMachine } from '../clients/client-machine.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { SIM_TOKENS } from '../machine/host.ts';
import type { SimSocket } from '../machine/sim-socket.ts';
import type { OpenCall, RequestSink } from './sim-etcd-port.ts';
import type { SimEtcdPorts } from './sim-etcd-ports.ts';

export interface ClientCall<M extends MethodName> {
  send(request: Init<RequestOf<M>>): void;
  cancel(): void;
  /** Resolves with null if the node has ended the call without an error. */
  readonly ended: Promise<EtcdError | null>;
}

interface Channel {
  readonly socket: SimSocket;
  /** Set when the node has accepted the connection, which is before any call arrives. */
  open: OpenCall | null;
  readonly calls: Set<(error: EtcdError) => void>;
}

const unavailable = (text: string): EtcdError => new EtcdError(CODES.unavailable, text);

/**
 * A client of etcd's API with one connection. Like a gRPC channel, it repeats no call. After a call
 * has timed out or found its node unavailable, the next one goes to a random member.
 */
export class SimEtcdClient {
  /** Replaces the random choices of the node, and of whether a call requires a leader. */
  pinned: { readonly node: NodeId; readonly needsLeader: boolean } | null = null;
  readonly #cluster: SimCluster;
  readonly #ports: SimEtcdPorts;
  readonly #machine: ClientMachine;
  readonly #random: RandomSource;
  #channel: Channel | null = null;

  constructor(
    cluster: SimCluster,
    ports: SimEtcdPorts,
    machine: ClientMachine,
    random: RandomSource,
  ) {
    this.#cluster = cluster;
    this.#ports = ports;
    this.#machine = machine;
    this.#random = random;
  }

  get #clock(): Clock {
    return this.#machine.runtime.clock;
  }

  async unary<M extends MethodName>(
    method: M,
    request: Init<RequestOf<M>>,
    timeoutMs: number,
  ): Promise<ResponseOf<M> | EtcdError> {
    const responses: ResponseOf<M>[] = [];
    const call = this.start(method, timeoutMs, (response) => responses.push(response));
    call.send(request);
    return (
      (await call.ended) ??
      responses[0] ??
      new EtcdError(CODES.internal, 'the call has ended without a response')
    );
  }

  start<M extends MethodName>(
    method: M,
    timeoutMs: number,
    onResponse: (response: ResponseOf<M>) => void,
  ): ClientCall<M> {
    const channel = this.#connect();
    if (channel === null) {
      return {
        send: () => {},
        cancel: () => {},
        ended: Promise.resolve(unavailable('connection refused')),
      };
    }

    const { requestSerialize, responseDeserialize } = grpcMethod(method);
    const { promise: ended, resolve } = Promise.withResolvers<EtcdError | null>();
    const { calls, socket } = channel;
    let node: RequestSink | undefined;
    const end = (error: EtcdError | null): void => {
      if (!calls.delete(end)) return;
      cancelTimer();
      socket.transmit(() => node?.cancel());
      if (error?.code === CODES.unavailable || error?.code === CODES.deadline) this.#leave(channel);
      if (channel !== this.#channel && calls.size === 0) socket.close();
      resolve(error);
    };

    const cancelTimer = this.#clock.after(timeoutMs, () => end(deadlineError()));
    const receive = (message: Buffer): void =>
      void (calls.has(end) && onResponse(responseDeserialize(message)));
    const token = this.#machine.limitedToken?.token ?? SIM_TOKENS.client;
    const headers = {
      method,
      token,
      timeoutMs,
      needsLeader: this.pinned?.needsLeader ?? this.#random.next() < 0.5,
    };

    calls.add(end);
    socket.transmit(() => {
      node = channel.open?.(headers, { receive, end });
    });

    const send = (request: Init<RequestOf<M>>): void => {
      const message = requestSerialize(request);
      if (calls.has(end)) socket.transmit(() => node?.receive(message));
    };

    return { send, cancel: () => end(cancelledError()), ended };
  }

  /** Calls that are still open keep their connection. */
  #leave(channel: Channel): void {
    if (this.#channel === channel) this.#channel = null;
  }

  #connect(): Channel | null {
    if (this.#channel !== null) return this.#channel;
    const { committedMembers, network, nodes } = this.#cluster;
    const id =
      this.pinned?.node ?? committedMembers[this.#random.integer(0, committedMembers.length)];

    // The reference model knows only one history, so it could not judge the answers of a node on a
    // foreign folder.
    const port =
      id === undefined || nodes.get(id)?.folder.isStranger !== false ? null : this.#ports.find(id);
    if (port === null) return null;

    const socket = network.ports.connect(this.#machine.simProcess, port.owner);
    const channel: Channel = { socket, open: null, calls: new Set() };
    socket.transmit((other) => {
      channel.open = port.accept(other);
    });

    socket.on('close', () => {
      this.#leave(channel);
      for (const end of channel.calls) end(unavailable('connection closed'));
    });

    this.#channel = channel;
    return channel;
  }
}
