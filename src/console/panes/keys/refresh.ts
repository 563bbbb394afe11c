/**
 * Keeps the results of a scan current while they are in sight. A scan of a large store is repeated
 * only once in a minute or so, but a few keys can be read as often as a page of the list.
 */

import type { KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { smallestKeyAfter } from '../../../protocol/keys/key-order.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import {
  isStoreNewer,
  type Loading,
  load,
  NOT_LOADED,
  readOrStale,
  reloadMs,
} from '../../state/load.ts';
import { slot } from '../../state/slot.ts';
import type { State } from '../../state/state.ts';
import { isKey } from './folders.ts';
import { type KeyChange, keyList } from './pages.ts';
import { applyChanges, showResults } from './results.ts';
import { keyUnderCursor } from './tree.ts';

/** The keys that were compared with the store last, and the store's revision then. */
const checked = slot<Loading & { readonly keys: ReadonlySet<string>; readonly revision: number }>({
  ...NOT_LOADED,
  keys: new Set(),
  revision: 0,
});

/** The list shows up to this many rows below the cursor once it has scrolled. */
const ROWS_BELOW_CURSOR = 2;

/** `height` is the number of rows that the list has on the screen. */
export function refreshResults(state: State, height: number): State {
  const { rows, cursor, at, revision: scannedAt, scan, hasAllResults } = keyList.get(state);
  const last = checked.get(state);
  if (at !== null || last.loading !== null || scan === null) return state;

  // During a repeated scan, the rows are still those of the scan before it.
  const isRepeated = hasAllResults && scan.next !== null;
  if (!isRepeated && !isStoreNewer(state, scannedAt)) return state;

  const end = Math.max(height, cursor + 1 + ROWS_BELOW_CURSOR);
  const shown = rows.slice(end - height, end).filter(isKey);
  const isOld = state.now - (last.loadedAt ?? 0) >= reloadMs(state);
  const mayDiffer =
    isStoreNewer(state, last.revision) || shown.some(({ key }) => !last.keys.has(key));

  // The key under the cursor is about to be copied or edited, so it does not wait.
  const selected = keyUnderCursor(state)?.key;
  const isUrgent = selected !== undefined && !last.keys.has(selected);
  if (shown.length === 0 || !(isUrgent || (isOld && mayDiffer))) return state;

  return load(state, checked, {
    name: 'found-keys',
    run: ({ driver, signal }) =>
      readOrStale(driver.kv, null, (kv, options) =>
        Promise.all(shown.map((listed) => readAgain(kv, listed, { ...options, signal }))),
      ),
    done: (later, read) => {
      const answers = 'problem' in read ? [] : read.result;
      const keys = new Set(shown.map(({ key }) => key));
      const revision = answers.length === 0 ? 0 : Math.min(...answers.map((each) => each.revision));
      return showChanges(checked.set(later, { keys, revision }), answers);
    },
  });
}

interface Answer extends KeyChange {
  readonly listed: KeyValue;
}

/** A value may be large, so it is read only if the key has changed. */
async function readAgain(kv: KvClient, listed: KeyValue, options: ReadOptions): Promise<Answer> {
  const { key, modRevision } = listed;
  const bounds = { start: key, end: smallestKeyAfter(key) };
  const { kvs, revision } = await kv.range({ ...bounds, keysOnly: true }, options);
  if (kvs[0]?.modRevision === modRevision) return { listed, kv: listed, revision };
  return { listed, ...(await kv.get(key, options)) };
}

function showChanges(state: State, answers: readonly Answer[]): State {
  const keys = keyList.get(state);
  // Without a majority, a node that lags may have answered.
  const news = answers.filter(
    ({ listed, kv, revision }) =>
      kv !== listed && revision >= keys.revision && revision > listed.modRevision,
  );
  if (news.length === 0 || keys.scan === null || keys.at !== null) return state;

  const changed = new Map<string, KeyChange>(keys.changed);
  for (const { listed, kv, revision } of news) changed.set(listed.key, { kv, revision });
  return showResults(applyChanges(keyList.set(state, { changed })));
}
