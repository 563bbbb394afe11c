/** Whether a node answers in time, and how far its election timer has run. */

import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';

/**
 * Milliseconds after which a running node's last status response counts as late, so that the
 * console shows its age.
 */
const LATE_MS = 2_000;

/**
 * The age at which a node's last response counts as late. Idle or slow nodes are polled only every
 * few seconds.
 */
export const LATE_WHEN_POLLED_MS = 10_000;

export function lateAfterMs({ polling }: ClusterStatus): number {
  return polling === undefined ? LATE_MS : LATE_WHEN_POLLED_MS;
}

/** A follower counts as connected to its leader until it has missed this many heartbeats. */
const MISSED_HEARTBEATS = 4;
/**
 * Maximum age in milliseconds of a node's status from which the console computes the node's
 * election timer.
 */
const FRESH_MS = 1_500;

export interface ElectionTimer {
  /** Elapsed share of the election timeout, from 0 to 1. */
  readonly part: number;
}

/**
 * Computes how far a node's election timer has run. Null if the node is the leader, receives
 * heartbeats, or does not run.
 */
export function electionTimer(
  { state, status, seenAt }: ObservedNode,
  now: number,
): ElectionTimer | null {
  if (state !== 'up' || status?.election == null || status.role === 'learner' || seenAt === null) {
    return null;
  }

  const age = Math.max(0, now - seenAt);
  if (age > FRESH_MS) return null;

  const { elapsedMs, timeoutMs } = status.election;
  const standing = status.role === 'candidate' || status.role === 'pre-candidate';
  const heartbeatMs = status.settings?.heartbeatMs ?? LIMITS.heartbeatMs;
  if (!standing && status.leader !== null && elapsedMs < MISSED_HEARTBEATS * heartbeatMs) {
    return null;
  }

  return { part: clamp((elapsedMs + age) / Math.max(1, timeoutMs), 0, 1) };
}
