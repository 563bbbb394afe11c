/**
 * The message trace: what one node saw of Raft's messages (docs/decisions/0016-message-trace.md).
 * It holds no keys or values.
 */

import type { NodeId } from '../../base/brand.ts';
import type { StatedReason } from '../../base/text/election-reason.ts';
import type { RaftMessage } from '../raft/messages.ts';
import type { RaftStatus } from '../raft/status.ts';

export const MESSAGE_KINDS = [
  'pre-vote',
  'pre-vote-reply',
  'vote',
  'vote-reply',
  'append',
  'heartbeat',
  'append-reply',
  'snapshot',
  'snapshot-reply',
  'timeout-now',
  'read-index',
  'read-index-reply',
  'lease-promise',
  'hello',
  'state-hash',
] as const;
export type MessageKind = (typeof MESSAGE_KINDS)[number];

export type DropReason = 'link-fault' | 'no-connection' | 'sender-down' | 'by-user';

/** Kinds, verdicts and reasons are strings in a record, since a later release may add some. */
export interface TracedMessage {
  readonly kind: string;
  readonly from: NodeId;
  readonly to: NodeId;
  /** Keyed by their names on the wire, which follow figure 2 of the Raft paper. */
  readonly fields: Readonly<Record<string, number | boolean | string | null>>;
  /** Only a simulated network numbers its messages. */
  readonly id?: number | undefined;
}

/** The receiver just before it handled a message. */
export type ReceiverState = Pick<
  RaftStatus,
  'term' | 'votedFor' | 'lastIndex' | 'lastTerm' | 'commitIndex'
> & {
  readonly role: string;
};

interface Stamp {
  /** Wall-clock milliseconds on the reporting node, with a fraction. */
  readonly time: number;
  /** Part of an election, so never left out. */
  readonly isElection: boolean;
}

export interface SentRecord extends Stamp {
  readonly type: 'sent';
  readonly message: TracedMessage;
}

export interface DroppedRecord extends Stamp {
  readonly type: 'dropped';
  readonly message: TracedMessage;
  readonly reason: string;
}

export interface ReceivedRecord extends Stamp {
  readonly type: 'received';
  readonly message: TracedMessage;
  readonly verdict: string;
  readonly receiver: ReceiverState;
}

export interface RoleRecord extends Stamp, StatedReason {
  readonly type: 'role';
  readonly node: NodeId;
  readonly role: string;
  readonly term: number;
}

export type TraceRecord = SentRecord | DroppedRecord | ReceivedRecord | RoleRecord;

export function messageKindOf(message: RaftMessage): MessageKind {
  switch (message.type) {
    case 'vote-request':
      return message.preVote ? 'pre-vote' : 'vote';
    case 'vote-reply':
      return message.preVote ? 'pre-vote-reply' : 'vote-reply';
    case 'append-request':
      return message.entries.length === 0 ? 'heartbeat' : 'append';
    case 'install-snapshot':
      return 'snapshot';
    case 'install-snapshot-reply':
      return 'snapshot-reply';
    case 'read-index-request':
      return 'read-index';
    default:
      return message.type;
  }
}
