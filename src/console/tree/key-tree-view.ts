/** Draws one level of the console's key tree. Columns for which the cluster reports no data are omitted. */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import { type ConsoleViewArea, scrollOffsetForCursor } from '../drawing/layout.ts';
import { createTextSpan, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import type { ConsoleState } from '../state/state.ts';
import { type ConsoleTableColumn, createTableCell, renderListRows, renderPanelTitle, renderTable } from '../views/parts.ts';
import type { KeyTreeRow } from './key-tree-state.ts';

const SHOWN_WRITERS = 3;

export function renderKeyTree(
  { cursor, prefix, problem, report }: Extract<ConsoleState['overlay'], { readonly type: 'tree' }>,
  { height, width }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const keys = report === null ? '' : ` ${formatWithCommas(report.keys)}`;
  const where: TerminalRow = prefix === '' ? [] : [createTextSpan(sanitizeUntrustedText(prefix, 40), 'key')];
  const title = renderPanelTitle(`TREE OF KEYS${keys}`, width, glyphs, where);
  if (problem !== null) return [title, createTableCell(` ${problem}`, 'bad')];
  if (report === null) return [title, createTableCell(' Counting the keys', 'dim')];
  if (report.rows.length === 0) return [title, createTableCell(' No key begins so.', 'dim')];
  const room = Math.max(1, height - 2);
  const top = Math.max(0, scrollOffsetForCursor(report.rows.length, cursor, room));
  const shown = report.rows.slice(top, top + room);
  const { header, rows } = renderTable(
    columnsOf(report.rows, shown, cursor - top, report.recentWrites, width, glyphs),
    width,
    glyphs,
  );
  return [title, header, ...renderListRows(rows, top, cursor, width, glyphs, 'item')];
}

function columnsOf(
  all: readonly KeyTreeRow[],
  shown: readonly KeyTreeRow[],
  cursor: number,
  recentWrites: number,
  width: number,
  glyphs: TerminalGlyphs,
): readonly ConsoleTableColumn[] {
  const total = all.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0);
  const cells = (textOf: (row: KeyTreeRow) => string): readonly TerminalRow[] => shown.map((row) => createTableCell(textOf(row)));
  const share = (part: number, whole: number): string => `${Math.round((100 * part) / Math.max(1, whole))} %`;
  return [
    {
      title: '  PREFIX',
      align: 'left',
      keep: 100,
      shrinkTo: Math.floor(width * 0.4),
      cells: shown.map(({ prefix }, i) => [
        createTextSpan(i === cursor ? `${glyphs.cursor} ` : '  ', 'key'),
        createTextSpan(sanitizeUntrustedText(prefix, width), i === cursor ? 'bold' : 'plain'),
      ]),
    },
    { title: 'KEYS', align: 'right', keep: 90, cells: cells(({ keys }) => formatWithCommas(keys)) },
    ...(all.some(({ bytes }) => bytes !== null)
      ? [
          {
            title: 'BYTES',
            align: 'right',
            keep: 80,
            cells: cells(({ bytes }) => (bytes === null ? '-' : formatByteSize(bytes))),
          } as const,
          { title: 'SHARE', align: 'right', keep: 50, cells: cells(({ bytes }) => share(bytes ?? 0, total)) } as const,
        ]
      : []),
    ...(recentWrites > 0
      ? [
          { title: 'WRITES', align: 'right', keep: 70, cells: cells(({ writes }) => share(writes, recentWrites)) } as const,
          { title: 'WRITERS', align: 'left', keep: 60, shrinkTo: 10, cells: cells(writersOf) } as const,
        ]
      : []),
  ];
}

function writersOf({ writers }: KeyTreeRow): string {
  const named = writers
    .slice(0, SHOWN_WRITERS)
    .map(({ name, session }) => name ?? (session === null ? 'no session' : `session ${session}`));
  return sanitizeUntrustedText([...new Set(named)].join(', '), 200);
}
