/** etcd's methods: for gRPC, and by their paths in the JSON gateway. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { decodeMessage, encodeMessage } from './binary.ts';
import type { Messages } from './generated/messages.ts';
import { METHODS } from './generated/methods.ts';
import type { Init } from './schema.ts';

export type MethodName = keyof typeof METHODS;
export type RequestOf<M extends MethodName> = Messages[(typeof METHODS)[M]['request']];
export type ResponseOf<M extends MethodName> = Messages[(typeof METHODS)[M]['response']];

export const METHOD_NAMES = Object.keys(METHODS) as readonly MethodName[];

export interface GrpcMethod<M extends MethodName>
  extends MethodDefinition<RequestOf<M>, ResponseOf<M>> {
  readonly requestSerialize: (request: RequestOf<M> | Init<RequestOf<M>>) => Buffer;
  readonly responseSerialize: (response: ResponseOf<M> | Init<ResponseOf<M>>) => Buffer;
}

export function grpcMethod<M extends MethodName>(name: M): GrpcMethod<M> {
  const { path, request, response, requestStream, responseStream } = METHODS[name];
  return {
    path,
    requestStream,
    responseStream,
    requestSerialize: (message) => encodeMessage(request, message as never),
    requestDeserialize: (bytes) => decodeMessage(request, bytes) as RequestOf<M>,
    responseSerialize: (message) => encodeMessage(response, message as never),
    responseDeserialize: (bytes) => decodeMessage(response, bytes) as ResponseOf<M>,
  };
}

const BY_GATEWAY_PATH: ReadonlyMap<string, MethodName> = new Map([
  ...METHOD_NAMES.toReversed().flatMap((name) =>
    METHODS[name].gatewayPaths.map((path) => [path, name] as const),
  ),
  // The definitions give HashKV the path of Hash. etcd has this one from 3.5.10.
  ['/v3/maintenance/hashkv', 'HashKV'],
]);

/** Returns the method of a path such as `/v3/kv/range`, also below `/v3beta` and `/v3alpha`. */
export function methodOfGatewayPath(path: string): MethodName | null {
  return BY_GATEWAY_PATH.get(path.replace(/^\/v3(?:alpha|beta)\//, '/v3/')) ?? null;
}
