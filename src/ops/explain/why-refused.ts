/** Explains why a request was refused, and whether it may have been executed nevertheless. Pure. */
import type { ErrorKind } from '../../base/errors.ts';
import { type ExplanationContext, formatEventTime } from './explanation-context.ts';
import { isOutage } from './finding.ts';
import { listFindings } from './findings.ts';
import { explainLeadership } from './why-leader.ts';

const REASONS: Partial<Record<ErrorKind, string>> = {
  UNKNOWN_OUTCOME:
    'It was sent, but no reply came in time. If the leader lost its majority, the write may still be committed later, or be deleted from the log. retry sends it again under the same number, so it is never applied twice.',
  SESSION_EXPIRED: 'The cluster no longer remembers that number, so it cannot tell whether it was applied. Read the key.',
  OVERLOADED: 'The queue of the node was full, so it refused the request at once. Nothing was done.',
  STORAGE_FULL:
    'The disk of the leader is full, or the data have reached a limit. It accepts only reads and deletes until there is free space, or until another node leads. Nothing was done.',
  UNAUTHENTICATED: 'The token is not that of this cluster. Nothing was done.',
  FORBIDDEN: 'This needs the token of an administrator, or the node belongs to another cluster. Nothing was done.',
  TOO_LARGE: 'A key may have 1,024 bytes and a value 1 MiB. Nothing was done.',
  LEASE_NOT_FOUND:
    'Its owner revoked the lease, or did not keep it alive in time. Keys that were put with it are deleted. Nothing was done.',
  SHUTTING_DOWN: 'The node that was asked is ending. Nothing was done; another will answer.',
};

export function explainRefusedRequest(context: ExplanationContext): readonly string[] {
  const { failure, status } = context;
  if (failure === null) return ['No request was refused here. A shell and the console remember the latest refusal.'];
  const about = `${failure.line.slice(0, 80)}: ${failure.message} (${formatEventTime(context, failure.time)})`;
  const reason = REASONS[failure.kind];
  if (failure.kind !== 'NO_QUORUM' && failure.kind !== 'NOT_LEADER' && failure.kind !== 'UNKNOWN_OUTCOME')
    return reason === undefined ? [about] : [about, reason];
  const definite = reason ?? 'No leader with a majority could be found in time, so nothing was proposed: it did not happen.';
  const well = !listFindings({ ...context, now: context.wall }).some(isOutage);
  const now = well
    ? [`Now ${status.leader ?? 'a node'} leads term ${status.term}: the request would succeed.`]
    : explainLeadership(context);
  return [about, definite, ...now];
}
