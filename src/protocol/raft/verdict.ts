/**
 * What the core did with a message, named by the rule that decided. Only for display: no rule reads
 * it.
 */
import type { VoteRefusalReason } from './messages.ts';

export type MessageVerdict =
  // Any message
  | 'accepted'
  | 'malformed'
  | 'empty-disk'
  | 'older-term'
  | 'other-role'
  // Vote requests
  | 'granted'
  | 'rival-members'
  | VoteRefusalReason
  // Vote replies
  | 'counted'
  | 'not-counted'
  | 'won'
  | 'lost'
  // Appends and snapshots
  | 'other-leader'
  | 'contradicts-committed'
  | 'log-mismatch'
  | 'log-matches'
  | 'appended'
  | 'replaced'
  | 'has-snapshot'
  // Append replies
  | 'not-a-member'
  | 'backs-up'
  | 'outdated'
  | 'matched'
  | 'older-entry'
  | 'committed'
  // Leadership transfer
  | 'cannot-lead';
