import { formatElectionReason } from '../../base/text/election-reason.ts';
import type { ClusterStatus, ObservedNode } from '../../ops/cluster/driver.ts';
import type { MessageLog } from '../../ops/cluster/trace/message-log.ts';

/** Says which roles, terms and commit indexes differ between two moments; null if none does. */
export function describeChange(before: ClusterStatus, after: ClusterStatus, log: MessageLog): string | null {
  const sentences = after.nodes.flatMap((node) => {
    const earlier = before.nodes.find(({ id }) => id === node.id);
    return earlier === undefined ? [] : (describeNode(earlier, node, log) ?? []);
  });
  return sentences.length === 0 ? null : sentences.join(' ');
}

function describeNode({ status: was }: ObservedNode, { id, status }: ObservedNode, log: MessageLog): string | null {
  if (status === null) return was === null ? null : `${id} is down.`;
  const { role, term, commitIndex } = status;
  if (was === null) return `${id} has started as a ${role} in term ${term}.`;
  if (role !== was.role) {
    const row = log.trace.rows.findLast((each) => each.type === 'role' && each.node === id);
    const reason = row?.type === 'role' ? ` (${formatElectionReason(row.reason)})` : '';
    if (role === 'pre-candidate') return `${id} timed out. It asks in a pre-vote whether it could win term ${term + 1}.`;
    return `${id} became ${role === 'leader' ? 'the' : 'a'} ${role} in term ${term}${reason}.`;
  }
  if (term !== was.term) return `${id} has seen the newer term ${term} and adopts it.`;
  if (commitIndex === was.commitIndex) return null;
  return role === 'leader'
    ? `${id} commits up to index ${commitIndex}: a majority has stored this entry of its own term.`
    : `${id} learns from the leader that the log is committed up to index ${commitIndex}.`;
}
