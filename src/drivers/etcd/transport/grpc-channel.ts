/**
 * One gRPC connection to etcd. It never reconnects: the transport opens a new one and checks which
 * member answers.
 */
import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext } from 'node:tls';
import {
  type ChannelCredentials,
  Client,
  connectivityState,
  credentials,
  Metadata,
  type ServiceError,
} from '@grpc/grpc-js';
import { onAbort } from '../../../client/waiting/deadline.ts';
import { parseUrlHostAndPort } from '../../../hosting/system/connection-steps.ts';
import { grpcMethod, type MethodName, type ResponseOf } from '../../../protocol/etcd/services.ts';
import { EtcdCallError, GRPC_CODES, timeoutError } from './call-error.ts';
import {
  type Channel,
  type ChannelOptions,
  MAX_RESPONSE_BYTES,
  PING_EVERY_MS,
  PING_TIMEOUT_MS,
  type Request,
  type StreamOptions,
  type TlsOptions,
} from './channel.ts';

const SETTINGS = {
  'grpc.max_receive_message_length': MAX_RESPONSE_BYTES,
  'grpc.keepalive_time_ms': PING_EVERY_MS,
  'grpc.keepalive_timeout_ms': PING_TIMEOUT_MS,
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.use_local_subchannel_pool': 1,
  'grpc.service_config_disable_resolution': 1,
};
const DEADLINE_EXCEEDED = 4;
/**
 * Codes that the library and proxies also use for failures of their own: unknown, cancelled,
 * exhausted, internal and so on.
 */
const AMBIGUOUS_CODES: readonly number[] = [
  1,
  GRPC_CODES.unknown,
  DEADLINE_EXCEEDED,
  GRPC_CODES.resourceExhausted,
  13,
  14,
];
const ETCD_TEXT = /^(?:etcdserver|auth|mvcc|lease|grpc):|^raft proposal/;

export class GrpcChannel implements Channel {
  readonly protocol = 'gRPC';
  certificateEndsAt: number | null = null;
  readonly #url: string;
  readonly #client: Client;

  constructor(url: string, tls: TlsOptions) {
    this.#url = url;
    const { host, port } = parseUrlHostAndPort(url, 0);
    const target = `dns:${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
    if (!url.startsWith('https:')) {
      this.#client = new Client(target, credentials.createInsecure(), SETTINGS);
      return;
    }
    // The library sends the host as TLS server name, which must not be an IP address. The
    // certificate is checked against `host`.
    const name = isIP(host) === 0 ? {} : { 'grpc.ssl_target_name_override': 'localhost' };
    this.#client = new Client(target, this.#credentials(host, tls), { ...SETTINGS, ...name });
  }

  get isOpen(): boolean {
    return this.#client.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  /** False if the connection fails. Throws after the timeout. */
  async connect(timeoutMs: number): Promise<boolean> {
    const channel = this.#client.getChannel();
    const deadline = Date.now() + timeoutMs;
    for (
      let state = channel.getConnectivityState(true);
      ;
      state = channel.getConnectivityState(true)
    ) {
      if (state === connectivityState.READY) return true;
      if (state === connectivityState.TRANSIENT_FAILURE || state === connectivityState.SHUTDOWN) {
        return false;
      }
      const late = await new Promise((resolve) =>
        channel.watchConnectivityState(state, deadline, resolve),
      );
      if (late !== undefined) throw timeoutError(this.#url, timeoutMs, false);
    }
  }

  call<M extends MethodName>(
    method: M,
    request: Request<M>,
    options: ChannelOptions,
  ): Promise<ResponseOf<M>> {
    const { path, requestSerialize, responseDeserialize } = grpcMethod(method);
    return new Promise((resolve, reject) => {
      const call = this.#client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        metadataOf(options),
        { deadline: Date.now() + options.timeoutMs },
        (error, response) => {
          stopListening();
          if (error === null) resolve(response as ResponseOf<M>);
          else reject(this.#convert(error, options.timeoutMs));
        },
      );

      const stopListening = onAbort(options.signal, () => call.cancel());
    });
  }

  async *stream<M extends MethodName>(
    method: M,
    request: Request<M>,
    options: StreamOptions<M>,
  ): AsyncGenerator<ResponseOf<M>> {
    const { path, requestSerialize, responseDeserialize, requestStream } = grpcMethod(method);
    const { signal, timeoutMs } = options;
    const call = this.#client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      metadataOf(options),
    );

    // Cancelling emits an error after the loop has ended.
    call.on('error', () => {});
    call.write(request);
    if (requestStream) options.observer?.onWritable((next) => call.write(next));
    else call.end();
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      call.cancel();
    }, timeoutMs);

    const stopListening = onAbort(signal, () => call.cancel());
    try {
      for await (const response of call) {
        clearTimeout(timer);
        yield response;
      }
    } catch (error) {
      if (signal?.aborted === true) return;
      throw isLate
        ? timeoutError(this.#url, timeoutMs, true)
        : this.#convert(error as ServiceError, timeoutMs);
    } finally {
      clearTimeout(timer);
      stopListening();
      call.cancel();
    }
  }

  close(): void {
    this.#client.close();
  }

  #credentials(host: string, { rejectUnauthorized, ...context }: TlsOptions): ChannelCredentials {
    return credentials.createFromSecureContext(createSecureContext(context), {
      rejectUnauthorized,
      checkServerIdentity: (_, certificate) => {
        this.certificateEndsAt = Date.parse(certificate.valid_to) || null;
        return checkServerIdentity(host, certificate);
      },
    });
  }

  #convert({ code, details, message }: ServiceError, timeoutMs: number): EtcdCallError {
    const text = details ?? message;
    if (ETCD_TEXT.test(text) || (code !== undefined && !AMBIGUOUS_CODES.includes(code))) {
      return new EtcdCallError(text, { wasSent: true, grpcCode: code });
    }
    if (code === DEADLINE_EXCEEDED) return timeoutError(this.#url, timeoutMs, true);
    const problem =
      code === GRPC_CODES.resourceExhausted && /larger than max/.test(text) ? 'oversized' : null;
    return new EtcdCallError(`${this.#url}: ${text}`, { wasSent: true, problem });
  }
}

function metadataOf({ needsLeader, token }: ChannelOptions): Metadata {
  const metadata = new Metadata();
  if (token != null) metadata.set('token', token);
  if (needsLeader === true) metadata.set('hasleader', 'true');
  return metadata;
}
