/**
 * Reports the injected faults of clients. No node's status shows them, since the cluster itself
 * stays healthy.
 */
import { formatRoundedTime } from '../../base/text/measured-time.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { type ClientFaultAction, isClientFaultAction } from '../../cluster/faults/client-faults.ts';
import type { Finding } from '../finding.ts';

export function findClientFaults({ faults }: ClusterStatus): readonly Finding[] {
  return faults.flatMap((fault): readonly Finding[] => {
    if (!isClientFaultAction(fault.action)) return [];
    const evidence = [
      'This fault affects neither the links between the nodes, nor the console and the commands.',
    ];

    return [
      {
        kind: 'client-fault',
        severity: 'warn',
        nodes: [],
        text: describe(fault.action, fault.lostReplies),
        evidence,
        remedy: [],
        faults: [fault],
      },
    ];
  });
}

function describe(action: ClientFaultAction, lostReplies: number | undefined): string {
  const clients = action.client === null ? 'clients' : `the client ${action.client}`;
  const nodes = action.nodes.join(', ');
  if (action.type === 'lose-reply' && lostReplies === action.count) {
    return `The fault has lost ${formatCountWithNoun(lostReplies, 'reply', 'replies')} to ${clients}, and will lose no more.`;
  }
  if (action.type === 'lose-reply') {
    return `Writes of ${clients} on ${nodes} may commit without a reply.`;
  }

  const effect = action.delayMs === null ? 'lost' : `delayed by ${describeDelay(action.delayMs)}`;
  if (action.bothWays) return `Messages between ${clients} and ${nodes} are ${effect}.`;

  return action.direction === 'requests'
    ? `Requests from ${clients} to ${nodes} are ${effect}.`
    : `Replies from ${nodes} to ${clients} are ${effect}.`;
}

const describeDelay = ([min, max]: readonly [number, number]): string =>
  min === max ? formatRoundedTime(max) : `${formatRoundedTime(min)} to ${formatRoundedTime(max)}`;
