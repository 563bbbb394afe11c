/**
 * Nodes repeat their past events to a new console, but not their past statuses. So a console can
 * know of an election that it cannot play. This file decides that, both for the key that plays and
 * for the hints that offer it.
 */

import type { ClusterStatus } from '../../cluster/driver.ts';
import { CLOCK_TOLERANCE_MS, termAt } from '../../explain/causal-order.ts';
import { type Election, findResult } from '../../explain/elections.ts';

/** The oldest frame of a recording. */
export interface RecordingStart {
  readonly time: number;
  readonly status: ClusterStatus;
}

export function isPlayable(election: Election, start: RecordingStart): boolean {
  const hasCandidate = election.events.some(({ raft }) => raft?.type === 'election');
  const result = findResult(election);
  if (!hasCandidate || result === null) return false;
  return result.time >= start.time || isFirstElection(election, start);
}

/**
 * A console opens after the first election, but the state before that one is known: all logs were
 * empty.
 */
export function isFirstElection(
  { former, events, victory }: Election,
  start: RecordingStart,
): boolean {
  if (former !== null || victory === null || events[0] === undefined || termAt(events[0]) !== 0) {
    return false;
  }
  const { nodes, faults } = start.status;
  const haveRunSince = nodes.every(({ status }) => {
    if (status?.term !== victory.raft.term) return false;
    const startedAt = (status.wallTime ?? 0) - (status.uptimeMs ?? 0);
    return startedAt <= victory.time + CLOCK_TOLERANCE_MS;
  });
  return haveRunSince && faults.length === 0;
}
