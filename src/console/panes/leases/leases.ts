/**
 * The leases with their remaining times, and the locks and elections that use them. They share the
 * tab and the keys of the key list.
 */

import { sanitizeUntrustedText } from '../../../base/text/cell-width.ts';
import { formatDuration } from '../../../base/text/duration.ts';
import { summarizeValue } from '../../../base/text/value-text.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { LeaseList, ListedLease } from '../../../commands/keys/read-leases.ts';
import type { LockOrElectionClaims } from '../../../commands/keys/read-locks.ts';
import { runLine } from '../../actions/commands.ts';
import { canChange } from '../../actions/keys.ts';
import { moveHint } from '../../actions/list.ts';
import type { Area } from '../../drawing/layout.ts';
import { filterRemark, panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, textRow } from '../../drawing/rows.ts';
import { type Columns, column, DIM, listTable, rightColumn, table } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import { filtered, filterOf, matchesWords, wordFilter } from '../../state/filter.ts';
import { leaseData, loadLeases } from '../../state/leases.ts';
import { type Hint, tabOf, type View } from '../../state/pane.ts';
import { createSelection } from '../../state/selection.ts';
import { notify, type State } from '../../state/state.ts';
import { renderTimeLeft } from '../../widgets/key-parts.ts';

const filterLeases = (state: State): readonly ListedLease[] =>
  filtered(
    state,
    'leases',
    leaseData.get(state).overview?.leases ?? [],
    ({ id, keys = [] }) => `${id} ${keys.join(' ')}`,
  );

const selection = createSelection(filterLeases, ({ id }) => id);

const selectedLease = (state: State): ListedLease | undefined =>
  state.moment === null ? selection.item(state) : undefined;

function runOnLease(state: State, line: (id: number | string) => string): State {
  const lease = selectedLease(state);
  return lease === undefined
    ? notify(state, 'No lease under the cursor.')
    : runLine(state, line(lease.id), 'key', { isHarmless: true });
}

const FOR_KEYS: readonly string[] = [
  'new-key',
  'edit-key',
  'edit-in-editor',
  'restore-version',
  'search-keys',
  'key-usage',
  'mark-key',
  'copy-keys',
  'rename-keys',
  'export-keys',
  'undo-key-change',
  'order-keys',
  'open-folder',
  'close-folder',
];

export const leasesView: View = {
  id: 'leases',
  title: 'Leases',
  key: 'L',
  parent: 'keys',
  keys: [],
  filters: [wordFilter('leases')],
  isLong: true,
  list: selection.list,
  update: (state) => (state.view === leasesView.id ? selection.hold(state) : state),
  open: (state) => runOnLease(state, (id) => `lease ttl ${id} --keys`),
  copy: (state) => ({ name: 'lease id', text: selectedLease(state)?.id.toString() }),
  intercept: (state, action, run) => {
    if (action === 'leases' || (action === 'back' && filterOf(state, 'leases') === '')) {
      return { ...state, view: tabOf(state).id };
    }
    if (action === 'delete-key') return runOnLease(state, (id) => `lease revoke ${id}`);
    return FOR_KEYS.includes(action)
      ? notify(state, 'This works in the list of keys. Esc returns to it.')
      : run(state);
  },
  hints: (state) => {
    const key = (action: string): string => keyFor(state.keymap, action);
    const revoke: readonly Hint[] = canChange(state) ? [[key('delete-key'), 'revoke']] : [];
    return [
      [key('open'), 'keys'],
      [key('filter'), 'filter'],
      ...revoke,
      ['Esc', 'close'],
      moveHint(state),
    ];
  },
  render: renderLeasesView,
  load: (state) => loadLeases(state, true),
  dueInMs: () => 1_000,
};

