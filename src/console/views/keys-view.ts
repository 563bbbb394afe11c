/** The console's keys view: the loaded part of the sorted key list, and the value under the cursor. */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { storedByteLength } from '../../base/text/stored-value.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { renderStoredValue, summarizeStoredValue } from '../drawing/json-rows.ts';
import { type ConsoleViewArea, classifyTerminalSize, computeKeysViewLayout, scrollOffsetForCursor } from '../drawing/layout.ts';
import { createTextSpan, fitRowsToHeight, joinPanelsSideBySide, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import { renderLeaseTimeLeft } from '../leases/leases-view.ts';
import type { ConsoleState } from '../state/state.ts';
import { renderReplicasBelowValue } from './key-detail-view.ts';
import { createTableCell, renderListRows, renderPanelTitle, renderTable, wrapLabelValuePairs } from './parts.ts';

export function renderKeysView(
  state: ConsoleState,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const plan = computeKeysViewLayout(state.size);
  if (plan.beside > 0) {
    const left = width - plan.beside - 3;
    return joinPanelsSideBySide(
      [
        { rows: fitRowsToHeight(keyList(state, left, height, glyphs), height), width: left },
        { rows: valueAndNodes(state, plan.beside, height, glyphs), width: plan.beside },
      ],
      glyphs,
    );
  }
  const list = fitRowsToHeight(keyList(state, width, plan.list, glyphs), plan.list);
  return plan.value === 0 ? list : [...list, ...valuePane(state, width, plan.value, 0, glyphs)];
}

function adviceOn(problem: string, { keymap }: ConsoleState): string {
  if (!problem.includes('permission denied')) return 'Trying again every second.';
  return `Press ${keyboardKeyLabelForAction(keymap, 'filter')} and type a prefix that this user may read.`;
}

function keyList(state: ConsoleState, width: number, height: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const { keys } = state;
  const title = renderPanelTitle(titleOf(state), width, glyphs, remarkOf(state));
  if (keys.problem !== null)
    return [title, createTableCell(` ${keys.problem}`, 'bad'), createTableCell(` ${adviceOn(keys.problem, state)}`, 'dim')];
  if (keys.rows.length === 0) return [title, ...emptyRows(state)];
  const room = Math.max(1, height - 2);
  const top = scrollOffsetForCursor(keys.rows.length, keys.cursor - keys.first, room);
  const shown = keys.rows.slice(top, top + room);
  const here = (i: number): boolean => keys.first + top + i === keys.cursor;
  const { header, rows } = renderTable(
    [
      {
        title: '  KEY',
        align: 'left',
        keep: 100,
        shrinkTo: Math.floor(width * 0.4),
        cells: shown.map((kv, i) => [
          createTextSpan(here(i) ? `${glyphs.cursor} ` : '  ', 'key'),
          createTextSpan(sanitizeUntrustedText(kv.key, width), here(i) ? 'bold' : 'plain'),
        ]),
      },
      ...(shown.some(({ lease }) => lease !== undefined)
        ? [
            {
              title: 'LEFT',
              align: 'right' as const,
              keep: 70,
              cells: shown.map(({ lease }) => renderLeaseTimeLeft(state, lease === undefined ? undefined : { id: lease })),
            },
          ]
        : []),
      {
        title: 'REV',
        align: 'right',
        keep: 60,
        cells: shown.map(({ modRevision }) => createTableCell(String(modRevision), 'dim')),
      },
      {
        title: 'VER',
        align: 'right',
        keep: 40,
        cells: shown.map(({ version }) => createTableCell(String(version), 'dim')),
      },
      {
        title: 'SIZE',
        align: 'right',
        keep: 50,
        cells: shown.map(({ value }) => createTableCell(formatByteSize(storedByteLength(value)), 'dim')),
      },
      {
        title: 'VALUE',
        align: 'left',
        keep: 80,
        shrinkTo: 10,
        cells: shown.map(({ value }) => createTableCell(summarizeStoredValue(value, width))),
      },
    ],
    width,
    glyphs,
  );
  return [title, header, ...renderListRows(rows, keys.first + top, keys.cursor, width, glyphs)];
}

function titleOf({ keys }: ConsoleState): string {
  if (keys.loadedAt === null) return 'KEYS';
  return keys.total === 0 ? 'KEYS 0' : `KEYS ${formatWithCommas(keys.cursor + 1)} of ${formatWithCommas(keys.total)}`;
}

function remarkOf({ keys }: ConsoleState): TerminalRow {
  const parts: readonly TerminalRow[] = [
    ...(keys.prefix === ''
      ? []
      : [[createTextSpan('prefix ', 'dim'), createTextSpan(sanitizeUntrustedText(keys.prefix, 24), 'key')]]),
    ...(keys.search === ''
      ? []
      : [[createTextSpan('search ', 'dim'), createTextSpan(sanitizeUntrustedText(keys.search, 24), 'key')]]),
    ...(keys.searched?.isComplete === false ? [[createTextSpan('there may be more', 'warn')]] : []),
    ...(keys.at === null ? [] : [[createTextSpan(`as of rev ${keys.at}`, 'warn')]]),
    ...(keys.stale ? [[createTextSpan('stale: read from one node, no majority', 'warn')]] : []),
  ];
  return parts.flatMap((part, i): TerminalRow => (i === 0 ? part : [createTextSpan('  '), ...part]));
}

function emptyRows({ keys, keymap }: ConsoleState): readonly TerminalRow[] {
  if (keys.loadedAt === null) return [createTableCell(keys.search === '' ? ' Loading the first keys' : ' Searching', 'dim')];
  if (keys.searched !== null)
    return [createTableCell(` No match in ${formatCountWithNoun(keys.searched.keys, 'name')}. Esc clears the search.`, 'dim')];
  if (keys.at !== null && keys.prefix === '') return [createTableCell(' The store was empty.', 'dim')];
  if (keys.prefix !== '') return [createTableCell(' No key has this prefix. Esc clears the filter.', 'dim')];
  return [
    [
      createTextSpan(' The store is empty. Press ', 'dim'),
      createTextSpan(keyboardKeyLabelForAction(keymap, 'new-key'), 'key'),
      createTextSpan(' to add a key.', 'dim'),
    ],
  ];
}

function keyUnderCursor({ keys }: ConsoleState): KeyValue | null {
  return keys.rows[keys.cursor - keys.first] ?? null;
}

/** Draws the value of the selected key and, on large screens, also the key's state on each node. */
function valueAndNodes(state: ConsoleState, width: number, height: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const kv = keyUnderCursor(state);
  if (kv === null || classifyTerminalSize(state.size) !== 'L') return valuePane(state, width, height, 0, glyphs);
  const nodes = renderReplicasBelowValue(state, kv, width, glyphs);
  const value = height - nodes.length;
  return [...fitRowsToHeight(valuePane(state, width, value, 0, glyphs), value), ...nodes];
}

function valuePane(
  state: ConsoleState,
  width: number,
  height: number,
  top: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const kv = keyUnderCursor(state);
  if (kv === null) return [renderPanelTitle('VALUE', width, glyphs)];
  return valuePanel(kv, width, height, top, glyphs);
}

function valuePanel(kv: KeyValue, width: number, height: number, top: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const { kind, rows, cut } = renderStoredValue(kv.value, Math.max(8, width - 2));
  const size = formatByteSize(storedByteLength(kv.value));
  const title = renderPanelTitle(`VALUE ${kind === 'empty' ? '(empty)' : kind}`, width, glyphs, [createTextSpan(size, 'dim')]);
  const about = wrapLabelValuePairs(width, [
    ['created', String(kv.createRevision)],
    ['changed', String(kv.modRevision)],
    ['version', String(kv.version)],
  ]);
  const room = Math.max(0, height - 1 - about.length);
  const from = Math.max(0, Math.min(top, rows.length - room));
  const shown = rows.slice(from, from + room).map((line): TerminalRow => [createTextSpan(' '), ...line]);
  const more = rows.length - from - shown.length > 0 || cut;
  if (!more || shown.length === 0) return [title, ...about, ...shown];
  return [
    title,
    ...about,
    ...shown.slice(0, -1),
    [createTextSpan(` ${glyphs.ellipsis} `, 'dim'), createTextSpan('Enter', 'key'), createTextSpan(' shows more', 'dim')],
  ];
}
