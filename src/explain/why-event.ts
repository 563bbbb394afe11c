/** Explains what caused an event, from the events recorded before it. */

import { formatRoundedTime } from '../base/text/measured-time.ts';
import type { ClusterEvent } from '../cluster/driver.ts';
import { type ExplanationContext, isRaftEventOfType } from './explanation-context.ts';
import { findLeaderNode } from './log-cells.ts';
import { isClientFaultEvent } from './node-facts.ts';
import { explainElectionWin, VOTE_REFUSAL_EXPLANATIONS } from './why-election.ts';
import { explainBlockedLink, explainUnheardLeader } from './why-silent.ts';

/**
 * Maximum time in milliseconds between a fault and a later event that is explained as its effect.
 */
const NEAR_MS = 5_000;

/**
 * Explains what caused an event; empty if nothing is known. Later events are ignored, because they
 * cannot be the cause.
 */
export function explainClusterEventCause(
  fullContext: ExplanationContext,
  event: ClusterEvent,
): readonly string[] {
  const context = {
    ...fullContext,
    events: fullContext.events.filter(({ time }) => time <= event.time),
  };
  if (isRaftEventOfType(event, 'role') && event.raft.role === 'leader') {
    return explainElectionWin(context, event.node, event.raft.term);
  }
  if (isRaftEventOfType(event, 'vote-received') && event.raft.refusal !== null) {
    return [`${event.raft.from} refused: it ${VOTE_REFUSAL_EXPLANATIONS[event.raft.refusal]}.`];
  }
  if (isRaftEventOfType(event, 'election')) {
    const leader = findLeaderNode(context.status);
    const blocked =
      leader === null || leader.id === event.node
        ? null
        : explainBlockedLink(context, leader.id, event.node);
    return blocked === null
      ? faultBefore(context, event)
      : [explainUnheardLeader(`${leader?.id}`, blocked).text];
  }
  if (isRaftEventOfType(event, 'truncated')) {
    return [
      'They never reached a majority, so no write in them was acknowledged. A follower adopts the log of its leader (Raft §5.3).',
    ];
  }
  if (event.kind === 'process' || (isRaftEventOfType(event, 'role') && event.severity === 'warn')) {
    return faultBefore(context, event);
  }

  return [];
}

function faultBefore({ events }: ExplanationContext, event: ClusterEvent): readonly string[] {
  const isNear = ({ seq, time }: ClusterEvent): boolean =>
    seq !== event.seq && event.time - time <= NEAR_MS;
  const cause = events.findLast(
    (each) =>
      each.kind === 'fault' &&
      each.severity === 'warn' &&
      !isClientFaultEvent(each) &&
      isNear(each),
  );

  return cause === undefined
    ? []
    : [`${formatRoundedTime(event.time - cause.time)} before: ${cause.text}.`];
}
