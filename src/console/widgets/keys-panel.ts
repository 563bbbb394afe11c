/** Draws the most recently changed keys. In an empty store it names the keys to try. */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import { summarizeValue } from '../drawing/json-rows.ts';
import { panelTitle } from '../drawing/panel.ts';
import { clickable, type Row, span, textRow } from '../drawing/rows.ts';
import { type Columns, column, rightColumn, table } from '../drawing/table.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { keyFor } from '../input/keymap.ts';
import { findKeySource, recentKeys } from '../state/recent-keys.ts';
import { readOnlyReason, type State } from '../state/state.ts';
import { isTrafficKey } from '../state/traffic-generator.ts';

/** The keys of the console's own traffic share one row, and only get it if the user's keys leave room. */
export const countKeyRows = (rows: readonly KeyValue[]): number => rows.filter(({ key }) => !isTrafficKey(key)).length + 1;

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
  const traffic = rows.filter(({ key }) => isTrafficKey(key));
  const hasRoom = rows.length - traffic.length < height - 1;
  const shown = rows.filter((row) => !traffic.includes(row, hasRoom ? 1 : 0)).slice(0, height - 1);
  const [, ...lines] = table(shown, columnsOf(width, traffic), width - 1, glyphs);
  return [
    problem !== null || count === undefined
      ? title('may be outdated', 'warn')
      : title(isSample ? 'some of them' : 'newest first'),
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

function columnsOf(width: number, traffic: readonly KeyValue[]): Columns<KeyValue> {
  const most = Math.floor(width * 0.6);
  const nameOf = (kv: KeyValue): Row =>
    kv === traffic[0] && traffic.length > 1
      ? textRow(` traffic/ (${traffic.length} keys)`, 'dim')
      : textRow(` ${sanitizeUntrustedText(kv.key, width)}`);
  return [
    column('', 100, nameOf, { shrinkTo: most, growTo: most }),
    column('', 95, ({ value }) => summarizeValue(value, width), {
      style: 'bold',
      shrinkTo: Math.floor(width / 4),
      minWidth: width,
    }),
    rightColumn('', 90, ({ modRevision }) => `rev ${modRevision}`, { style: 'dim' }),
  ];
}