function renderLeasesView(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const { overview, problem } = leaseData.get(state);
  const title = panelTitle('LEASES', width, glyphs);
  if (state.moment !== null) return [title, textRow(' Past leases are not recorded.', 'dim')];
  if (problem !== null) {
    return [title, textRow(` ${problem}`, 'bad'), textRow(' Trying again every second.', 'dim')];
  }
  if (overview === null) return [title, textRow(' Loading the leases', 'dim')];

  const names = (overview.names ?? []).filter(({ name, claims }) =>
    matchesWords(
      `${name} ${claims.map(({ lease }) => lease).join(' ')}`,
      filterOf(state, 'leases'),
    ),
  );

  const upper = nameRows(state, names, { width, height: Math.floor(height / 2) }, glyphs);
  return [
    ...upper,
    ...leaseRows(state, overview, { width, height: height - upper.length }, glyphs),
  ];
}

function nameRows(
  state: State,
  names: readonly LockOrElectionClaims[],
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  if (names.length === 0) return [];

  const waiting = ({ claims }: LockOrElectionClaims): Row => {
    const [, ...others] = claims;
    const text = others.map(({ value }) => summarizeValue(value, width)).join(', ');
    return others.length === 0
      ? textRow('none', 'dim')
      : textRow(`${others.length}: ${text}`, 'warn');
  };

  const columns: Columns<LockOrElectionClaims> = [
    column('  NAME', 100, ({ name }) => `  ${sanitizeUntrustedText(name, width)}`, {
      style: 'bold',
      shrinkTo: 12,
    }),
    column('OWNER', 95, ({ claims }) => summarizeValue(claims[0]?.value ?? '', width), {
      shrinkTo: 12,
    }),
    rightColumn('TOKEN', 50, ({ claims }) => String(claims[0]?.createRevision ?? ''), DIM),
    rightColumn('LEFT', 80, ({ claims }) => renderTimeLeft(state, claims[0]?.lease)),
    column('WAITING', 90, waiting, { shrinkTo: 8 }),
  ];

  // The title and the names of the columns take two rows.
  const room = height - 2;
  const shown = names.length <= room ? names : names.slice(0, Math.max(0, room - 1));
  const hidden = names.length - shown.length;
  const more = `  ${glyphs.ellipsis} and ${formatWithCommas(hidden)} more: the command locks lists all`;
  return [
    panelTitle(`LOCKS AND ELECTIONS ${formatWithCommas(names.length)}`, width, glyphs),
    ...table(shown, columns, width, glyphs),
    ...(hidden > 0 ? [textRow(more, 'dim')] : []),
  ];
}

function leaseRows(
  state: State,
  { leases: loaded, count }: LeaseList,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const leases = filterLeases(state);
  const cursor = selection.cursor(state);
  const title = panelTitle(
    `LEASES ${leases.length === 0 ? '' : `${cursor + 1} of `}${formatWithCommas(leases.length)}`,
    width,
    glyphs,
    [
      ...filterRemark(filterOf(state, 'leases')),
      dim(
        count > loaded.length
          ? `the first of ${formatWithCommas(count)}; all: lease ls --limit 0`
          : '',
      ),
    ],
  );
  if (loaded.length === 0) {
    return [title, textRow(' There are no leases. lease grant 30s creates one.', 'dim')];
  }
  if (leases.length === 0) {
    return [title, textRow(' No lease matches. Esc clears the filter.', 'dim')];
  }

  const columns: Columns<ListedLease> = [
    column('LEASE', 100, ({ id }) => String(id), { style: 'bold' }),
    rightColumn('LEFT', 95, ({ id }) => renderTimeLeft(state, id)),
    rightColumn('TTL', 70, ({ ttlMs }) => formatDuration(ttlMs), DIM),
    rightColumn('KEYS', 80, ({ keyCount }) => formatWithCommas(keyCount)),
    column(
      '',
      60,
      ({ keyCount, keys }) =>
        keys === undefined && keyCount > 0
          ? glyphs.ellipsis
          : sanitizeUntrustedText((keys ?? []).slice(0, width).join('  '), width),
      { shrinkTo: 10 },
    ),
  ];

  return [title, ...listTable(leases, columns, { cursor }, { width, height: height - 1 }, glyphs)];
}
