/** Explains why a request was refused, and whether it may have been executed nevertheless. */
import type { ErrorKind } from '../base/errors.ts';
import { type ExplanationContext, formatEventTime } from './explanation-context.ts';
import { isOutage } from './finding.ts';
import { listFindings } from './findings.ts';
import { explainLeadership } from './why-leader.ts';

const REASONS: Partial<Record<ErrorKind, string>> = {
  UNKNOWN_OUTCOME:
    'It was sent, but no reply came in time. If the leader lost its majority, the write may still be committed later, or be deleted from the log. retry sends it again under the same number, so it is never applied twice.',
  SESSION_EXPIRED:
    'The cluster no longer remembers that number, so it cannot tell whether it was applied. Read the key.',
  OVERLOADED: "The node's queue was full, so it refused the request at once. Nothing was done.",
  STORAGE_FULL:
    "The leader's disk is full, or the data has reached a limit. It accepts only reads and deletes until there is free space or a new leader. Nothing was done.",
  UNAUTHENTICATED: 'The token does not belong to this cluster. Nothing was done.',
  FORBIDDEN:
    'This needs the admin token or a token with other rules, or the node belongs to another cluster. Nothing was done.',
  TOO_LARGE: 'A key is limited to 1,024 bytes and a value to 1 MiB. Nothing was done.',
  LEASE_NOT_FOUND:
    'The lease was revoked or has expired, and its keys were deleted. Nothing was done.',
  SHUTTING_DOWN: 'The node is shutting down. Nothing was done; another node will answer.',
};

export function explainRefusedRequest(context: ExplanationContext): readonly string[] {
  const { failure, status } = context;
  if (failure === null) {
    return [
      'No request has been refused in this session. Only the shell and the console remember the latest refusal.',
    ];
  }

  const about = `${failure.line.slice(0, 80)}: ${failure.message} (${formatEventTime(context, failure.time)})`;
  const reason = REASONS[failure.kind];
  if (
    failure.kind !== 'NO_QUORUM' &&
    failure.kind !== 'NOT_LEADER' &&
    failure.kind !== 'UNKNOWN_OUTCOME'
  ) {
    return reason === undefined ? [about] : [about, reason];
  }

  const definite =
    reason ??
    'No leader with a majority was found in time, so nothing was proposed and nothing was changed.';

  const well = !listFindings({ ...context, now: context.wall }).some(isOutage);
  const now = well
    ? [`Now ${status.leader ?? 'a node'} leads term ${status.term}: the request would succeed.`]
    : explainLeadership(context, 'present');

  return [about, definite, ...now];
}
