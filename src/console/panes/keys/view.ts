/** The console's keys view: the loaded part of the sorted key list, and the value under the cursor. */

import { formatByteSize } from '../../../base/text/byte-size.ts';
import { sanitizeUntrustedText } from '../../../base/text/cell-width.ts';
import { storedByteLength } from '../../../base/text/stored-value.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';
import { summarizeValue, valueRows } from '../../drawing/json-rows.ts';
import { type Area, innerArea, type Size, sizeClass } from '../../drawing/layout.ts';
import { panelTitle, wrapLabelled } from '../../drawing/panel.ts';
import { dim, fitRows, type Row, sideBySide, span, textRow } from '../../drawing/rows.ts';
import { type Columns, column, DIM, listTable, rightColumn } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { type Keymap, keyFor } from '../../input/keymap.ts';
import { findDetail } from '../../state/key-detail.ts';
import type { ReadFailure } from '../../state/load.ts';
import type { State } from '../../state/state.ts';
import { renderReplicas, renderTimeLeft } from '../../widgets/key-parts.ts';
import { type KeyList, keyList, keyUnderCursor } from './pages.ts';

/** Layout of the keys view: the key list, and under or beside it the value of the selected key. */
interface Layout {
  readonly list: number;
  readonly value: number;
  /** Width in cells of the pane with the selected key's value if it is beside the key list; 0 if it is below. */
  readonly beside: number;
}

export function layoutOf(size: Size): Layout {
  const body = innerArea(size).height;
  const kind = sizeClass(size);
  if (kind === 'M' || kind === 'L') return { list: body, value: body, beside: Math.floor(size.columns * 0.42) };
  const value = body >= 16 ? Math.min(8, Math.floor(body * 0.35)) : 0;
  return { list: body - value, value, beside: 0 };
}

export function renderKeysView(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const plan = layoutOf(state.size);
  if (plan.beside > 0) {
    const left = width - plan.beside - 3;
    return sideBySide(
      [
        { rows: fitRows(listRows(state, left, height, glyphs), height), width: left },
        { rows: valueAndNodes(state, plan.beside, height, glyphs), width: plan.beside },
      ],
      glyphs,
    );
  }
  const list = fitRows(listRows(state, width, plan.list, glyphs), plan.list);
  return plan.value === 0 ? list : [...list, ...valuePane(state, width, plan.value, glyphs)];
}

function adviceOn({ isDenied }: ReadFailure, { keymap }: State): string {
  if (!isDenied) return 'Trying again every second.';
  return `Press ${keyFor(keymap, 'filter')} and type a prefix that this user may read.`;
}

function listRows(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const keys = keyList.get(state);
  const title = panelTitle(titleOf(keys), width, glyphs, remarkOf(keys, state.keymap));
  if (keys.failure !== null)
    return [title, textRow(` ${keys.failure.problem}`, 'bad'), textRow(` ${adviceOn(keys.failure, state)}`, 'dim')];
  if (keys.rows.length === 0) return [title, ...emptyRows(keys, state.keymap)];
  const columns: Columns<KeyValue> = [
    column('KEY', 100, ({ key }, isSelected) => textRow(sanitizeUntrustedText(key, width), isSelected ? 'bold' : 'plain'), {
      shrinkTo: Math.floor(width * 0.4),
    }),
    keys.rows.some(({ lease }) => lease !== undefined) && rightColumn('LEFT', 70, ({ lease }) => renderTimeLeft(state, lease)),
    rightColumn('REV', 60, ({ modRevision }) => String(modRevision), DIM),
    rightColumn('VER', 40, ({ version }) => String(version), DIM),
    rightColumn('SIZE', 50, ({ value }) => formatByteSize(storedByteLength(value)), DIM),
    column('VALUE', 80, ({ value }) => summarizeValue(value, width), { shrinkTo: 10 }),
  ];
  return [title, ...listTable(keys.rows, columns, keys, { width, height: height - 1 }, glyphs)];
}

