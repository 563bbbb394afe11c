/** Renders locks and elections with their owners and waiting clients, and all leases with their remaining times. */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatAge, formatDuration } from '../../base/text/duration.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { LeaseList, ListedLease, LockOrElectionClaims } from '../../ops/commands/keys/read-leases.ts';
import { summarizeStoredValue } from '../drawing/json-rows.ts';
import { type ConsoleViewArea, scrollOffsetForCursor } from '../drawing/layout.ts';
import { createTextSpan, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { matchesFilterWords } from '../state/event-list.ts';
import type { ConsoleState } from '../state/state.ts';
import { createTableCell, renderFilterRemark, renderListRows, renderPanelTitle, renderTable } from '../views/parts.ts';
import { filterLeases, leaseCursor, leaseTimeLeftMs } from './lease-state.ts';

/** A lease is highlighted when less than this share of its TTL remains: clients that keep a lease alive renew it earlier. */
const ENDING_SHARE = 1 / 3;

export function renderLeasesView(
  state: ConsoleState,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const { overview, problem } = state.leases;
  const title = renderPanelTitle('LEASES', width, glyphs);
  if (state.moment !== null) return [title, createTableCell(' Leases of the past are not recorded.', 'dim')];
  if (problem !== null)
    return [title, createTableCell(` ${problem}`, 'bad'), createTableCell(' Trying again every second.', 'dim')];
  if (overview === null) return [title, createTableCell(' Loading the leases', 'dim')];
  const names = (overview.names ?? []).filter(({ name, claims }) =>
    matchesFilterWords(`${name} ${claims.map(({ lease }) => lease).join(' ')}`, state.filters.leases),
  );
  const locks = names.length === 0 ? [] : nameRows(state, names, width, glyphs);
  const most = Math.floor(height / 2);
  const more = createTableCell(`  ${glyphs.ellipsis} and ${locks.length - most + 1} more: the command locks lists all`, 'dim');
  const upper = locks.length <= most ? locks : [...locks.slice(0, most - 1), more];
  return [...upper, ...leaseRows(state, overview, { width, height: height - upper.length }, glyphs)];
}

export function renderLeaseTimeLeft(state: ConsoleState, lease: Pick<ListedLease, 'id'> | undefined): TerminalRow {
  if (lease === undefined) return [];
  const left = leaseTimeLeftMs(state, lease.id);
  const ttlMs = state.leases.overview?.leases.find(({ id }) => id === lease.id)?.ttlMs ?? 0;
  if (left === null) return createTableCell('-', 'dim');
  return createTableCell(formatAge(left), left < ttlMs * ENDING_SHARE ? 'warn' : 'plain');
}

function nameRows(
  state: ConsoleState,
  names: readonly LockOrElectionClaims[],
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const cells = (cellOf: (name: LockOrElectionClaims) => TerminalRow): readonly TerminalRow[] => names.map(cellOf);
  const waiting = ({ claims }: LockOrElectionClaims): TerminalRow => {
    const [, ...others] = claims;
    const text = others.map(({ value }) => summarizeStoredValue(value, width)).join(', ');
    return others.length === 0 ? createTableCell('none', 'dim') : createTableCell(`${others.length}: ${text}`, 'warn');
  };
  const { header, rows } = renderTable(
    [
      {
        title: '  NAME',
        align: 'left',
        keep: 100,
        shrinkTo: 12,
        cells: cells(({ name }) => [createTextSpan(`  ${sanitizeUntrustedText(name, width)}`, 'bold')]),
      },
      {
        title: 'OWNER',
        align: 'left',
        keep: 95,
        shrinkTo: 12,
        cells: cells(({ claims }) => createTableCell(summarizeStoredValue(claims[0]?.value ?? '', width))),
      },
      {
        title: 'TOKEN',
        align: 'right',
        keep: 50,
        cells: cells(({ claims }) => createTableCell(String(claims[0]?.createRevision ?? ''), 'dim')),
      },
      {
        title: 'LEFT',
        align: 'right',
        keep: 80,
        cells: cells(({ claims }) =>
          renderLeaseTimeLeft(state, claims[0]?.lease === undefined ? undefined : { id: claims[0].lease }),
        ),
      },
      { title: 'WAITING', align: 'left', keep: 90, shrinkTo: 8, cells: cells(waiting) },
    ],
    width,
    glyphs,
  );
  return [renderPanelTitle(`LOCKS AND ELECTIONS ${names.length}`, width, glyphs), header, ...rows];
}

function leaseRows(
  state: ConsoleState,
  { leases: loaded, count }: LeaseList,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const [leases, cursor] = [filterLeases(state), leaseCursor(state)];
  const title = renderPanelTitle(
    `LEASES ${leases.length === 0 ? '' : `${cursor + 1} of `}${formatWithCommas(leases.length)}`,
    width,
    glyphs,
    [
      ...renderFilterRemark(state.filters.leases),
      createTextSpan(count > loaded.length ? `the first of ${formatWithCommas(count)}; all: lease ls --limit 0` : '', 'dim'),
    ],
  );
  if (loaded.length === 0) return [title, createTableCell(' There are none. put KEY VALUE --ttl 30s makes one.', 'dim')];
  if (leases.length === 0) return [title, createTableCell(' No lease matches. Esc clears the filter.', 'dim')];
  const room = Math.max(1, height - 2);
  const top = scrollOffsetForCursor(leases.length, cursor, room);
  const cells = (cellOf: (lease: ListedLease) => TerminalRow): readonly TerminalRow[] =>
    leases.slice(top, top + room).map(cellOf);
  const idCell = (lease: ListedLease): TerminalRow => [
    createTextSpan(lease === leases[cursor] ? `${glyphs.cursor} ` : '  ', 'key'),
    createTextSpan(String(lease.id), 'bold'),
  ];
  const { header, rows } = renderTable(
    [
      { title: '  LEASE', align: 'left', keep: 100, cells: cells(idCell) },
      { title: 'LEFT', align: 'right', keep: 95, cells: cells((lease) => renderLeaseTimeLeft(state, lease)) },
      {
        title: 'TTL',
        align: 'right',
        keep: 70,
        cells: cells(({ ttlMs }) => createTableCell(formatDuration(ttlMs), 'dim')),
      },
      {
        title: 'KEYS',
        align: 'right',
        keep: 80,
        cells: cells(({ keyCount }) => createTableCell(formatWithCommas(keyCount))),
      },
      {
        title: '',
        align: 'left',
        keep: 60,
        shrinkTo: 10,
        cells: cells(({ keys = [] }) => createTableCell(sanitizeUntrustedText(keys.slice(0, width).join('  '), width))),
      },
    ],
    width,
    glyphs,
  );
  return [title, header, ...renderListRows(rows, top, cursor, width, glyphs)];
}
