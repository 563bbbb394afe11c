/**
 * The traced messages at a past moment. Messages and events are stamped at different times and on
 * different machines, so those of an election are matched by term, sender and receiver.
 */

import { namesNewLeader } from '../../base/text/election-reason.ts';
import type { ClusterEvent } from '../../cluster/driver.ts';
import { rowsAt, type TraceRow } from '../../cluster/trace/message-log.ts';
import { awaitsFirstCommit } from './outage.ts';
import { NEAR_EVENTS } from './recorded-past.ts';
import type { Moment } from './recording-navigator.ts';

function keyOfEvent({ node, raft }: ClusterEvent): readonly string[] {
  if (raft?.type === 'election') return [`${raft.preVote ? 'pre-' : ''}vote ${raft.term} ${node}`];
  if (raft?.type === 'vote-received') {
    return [`${raft.preVote ? 'pre-' : ''}vote-reply ${raft.term} ${raft.from} ${node}`];
  }
  if (raft?.type !== 'role') return [];
  return [
    raft.leader === null ? `role ${raft.term} ${node} ${raft.reason}` : `led ${raft.term} ${node}`,
  ];
}

/** The events after which a row was begun, and those after which its receiver had handled it. */
function keysOfRow(row: TraceRow): {
  readonly begun: readonly string[];
  readonly ended: readonly string[];
} {
  if (row.type === 'note') return { begun: [], ended: [] };
  if (row.type === 'role') {
    const { node, role, term, reason } = row;
    if (role.endsWith('candidate')) {
      return {
        begun: [role === 'candidate' ? `vote ${term} ${node}` : `pre-vote ${term + 1} ${node}`],
        ended: [],
      };
    }
    const isLed = role === 'leader' || namesNewLeader(row.cause?.kind);
    return { begun: [isLed ? `led ${term} ${node}` : `role ${term} ${node} ${reason}`], ended: [] };
  }

  const { kind, from, to, fields } = row.message;
  const { term } = fields;
  if (kind.endsWith('vote')) {
    return { begun: [`${kind} ${term} ${from}`], ended: [`${kind}-reply ${term} ${to} ${from}`] };
  }
  if (kind.endsWith('vote-reply')) {
    return {
      begun: [`${kind} ${term} ${from} ${to}`, `${kind.replace('-reply', '')} ${term} ${to}`],
      ended: [],
    };
  }

  return { begun: [`led ${term} ${from}`], ended: [`led ${term} ${to}`] };
}

export function listRowsAt(
  rows: readonly TraceRow[],
  { wall, status, events, coming = [] }: Moment,
): readonly TraceRow[] {
  const past = new Set(events.slice(-NEAR_EVENTS).flatMap(keyOfEvent));
  const later = new Set(coming.flatMap(keyOfEvent));
  const isLater = (key: string): boolean => later.has(key) && !past.has(key);
  const uncommitted = awaitsFirstCommit(status) ? status.term : null;
  return rows.flatMap((row): readonly TraceRow[] => {
    const { begun, ended } = keysOfRow(row);
    if (begun.some(isLater)) return [];

    // The replies to the first append show its commit.
    if (
      row.type === 'message' &&
      row.message.kind === 'append-reply' &&
      row.message.fields['term'] === uncommitted
    ) {
      return [];
    }

    // Pre-votes and appends repeat within a term, so only their time tells them apart.
    const isUnique =
      row.type === 'message'
        ? row.message.kind.startsWith('vote')
        : row.type === 'role' && /^(leader|candidate)$/.test(row.role);

    const [shown] =
      isUnique &&
      past.has(begun[0] ?? '') &&
      (row.time <= wall || ended.every((key) => past.has(key)))
        ? [row]
        : rowsAt([row], wall + 1);
    if (shown?.type !== 'message' || !ended.some(isLater)) {
      return shown === undefined ? [] : [shown];
    }

    return shown.sent === null ? [] : [{ ...shown, end: null }];
  });
}
