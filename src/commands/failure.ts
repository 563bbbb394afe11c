/**
 * Converts errors to command results: whether the request took effect, what to do next, and the
 * exit code.
 */

import { errorMessageOf } from '../base/cluster-error.ts';
import {
  type ErrorKind,
  RPC_ERRORS,
  RpcError,
  type UnknownOutcome,
  unknownOutcomeOf,
} from '../base/errors.ts';
import { UsageError } from '../base/usage-error.ts';
import type { LastFailure } from '../explain/explanation-context.ts';
import type { CommandResult } from './command.ts';
import { stringifyTerminalSafeJson } from './render-result.ts';

export interface CommandErrorJson {
  readonly error: {
    readonly kind: ErrorKind | 'USAGE' | 'FAILED';
    readonly outcome: 'definite' | 'unknown';
    readonly message: string;
    readonly next: string | null;
  };
}

export const NO_QUORUM_ADVICE = 'see doctor; a majority of nodes must run and reach each other';

const ADVICE: Partial<Record<ErrorKind, string>> = {
  NO_QUORUM: NO_QUORUM_ADVICE,
  NOT_LEADER: 'see status, or try again in a moment',
  OVERLOADED: 'try again in a moment; clients shows where the load comes from',
  UNAUTHENTICATED: 'check the token file of the cluster',
  FORBIDDEN: 'this needs the admin token of the cluster',
  STORAGE_FULL: 'free space on the disk of the leader: writes then continue',
  COMPACTED: 'ask for a newer revision; history KEY lists the versions that the nodes keep',
  SHUTTING_DOWN: 'try again in a moment',
  LEASE_NOT_FOUND: 'lease ls lists the leases',
  UPGRADE_NEEDED: 'member ls shows the version of each node',
};

/**
 * Advice by the reason of a failure, which takes precedence over that by its kind; null: no advice.
 */
const ADVICE_BY_REASON: Readonly<Record<string, string | null>> = {
  'over-limit': 'delete keys, or raise the quota or the memory of the nodes; doctor says how',
  'changed-while-read': 'try again, select fewer keys, or give the nodes a longer history',
  'database-quota': 'compact, defragment all, then disarm; doctor says which member is full',
  'etcd-login':
    'give a user of etcd and its password: --user NAME --password-file FILE; a named cluster takes them in cluster add',
  'etcd-permission':
    'name a key or a prefix that the roles of this user cover, or use another --user; maintenance needs the role root',
  'limited-token': 'stay within the rules of this token, or use another one',
  'etcd-corrupt': 'doctor says which member has different data',
  'client-limit': 'close unused clients and watches, or raise the limit; doctor says how',
  'cluster-stopped': 'to use another cluster, add --cluster NAME; raftkv-tui ls lists them',
  'read-only': null,
  'other-cluster': null,
};

/** Marks a failure among other output. The command line prints the program's name in its place. */
export const ERROR_MARK = '(error) ';

/**
 * Advice to the user after a write with unknown outcome. A store without client sessions would
 * apply a repeated write twice.
 */
const READ_FIRST = 'read the key before you repeat the write';
const READ_OR_RETRY = `${READ_FIRST}; in a shell, retry sends it again and never applies it twice`;
const CHECK_MEMBERS = 'see member ls, and repeat the command';

/** JavaScript and assertions throw these. An expected failure has another class. */
const BUG_NAMES = [
  'TypeError',
  'RangeError',
  'ReferenceError',
  'SyntaxError',
  'InvariantViolation',
];
const REPORT_BUG =
  'this may be a bug; on the command line, RAFTKV_DEBUG=1 prints the stack for your report';

/**
 * Converts the error of a failed command to its result. `changes`: whether the command could change
 * anything; if not, its outcome is never reported as unknown. `diagnosis` replaces the general
 * advice.
 */
export function commandResultFromError(
  error: unknown,
  changes: boolean,
  diagnosis: string | null = null,
): CommandResult {
  if (error instanceof UsageError) {
    const refused = failedResult('USAGE', 'definite', error.message, error.next, 2);
    return {
      ...refused,
      lines: refused.lines.toSpliced(1, 0, ...error.details.map((line) => `  ${line}`)),
      ...(error.redactions.length > 0 && { redactions: error.redactions }),
    };
  }
  if (error instanceof Error && BUG_NAMES.includes(error.name)) {
    const failed = failedResult('FAILED', 'definite', errorMessageOf(error), REPORT_BUG, 1);
    return { ...failed, stack: error.stack };
  }
  if (!(error instanceof RpcError)) {
    return failedResult('FAILED', 'definite', errorMessageOf(error), null, 1);
  }

  const unknown = unknownOutcomeOf(error);
  if (unknown !== null && changes) return describeUnknownOutcome(error, unknown, diagnosis);

  const outcome = changes ? error.outcome : 'definite';
  const message =
    error.kind === 'UNKNOWN_OUTCOME' ? 'No answer in time; nothing was changed.' : errorText(error);
  const reason = error.data.reason ?? '';
  const next = Object.hasOwn(ADVICE_BY_REASON, reason)
    ? (ADVICE_BY_REASON[reason] ?? null)
    : (ADVICE[error.kind] ?? null);

  const failed = failedResult(
    error.kind,
    outcome,
    message,
    String(error.name) === 'AbortError' || next === null ? null : (diagnosis ?? next),
    exitCodeForErrorKind(error.kind),
  );
  return error.kind === 'LEASE_NOT_FOUND' && !changes ? { ...failed, isAnswer: true } : failed;
}

