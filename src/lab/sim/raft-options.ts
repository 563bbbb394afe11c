/**
 * Draws the options of Raft itself for a simulated run: the limits of replication, and the leader
 * lease.
 */

import { LIMITS } from '../../base/limits.ts';
import { createSeededRandom } from '../../base/random.ts';
import type { RaftCoreLimits } from '../../store/raft/core.ts';
import { SIM_EXTREME_CLOCK_RATES } from './faults/kinds/clock.ts';

/**
 * Leader lease duration and clock rates of a simulated run with lease reads. Clocks do not leap
 * ahead in such a run.
 */
export interface SimLeaderLeaseOptions {
  /**
   * Duration of a leader lease in milliseconds. If all clocks run at the same rate, it is as long
   * as voters withhold their votes; otherwise it is shorter by the largest difference between the
   * drawn rates.
   */
  readonly leaseMs: number;
  readonly clocksRunAlike: boolean;
  /** Share of reads at the simulated leader that use its lease instead of asking a majority. */
  readonly share: number;
}

export const REPLICATION_LIMITS: readonly [Partial<RaftCoreLimits>, ...Partial<RaftCoreLimits>[]] =
  [
    {},
    {},
    {},
    { appendEntries: 1 },
    { appendEntries: 2, inflightAppends: 1 },
    { appendEntries: 3, inflightAppends: 2 },
    { uncommittedEntries: 4 },
  ];

/** How many entries stay unpacked, which has no visible effect. Uses its own random stream. */
export function drawLooseEntries(seed: number): number {
  return (
    [0, 5, LIMITS.looseEntries][createSeededRandom(seed).fork('loose entries').integer(0, 3)] ?? 0
  );
}

/**
 * Simulated clients seldom keep a leader busy, so in half of the seeds two overlapping writes are
 * enough.
 */
export function drawPacing(seed: number): Partial<RaftCoreLimits> {
  return createSeededRandom(seed).fork('pacing').next() < 0.5 ? { busyWrites: 1 } : {};
}

/**
 * How long a leader keeps its log for followers, and the size of appends. Small values cause
 * snapshot transfers.
 */
export function drawCatchUp(
  seed: number,
): Pick<
  RaftCoreLimits,
  'heldEntries' | 'firstCatchUpBytes' | 'catchUpBytes' | 'inflightCatchUpBytes'
> {
  const random = createSeededRandom(seed).fork('catch-up');
  const heldEntries = [0, 0, 30, LIMITS.heldEntries][random.integer(0, 4)] ?? 0;
  const { catchUpBytes, firstCatchUpBytes, inflightCatchUpBytes } = LIMITS;
  if (random.next() < 0.5) {
    return { heldEntries, catchUpBytes, firstCatchUpBytes, inflightCatchUpBytes };
  }
  return { heldEntries, catchUpBytes: 400, firstCatchUpBytes: 100, inflightCatchUpBytes: 2_000 };
}

export function drawLeases(seed: number): SimLeaderLeaseOptions | null {
  const random = createSeededRandom(seed).fork('lease');
  if (random.next() >= 0.2) return null;
  const clocksRunAlike = random.next() < 0.7;
  const share = random.next() < 0.5 ? 1 : 0.5;
  const { slowest, fastest } = SIM_EXTREME_CLOCK_RATES;
  return {
    leaseMs: clocksRunAlike ? LIMITS.electionMs : (LIMITS.electionMs * slowest) / fastest,
    clocksRunAlike,
    share,
  };
}
