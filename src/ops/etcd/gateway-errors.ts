/** Converts failed calls of etcd's JSON gateway to errors of this program, which tell whether the outcome is known. */
import { errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { type ErrorKind, RpcError } from '../../base/errors.ts';

/** gRPC status codes in the error replies of etcd's JSON gateway. */
const GRPC = {
  invalidArgument: 3,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  unauthenticated: 16,
} as const;

/** A failed call to an etcd member. `wasSent` is false if the member cannot have received the request. */
export class EtcdCallError extends Error {
  override readonly name = 'EtcdCallError';
  /** gRPC status code of etcd's reply; null if there was no reply. */
  readonly grpcCode: number | null;
  readonly wasSent: boolean;
  /** True if the etcd member accepted the connection or the request, but did not answer in time. */
  readonly isTimeout: boolean;

  constructor(
    message: string,
    failure: { readonly grpcCode?: number; readonly wasSent: boolean; readonly isTimeout?: boolean; readonly cause?: unknown },
  ) {
    super(message, { cause: failure.cause });
    this.grpcCode = failure.grpcCode ?? null;
    this.wasSent = failure.wasSent;
    this.isTimeout = failure.isTimeout === true;
  }
}

/**
 * etcd's error texts for requests that were refused before they were proposed. Their status code is the same as for
 * lost connections.
 */
const REFUSED_BEFORE_PROPOSAL = /no leader|rpc not supported for learner|not capable|too many requests|raft proposal dropped/;

/** A failed call to etcd, and whether it can be repeated without being applied twice. */
export interface EtcdCallFailure {
  readonly error: RpcError;
  readonly mayRetry: boolean;
}

/** Converts the error of a failed etcd call. `changes` is true for a write. Only a write can have an unknown outcome. */
export function classifyEtcdFailure(error: unknown, changes: boolean): EtcdCallFailure {
  if (!(error instanceof EtcdCallError)) return { error: asRpcError(error, changes), mayRetry: false };
  const { grpcCode, message, wasSent } = error;
  if (!wasSent) return { error: new RpcError('NO_QUORUM', { detail: message }), mayRetry: !isRefusedCertificate(error) };
  const kind = grpcCode === null ? null : definiteKind(grpcCode, message);
  if (kind !== null) return { error: new RpcError(kind, detailOf(kind, message)), mayRetry: kind === 'OVERLOADED' };
  const isRefused = REFUSED_BEFORE_PROPOSAL.test(message);
  if (!changes || isRefused) return { error: new RpcError('NO_QUORUM', { detail: message }), mayRetry: true };
  return { error: new RpcError('UNKNOWN_OUTCOME', { detail: message, reason: 'no-session' }), mayRetry: false };
}

function asRpcError(error: unknown, changes: boolean): RpcError {
  if (error instanceof RpcError) return error;
  return new RpcError(changes ? 'UNKNOWN_OUTCOME' : 'INTERNAL', { detail: errorMessageOf(error) });
}

function definiteKind(code: number, message: string): ErrorKind | null {
  switch (code) {
    case GRPC.invalidArgument:
      if (/too large/.test(message)) return 'TOO_LARGE';
      return isEtcdLoginRequiredError(message) ? 'UNAUTHENTICATED' : 'INVALID_PARAMS';
    case GRPC.unauthenticated:
      return 'UNAUTHENTICATED';
    case GRPC.permissionDenied:
      return 'FORBIDDEN';
    case GRPC.resourceExhausted:
      return /space exceeded/.test(message) ? 'STORAGE_FULL' : 'OVERLOADED';
    case GRPC.outOfRange:
      return /compacted/.test(message) ? 'COMPACTED' : 'INVALID_PARAMS';
    case GRPC.notFound:
    case GRPC.failedPrecondition:
    case GRPC.unimplemented:
      return 'INVALID_PARAMS';
    default:
      return null;
  }
}

function detailOf(kind: ErrorKind, detail: string): { readonly detail: string; readonly reason?: string } {
  return kind === 'STORAGE_FULL' ? { detail, reason: 'database-quota' } : { detail };
}

/** Whether etcd refused a call for lack of a valid token, so that a new login may help. */
export function isEtcdLoginRequiredError(message: string): boolean {
  return /user name is empty|invalid auth token|authentication failed|revision of auth store is old/.test(message);
}

/** Whether the call to etcd failed with a TLS certificate error, which another attempt would not solve. */
function isRefusedCertificate({ cause }: EtcdCallError): boolean {
  const code = systemErrorCodeOf(cause) ?? '';
  return /CERT|SELF_SIGNED|UNABLE_TO|ERR_SSL|ERR_TLS/.test(code);
}
