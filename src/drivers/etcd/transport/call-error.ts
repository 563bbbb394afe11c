/**
 * Converts failed calls of etcd to errors of this program, which say whether the outcome is known.
 */
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { type ConnectFailureCause, type ErrorKind, RpcError } from '../../../base/errors.ts';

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

/**
 * Errors of etcd and of gRPC that are known only by their text, since the code is shared or differs
 * between releases and services. The first match counts.
 */
const KINDS = [
  [
    'needs-login',
    /user name is empty|invalid auth token|revision (?:of auth store|in header) is old/,
  ],
  ['wrong-login', /authentication failed/],
  ['login-off', /authentication is not enabled/],
  ['denied', /permission denied/],
  ['quota', /space exceeded/],
  ['too-large', /too large|larger than max|too many operations/],
  ['compacted', /has been compacted/],
  ['no-lease', /lease not found/],
  ['unhealthy', /unhealthy cluster|not enough started members/],
  ['corrupt', /corrupt cluster/],
  ['no-leader', /no leader/],
  [
    'not-proposed',
    /rpc not supported for learner|not capable|raft proposal dropped|there is no connection available/,
  ],
] as const;
type EtcdErrorKind = (typeof KINDS)[number][0] | 'other';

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
  /** An error that rewords another passes its kind on. Otherwise, it comes from the message. */
  readonly kind?: EtcdErrorKind;
  /** Why the connection could not be opened. */
  readonly failureCause?: ConnectFailureCause;
}

export class EtcdCallError extends Error {
  override readonly name = 'EtcdCallError';
  readonly wasSent: boolean;
  readonly grpcCode: number | null;
  readonly problem: NonNullable<CallDetails['problem']> | null;
  readonly kind: EtcdErrorKind;
  readonly failureCause: ConnectFailureCause;

  constructor(message: string, details: CallDetails) {
    super(message);
    this.wasSent = details.wasSent;
    this.grpcCode = details.grpcCode ?? null;
    this.problem = details.problem ?? null;
    this.kind = details.kind ?? KINDS.find(([, text]) => text.test(message))?.[0] ?? 'other';
    this.failureCause = details.failureCause ?? 'other';
  }
}

export const causeOfEtcdFailure = (error: unknown): ConnectFailureCause =>
  error instanceof EtcdCallError ? error.failureCause : 'other';

export function timeoutError(url: string, timeoutMs: number, wasSent: boolean): EtcdCallError {
  return new EtcdCallError(`${url}: no answer within ${Math.round(timeoutMs)} ms`, {
    wasSent,
    problem: 'timeout',
    failureCause: 'silent',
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
export const needsLogin = (error: unknown): boolean =>
  isRefusal(error) && error.kind === 'needs-login';

export function lacksLeader(error: unknown): error is EtcdCallError {
  return isRefusal(error) && error.kind === 'no-leader';
}

/**
 * Requests that etcd refused before it proposed them. They have the status code of a lost
 * connection.
 */
const NOT_PROPOSED: readonly EtcdErrorKind[] = ['no-leader', 'not-proposed'];

const BY_KIND: Partial<Record<EtcdErrorKind, readonly [ErrorKind, reason?: string]>> = {
  'needs-login': ['UNAUTHENTICATED', 'etcd-login'],
  'wrong-login': ['UNAUTHENTICATED', 'etcd-login'],
  denied: ['FORBIDDEN', 'etcd-permission'],
  quota: ['STORAGE_FULL', 'database-quota'],
  'too-large': ['TOO_LARGE'],
  compacted: ['COMPACTED'],
  'no-lease': ['LEASE_NOT_FOUND'],
  unhealthy: ['MEMBERSHIP_REFUSED'],
  corrupt: ['FORBIDDEN', 'etcd-corrupt'],
};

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

  const refusal = definiteError(error);
  if (refusal !== null) return { error: refusal, mayRetry: refusal.kind === 'OVERLOADED' };
  if (changes && error.wasSent && !NOT_PROPOSED.includes(error.kind)) {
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

function definiteError({ grpcCode, kind, message: detail }: EtcdCallError): RpcError | null {
  if (grpcCode === null) return null;
  const [rpcKind = BY_CODE[grpcCode], reason] = BY_KIND[kind] ?? [];
  return rpcKind === undefined
    ? null
    : new RpcError(rpcKind, reason === undefined ? { detail } : { detail, reason });
}
