/** Draws the most recently changed keys. In an empty store it names the keys to try. */

import { sanitizeUntrustedText } from '../../../base/text/cell-width.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';
import { summarizeValue } from '../../drawing/json-rows.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { clickable, type Row, span, textRow } from '../../drawing/rows.ts';
import { type Columns, column, rightColumn, table } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import { readOnlyReason, type State } from '../../state/state.ts';
import { findKeySource, recentKeys } from './recent-keys.ts';

/** From this height on the table has a header. */
const HEADER_FROM = 7;

export function renderRecentKeys(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  if (height < 2) return [];
  const recent = recentKeys.get(state);
  const { rows, problem, isSample, loadedAt } = recent;
  const source = findKeySource(state);
  const count = source?.revision === null ? (recent.count ?? source.keys) : source?.keys;
  const title = (remark: string, style: 'dim' | 'warn' = 'dim'): Row =>
    panelTitle(
      count == null ? 'KEYS' : `KEYS ${formatWithCommas(count)}`,
      width,
      glyphs,
      remark === '' ? [] : [span(remark, style)],
    );
  if (state.replay) return [title(''), textRow(' Keys are not recorded.', 'dim')];
  if (state.moment !== null && recent.revision !== source?.revision) return [title('')];
  if (rows.length === 0) {
    if (problem !== null) return [title(''), textRow(` ${sanitizeUntrustedText(problem, width)}`, 'warn')];
    if (state.traffic.isRunning || count === undefined || (count !== 0 && (loadedAt === null || count !== null)))
      return [title('')];
    const suggestions = suggestKeys(state);
    return [
      title(suggestions.length === 0 ? '' : 'empty; try these'),
      ...(suggestions.length === 0 ? [textRow(' The store is empty.', 'dim')] : suggestions),
    ].slice(0, height);
  }
  const hasHeader = height >= HEADER_FROM;
  const shown = rows.slice(0, height - (hasHeader ? 2 : 1));
  const [header = [], ...lines] = table(shown, columnsOf(width), width, glyphs);
  const remark = isSample ? 'some of them' : hasHeader ? 'recently changed' : 'newest, by rev';
  return [
    problem !== null || count === undefined ? title('may be outdated', 'warn') : title(remark),
    ...(hasHeader ? [header] : []),
    ...lines.map((row, i) => clickable(row, { type: 'key', key: shown[i]?.key ?? '' })),
  ];
}

function suggestKeys(state: State): readonly Row[] {
  if (state.lesson !== null || state.narration !== null || state.capabilities.has('virtual-time')) return [];
  const suggest = (action: string, text: string): Row => [span(`  ${keyFor(state.keymap, action)}`, 'key'), span(`  ${text}`)];
  const traffic = suggest('traffic', 'start traffic');
  const fault = state.capabilities.has('process-faults') ? [suggest('fault-menu', 'inject a fault')] : [];
  if (readOnlyReason(state) === null) return [traffic, ...fault, suggest('command', 'type: put hello world')];
  const canWrite = readOnlyReason({ ...state, writable: true }) === null;
  return canWrite ? [suggest('write', 'allow changes'), traffic, ...fault] : [];
}
const columnsOf = (width: number): Columns<KeyValue> => [
  rightColumn('REV', 90, ({ modRevision }) => ` ${modRevision}`, { style: 'number', minWidth: 5 }),
  column('KEY', 100, ({ key }) => sanitizeUntrustedText(key, width), {
    style: 'bold',
    shrinkTo: Math.floor(width * 0.4),
    growTo: Math.floor(width * 0.5),
  }),
  column('VALUE', 95, ({ value }) => summarizeValue(value, width), { style: 'string', shrinkTo: 5 }),
];
