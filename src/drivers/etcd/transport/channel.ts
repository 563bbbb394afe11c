/** The common interface of gRPC and the JSON gateway: etcd's methods on one address. */
import type { Init } from '../../../protocol/etcd/schema.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../../protocol/etcd/services.ts';

export type Request<M extends MethodName> = Init<RequestOf<M>>;

/** Options of node:tls. The files are PEM texts. */
export interface TlsOptions {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** As in Go, each certificate in `ca` is trusted, also if it is not a root. */
  readonly allowPartialTrustChain: true;
  readonly rejectUnauthorized: boolean;
}

export interface Timing {
  /** For a stream: until its first message. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

export interface ChannelOptions extends Timing {
  readonly token?: string | null;
  /** A member without a leader refuses the call at once, and ends the stream. */
  readonly needsLeader?: boolean | undefined;
}

/** A channel calls the one method that its protocol allows. */
export interface StreamObserver<Request> {
  /** Bytes have arrived, which may be only a part of a message. */
  onBytes(): void;
  /** The stream takes further requests. */
  onWritable(send: (request: Request) => void): void;
}

export interface StreamOptions<M extends MethodName> extends ChannelOptions {
  readonly observer?: StreamObserver<Request<M>> | undefined;
}

/** Both methods throw EtcdCallError. */
export interface Channel {
  readonly protocol: 'gRPC' | 'the JSON gateway';
  /** False once the connection is lost: another server may answer at the address by then. */
  readonly isOpen: boolean;
  /** When the server's certificate expires, in milliseconds since 1970. */
  readonly certificateEndsAt: number | null;
  call<M extends MethodName>(
    method: M,
    request: Request<M>,
    options: ChannelOptions,
  ): Promise<ResponseOf<M>>;
  /** Sends one request and yields the responses. Ends silently when `signal` aborts. */
  stream<M extends MethodName>(
    method: M,
    request: Request<M>,
    options: StreamOptions<M>,
  ): AsyncGenerator<ResponseOf<M>>;
  close(): void;
}

/** A larger response is refused, since it could fill the memory. */
export const MAX_RESPONSE_BYTES = 256 * 1_024 * 1_024;
/**
 * An idle stream is checked this often, since a dead connection reports no error. etcd allows a
 * ping every 5 s.
 */
export const PING_EVERY_MS = 10_000;
export const PING_TIMEOUT_MS = 5_000;
