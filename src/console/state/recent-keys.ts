/**
 * Decides when the keys of the first view are read again, and which of them are marked as changed.
 */

import {
  compareKeys,
  findKeySource,
  isIncomplete,
  isSameSource,
  type KeyComparison,
  type KeySource,
} from './key-comparison.ts';
import { canReadKeys } from './key-moment.ts';
import { type Loading, load, NOT_LOADED } from './load.ts';
import { isUnderSteadyLoad } from './rate.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';
import { isTrafficKey } from './traffic-generator.ts';

interface RecentKeys extends KeyComparison, Loading {
  readonly source: KeySource | null;
  readonly isPast: boolean;
  readonly mark: { readonly keys: readonly string[]; readonly until: number };
}

export const recentKeys = slot<RecentKeys>({
  ...NOT_LOADED,
  revision: null,
  rows: [],
  deleted: [],
  copies: [],
  count: null,
  isSample: false,
  sampleBelow: 0,
  isPast: false,
  problem: null,
  pauseMs: 0,
  source: null,
  mark: { keys: [], until: 0 },
});

const RELOAD_MS = 500;
/** Under steady load the console draws once a second. */
const STEADY_RELOAD_MS = 1_000;
const POLLED_RELOAD_MS = 5_000;
const MARK_MS = 4_000;
/** A larger change marks no key, because so many marks would single out nothing. */
const MAX_MARKED = 3;

/**
 * The number of keys in the store. Null if the node does not report it, and undefined if no node
 * can be asked.
 */
export function countKeys(state: State): number | null | undefined {
  const source = findKeySource(state);
  return source?.revision === null ? (recentKeys.get(state).count ?? source.keys) : source?.keys;
}

export const markKeys = (state: State, keys: readonly string[]): State =>
  keys.length === 0 || keys.length > MAX_MARKED
    ? state
    : recentKeys.set(state, { mark: { keys, until: state.now + MARK_MS } });

export function markedKeys(state: State): readonly string[] {
  const { keys, until } = recentKeys.get(state).mark;
  return state.moment === null && state.now < until ? keys : [];
}

/** Milliseconds until the keys are read again or lose their marks; null if neither is due. */
export function recentKeysDueInMs(state: State): number | null {
  return (
    readDueInMs(state) ??
    (markedKeys(state).length === 0 ? null : recentKeys.get(state).mark.until - state.now)
  );
}

function readDueInMs(state: State): number | null {
  const { status, traffic } = state;
  const recent = recentKeys.get(state);
  const source = !state.replay && canReadKeys(state) ? findKeySource(state) : null;
  if (source === null) return null;

  // A new leader is asked immediately: the request to the old one may wait until its deadline.
  if (source.node !== recent.source?.node) return 0;
  const isSame = isSameSource(source, recent.source);
  if (recent.loading !== null || (isSame && !isIncomplete(recent))) return null;
  if ((state.moment !== null || state.debug !== null) && !isSame) return 0;

  const pushedMs = isUnderSteadyLoad(state) ? STEADY_RELOAD_MS : RELOAD_MS;
  const watchedMs = status.polling === undefined ? pushedMs : POLLED_RELOAD_MS;
  const isAwaited = traffic.isRunning || status.faults.length > 0 || markedKeys(state).length > 0;
  return Math.max(
    0,
    (recent.loadedAt ?? 0) +
      Math.max(isAwaited ? RELOAD_MS : watchedMs, recent.pauseMs) -
      state.now,
  );
}

export function requestRecentKeys(state: State): State {
  const source = readDueInMs(state) === 0 ? findKeySource(state) : null;
  if (source === null) return state;

  const {
    revision,
    rows,
    deleted,
    copies,
    problem,
    isSample,
    sampleBelow,
    isPast: wasPast,
  } = recentKeys.get(state);

  const isPast = state.moment !== null;
  // Keys that were read singly in the present may be newer than their list.
  const known =
    problem === null && revision !== null && !isSample && isPast === wasPast
      ? { revision, rows, deleted, sampleBelow }
      : null;

  return load(recentKeys.set(state, { source }), recentKeys, {
    name: 'recent-keys',
    isBackground: true,
    run: ({ driver }) =>
      compareKeys(driver.kv, { ...source, isPast, known, pinned: markedKeys(state) }, copies),
    done: (later, page) =>
      recentKeys.set(markChanges(later, page), {
        ...page,
        isPast,
        ...(page.problem !== null && later.moment === null && { rows }),
      }),
  });
}

/**
 * Marks a change that was made in another view, by a lesson or from another terminal. The writes of
 * a busy application or of an attached etcd are not the user's, and would keep marks on the screen
 * for ever.
 */
function markChanges(state: State, { rows }: KeyComparison): State {
  const { revision, isPast } = recentKeys.get(state);
  const hasOtherWriters =
    state.status.polling !== undefined || (isUnderSteadyLoad(state) && !state.traffic.isRunning);
  if (revision === null || isPast || state.moment !== null || hasOtherWriters) return state;
  return markKeys(
    state,
    rows.flatMap(({ key, modRevision }) =>
      modRevision > revision && !isTrafficKey(key) ? key : [],
    ),
  );
}
