import { majority } from '../../base/majority.ts';
import { formatElectionReason } from '../../base/text/election-reason.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import type { MessageLog } from '../../cluster/trace/message-log.ts';

/**
 * Says which roles, terms and commit indexes differ between two moments, and which entries were
 * replaced; null if nothing.
 */
export function describeChange(
  before: ClusterStatus,
  after: ClusterStatus,
  log: MessageLog,
): string | null {
  const sentences = after.nodes.flatMap((node) => {
    const earlier = before.nodes.find(({ id }) => id === node.id);
    return earlier === undefined ? [] : (describeNode(earlier, node, log) ?? []);
  });
  return sentences.length === 0 ? null : sentences.join(' ');
}

function describeNode(
  { status: was }: ObservedNode,
  { id, status }: ObservedNode,
  log: MessageLog,
): string | null {
  if (status === null) return was === null ? null : `${id} is down.`;
  const { role, term, commitIndex } = status;
  if (was === null) return `${id} has started as a ${role} in term ${term}.`;
  if (role !== was.role) {
    const row = log.trace.rows.findLast((each) => each.type === 'role' && each.node === id);
    const reason = row?.type === 'role' ? ` (${formatElectionReason(row, id)})` : '';
    if (role === 'pre-candidate') {
      return `${id} timed out. It first asks whether it could win term ${term + 1}. This pre-vote is not in the paper; it keeps a node that cannot win from raising the term.`;
    }
    if (role === 'candidate') {
      return `${id} is a candidate in term ${term}. It stores its own vote, then asks for ${majority(status.configuration.voters.length) - 1} more.`;
    }
    return `${id} became ${role === 'leader' ? 'the' : 'a'} ${role} in term ${term}${reason}.`;
  }
  if (term !== was.term) return `${id} has seen the newer term ${term} and adopts it.`;

  const { first, terms } = was.tail;
  const replaced = terms.findIndex(
    (old, i) => (status.tail.terms[first + i - status.tail.first] ?? old) !== old,
  );
  if (replaced >= 0) {
    return `${id} deletes its entries from index ${first + replaced} on, because they conflict with the leader's log.`;
  }
  if (commitIndex === was.commitIndex) return null;

  return role === 'leader'
    ? `${id} commits up to index ${commitIndex}: a majority has stored this entry of its own term.`
    : `${id} learns from the leader that the log is committed up to index ${commitIndex}.`;
}
