import type { WriteRetry } from './write-retry.ts';

/**
 * The table of errors that a node sends to its clients. `definite`: the operation did not happen
 * and never will. `unknown`: it may have happened, or may still happen. A client may retry a write
 * of unknown outcome only with the same session and sequence number (Raft dissertation §6.3; the
 * distinction follows Maelstrom's protocol).
 */
export const RPC_ERRORS = {
  PARSE_ERROR: { code: -32700, outcome: 'definite', message: 'The frame is not JSON.' },
  INVALID_REQUEST: {
    code: -32600,
    outcome: 'definite',
    message: 'The frame is not a JSON-RPC 2.0 request.',
  },
  METHOD_NOT_FOUND: {
    code: -32601,
    outcome: 'definite',
    message: 'There is no such method; rpc.discover lists them.',
  },
  INVALID_PARAMS: {
    code: -32602,
    outcome: 'definite',
    message: 'The parameters are not valid for this method.',
  },
  INTERNAL: {
    code: -32603,
    outcome: 'unknown',
    message: "Internal error; see the node's log for details.",
  },
  NOT_LEADER: { code: -32001, outcome: 'definite', message: 'This node is not the leader.' },
  OVERLOADED: { code: -32002, outcome: 'definite', message: 'Too many requests are waiting.' },
  UNKNOWN_OUTCOME: {
    code: -32003,
    outcome: 'unknown',
    message: 'No answer in time; the operation may have been applied.',
  },
  NO_QUORUM: {
    code: -32004,
    outcome: 'definite',
    message: 'No leader with a majority is reachable; nothing was proposed.',
  },
  TOO_LARGE: {
    code: -32005,
    outcome: 'definite',
    message: 'A key, a value or a frame is over its limit.',
  },
  UNAUTHENTICATED: {
    code: -32006,
    outcome: 'definite',
    message: 'The bearer token is missing or wrong.',
  },
  FORBIDDEN: { code: -32007, outcome: 'definite', message: 'This token may not call this method.' },
  COMPACTED: {
    code: -32008,
    outcome: 'definite',
    message: 'The requested history has been compacted.',
  },
  STORAGE_FULL: {
    code: -32009,
    outcome: 'definite',
    message: 'The disk is full; writes are refused.',
  },
  SHUTTING_DOWN: { code: -32010, outcome: 'definite', message: 'The node is shutting down.' },
  SESSION_EXPIRED: {
    code: -32011,
    outcome: 'unknown',
    message:
      'The session no longer has the result for this sequence, so it is unknown whether the write was applied.',
  },
  MEMBERSHIP_REFUSED: {
    code: -32012,
    outcome: 'definite',
    message: 'This membership change is not allowed.',
  },
  LEASE_NOT_FOUND: {
    code: -32013,
    outcome: 'definite',
    message: 'There is no such lease: it has expired, was revoked, or was never granted.',
  },
  UPGRADE_NEEDED: {
    code: -32014,
    outcome: 'definite',
    message: 'The client or a member must be upgraded for this call.',
  },
} as const satisfies Record<
  string,
  { code: number; outcome: 'definite' | 'unknown'; message: string }
>;

export type ErrorKind = keyof typeof RPC_ERRORS;
export type Outcome = 'definite' | 'unknown';

/**
 * Why a connection could not be opened. `silent`: nothing came back. `replaced`: the node belongs to
 * a cluster that a restore or a recovery has replaced. `untried`: the token must not go there.
 * Of several failures, the cause that is listed first stands for all.
 */
export const CONNECT_FAILURE_CAUSES = [
  'not-listening',
  'no-such-host',
  'expired',
  'not-yet-valid',
  'misnamed',
  'untrusted',
  'token',
  'replaced',
  'untried',
  'silent',
  'reset',
  'other',
] as const;
export type ConnectFailureCause = (typeof CONNECT_FAILURE_CAUSES)[number];

