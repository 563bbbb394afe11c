/**
 * Validates Raft messages from peers before any Raft rule is applied. The wire layer has already
 * checked types and integers.
 */
import type { NodeId } from '../../base/brand.ts';
import type { LogEntryId } from '../../protocol/raft/log-entry.ts';
import type { AppendRequest, RaftMessage } from '../../protocol/raft/messages.ts';

/**
 * Messages with higher terms or indexes are dropped. Counting on from them could exceed the safe
 * integers.
 */
const HIGHEST = 2 ** 52;

/**
 * Whether a correct peer could have sent this message to `self`. A message that fails the check is
 * dropped without an answer.
 */
export function isWellFormedRaftMessage(message: RaftMessage, self: NodeId): boolean {
  if (message.to !== self || message.from === self || !isPlausible(message.term)) return false;
  switch (message.type) {
    case 'append-request':
      return isContiguous(message) && isPlausible(message.commit);
    case 'append-reply':
      return isPosition(message.hint) && (message.matched === null || isPlausible(message.matched));
    case 'vote-request':
      return isPosition(message.last) && message.last.term < message.term;
    case 'install-snapshot': {
      const { snapshot, offset, term } = message;
      const { last, sizeBytes } = snapshot;
      const isWithin = offset >= 0 && offset < sizeBytes && isPlausible(sizeBytes);
      return isPosition(last) && last.index > 0 && last.term > 0 && last.term <= term && isWithin;
    }
    case 'install-snapshot-reply':
      return isPosition(message.last) && isPlausible(message.next);
    case 'read-index-reply':
      return message.index === null || isPlausible(message.index);
    case 'lease-promise':
      return isPlausible(message.boundMs);
    case 'hello':
      // A hello has term 0 exactly if the sender's disk is empty, since everything that a member
      // writes includes a term.
      return (
        isPlausible(message.electionMs) &&
        isPlausible(message.lastIndex) &&
        (message.disk === 'empty') === (message.term === 0)
      );
    default:
      return true;
  }
}

/**
 * Whether the entries follow `previous` without a gap, with terms that never fall or exceed the
 * leader's (Raft §5.3).
 */
function isContiguous({ previous, entries, term }: AppendRequest): boolean {
  if (!isPosition(previous) || !isPlausible(previous.index + entries.length)) return false;
  let last = previous;
  for (const entry of entries) {
    if (entry.index !== last.index + 1 || entry.term < last.term) return false;
    last = entry;
  }
  return term > 0 && last.term <= term && (entries.length === 0 || last.term > 0);
}

const isPosition = ({ index, term }: LogEntryId): boolean =>
  isPlausible(index) && isPlausible(term) && (index > 0 || term === 0);

const isPlausible = (value: number): boolean => value >= 0 && value < HIGHEST;