function describeUnknownOutcome(
  error: RpcError,
  { request, hasWarning }: UnknownOutcome,
  diagnosis: string | null,
): CommandResult {
  const text = errorText(error);
  if (request === 'member-change') {
    return failedResult(error.kind, 'unknown', text, CHECK_MEMBERS, 4);
  }

  const message = hasWarning
    ? text
    : `${text} It may have been applied, or may still be applied later.`;

  const advice = request === 'write-with-session' ? READ_OR_RETRY : READ_FIRST;
  return failedResult(
    error.kind,
    'unknown',
    message,
    diagnosis === null ? advice : `${advice}. ${diagnosis}`,
    4,
  );
}

function exitCodeForErrorKind(kind: ErrorKind): CommandResult['exit'] {
  if (RPC_ERRORS[kind].outcome === 'unknown' || kind === 'NO_QUORUM' || kind === 'NOT_LEADER') {
    return 4;
  }
  if (kind === 'INVALID_PARAMS' || kind === 'TOO_LARGE') return 2;
  return kind === 'LEASE_NOT_FOUND' ? 3 : 1;
}

/**
 * Text of a failed request: the node's own error text, or the standard sentence of the error kind.
 */
function errorText(error: RpcError): string {
  const { detail } = error.data;
  const general = RPC_ERRORS[error.kind].message;
  if (detail === undefined || detail === general) return general;
  return /[.!?]$/.test(detail) ? detail : `${detail}.`;
}

/** For a log or a pipe: the error says where the mistake is, but repeats no value. */
export function withoutTypedValues(result: CommandResult): CommandResult {
  const { redactions = [], lines, raw } = result;
  const failure = failureOf(result);
  if (redactions.length === 0 || failure === null) return result;

  // After `output json`, the lines hold JSON.
  const asJson = (text: string): string => stringifyTerminalSafeJson(text).slice(1, -1);
  const hide = (whole: string): string =>
    redactions.reduce(
      (rest, [text, substitute]) =>
        rest.replaceAll(text, substitute).replaceAll(asJson(text), substitute),
      whole,
    );
  const { message, next } = failure;
  return {
    ...result,
    lines: lines.map(hide),
    ...(raw !== undefined && { raw: hide(raw) }),
    json: { error: { ...failure, message: hide(message), next: next && hide(next) } },
  };
}

export function failedResult(
  kind: CommandErrorJson['error']['kind'],
  outcome: 'definite' | 'unknown',
  message: string,
  next: string | null,
  exit: CommandResult['exit'],
): CommandResult {
  const prefix = outcome === 'unknown' ? '(unknown) ' : ERROR_MARK;
  const json: CommandErrorJson = { error: { kind, outcome, message, next } };
  // Only errors of this program (`FAILED`) may span several lines. The message of a node stays one
  // line, so that it cannot imitate other output.
  const [first, ...more] = kind === 'FAILED' ? message.split('\n') : [message];
  return {
    lines: [prefix + first, ...more, ...(next === null ? [] : [`  ${next}`])],
    json,
    exit,
    prose: true,
  };
}

/**
 * Extracts the failed command that `why refused` explains; null if the command did not fail with an
 * error of the cluster.
 */
export function toLastFailure(
  line: string,
  result: CommandResult,
  time: number,
): LastFailure | null {
  const error = failureOf(result);
  return error !== null && isErrorKind(error.kind)
    ? { line, time, kind: error.kind, message: error.message }
    : null;
}

function isErrorKind(kind: string): kind is ErrorKind {
  return Object.hasOwn(RPC_ERRORS, kind);
}

export function failureOf({ json }: CommandResult): CommandErrorJson['error'] | null {
  return typeof json === 'object' && json !== null && 'error' in json
    ? (json as CommandErrorJson).error
    : null;
}

export const isFailedCommandResult = (result: CommandResult): boolean => failureOf(result) !== null;

/** Whether the commands that follow in a script, a paste or a repetition must not run. */
export const stopsScript = (result: {
  readonly exit: number;
  readonly isAnswer?: boolean | undefined;
}): boolean => (result.exit === 3 ? result.isAnswer !== true : result.exit !== 0);