function titleOf(keys: KeyList): string {
  if (keys.loadedAt === null) return 'KEYS';
  return keys.total === 0 ? 'KEYS 0' : `KEYS ${formatWithCommas(keys.cursor + 1)} of ${formatWithCommas(keys.total)}`;
}

function remarkOf(keys: KeyList, keymap: Keymap): Row {
  const parts: readonly Row[] = [
    ...(keys.prefix === '' ? [] : [[dim('prefix '), span(sanitizeUntrustedText(keys.prefix, 24), 'key')]]),
    ...(keys.search === '' ? [] : [[dim('search '), span(sanitizeUntrustedText(keys.search, 24), 'key')]]),
    ...(keys.searched?.isComplete === false ? [[span('there may be more', 'warn')]] : []),
    ...(keys.at === null ? [] : [[span(`as of rev ${keys.at}`, 'warn')]]),
    ...(keys.stale ? [[span('stale: read from one node, no majority', 'warn')]] : []),
  ];
  // The footer has no room for these keys.
  const hint = (action: string, text: string): Row => [span(keyFor(keymap, action), 'key'), dim(` ${text}`)];
  const shown = parts.length > 0 ? parts : [hint('search-keys', 'search'), hint('key-usage', 'tree'), hint('leases', 'leases')];
  return shown.flatMap((part, i): Row => (i === 0 ? part : [span('  '), ...part]));
}

function emptyRows(keys: KeyList, keymap: Keymap): readonly Row[] {
  if (keys.loadedAt === null) return [textRow(keys.search === '' ? ' Loading the first keys' : ' Searching', 'dim')];
  if (keys.searched !== null)
    return [textRow(` No match in ${formatCountWithNoun(keys.searched.keys, 'name')}. Esc clears the search.`, 'dim')];
  if (keys.at !== null && keys.prefix === '') return [textRow(' The store was empty.', 'dim')];
  if (keys.prefix !== '') return [textRow(' No key has this prefix. Esc clears the filter.', 'dim')];
  return [[dim(' The store is empty. Press '), span(keyFor(keymap, 'new-key'), 'key'), dim(' to add a key.')]];
}

/** Draws the value of the selected key and, on large screens, also the key's state on each node. */
function valueAndNodes(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const kv = keyUnderCursor(state);
  if (kv === undefined || sizeClass(state.size) !== 'L') return valuePane(state, width, height, glyphs);
  const nodes = fitRows(renderReplicas(findDetail(state, kv.key), width, glyphs, true), state.status.nodes.length + 1);
  const value = height - nodes.length;
  return [...fitRows(valuePane(state, width, value, glyphs), value), ...nodes];
}

function valuePane(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const kv = keyUnderCursor(state);
  if (kv === undefined) return [panelTitle('VALUE', width, glyphs)];
  const { kind, rows, cut } = valueRows(kv.value, Math.max(8, width - 2));
  const size = formatByteSize(storedByteLength(kv.value));
  const title = panelTitle(`VALUE ${kind === 'empty' ? '(empty)' : kind}`, width, glyphs, [dim(size)]);
  const about = wrapLabelled(width, [
    ['created', String(kv.createRevision)],
    ['changed', String(kv.modRevision)],
    ['version', String(kv.version)],
  ]);
  const room = Math.max(0, height - 1 - about.length);

  const shown = rows.slice(0, room).map((line): Row => [span(' '), ...line]);
  const more = rows.length > room || cut;
  if (!more || shown.length === 0) return [title, ...about, ...shown];
  return [title, ...about, ...shown.slice(0, -1), [dim(` ${glyphs.ellipsis} `), span('Enter', 'key'), dim(' shows more')]];
}

export function keysOfThePast({ replay }: State, width: number, glyphs: Glyphs): readonly Row[] {
  const why = replay ? 'only a running cluster has them.' : 'and no node had reported its revision by then.';
  return [panelTitle('KEYS', width, glyphs), [dim(` Keys and values are not recorded: ${why}`)]];
}
