/**
 * The leases, and the locks and elections that use them, loaded while a pane shows their remaining
 * times.
 */

import type { ClusterDriver } from '../../cluster/driver.ts';
import {
  fetchClusterLeases,
  type LeaseList,
  type ListedLease,
  SHOWN_LEASES_WITH_KEYS,
} from '../../commands/keys/read-leases.ts';
import {
  type LockOrElectionClaims,
  readHeldLocksAndElections,
} from '../../commands/keys/read-locks.ts';
import { deadlineOf, timeLeftMs } from '../../protocol/keys/deadline.ts';
import {
  describeReadError,
  type Loading,
  load,
  NOT_LOADED,
  READ_DEADLINE_MS,
  reloadMs,
} from './load.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export interface LeaseOverview extends LeaseList {
  readonly names: readonly LockOrElectionClaims[] | null;
}

interface Leases extends Loading {
  readonly isDetailed: boolean;
  readonly overview: LeaseOverview | null;
  readonly problem: string | null;
}

export const leaseData = slot<Leases>({
  ...NOT_LOADED,
  isDetailed: false,
  overview: null,
  problem: null,
});

export function loadLeases(state: State, isDetailed: boolean): State {
  const known = leaseData.get(state);
  const isFresh =
    known.loadedAt !== null &&
    state.now - known.loadedAt < reloadMs(state) &&
    (!isDetailed || known.isDetailed);
  if (state.moment !== null || known.loading !== null || isFresh) return state;
  return load(state, leaseData, {
    name: 'leases',
    run: ({ driver }) => readLeases(driver, isDetailed),
    done: (later, loaded) => leaseData.set(later, { ...loaded, isDetailed }),
  });
}

/** Null unless the id is a deadline and the clock has been loaded. One reading serves all keys. */
export function findTimeToDeadline(state: State, id: number | string | undefined): number | null {
  const { overview, loadedAt } = leaseData.get(state);
  const deadline = typeof id === 'number' ? deadlineOf(id) : null;
  if (deadline === null || overview?.clockMs === undefined) return null;
  return Math.max(
    0,
    timeLeftMs(deadline, overview.clockMs) - (state.now - (loadedAt ?? state.now)),
  );
}

export const MOST_LEASES = 1_000;

/** An engine may need a request for each lease. */
export const MOST_POLLED_LEASES = 50;

/**
 * Loads the leases. `isDetailed`: also loads the keys of the first leases, and all locks and
 * elections.
 */
async function readLeases(
  driver: Pick<ClusterDriver, 'kv' | 'status'>,
  isDetailed: boolean,
): Promise<Pick<Leases, 'overview' | 'problem'>> {
  const options = { deadlineMs: READ_DEADLINE_MS };
  const { kv } = driver;
  const limit = driver.status().polling === undefined ? MOST_LEASES : MOST_POLLED_LEASES;
  try {
    if (!kv.hasTransactions) {
      return { overview: null, problem: isDetailed ? 'This cluster has no leases.' : null };
    }
    if (!isDetailed) {
      return {
        overview: { ...(await kv.listLeases({ ...options, limit })), names: null },
        problem: null,
      };
    }
    const list = await fetchClusterLeases(kv, { limit, withKeys: SHOWN_LEASES_WITH_KEYS }, options);
    const names = await readHeldLocksAndElections(kv, options);
    const leases = withClaimedKeys(list.leases, names);
    return { overview: { ...list, leases, names }, problem: null };
  } catch (error) {
    return { overview: null, problem: describeReadError(error) };
  }
}

/** The keys of a lease that has only claims are known without a call of its own. */
function withClaimedKeys(
  leases: readonly ListedLease[],
  names: readonly LockOrElectionClaims[],
): readonly ListedLease[] {
  const claims = names.flatMap((name) => name.claims);
  const byLease = Map.groupBy(claims, ({ lease }) => String(lease));
  return leases.map((lease) => {
    const keys = byLease.get(String(lease.id))?.map(({ key }) => key);
    return keys?.length === lease.keyCount ? { ...lease, keys } : lease;
  });
}
