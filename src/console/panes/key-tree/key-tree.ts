/** The tree of keys. One level is loaded and shown at a time, however many keys are below it. */

import { formatByteSize } from '../../../base/text/byte-size.ts';
import { sanitizeUntrustedText } from '../../../base/text/cell-width.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { KeyStorageUsageByPrefix } from '../../../ops/cluster/driver.ts';
import { moveByKey, moveHint } from '../../actions/list.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { type Row, span, textRow } from '../../drawing/rows.ts';
import { type Columns, column, listTable, rightColumn } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyName } from '../../input/key-input.ts';
import { describeReadError, type Loading, load, NOT_LOADED } from '../../state/load.ts';
import { type List, type Overlay, viewOf } from '../../state/pane.ts';
import { slot } from '../../state/slot.ts';
import { closed, type State, withOverlay } from '../../state/state.ts';

type KeyTreeRow = KeyStorageUsageByPrefix['rows'][number];

interface Level extends Loading {
  readonly prefix: string;
  readonly report: KeyStorageUsageByPrefix | null;
  readonly problem: string | null;
  readonly cursor: number;
}

const level = slot<Level>({ ...NOT_LOADED, prefix: '', report: null, problem: null, cursor: 0 });

export const keyTree: Overlay = {
  type: 'tree',
  kind: 'page',
  isFull: true,
  opens: { usage: (state, { prefix }) => openLevel(state, prefix) },
  render: (state, _, area, glyphs) => renderKeyTree(level.get(state), area, glyphs),
  list: rowList,
  onKey: (state, _, key) => {
    const { prefix, report, cursor } = level.get(state);
    const [name, chosen] = [keyName(key) ?? '', report?.rows[cursor]];
    if (name === 'escape' || name === 'q') return closed(state);
    if (name === 'space') return listKeys(state, chosen?.prefix ?? prefix);
    if (['h', 'left', 'backspace'].includes(name) && prefix !== '') return openLevel(state, parentKeyPrefix(prefix), prefix);
    if (['enter', 'l', 'right'].includes(name) && chosen !== undefined)
      return isBranch(chosen, prefix) ? openLevel(state, chosen.prefix) : listKeys(state, chosen.prefix);
    return moveByKey(state, rowList(state), name) ?? state;
  },
  hints: (state) => [['Enter', 'open'], ['h', 'up'], ['Space', 'list these keys'], moveHint(state), ['Esc', 'close']],
};

function rowList(state: State): List {
  const { cursor, report } = level.get(state);
  return { cursor, count: report?.rows.length ?? 0, select: (to) => level.set(state, { cursor: to }) };
}

/** `from` is the row to select, so that going back returns to the previous row. */
function openLevel(before: State, prefix: string, from: string | null = null): State {
  const state = level.reset(withOverlay(before, { type: 'tree' }), { prefix });
  const loaded = (later: State, report: KeyStorageUsageByPrefix): State =>
    level.set(later, {
      report,
      cursor: Math.max(
        0,
        report.rows.findIndex((row) => row.prefix === from),
      ),
    });
  return load(state, level, {
    name: 'tree',
    run: async ({ driver }) =>
      (state.moment === null ? await driver.usage?.(prefix).catch(describeReadError) : null) ?? 'Only available live.',
    done: (later, result) => (typeof result === 'string' ? level.set(later, { problem: result }) : loaded(later, result)),
  });
}

const listKeys = (state: State, prefix: string): State => viewOf(state).filters?.[0]?.set(closed(state), prefix) ?? state;

const SEPARATOR = /[/:.]$/;

/** A row that ends without a separator is a single key. */
const isBranch = ({ prefix }: KeyTreeRow, parent: string): boolean => prefix !== parent && SEPARATOR.test(prefix);

/** Returns the prefix one level up in the key tree: `/registry/` for `/registry/pods/`. */
export function parentKeyPrefix(prefix: string): string {
  return /^.*[/:.](?=.)/s.exec(prefix)?.[0] ?? '';
}

const SHOWN_WRITERS = 3;

function renderKeyTree({ cursor, prefix, problem, report }: Level, { height, width }: Area, glyphs: Glyphs): readonly Row[] {
  const keys = report === null ? '' : ` ${formatWithCommas(report.keys)}`;
  const where: Row = prefix === '' ? [] : [span(sanitizeUntrustedText(prefix, 40), 'key')];
  const title = panelTitle(`TREE OF KEYS${keys}`, width, glyphs, where);
  if (problem !== null) return [title, textRow(` ${problem}`, 'bad')];
  if (report === null) return [title, textRow(' Counting the keys', 'dim')];
  if (report.rows.length === 0) return [title, textRow(' No key has this prefix.', 'dim')];
  return [
    title,
    ...listTable(report.rows, columnsOf(report, width), { cursor, target: 'item' }, { width, height: height - 1 }, glyphs),
  ];
}

function writersOf({ writers }: KeyTreeRow): string {
  const named = writers
    .slice(0, SHOWN_WRITERS)
    .map(({ name, session }) => name ?? (session === null ? 'no session' : `session ${session}`));
  return sanitizeUntrustedText([...new Set(named)].join(', '), 200);
}
function columnsOf({ rows, recentWrites }: KeyStorageUsageByPrefix, width: number): Columns<KeyTreeRow> {
  const total = rows.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0);
  const hasBytes = rows.some(({ bytes }) => bytes !== null);
  const share = (part: number, whole: number): string => `${Math.round((100 * part) / Math.max(1, whole))} %`;
  return [
    column(
      'PREFIX',
      100,
      ({ prefix }, isSelected) => textRow(sanitizeUntrustedText(prefix, width), isSelected ? 'bold' : 'plain'),
      { shrinkTo: Math.floor(width * 0.4) },
    ),
    rightColumn('KEYS', 90, ({ keys }) => formatWithCommas(keys)),
    hasBytes && rightColumn('BYTES', 80, ({ bytes }) => (bytes === null ? '-' : formatByteSize(bytes))),
    hasBytes && rightColumn('SHARE', 50, ({ bytes }) => share(bytes ?? 0, total)),
    recentWrites > 0 && rightColumn('WRITES', 70, ({ writes }) => share(writes, recentWrites)),
    recentWrites > 0 && column('WRITERS', 60, writersOf, { shrinkTo: 10 }),
  ];
}
