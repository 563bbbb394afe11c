/** Loads the cluster's leases, and the locks and elections that use them. Never rejects. */
import type { ClusterDriver } from '../../ops/cluster/driver.ts';
import { commandResultFromError } from '../../ops/commands/failure.ts';
import {
  fetchClusterLeases,
  type LeaseList,
  type LockOrElectionClaims,
  readHeldLocksAndElections,
} from '../../ops/commands/keys/read-leases.ts';

export interface ConsoleLeaseOverview extends LeaseList {
  /** Locks and elections with their owners; null if not loaded, or if the cluster does not report them. */
  readonly names: readonly LockOrElectionClaims[] | null;
}

export interface ConsoleLeaseOverviewState {
  /** Whether the keys view shows the leases instead of the keys. */
  readonly isOpen: boolean;
  /** Id of the lease under the cursor; null for the first. */
  readonly selected: number | string | null;
  readonly loading: number | null;
  /** Time of the last response with leases, in monotonic milliseconds; null before the first. */
  readonly loadedAt: number | null;
  readonly isDetailed: boolean;
  readonly overview: ConsoleLeaseOverview | null;
  readonly problem: string | null;
}

export const EMPTY_LEASE_OVERVIEW_STATE: ConsoleLeaseOverviewState = {
  isOpen: false,
  selected: null,
  loading: null,
  loadedAt: null,
  isDetailed: false,
  overview: null,
  problem: null,
};

const DEADLINE_MS = 1_500;
const MOST_LEASES = 1_000;
/** etcd needs a request for each lease. */
const MOST_POLLED_LEASES = 50;

/** Loads the leases. `isDetailed`: also loads the keys of the first leases, and the locks and elections that they hold. */
export async function loadLeaseOverview(
  driver: Pick<ClusterDriver, 'kv' | 'status'>,
  isDetailed: boolean,
): Promise<Pick<ConsoleLeaseOverviewState, 'overview' | 'problem'>> {
  const options = { deadlineMs: DEADLINE_MS };
  const { kv } = driver;
  const limit = driver.status().polling === undefined ? MOST_LEASES : MOST_POLLED_LEASES;
  try {
    if (!kv.hasTransactions) return { overview: null, problem: isDetailed ? 'This cluster has no leases.' : null };
    if (!isDetailed) return { overview: { ...(await kv.listLeases({ ...options, limit })), names: null }, problem: null };
    const list = await fetchClusterLeases(driver, limit, options);
    const names = list === null ? [] : await readHeldLocksAndElections(kv, list, options);
    return { overview: { leases: list?.leases ?? [], count: list?.count ?? 0, names }, problem: null };
  } catch (error) {
    return { overview: null, problem: commandResultFromError(error, false).lines[0] ?? 'The leases cannot be read.' };
  }
}
