/** Reloads the leases while the console shows their remaining times. */
import type { ListedLease } from '../../ops/commands/keys/read-leases.ts';
import { matchesFilterWords } from '../state/event-list.ts';
import type { ConsoleUpdateMessage, ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';

const RELOAD_MS = 1_000;
/** Interval in milliseconds at which leases are reloaded from a cluster that is polled, where each lease costs a request. */
const POLLED_RELOAD_MS = 5_000;

/** Whether the console shows remaining times of leases. They count down, so the leases must be reloaded. */
export function isConsoleShowingLeaseTimes({ keys, moment, leases, view }: ConsoleState): boolean {
  if (moment !== null) return false;
  return view === 'keys' && (leases.isOpen || keys.rows.some(({ lease }) => lease !== undefined));
}

export function requestConsoleLeaseOverview(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const { leases, nextId, now, status } = state;
  const isDetailed = leases.isOpen;
  const reloadMs = status.polling === undefined ? RELOAD_MS : POLLED_RELOAD_MS;
  const isFresh = leases.loadedAt !== null && now - leases.loadedAt < reloadMs && (!isDetailed || leases.isDetailed);
  if (!isConsoleShowingLeaseTimes(state) || leases.loading !== null || isFresh) return { state, effects: [] };
  return {
    state: { ...state, nextId: nextId + 1, leases: { ...leases, loading: nextId } },
    effects: [{ type: 'load-leases', id: nextId, isDetailed }],
  };
}

export function applyLeaseOverviewToConsoleState(
  state: ConsoleState,
  message: ConsoleUpdateMessage & { readonly type: 'leases' },
): ConsoleState {
  const { id, isDetailed, overview, problem } = message;
  if (state.leases.loading !== id) return state;
  return { ...state, leases: { ...state.leases, loading: null, loadedAt: state.now, isDetailed, overview, problem } };
}

/** Returns the milliseconds until a lease ends unless it is kept alive; null when the lease has not been loaded. */
export function leaseTimeLeftMs({ leases, now }: ConsoleState, id: number | string): number | null {
  const lease = leases.overview?.leases.find((each) => each.id === id);
  return lease === undefined ? null : Math.max(0, lease.remainingMs - (now - (leases.loadedAt ?? now)));
}

/** The leases whose id or keys match the filter. */
export function filterLeases({ leases, filters }: ConsoleState): readonly ListedLease[] {
  const all = leases.overview?.leases ?? [];
  return filters.leases === ''
    ? all
    : all.filter(({ id, keys = [] }) => matchesFilterWords(`${id} ${keys.join(' ')}`, filters.leases));
}

/** Position of the selected lease in the filtered list. If that lease is gone, it is the first. */
export function leaseCursor(state: ConsoleState): number {
  return Math.max(
    0,
    filterLeases(state).findIndex(({ id }) => id === state.leases.selected),
  );
}
