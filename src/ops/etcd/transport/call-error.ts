/**
 * Converts failed calls of etcd to errors of this program, which say whether the outcome is known.
 */
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { type ErrorKind, RpcError } from '../../../base/errors.ts';

export const GRPC_CODES = {
  unknown: 2,
  invalidArgument: 3,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  unauthenticated: 16,
} as const;

interface CallDetails {
  /** False if the member cannot have received the request. */
  readonly wasSent: boolean;
  /** The status with which etcd answered. */
  readonly grpcCode?: number | null;
  /**
   * `final`: another attempt would fail in the same way, as with a wrong certificate. `oversized`:
   * the response.
   */
  readonly problem?: 'timeout' | 'final' | 'oversized' | 'other-cluster' | null;
}

export class EtcdCallError extends Error {
  override readonly name = 'EtcdCallError';
  readonly wasSent: boolean;
  readonly grpcCode: number | null;
  readonly problem: NonNullable<CallDetails['problem']> | null;

  constructor(message: string, { wasSent, grpcCode = null, problem = null }: CallDetails) {
    super(message);
    this.wasSent = wasSent;
    this.grpcCode = grpcCode;
    this.problem = problem;
  }
}

export function timeoutError(url: string, timeoutMs: number, wasSent: boolean): EtcdCallError {
  return new EtcdCallError(`${url}: no answer within ${Math.round(timeoutMs)} ms`, {
    wasSent,
    problem: 'timeout',
  });
}

/** The message of an error without the URL that it may begin with. */
export const reasonOf = (error: unknown, url: string): string =>
  errorMessageOf(error).replace(`${url}: `, '');

/** Whether etcd itself answered with this error, so that the member runs. */
export function isRefusal(error: unknown): error is EtcdCallError {
  return error instanceof EtcdCallError && error.grpcCode !== null;
}

/** For `catch`: null if etcd refused the call. Throws any other error. */
export function nullIfRefused(error: unknown): null {
  if (isRefusal(error)) return null;
  throw error;
}

/** Whether etcd refused a call for lack of a valid token, so that a new login may help. */
export function needsLogin(message: string): boolean {
  return /user name is empty|invalid auth token|revision (?:of auth store|in header) is old/.test(
    message,
  );
}

export function lacksLeader(error: unknown): error is EtcdCallError {
  return isRefusal(error) && /no leader/.test(error.message);
}

/**
 * Requests that etcd refused before it proposed them. They have the status code of a lost
 * connection.
 */
const NOT_PROPOSED =
  /no leader|rpc not supported for learner|not capable|raft proposal dropped|there is no connection available/;

/** Refusals that are known by their text, since the code differs between releases and services. */
const BY_TEXT: readonly (readonly [RegExp, ErrorKind, reason?: string])[] = [
  [/authentication failed/, 'UNAUTHENTICATED', 'etcd-login'],
  [/permission denied/, 'FORBIDDEN', 'etcd-permission'],
  [/space exceeded/, 'STORAGE_FULL', 'database-quota'],
  [/too large|larger than max|too many operations/, 'TOO_LARGE'],
  [/has been compacted/, 'COMPACTED'],
  [/lease not found/, 'LEASE_NOT_FOUND'],
  [/unhealthy cluster|not enough started members/, 'MEMBERSHIP_REFUSED'],
  [/corrupt cluster/, 'FORBIDDEN', 'etcd-corrupt'],
];

const BY_CODE: Readonly<Record<number, ErrorKind>> = {
  [GRPC_CODES.invalidArgument]: 'INVALID_PARAMS',
  [GRPC_CODES.notFound]: 'INVALID_PARAMS',
  [GRPC_CODES.permissionDenied]: 'FORBIDDEN',
  [GRPC_CODES.resourceExhausted]: 'OVERLOADED',
  [GRPC_CODES.failedPrecondition]: 'INVALID_PARAMS',
  [GRPC_CODES.outOfRange]: 'INVALID_PARAMS',
  [GRPC_CODES.unimplemented]: 'METHOD_NOT_FOUND',
  [GRPC_CODES.unauthenticated]: 'UNAUTHENTICATED',
};

export interface EtcdCallFailure {
  readonly error: RpcError;
  /** Whether another attempt may succeed, and cannot apply a write twice. */
  readonly mayRetry: boolean;
}

/** `changes` is true for a write. Only a write can have an unknown outcome. */
export function classifyEtcdFailure(error: unknown, changes: boolean): EtcdCallFailure {
  if (error instanceof RpcError) return { error, mayRetry: false };
  const detail = errorMessageOf(error);
  if (!(error instanceof EtcdCallError)) {
    return {
      error: new RpcError(changes ? 'UNKNOWN_OUTCOME' : 'INTERNAL', { detail }),
      mayRetry: false,
    };
  }

  const refusal = error.grpcCode === null ? null : definiteError(error.grpcCode, detail);
  if (refusal !== null) return { error: refusal, mayRetry: refusal.kind === 'OVERLOADED' };
  if (changes && error.wasSent && !NOT_PROPOSED.test(detail)) {
    return {
      error: new RpcError('UNKNOWN_OUTCOME', { detail, reason: 'no-session' }),
      mayRetry: false,
    };
  }
  if (error.problem === 'oversized') {
    return { error: new RpcError('TOO_LARGE', { detail }), mayRetry: false };
  }

  return { error: new RpcError('NO_QUORUM', { detail }), mayRetry: error.problem !== 'final' };
}

function definiteError(code: number, detail: string): RpcError | null {
  if (needsLogin(detail)) return new RpcError('UNAUTHENTICATED', { detail, reason: 'etcd-login' });
  const [, kind = BY_CODE[code], reason] = BY_TEXT.find(([pattern]) => pattern.test(detail)) ?? [];
  return kind === undefined
    ? null
    : new RpcError(kind, reason === undefined ? { detail } : { detail, reason });
}
