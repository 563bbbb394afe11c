/** Sends a membership change to the leader, and again to a new leader if the leader changes. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../base/brand.ts';
import { ClusterError } from '../base/cluster-error.ts';
import { RpcError } from '../base/errors.ts';
import type { MembershipRpcMethod } from '../client/admin-results.ts';
import type { ClusterClient } from '../client/cluster-client.ts';
import type { MembershipRefusalReason } from '../protocol/raft/membership.ts';
import { listMemberIds } from '../protocol/raft/quorum.ts';
import type { MemberStatus } from '../protocol/status/status.ts';
import { throwIfInterrupted } from './action-handlers.ts';

/** For the whole change, including the wait for an election or for another change. */
const TIMEOUT_MS = 15_000;
/** A leader that has not responded to an attempt by then may have been replaced. */
const ATTEMPT_MS = 3_000;
const RETRY_MS = 50;
const REQUEST_MS = 1_000;

export interface ChangeRequestOptions {
  readonly admin: Pick<ClusterClient, 'admin' | 'status'>;
  readonly nodes: () => readonly NodeId[];
  /** Timeout in milliseconds for the whole membership change. Default: 15,000. */
  readonly timeoutMs?: number;
  /** Ends the attempts, unless the leader has already accepted the change. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The reason with which a leader refuses to repeat a completed change; null if it does not refuse.
 */
const REFUSAL_WHEN_DONE: Readonly<Record<MembershipRpcMethod, MembershipRefusalReason | null>> = {
  'cluster.addMember': 'already-member',
  'cluster.promoteMember': 'already-member',
  'cluster.removeMember': 'unknown-member',
  'cluster.updateMember': null,
};

/**
 * What the attempts so far have done to the cluster.
 * - `unchanged`: none was sent, or all were refused.
 * - `unknown`: one may have made the change.
 * - `accepted`: a leader has accepted a removal, which the next attempt must confirm.
 */
type Progress = 'unchanged' | 'unknown' | 'accepted';

/**
 * Resolves when the membership change is complete, even if the response of an earlier leader was
 * lost. Rejects with the leader's RpcError, or with a ClusterError if there is no leader.
 *
 * A leader that loses its role answers as soon as the change is certain, while the old voters are
 * still needed to elect the leader that completes it. The caller stops a removed node, so a removal
 * is repeated until a leader no longer knows the member.
 */
export async function requestMembershipChange(
  { admin, nodes, signal, timeoutMs = TIMEOUT_MS }: ChangeRequestOptions,
  method: MembershipRpcMethod,
  params: {
    readonly id: string;
    readonly url?: string;
    readonly learner?: boolean;
    readonly force: boolean;
  },
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  const deadlineMs = Math.min(ATTEMPT_MS, timeoutMs);
  let progress: Progress = 'unchanged';
  let wasDoneBefore: boolean | null = null;
  for (;;) {
    const leader = await findLeader(admin, nodes());
    stopIfInterrupted(progress, signal);
    const isLast = performance.now() > deadline;
    if (leader === null) {
      if (isLast) {
        throw finalError(
          progress,
          new ClusterError('There is no leader, so nothing was changed. See status.'),
        );
      }
      await sleep(RETRY_MS);
      continue;
    }
    wasDoneBefore ??= isChangeDone(method, params.id, leader);
    try {
      await admin.admin(
        leader.id,
        method,
        { ...params, deadlineMs },
        { deadlineMs: deadlineMs + REQUEST_MS, retry: false },
      );
      if (progress === 'accepted' || method !== 'cluster.removeMember') return;
      progress = 'accepted';
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      // A request for a change that was complete before the first attempt is a mistake, so its
      // refusal is reported.
      const isOwnChange = progress === 'accepted' || !wasDoneBefore;
      if (isOwnChange && isRefusedAsDone(method, error)) return;
      if (!isRetryable(error)) throw error;
      progress = progressAfter(progress, error);
      if (isLast) throw finalError(progress, error);
      await sleep(RETRY_MS);
    }
  }
}

function stopIfInterrupted(progress: Progress, signal: AbortSignal | undefined): void {
  if (progress === 'unchanged') throwIfInterrupted(signal);
  if (progress === 'unknown' && signal?.aborted) throw unknownOutcome();
}

function isRefusedAsDone(method: MembershipRpcMethod, { data }: RpcError): boolean {
  return data.reason === REFUSAL_WHEN_DONE[method];
}

function progressAfter(progress: Progress, { kind }: RpcError): Progress {
  return progress === 'unchanged' && kind === 'UNKNOWN_OUTCOME' ? 'unknown' : progress;
}

/** The last error is the outcome only if no attempt can have made the change. */
function finalError(progress: Progress, last: Error): Error {
  return progress === 'unchanged' ? last : unknownOutcome();
}

const unknownOutcome = (): RpcError =>
  new RpcError('UNKNOWN_OUTCOME', {
    reason: 'member-change',
    detail:
      'No confirmation arrived in time. The change may have been made, or may still be in progress.',
  });

/**
 * True if the same membership change may succeed shortly: with another leader, or after the
 * membership change in progress.
 */
function isRetryable({ data, kind }: RpcError): boolean {
  if (kind === 'MEMBERSHIP_REFUSED') return data.reason === 'change-under-way';
  return (
    kind === 'NOT_LEADER' ||
    kind === 'SHUTTING_DOWN' ||
    kind === 'NO_QUORUM' ||
    kind === 'UNKNOWN_OUTCOME'
  );
}

function isChangeDone(
  method: MembershipRpcMethod,
  id: string,
  { configuration }: MemberStatus,
): boolean {
  const names: readonly string[] =
    method === 'cluster.promoteMember' ? configuration.voters : listMemberIds(configuration);
  return names.includes(id) === (method !== 'cluster.removeMember');
}

async function findLeader(
  admin: ChangeRequestOptions['admin'],
  nodes: readonly NodeId[],
): Promise<MemberStatus | null> {
  const responses = await Promise.all(
    nodes.map((node) =>
      admin.status(node, { deadlineMs: REQUEST_MS, retry: false }).catch(() => null),
    ),
  );
  const leaders = responses.flatMap((status) => (status?.role === 'leader' ? [status] : []));
  return leaders.toSorted((one, other) => other.term - one.term)[0] ?? null;
}
