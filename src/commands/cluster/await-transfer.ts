/**
 * Waits for the end of a leadership transfer, so that a script can stop the former leader after
 * `transfer` has succeeded.
 */
import type { NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { poll } from '../../base/wait.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { electionTimeoutMsOf, isReporting } from '../../explain/diagnosis/reports.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import { formatCommand } from '../advised-command.ts';
import type { CommandContext, CommandResult } from '../command.ts';
import { failedResult } from '../failure.ts';

const REFRESH_MS = 1_000;
const RETRY_MS = 100;

/** `accepted` is the result of the request to the leader. */
export async function awaitTransfer(
  context: CommandContext,
  to: NodeId,
  accepted: CommandResult,
): Promise<CommandResult> {
  const { driver, signal } = context;
  const startedAt = performance.now();
  const electionMs = Math.max(
    LIMITS.electionMs,
    ...currentStatuses(driver.status()).map(electionTimeoutMsOf),
  );
  const findEnd = async (): Promise<'transferred' | MemberStatus | null> => {
    // A leader tries for at least an election timeout. An earlier status may not show the transfer
    // yet.
    const mayHaveGivenUp = performance.now() - startedAt > electionMs;
    await driver.refresh(REFRESH_MS);
    const statuses = currentStatuses(driver.status());
    // The report of a follower is enough, because the target may be unreachable from here.
    if (statuses.some(({ leader }) => leader === to)) return 'transferred';
    return mayHaveGivenUp
      ? (statuses.find(({ role, transferTo }) => role === 'leader' && transferTo !== to) ?? null)
      : null;
  };
  // The leader's own limit is followed by the time for the target's election.
  const timeoutMs = LIMITS.backlogWaitMs + 2 * electionMs + REFRESH_MS;
  const end = await poll(findEnd, { timeoutMs, intervalMs: RETRY_MS, signal });
  if (end === 'transferred') {
    return { ...accepted, lines: [...accepted.lines, `${to} is now the leader`] };
  }

  const command = (name: string): string => formatCommand(context, name);
  if (end === null) {
    const message = `No node has reported ${to} as the leader yet. The transfer may still succeed.`;
    return failedResult(
      'FAILED',
      'unknown',
      message,
      `check which node leads: ${command('status')}`,
      4,
    );
  }
  const fail = (cause: string, next: string): CommandResult =>
    failedResult(
      'FAILED',
      'definite',
      `The transfer failed because ${cause}. ${end.id} is the leader.`,
      next,
      1,
    );
  const target = end.peers.find(({ id }) => id === to);
  if (target !== undefined && (target.heardAgoMs === null || target.heardAgoMs > electionMs)) {
    return fail(
      `${to} does not answer ${end.id}`,
      `choose another node, or find the cause: ${command('doctor')}`,
    );
  }
  if (target !== undefined && target.matchIndex < end.lastIndex) {
    return fail(
      `${to} is still catching up`,
      `try again when it has caught up; to see its progress: ${command('status')}`,
    );
  }
  return fail(
    `${to} was not elected in time`,
    `try again, or find the cause: ${command('doctor')}`,
  );
}

/** A node of an older term may name a leader that has been replaced. */
function currentStatuses({ nodes, term }: ClusterStatus): readonly MemberStatus[] {
  return nodes.filter(isReporting).flatMap(({ status }) => (status.term === term ? [status] : []));
}
