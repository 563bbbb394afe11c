/** etcd's methods over its JSON gateway, for ports that serve HTTP only. */
import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import { z } from 'zod';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { onAbort } from '../../../client/waiting/deadline.ts';
import { METHODS } from '../../../protocol/etcd/generated/methods.ts';
import { messageFromJson, messageToJson, parseExactJson } from '../../../protocol/etcd/json.ts';
import type { MethodName, ResponseOf } from '../../../protocol/etcd/services.ts';
import { EtcdCallError, GRPC_CODES } from './call-error.ts';
import {
  type Channel,
  type ChannelOptions,
  PING_EVERY_MS,
  PING_TIMEOUT_MS,
  type Request,
  type StreamOptions,
} from './channel.ts';
import { type HttpClient, readBody } from './http-client.ts';

const NAMED_CERTIFICATE =
  'the gateway of etcd refuses client certificates with a CommonName while authentication is on: use its gRPC port';

const SERVER_CERTIFICATE =
  'the gateway of etcd needs a server certificate that also allows clientAuth: use its gRPC port';

/**
 * etcd 3.4 and 3.5 send the reason in `error`, later releases in `message`. Within a stream, the
 * code may be `grpc_code`.
 */
const failureSchema = z.object({
  error: z.string().optional(),
  message: z.string().optional(),
  code: z.number().optional(),
  grpc_code: z.number().optional(),
});
const streamLineSchema = z.object({
  result: z.unknown().optional(),
  error: failureSchema.optional(),
});

export class GatewayChannel implements Channel {
  readonly protocol = 'the JSON gateway';
  certificateEndsAt: number | null = null;
  isOpen = true;
  readonly #url: string;
  readonly #http: HttpClient;

  constructor(url: string, http: HttpClient) {
    this.#url = url;
    this.#http = http;
  }

  async call<M extends MethodName>(
    method: M,
    request: Request<M>,
    options: ChannelOptions,
  ): Promise<ResponseOf<M>> {
    return this.#decode(
      method,
      await readBody(await this.#send(method, request, options), options),
    );
  }

  async *stream<M extends MethodName>(
    method: M,
    request: Request<M>,
    options: StreamOptions<M>,
  ): AsyncGenerator<ResponseOf<M>> {
    let response: IncomingMessage | null = null;
    const ping = setInterval(() => {
      this.#http
        .read(this.#url, '/version', { timeoutMs: PING_TIMEOUT_MS })
        .catch((error) => response?.destroy(error));
    }, PING_EVERY_MS);

    // A caller may abort without ending the iteration.
    const stopListening = onAbort(options.signal, () => clearInterval(ping));
    try {
      response = await this.#send(method, request, options);
      let rest = '';
      for await (const chunk of response.setEncoding('utf8')) {
        options.observer?.onBytes();
        const [first = '', ...lines] = String(chunk).split('\n');
        lines.unshift(rest + first);
        rest = lines.pop() ?? '';
        for (const line of lines) if (line.trim() !== '') yield this.#decode(method, line);
      }
      if (rest.trim() !== '') yield this.#decode(method, rest);
    } catch (error) {
      if (options.signal?.aborted === true) return;
      if (error instanceof EtcdCallError) throw error;
      this.isOpen = false;
      throw new EtcdCallError(`${this.#url}: the connection was lost (${errorMessageOf(error)})`, {
        wasSent: true,
      });
    } finally {
      stopListening();
      clearInterval(ping);
      response?.destroy();
    }
  }

  close(): void {
    this.isOpen = false;
  }

  async #send<M extends MethodName>(
    method: M,
    request: Request<M>,
    options: ChannelOptions,
  ): Promise<IncomingMessage> {
    const { needsLeader, token } = options;
    const headers = {
      ...(token != null && { authorization: token }),
      ...(needsLeader && { 'grpc-metadata-hasleader': 'true' }),
    };

    const body = JSON.stringify(messageToJson(METHODS[method].request, request as never));
    // The definitions give HashKV the path of Hash. etcd has a path for it from 3.5.10.
    const path = method === 'HashKV' ? '/v3/maintenance/hashkv' : METHODS[method].gatewayPaths[0];
    const response = await this.#http
      .send(this.#url, path, { body, headers }, options)
      .catch((error: unknown) => {
        if (options.signal?.aborted !== true) this.isOpen = false;
        throw error;
      });

    if (response.socket instanceof TLSSocket) {
      this.certificateEndsAt =
        Date.parse(response.socket.getPeerCertificate().valid_to) || this.certificateEndsAt;
    }

    if (response.statusCode === 200) return response;
    throw this.#refusal(response.statusCode, await readBody(response, options));
  }

  #decode<M extends MethodName>(method: M, text: string): ResponseOf<M> {
    const { response, responseStream } = METHODS[method];
    const json = parseExactJson(text);
    const { result, error } = responseStream
      ? streamLineSchema.parse(json)
      : { result: json, error: undefined };
    if (error !== undefined) throw toError(error);
    return messageFromJson(response, result) as ResponseOf<M>;
  }

  #refusal(status: number | undefined, text: string): EtcdCallError {
    if (/CommonName of client/.test(text)) {
      return new EtcdCallError(NAMED_CERTIFICATE, {
        wasSent: false,
        grpcCode: GRPC_CODES.invalidArgument,
      });
    }

    try {
      const json: unknown = JSON.parse(text);
      const failure = streamLineSchema.safeParse(json).data?.error ?? failureSchema.parse(json);
      if (/^connection error: .*tls:/.test(failure.message ?? '')) {
        return new EtcdCallError(`${this.#url}: ${SERVER_CERTIFICATE}`, {
          wasSent: false,
          problem: 'final',
        });
      }
      if (failure.message !== 'Not Found') return toError(failure);
    } catch {
      // The text is not from the gateway.
    }

    if (status === 404) {
      return new EtcdCallError(`${this.#url}: HTTP 404`, {
        wasSent: false,
        grpcCode: GRPC_CODES.unimplemented,
      });
    }

    // A proxy may have forwarded the request before it failed with 5xx.
    const wasSent = (status ?? 500) >= 500;
    return new EtcdCallError(`${this.#url}: HTTP ${status}: ${text.trim().slice(0, 200)}`, {
      wasSent,
    });
  }
}

function toError({
  code,
  error,
  grpc_code,
  message,
}: z.infer<typeof failureSchema>): EtcdCallError {
  return new EtcdCallError(message ?? error ?? 'no reason given', {
    wasSent: true,
    grpcCode: grpc_code ?? code ?? null,
  });
}
