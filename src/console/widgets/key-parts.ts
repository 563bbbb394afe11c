/**
 * Parts that several panes show of a key: its value on each node, a change of its value, and the
 * time left of its lease.
 */

import { diffArrays } from 'diff';
import { clamp } from '../../base/numbers.ts';
import { formatAge } from '../../base/text/measured-time.ts';
import { summarizeValue, valueRows } from '../drawing/json-rows.ts';
import type { Area } from '../drawing/layout.ts';
import { panelTitle } from '../drawing/panel.ts';
import { dim, plainText, type Row, type Style, span, textRow } from '../drawing/rows.ts';
import { type Columns, column, table } from '../drawing/table.ts';
import type { Glyphs } from '../drawing/theme.ts';
import {
  compareReplicas,
  type KeyDetail,
  type ReplicaComparison,
  type ReplicaVerdict,
} from '../state/key-detail.ts';
import { leaseData } from '../state/leases.ts';
import type { State } from '../state/state.ts';

const VERDICT: Readonly<Record<ReplicaVerdict, Style>> = {
  same: 'good',
  behind: 'warn',
  ahead: 'warn',
  differs: 'bad',
  silent: 'dim',
};

const WORDS: Readonly<Record<ReplicaVerdict, string>> = {
  same: 'same',
  behind: 'behind',
  ahead: 'ahead',
  differs: 'DIFFERS',
  silent: '-',
};

/** With more changed rows, none are marked, because the comparison would take too long. */
const MAX_ROW_CHANGES = 400;

/**
 * Draws the version of a key that each node has: in one row, or with `roomy` in a row for each
 * node.
 */
export function renderReplicas(
  detail: KeyDetail | null,
  width: number,
  glyphs: Glyphs,
  roomy: boolean,
): readonly Row[] {
  const rows = detail === null ? [] : compareReplicas(detail);
  const title = panelTitle(
    'ON EACH NODE',
    width,
    glyphs,
    detail?.loadedAt == null ? [dim('loading')] : [],
  );
  if (rows.length === 0) return roomy ? [title] : [];
  if (!roomy) {
    return [
      rows.flatMap((each) => [dim(` ${each.node} `), span(shortText(each), VERDICT[each.verdict])]),
    ];
  }

  const columns: Columns<ReplicaComparison> = [
    column('', 100, ({ node }) => ` ${node}`, { style: 'bold' }),
    column('', 90, ({ verdict }) => textRow(WORDS[verdict], VERDICT[verdict])),
    column('', 80, ({ text }) => text),
    column('', 50, ({ other }) => summarizeValue(other?.value ?? '', width), {
      style: 'warn',
      shrinkTo: 8,
    }),
  ];

  return [title, ...table(rows, columns, width, glyphs).slice(1)];
}

function shortText({ verdict, text, other }: ReplicaComparison): string {
  if (verdict === 'silent') return text;
  return verdict === 'same'
    ? WORDS.same
    : `${WORDS[verdict]} (${other === null ? 'not there' : `rev ${other.modRevision}`})`;
}

export function diffRows(before: readonly Row[], after: readonly Row[]): readonly Row[] {
  const withText = (row: Row) => ({ row, text: plainText(row) });
  const changes = diffArrays(before.map(withText), after.map(withText), {
    comparator: (one, other) => one.text === other.text,
    maxEditLength: MAX_ROW_CHANGES,
  });
  if (changes === undefined) return after.map((row) => [span('  '), ...row]);

  return changes.flatMap(({ added, removed, value }) => {
    let mark = span('  ');
    if (added) mark = span('+ ', 'good', true);
    else if (removed) mark = span('- ', 'bad', true);
    return value.map(({ row }): Row => [mark, ...row]);
  });
}

/**
 * Draws a legend, and the stored value against the one that replaces it, from their first
 * difference on.
 */
export function renderValueChange(
  stored: string | null,
  next: string,
  label: string,
  { width, height }: Area,
): readonly Row[] {
  const rowsOf = (value: string): readonly Row[] => valueRows(value, Math.max(8, width - 4)).rows;
  const diff = diffRows(stored === null ? [] : rowsOf(stored), rowsOf(next));
  const room = Math.max(1, height - 1);
  const firstChange = diff.findIndex((row) => !plainText(row).startsWith(' '));
  const top = clamp(firstChange - 1, 0, diff.length - room);
  const legend: Row = [
    span(' - ', 'bad'),
    dim('stored  '),
    span('+ ', 'good'),
    dim(
      `${label}${diff.length > room ? `  lines ${top + 1}..${top + room} of ${diff.length}` : ''}`,
    ),
  ];

  return [legend, ...diff.slice(top, top + room).map((row) => [span(' '), ...row])];
}

/**
 * A lease is highlighted when less than this share of its TTL remains: clients that keep a lease
 * alive renew it earlier.
 */
const ENDING_SHARE = 1 / 3;

export function renderTimeLeft(state: State, id: number | string | undefined): Row {
  if (id === undefined) return [];
  const { overview, loadedAt } = leaseData.get(state);
  const lease = overview?.leases.find((each) => each.id === id);
  if (lease === undefined) return textRow('-', 'dim');
  const left = Math.max(0, lease.remainingMs - (state.now - (loadedAt ?? state.now)));
  return textRow(formatAge(left), left < lease.ttlMs * ENDING_SHARE ? 'warn' : 'plain');
}
