/**
 * A key that was written with a time to live has its deadline in place of a lease's id
 * (docs/decisions/0030-expiry.md). No lease is ever granted with such an id. Only this file converts
 * between the two.
 */
import { asClusterTime, asMillis, type ClusterTime, type Millis } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';

/** All ids from here on have 16 digits, so their texts sort by deadline. */
const FIRST_DEADLINE_ID = 9e15;

/** It says nothing about the ids of a real etcd, which may be any number. */
export const isDeadlineId = (lease: number): boolean =>
  lease >= FIRST_DEADLINE_ID && Number.isSafeInteger(lease);

/** Null for a key without a lease, or with a granted one. */
export function deadlineOf(lease: number | undefined): ClusterTime | null {
  return lease !== undefined && isDeadlineId(lease)
    ? asClusterTime(lease - FIRST_DEADLINE_ID)
    : null;
}

export const idOfDeadline = (deadline: ClusterTime): number => FIRST_DEADLINE_ID + deadline;

/** It is 0 for a key that is due, but not deleted yet. */
export const timeLeftMs = (deadline: ClusterTime, now: ClusterTime): Millis =>
  asMillis(Math.max(0, deadline - now));

/** The time to live that carries a deadline to another store. */
export const ttlUntil = (deadline: ClusterTime, now: ClusterTime): number =>
  clamp(deadline - now, LIMITS.minLeaseTtlMs, LIMITS.maxLeaseTtlMs);
