/** A plain gRPC client of etcd's API, for one member: it retries nothing. */
import { on } from 'node:events';
import { type ChannelCredentials, Client, credentials, Metadata } from '@grpc/grpc-js';
import type { Init } from '../../src/protocol/etcd/schema.ts';
import {
  grpcMethod,
  type MethodName,
  type RequestOf,
  type ResponseOf,
} from '../../src/protocol/etcd/services.ts';

export interface EtcdStream<M extends MethodName> {
  send(request: Init<RequestOf<M>>): void;
  /** Rejects with the stream's error. */
  next(): Promise<ResponseOf<M>>;
  pause(): void;
  resume(): void;
  cancel(): void;
}

export class EtcdGrpc {
  readonly client: Client;
  readonly #metadata = new Metadata();

  constructor(
    endpoint: string,
    metadata: Readonly<Record<string, string>> = {},
    tls: ChannelCredentials = credentials.createInsecure(),
  ) {
    const options = {
      'grpc.enable_http_proxy': 0,
      'grpc.enable_channelz': 0,
      'grpc.enable_retries': 0,
    };
    this.client = new Client(endpoint, tls, {
      ...options,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.max_receive_message_length': -1,
    });
    for (const [name, value] of Object.entries(metadata)) this.#metadata.set(name, value);
  }

  call<M extends MethodName>(
    method: M,
    request: Init<RequestOf<M>>,
    deadlineMs = Number.POSITIVE_INFINITY,
    signal?: AbortSignal,
  ): Promise<ResponseOf<M>> {
    const options = { deadline: Date.now() + deadlineMs };
    const { path, requestSerialize, responseDeserialize } = grpcMethod(method);
    return new Promise((resolve, reject) => {
      const call = this.client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        this.#metadata,
        options,
        (error, response) => (response === undefined ? reject(error) : resolve(response)),
      );
      signal?.addEventListener('abort', () => call.cancel());
    });
  }

  stream<M extends 'Watch' | 'LeaseKeepAlive'>(method: M): EtcdStream<M> {
    const { path, requestSerialize, responseDeserialize } = grpcMethod(method);
    const call = this.client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      this.#metadata,
    );

    const responses = on(
      call.on('error', () => {}),
      'data',
    );

    return {
      send: (request) => call.write(request),
      next: async () => (await responses.next()).value?.[0],
      pause: () => call.pause(),
      resume: () => call.resume(),
      cancel: () => call.cancel(),
    };
  }

  observe(name: Buffer): Pick<EtcdStream<'Observe'>, 'next' | 'cancel'> {
    const { path, requestSerialize, responseDeserialize } = grpcMethod('Observe');
    const call = this.client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      { name },
      this.#metadata,
    );

    const responses = on(
      call.on('error', () => {}),
      'data',
    );

    return { next: async () => (await responses.next()).value?.[0], cancel: () => call.cancel() };
  }

  close(): void {
    this.client.close();
  }
}
