/**
 * Finds the disks that have been slow lately although no fault slows them. It reads the figures of
 * the Metrics view.
 */

import type { NodeId } from '../../base/brand.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import type { MetricsSample } from './metrics.ts';
import type { NodeReadings } from './node-readings.ts';
import type { State } from './state.ts';

export const SLOW_SYNC_MS = 50;
/** One slow sync shows in the figures of up to this many seconds, and does not make a slow disk. */
const SPIKE_SECONDS = 3;
const RECENT_SECONDS = 20;

/** The latest sync time of each slow disk, in milliseconds. */
export function findSlowDisks({
  status,
  metrics,
  wall,
}: Pick<State, 'status' | 'metrics' | 'wall'>): ReadonlyMap<NodeId, number> {
  const now = wall / 1_000;
  const recent = metrics.samples.filter(
    ({ second }) => second < now && second >= now - RECENT_SECONDS,
  );

  const slowDisks = new Map<NodeId, number>();
  for (const { id } of status.nodes) {
    const readings = listSyncReadings(recent, id, findLastDiskHeal(status, id));
    const slow = readings.filter(isSlow);
    const latest = readings.at(-1);
    if (slow.length > SPIKE_SECONDS && latest === slow.at(-1)) {
      slowDisks.set(id, latest?.syncMs.value ?? 0);
    }
  }
  return slowDisks;
}

/** In milliseconds since 1970. */
const findLastDiskHeal = ({ endedFaults = [] }: ClusterStatus, id: NodeId): number =>
  endedFaults.findLast(({ kind, nodes }) => kind === 'disk' && nodes.includes(id))?.until ??
  Number.NEGATIVE_INFINITY;

/**
 * The node's readings of the seconds in which it synced, without those that a healed fault has
 * left.
 */
function listSyncReadings(
  samples: readonly MetricsSample[],
  id: NodeId,
  healedAt: number,
): readonly NodeReadings[] {
  return samples
    .filter(({ second }) => second > healedAt / 1_000 + SPIKE_SECONDS)
    .flatMap(({ nodes }) => nodes.get(id) ?? [])
    .filter(({ syncMs }) => syncMs.value !== null);
}

/** A sync is timed on the event loop, so a busy process makes a fast disk look slow. */
const isSlow = ({ syncMs, loopMs }: NodeReadings): boolean =>
  (syncMs.value ?? 0) >= Math.max(SLOW_SYNC_MS, 2 * (loopMs.value ?? 0));
