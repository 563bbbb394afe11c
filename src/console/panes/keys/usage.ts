/**
 * The list's columns of usage: the keys, bytes and writers of each row. The store measures one
 * level of folders at a time.
 */

import { formatByteSize } from '../../../base/text/byte-size.ts';
import { sanitizeUntrustedText } from '../../../base/text/cell-width.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { KeyStorageUsageByPrefix } from '../../../cluster/driver.ts';
import { type Columns, column, rightColumn } from '../../drawing/table.ts';
import { describeReadError, type Loading, load, NOT_LOADED } from '../../state/load.ts';
import { slot } from '../../state/slot.ts';
import { notify, type State } from '../../state/state.ts';
import { foldersOf, SEPARATORS, type TreeRow } from './folders.ts';
import { keyList, restartList } from './pages.ts';
import { treeOf } from './tree.ts';

type Level = KeyStorageUsageByPrefix;
type RowUsage = Level['rows'][number];

/** `levels` is null while the list shows values. */
const usage = slot<Loading & { readonly levels: ReadonlyMap<string, Level> | null }>({
  ...NOT_LOADED,
  levels: null,
});

const SHOWN_WRITERS = 3;
const ONLY_LIVE = 'The usage is only available for a live cluster.';

/** The numbers would not describe the results of a search, or a past moment. */
export function showsUsage(state: State): boolean {
  const { search, order } = keyList.get(state);
  return (
    usage.get(state).levels !== null && state.moment === null && search === '' && order === 'name'
  );
}

export function toggleUsage(state: State): State {
  if (showsUsage(state)) return usage.reset(state);
  if (state.moment !== null) return notify(state, ONLY_LIVE);
  return restartList(usage.reset(state, { levels: new Map() }), {
    search: '',
    order: 'name',
    startsClosed: true,
    toggled: new Set(),
  });
}

export const measureAgain = (state: State): State =>
  usage.get(state).levels === null ? state : usage.reset(state, { levels: new Map() });

/** The store counts a leading separator as a level, but the list does not. */
const levelOf = (state: State, { key, parent }: TreeRow): string =>
  parent || keyList.get(state).prefix || (SEPARATORS.includes(key.charAt(0)) ? key.charAt(0) : '');

export function loadUsage(state: State): State {
  const { levels, loading } = usage.get(state);
  if (levels === null || loading !== null || !showsUsage(state)) return state;

  const prefix = treeOf(state)
    .rows.map((row) => levelOf(state, row))
    .find((level) => !levels.has(level));
  if (prefix === undefined) return state;

  return load(state, usage, {
    name: 'usage',
    run: async ({ driver }) =>
      (await driver.usage?.(prefix, { separators: SEPARATORS }).catch(describeReadError)) ??
      ONLY_LIVE,
    done: (later, level) =>
      typeof level === 'string'
        ? notify(usage.reset(later), level, 'warn')
        : usage.set(later, { levels: new Map(levels).set(prefix, level) }),
  });
}

function writersOf({ writers }: RowUsage): string {
  const named = writers
    .slice(0, SHOWN_WRITERS)
    .map(({ name, session }) => name ?? (session === null ? 'no session' : `session ${session}`));
  return sanitizeUntrustedText([...new Set(named)].join(', '), 200);
}

const share = (part: number, whole: number): string =>
  `${Math.round((100 * part) / Math.max(1, whole))} %`;
const bytesOf = ({ rows }: Level): number => rows.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0);

export function usageColumns(state: State): Columns<TreeRow> {
  const levels = usage.get(state).levels ?? new Map<string, Level>();
  const cell =
    (text: (found: RowUsage, level: Level) => string) =>
    (row: TreeRow): string => {
      const level = levels.get(levelOf(state, row));
      // A single key stands in the place of its folder.
      const name =
        foldersOf(row.key, keyList.get(state).prefix).find(
          ({ length }) => length > row.parent.length,
        ) ?? row.key;
      const found = level?.rows.find(({ prefix }) => prefix === name);
      return level === undefined || found === undefined ? '' : text(found, level);
    };

  const hasBytes = [...levels.values()].some((level) => bytesOf(level) > 0);
  const hasWrites = [...levels.values()].some(({ recentWrites }) => recentWrites > 0);
  return [
    rightColumn(
      'KEYS',
      90,
      cell(({ keys }) => formatWithCommas(keys)),
    ),
    hasBytes &&
      rightColumn(
        'BYTES',
        80,
        cell(({ bytes }) => formatByteSize(bytes ?? 0)),
      ),
    hasBytes &&
      rightColumn(
        'SHARE',
        50,
        cell(({ bytes }, level) => share(bytes ?? 0, bytesOf(level))),
      ),
    hasWrites &&
      rightColumn(
        'WRITES',
        70,
        cell(({ writes }, { recentWrites }) => share(writes, recentWrites)),
      ),
    hasWrites && column('WRITERS', 60, cell(writersOf), { shrinkTo: 10 }),
  ];
}
