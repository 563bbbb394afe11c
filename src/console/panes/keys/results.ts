/** Fills the key list from a scan, step by step. */

import { canReadKeys } from '../../state/key-moment.ts';
import { isStoreNewer, load, readOrStale, reloadMs } from '../../state/load.ts';
import type { State } from '../../state/state.ts';
import { foldKeys, unfoldSingleKeys } from './folders.ts';
import { atMoment, isScanned, type KeyList, keyList } from './pages.ts';
import { continueScan, NEW_SCAN, type Scan } from './scan.ts';

/** A page of a scan is ten times as long as one of the list. */
const PAGE_DEADLINE_MS = 5_000;

export const isScanning = ({ scan, isStopped, failure }: KeyList): boolean =>
  scan?.next !== null && !isStopped && failure === null;

/** Whether all keys were looked at, and none is listed. */
export const hasNoMatch = (keys: KeyList): boolean =>
  keys.rows.length === 0 &&
  keys.failure === null &&
  (isScanned(keys) ? keys.hasAllResults : keys.loadedAt !== null && keys.total === 0);

export function loadResults(shown: State): State {
  if (!canReadKeys(shown)) return shown;
  const state = atMoment(shown);
  const keys = keyList.get(state);
  if (keys.loading !== null) return state;
  if (keys.isOutdated) {
    return step(keyList.set(state, { isOutdated: false, isStopped: false }), NEW_SCAN);
  }
  if (isScanning(keys)) return step(state, keys.scan ?? NEW_SCAN);

  // A scan is repeated less often the more keys it reads.
  const isDue = state.now - (keys.loadedAt ?? 0) >= reloadMs(state) + (keys.scan?.scanned ?? 0) / 2;
  const hasChanged = keys.at === null && isStoreNewer(state, keys.revision);
  return isDue && !keys.isStopped && (hasChanged || keys.failure !== null)
    ? step(state, NEW_SCAN)
    : state;
}

function step(state: State, scan: Scan): State {
  const keys = keyList.get(state);
  return load(state, keyList, {
    name: 'keys',
    run: ({ driver, signal }) =>
      readOrStale(driver.kv, scan.revision ?? keys.at, (kv, options) =>
        continueScan(kv, keys, scan, {
          ...options,
          signal,
          ...(scan.revision !== null && { deadlineMs: PAGE_DEADLINE_MS }),
        }),
      ),
    done: (later, read) => {
      if ('problem' in read) return keyList.set(later, { failure: read });
      const stale = scan.revision === null ? read.stale : keys.stale;
      const next = keyList.set(later, {
        scan: read.result,
        revision: read.result.revision ?? 0,
        stale,
        failure: null,
      });
      // A repeated scan replaces the rows only at its end, so that they do not jump.
      if (keys.hasAllResults && read.result.next !== null) return next;

      const found = read.result.found.map(({ kv }) => kv);
      const newer = [...keyList.get(later).changed].filter(
        ([, { revision }]) => revision > (read.result.revision ?? 0),
      );
      const filled = applyChanges(
        keyList.set(next, {
          found,
          changed: new Map(newer),
          hasAllResults: read.result.next === null,
        }),
      );
      // Only while the first results arrive, the cursor waits for the best one.
      const staysAtTop = !keys.hasAllResults && keyList.get(later).cursor === 0;
      return staysAtTop ? keyList.set(showResults(filled), { cursor: 0 }) : showResults(filled);
    },
  });
}

/** Replaces the found keys that have changed since their scan, and drops the deleted ones. */
export function applyChanges(state: State): State {
  const keys = keyList.get(state);
  const found = keys.found.flatMap((kv) => {
    const change = keys.changed.get(kv.key);
    return change === undefined ? kv : (change.kv ?? []);
  });
  return keyList.set(state, { found });
}

/** The cursor stays on its key. */
export function showResults(state: State): State {
  const { found, order, prefix, toggled, rows: before, cursor } = keyList.get(state);
  const rows =
    order === 'name'
      ? unfoldSingleKeys(foldKeys(found, { prefix, toggled, startsClosed: false }))
      : found;

  const kept = rows.findIndex(({ key }) => key === before[cursor]?.key);
  const position = kept >= 0 ? kept : Math.max(0, Math.min(cursor, rows.length - 1));
  return keyList.set(state, {
    rows,
    first: 0,
    total: rows.length,
    cursor: position,
    pendingCursor: null,
  });
}

/** Deleted keys leave the results at once, since the next scan may take seconds. */
export function dropResults(state: State, deleted: ReadonlySet<string>): State {
  const keys = keyList.get(state);
  if (!isScanned(keys)) return state;
  return showResults(
    keyList.set(state, { found: keys.found.filter(({ key }) => !deleted.has(key)), loading: null }),
  );
}

export const stopScan = (state: State): State =>
  keyList.set(state, { isStopped: true, loading: null, loadedAt: state.now });
