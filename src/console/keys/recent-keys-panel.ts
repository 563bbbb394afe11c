/** Draws the most recently changed keys. In an empty store it names the keys to try. */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { summarizeStoredValue } from '../drawing/json-rows.ts';
import { createTextSpan, type TerminalRow, withClickTarget } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import type { ConsoleState } from '../state/state.ts';
import { consoleReadOnlyReason } from '../update/update-moment.ts';
import { createTableCell, renderPanelTitle, renderTable } from '../views/parts.ts';
import { findKeySource } from './recent-keys.ts';

/** From this height on the table has a header. */
const HEADER_FROM = 7;

export function renderRecentKeysPanel(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (height < 2) return [];
  const { rows, problem, isSample, loadedAt } = state.recent;
  const source = findKeySource(state);
  const count = source?.revision === null ? (state.recent.count ?? source.keys) : source?.keys;
  const title = (remark: string, style: 'dim' | 'warn' = 'dim'): TerminalRow =>
    renderPanelTitle(
      count == null ? 'KEYS' : `KEYS ${formatWithCommas(count)}`,
      width,
      glyphs,
      remark === '' ? [] : [createTextSpan(remark, style)],
    );
  if (state.replay) return [title(''), createTableCell(' Keys are not recorded.', 'dim')];
  if (state.moment !== null && state.recent.revision !== source?.revision) return [title('')];
  if (rows.length === 0) {
    if (problem !== null) return [title(''), createTableCell(` ${sanitizeUntrustedText(problem, width)}`, 'warn')];
    if (state.traffic.isRunning || count === undefined || (count !== 0 && (loadedAt === null || count !== null)))
      return [title('')];
    const suggestions = suggestKeys(state);
    return [
      title(suggestions.length === 0 ? '' : 'empty; try these'),
      ...(suggestions.length === 0 ? [createTableCell(' The store is empty.', 'dim')] : suggestions),
    ].slice(0, height);
  }
  const hasHeader = height >= HEADER_FROM;
  const shown = rows.slice(0, height - (hasHeader ? 2 : 1));
  const table = renderKeys(shown, width, glyphs);
  const remark = isSample ? 'some of them' : hasHeader ? 'recently changed' : 'newest, by rev';
  return [
    problem !== null || count === undefined ? title('may be outdated', 'warn') : title(remark),
    ...(hasHeader ? [table.header] : []),
    ...table.rows.map((row, i) => withClickTarget(row, { type: 'key', key: shown[i]?.key ?? '' })),
  ];
}

function renderKeys(shown: readonly KeyValue[], width: number, glyphs: TerminalGlyphs): ReturnType<typeof renderTable> {
  return renderTable(
    [
      {
        title: 'REV',
        align: 'right',
        keep: 90,
        minWidth: 5,
        cells: shown.map(({ modRevision }) => createTableCell(` ${modRevision}`, 'number')),
      },
      {
        title: 'KEY',
        align: 'left',
        keep: 100,
        shrinkTo: Math.floor(width * 0.4),
        growTo: Math.floor(width * 0.5),
        cells: shown.map(({ key }) => createTableCell(sanitizeUntrustedText(key, width), 'bold')),
      },
      {
        title: 'VALUE',
        align: 'left',
        keep: 95,
        shrinkTo: 5,
        cells: shown.map(({ value }) => createTableCell(summarizeStoredValue(value, width), 'string')),
      },
    ],
    width,
    glyphs,
  );
}

function suggestKeys(state: ConsoleState): readonly TerminalRow[] {
  if (state.lesson !== null || state.narration !== null || state.capabilities.has('virtual-time')) return [];
  const suggest = (action: ConsoleAction, text: string): TerminalRow => [
    createTextSpan(`  ${keyboardKeyLabelForAction(state.keymap, action)}`, 'key'),
    createTextSpan(`  ${text}`),
  ];
  const traffic = suggest('traffic', 'start traffic');
  const fault = state.capabilities.has('process-faults') ? [suggest('fault-menu', 'inject a fault')] : [];
  if (consoleReadOnlyReason(state) === null) return [traffic, ...fault, suggest('command', 'type: put hello world')];
  const canWrite = consoleReadOnlyReason({ ...state, writable: true }) === null;
  return canWrite ? [suggest('write', 'allow changes'), traffic, ...fault] : [];
}
