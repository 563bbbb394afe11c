/** The console's full-size view of one key: its versions, its value with changes, and its value on each node. */

import { diffArrays } from 'diff';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { storedByteLength } from '../../base/text/stored-value.ts';
import { formatClockTime } from '../../base/text/wording.ts';
import type { KeyVersionWithOptionalOrigin } from '../../client/kv-client.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { renderStoredValue, summarizeStoredValue } from '../drawing/json-rows.ts';
import { type ConsoleViewArea, scrollOffsetForCursor } from '../drawing/layout.ts';
import {
  createTextSpan,
  fitRowsToHeight,
  type TerminalRow,
  type TerminalTextStyle,
  terminalRowToPlainText,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import {
  compareKeyReplicas,
  findConsoleStoredKeyDetail,
  type ReplicaKeyComparison,
  type ReplicaKeyStatus,
} from '../state/key-detail.ts';
import type { ConsoleStoredKeyDetailState } from '../state/loaded-key.ts';
import type { ConsoleOverlay, ConsoleState } from '../state/state.ts';
import { createTableCell, renderListRows, renderPanelTitle, renderTable } from './parts.ts';

const VERDICT: Readonly<Record<ReplicaKeyStatus, TerminalTextStyle>> = {
  same: 'good',
  behind: 'warn',
  ahead: 'warn',
  differs: 'bad',
  silent: 'dim',
};
const WORDS: Readonly<Record<ReplicaKeyStatus, string>> = {
  same: 'same',
  behind: 'behind',
  ahead: 'ahead',
  differs: 'DIFFERS',
  silent: '-',
};

/**
 * Maximum number of changed rows between two versions. With more changes, none are marked, because the comparison would
 * take too long.
 */
const MAX_ROW_CHANGES = 400;

type Open = Extract<ConsoleOverlay, { type: 'value' }>;

interface Parts {
  readonly versions: readonly KeyVersionWithOptionalOrigin[];
  readonly list: readonly TerminalRow[];
  readonly replicas: readonly TerminalRow[];
  /** Number of rows available for the key's value and the title above it. */
  readonly room: number;
}

export function renderKeyDetailView(
  state: ConsoleState,
  open: Open,
  area: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const { versions, list, replicas, room } = partsOf(state, open, area, glyphs);
  const { width } = area;
  const chosen = versions[open.version] ?? null;
  const value = valuePart(chosen, versions[open.version + 1] ?? null, open.top, { width, height: room }, glyphs);
  const title = renderPanelTitle(
    `KEY ${sanitizeUntrustedText(open.key, width)}`,
    width,
    glyphs,
    chosen === null ? [] : aboutOf(chosen),
  );
  return [title, ...list, ...replicas, ...value];
}

/** Returns how many rows the displayed value of a key can be scrolled. */
export function maxValueScrollOffset(state: ConsoleState, open: Open, area: ConsoleViewArea, glyphs: TerminalGlyphs): number {
  const { versions, room } = partsOf(state, open, area, glyphs);
  const chosen = versions[open.version];
  if (chosen?.type !== 'put') return 0;
  return valueLines(chosen, versions[open.version + 1] ?? null, area.width).lines.length - Math.max(1, room - 1);
}

function partsOf(state: ConsoleState, open: Open, { width, height }: ConsoleViewArea, glyphs: TerminalGlyphs): Parts {
  const detail = findConsoleStoredKeyDetail(state, open.key);
  const versions = versionsOf(state, open.key, detail);
  const replicas = renderKeyReplicasPanel(detail, width, glyphs, height >= 26);
  const listed = Math.max(2, Math.min(versions.length, Math.floor((height - replicas.length) * 0.35)));
  const list = versionPanel(versions, open.version, detail, { width, height: listed + 1 }, glyphs);
  return { versions, list, replicas, room: Math.max(1, height - 1 - list.length - replicas.length) };
}

/** Returns the versions of a key, newest first. Before its history is loaded, that is only the version in the key list. */
function versionsOf(
  { keys }: ConsoleState,
  key: string,
  detail: ConsoleStoredKeyDetailState | null,
): readonly KeyVersionWithOptionalOrigin[] {
  if (detail !== null && detail.history !== null) return detail.history.versions;
  const kv = keys.rows.find((row) => row.key === key);
  return kv === undefined ? [] : [{ type: 'put', revision: kv.modRevision, kv, origin: null }];
}

function aboutOf(version: KeyVersionWithOptionalOrigin): TerminalRow {
  if (version.type === 'delete') return [createTextSpan('deleted', 'warn')];
  const { kv } = version;
  return [createTextSpan(`created at rev ${kv.createRevision}  ${formatByteSize(storedByteLength(kv.value))}`, 'dim')];
}

function versionPanel(
  versions: readonly KeyVersionWithOptionalOrigin[],
  cursor: number,
  detail: ConsoleStoredKeyDetailState | null,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const title = renderPanelTitle(
    `VERSIONS ${versions.length === 0 ? '' : `${cursor + 1} of ${versions.length}`}`,
    width,
    glyphs,
    reachOf(detail),
  );
  if (versions.length === 0) {
    return [
      title,
      createTableCell(detail?.loadedAt == null ? ' Loading from the nodes' : ' The nodes keep no versions of this key.', 'dim'),
    ];
  }
  const top = scrollOffsetForCursor(versions.length, cursor, height - 1);
  const shown = versions.slice(top, top + height - 1);
  const here = (i: number): boolean => top + i === cursor;
  const column = (textOf: (version: KeyVersionWithOptionalOrigin) => string): readonly TerminalRow[] =>
    shown.map((version) => createTableCell(textOf(version), 'dim'));
  const { rows } = renderTable(
    [
      {
        title: '',
        align: 'left',
        keep: 100,
        cells: shown.map(({ revision }, i) => [
          createTextSpan(here(i) ? `${glyphs.cursor} ` : '  ', 'key'),
          createTextSpan(`rev ${revision}`, here(i) ? 'bold' : 'plain'),
        ]),
      },
      { title: '', align: 'left', keep: 60, cells: column((each) => (each.type === 'put' ? `v${each.kv.version}` : '-')) },
      {
        title: '',
        align: 'left',
        keep: 50,
        cells: column(({ origin }) => (origin === null ? '' : formatClockTime(origin.time, true))),
      },
      { title: '', align: 'left', keep: 40, cells: column(({ origin }) => (origin === null ? '' : `index ${origin.index}`)) },
      { title: '', align: 'left', keep: 30, cells: column(writerOf) },
      {
        title: '',
        align: 'left',
        keep: 80,
        shrinkTo: 10,
        cells: shown.map((each) =>
          each.type === 'put' ? createTableCell(summarizeStoredValue(each.kv.value, width)) : createTableCell('deleted', 'warn'),
        ),
      },
    ],
    width,
    glyphs,
  );
  return [title, ...renderListRows(rows, top, cursor, width, glyphs, 'item')];
}

function writerOf({ origin }: KeyVersionWithOptionalOrigin): string {
  return origin === null || origin.session === null ? '' : `session ${origin.session}`;
}

function reachOf(detail: ConsoleStoredKeyDetailState | null): TerminalRow {
  if (detail === null) return [];
  if (detail.problem !== null) return [createTextSpan(detail.problem, 'bad')];
  if (detail.history === null) return [];
  const { more, compactedBelow } = detail.history;
  if (more) return [createTextSpan('older versions: history KEY', 'dim')];
  return compactedBelow === 0 ? [] : [createTextSpan(`versions replaced before rev ${compactedBelow} are compacted`, 'dim')];
}

/** Draws the version of a key that each node has: one row for each node if `roomy`, else one row for all. */
export function renderKeyReplicasPanel(
  detail: ConsoleStoredKeyDetailState | null,
  width: number,
  glyphs: TerminalGlyphs,
  roomy: boolean,
): readonly TerminalRow[] {
  const rows = detail === null ? [] : compareKeyReplicas(detail);
  const title = renderPanelTitle(
    'ON EACH NODE',
    width,
    glyphs,
    detail?.loadedAt == null ? [createTextSpan('loading', 'dim')] : [],
  );
  if (rows.length === 0) return roomy ? [title] : [];
  if (!roomy)
    return [
      rows.flatMap((each) => [createTextSpan(` ${each.node} `, 'dim'), createTextSpan(shortText(each), VERDICT[each.verdict])]),
    ];
  const { rows: lines } = renderTable(
    [
      { title: '', align: 'left', keep: 100, cells: rows.map(({ node }) => createTableCell(` ${node}`, 'bold')) },
      {
        title: '',
        align: 'left',
        keep: 90,
        cells: rows.map(({ verdict }) => createTableCell(WORDS[verdict], VERDICT[verdict])),
      },
      { title: '', align: 'left', keep: 80, cells: rows.map(({ text }) => createTableCell(text)) },
      {
        title: '',
        align: 'left',
        keep: 50,
        shrinkTo: 8,
        cells: rows.map(({ other }) => createTableCell(summarizeStoredValue(other?.value ?? '', width), 'warn')),
      },
    ],
    width,
    glyphs,
  );
  return [title, ...lines];
}

function shortText({ verdict, text, other }: ReplicaKeyComparison): string {
  if (verdict === 'silent') return text;
  return verdict === 'same' ? WORDS.same : `${WORDS[verdict]} (${other === null ? 'not there' : `rev ${other.modRevision}`})`;
}

function valuePart(
  chosen: KeyVersionWithOptionalOrigin | null,
  before: KeyVersionWithOptionalOrigin | null,
  top: number,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (chosen === null) return [renderPanelTitle('VALUE', width, glyphs)];
  if (chosen.type === 'delete')
    return [renderPanelTitle('DELETED', width, glyphs), createTableCell(' The version below is what was deleted.', 'dim')];
  const { kind, lines, cut } = valueLines(chosen, before, width);
  const room = Math.max(1, height - 1);
  const from = Math.max(0, Math.min(top, lines.length - room));
  const shown = lines.slice(from, from + room);
  const part = lines.length > room || cut ? `lines ${from + 1}..${from + shown.length}${cut ? '' : ` of ${lines.length}`}` : '';
  const compared = before?.type === 'put' ? `against rev ${before.revision}` : '';
  const remark = [compared, part].filter(Boolean).join('  ');
  return [
    renderPanelTitle(kind === 'empty' ? '(empty)' : kind, width, glyphs, remark === '' ? [] : [createTextSpan(remark, 'dim')]),
    ...shown,
  ];
}

/** Draws the value of a key and marks what has changed since the previous version. */
function valueLines(
  chosen: KeyVersionWithOptionalOrigin & { readonly type: 'put' },
  before: KeyVersionWithOptionalOrigin | null,
  width: number,
): { readonly kind: string; readonly lines: readonly TerminalRow[]; readonly cut: boolean } {
  const { kind, rows, cut } = renderStoredValue(chosen.kv.value, Math.max(8, width - 3));
  const old = before?.type === 'put' ? renderStoredValue(before.kv.value, Math.max(8, width - 3)).rows : null;
  return { kind, lines: renderValueVersionDiff(old ?? rows, rows), cut };
}

/**
 * Combines two versions of a value: all rows of `after`, with the removed rows of `before` between them. Changes are not marked
 * if more than `MAX_ROW_CHANGES` rows differ.
 */
export function renderValueVersionDiff(before: readonly TerminalRow[], after: readonly TerminalRow[]): readonly TerminalRow[] {
  const withText = (row: TerminalRow) => ({ row, text: terminalRowToPlainText(row) });
  const changes = diffArrays(before.map(withText), after.map(withText), {
    comparator: (one, other) => one.text === other.text,
    maxEditLength: MAX_ROW_CHANGES,
  });
  if (changes === undefined) return after.map((row) => [createTextSpan('  '), ...row]);
  return changes.flatMap(({ added, removed, value }) => {
    const mark = added ? createTextSpan('+ ', 'good', true) : removed ? createTextSpan('- ', 'bad', true) : createTextSpan('  ');
    return value.map(({ row }): TerminalRow => [mark, ...row]);
  });
}

/** Draws the key's state on each node below its value, on large screens only. */
export function renderReplicasBelowValue(
  state: ConsoleState,
  kv: KeyValue,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const detail = findConsoleStoredKeyDetail(state, kv.key);
  return fitRowsToHeight(renderKeyReplicasPanel(detail, width, glyphs, true), state.status.nodes.length + 1);
}
