/**
 * Replaces the times to live of records by leases, for etcd and for a cluster below level 7. A lease
 * for each key would use up the store's leases, so keys with nearly the same time share one.
 */
import { LIMITS } from '../../../base/limits.ts';
import type { PlacedRecord } from './sender.ts';

/** A key expires at most 0.1% or a second late, and a year has under 40,000 different times. */
const SIGNIFICANT_DIGITS = 4;

export class SharedLeases {
  readonly #keyCounts = new Map<number, number>();

  attach(record: PlacedRecord): PlacedRecord {
    if (record.ttlMs === undefined) return record;

    const { ttlMs: exactMs, ...rest } = record;
    const ttlMs = roundUp(exactMs);
    const earlier = this.#keyCounts.get(ttlMs) ?? 0;
    this.#keyCounts.set(ttlMs, earlier + 1);
    // A lease holds no more keys than one revision can delete.
    const id = `${ttlMs}/${Math.floor(earlier / LIMITS.changesPerRevision)}`;
    return { ...rest, lease: { id, ttlMs } };
  }
}

function roundUp(ttlMs: number): number {
  const stepMs = Math.max(1_000, 10 ** (String(ttlMs).length - SIGNIFICANT_DIGITS));
  return Math.min(Math.ceil(ttlMs / stepMs) * stepMs, LIMITS.maxLeaseTtlMs);
}