/** Optional fields that an RPC error carries beside its message. All are safe to show. */
export interface ErrorData {
  readonly leader?: string | null;
  readonly url?: string | null;
  readonly retryAfterMs?: number;
  /** The oldest revision that can still be read. Set on COMPACTED errors. */
  readonly compactedBelow?: number;
  readonly detail?: string;
  /**
   * The cause in one word, such as the rule that refused a member change
   * (store/raft/members/change.ts).
   */
  readonly reason?: string;
  /** @internal Set if a connection could not be opened, or a call to one node has timed out. */
  readonly failureCause?: ConnectFailureCause;
  /** @internal Why the node of such a call or connection has not answered, as a clause. */
  readonly silence?: string;
  /** @internal Set if `detail` warns that the write may have been applied. */
  readonly hasWarning?: true;
}

/** The data of an error for a node that has not answered in time. */
export const NO_ANSWER = { failureCause: 'silent', silence: 'it does not answer' } as const;

/**
 * A failure that a node reports to its client, with a code of the protocol. A bug throws another
 * error.
 */
export class RpcError extends Error {
  override readonly name = 'RpcError';
  readonly kind: ErrorKind;
  readonly data: ErrorData;
  /**
   * Present if the outcome of a client's write is unknown. It finishes that write without applying
   * it twice, and resolves as the failed call would have. It may be called any number of times.
   */
  declare retry?: WriteRetry;

  constructor(kind: ErrorKind, data: ErrorData = {}, options?: { readonly cause: unknown }) {
    super(data.detail ?? RPC_ERRORS[kind].message, options);
    this.kind = kind;
    this.data = data;
  }

  get code(): number {
    return RPC_ERRORS[this.kind].code;
  }

  get outcome(): Outcome {
    return RPC_ERRORS[this.kind].outcome;
  }

  toJSON(): Pick<RpcError, 'kind' | 'outcome' | 'code' | 'message' | 'data'> & {
    readonly name: string;
  } {
    const { name, kind, outcome, code, message, data } = this;
    return { name, kind, outcome, code, message, data };
  }
}

const KIND_BY_CODE = new Map<number, ErrorKind>(
  Object.entries(RPC_ERRORS).map(([kind, row]) => [row.code, kind as ErrorKind]),
);

/** The error kind of a JSON-RPC error code; null for unknown codes. */
export function errorKindFromRpcCode(code: number): ErrorKind | null {
  return KIND_BY_CODE.get(code) ?? null;
}

export function isCompacted(error: unknown): error is RpcError {
  return error instanceof RpcError && error.kind === 'COMPACTED';
}

/** Whether a node has refused a connection or a watch because it has reached its limit of them. */
export function isClientLimit(error: unknown): error is RpcError {
  return error instanceof RpcError && error.data.reason === 'client-limit';
}

export interface UnknownOutcome {
  /** What was sent, which decides whether it is safe to send it again. */
  readonly request: 'member-change' | 'write-with-session' | 'write-without-session';
  /** Whether the error's message already warns that the request may have been applied. */
  readonly hasWarning: boolean;
}

/** Null if the outcome is definite. */
export function unknownOutcomeOf({ outcome, data, kind }: RpcError): UnknownOutcome | null {
  if (outcome === 'definite') return null;
  const hasWarning = data.hasWarning ?? (kind === 'UNKNOWN_OUTCOME' && data.detail === undefined);
  if (data.reason === 'member-change') return { request: 'member-change', hasWarning };
  return {
    request: data.reason === 'no-session' ? 'write-without-session' : 'write-with-session',
    hasWarning,
  };
}

const TRANSIENT: readonly ErrorKind[] = [
  'NO_QUORUM',
  'NOT_LEADER',
  'SHUTTING_DOWN',
  'OVERLOADED',
  'UNKNOWN_OUTCOME',
];

/** Whether the same request can succeed later, when the cluster has recovered. */
export function isTransient({ kind }: RpcError): boolean {
  return TRANSIENT.includes(kind);
}
