/** Draws an edit: the stored value against the new one, and the line on which it is typed. */
import { escapeForTerminal } from '../../base/safe.ts';
import { sanitizeUntrustedText, wrapTextByWord } from '../../base/text/cell-width.ts';
import { renderStoredValue } from '../drawing/json-rows.ts';
import type { ConsoleViewArea } from '../drawing/layout.ts';
import { createTextSpan, type TerminalRow, terminalRowToPlainText } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { renderValueVersionDiff } from '../views/key-detail-view.ts';
import { createTableCell, renderPanelTitle } from '../views/parts.ts';
import { renderPromptLine } from '../views/shell-view.ts';
import type { KeyEdit } from './key-edit.ts';
import { isInlineValue } from './update-edit.ts';

export function renderEditPanel(
  { key, purpose, base, line, stage, notice }: KeyEdit,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const about =
    base === null ? 'does not exist' : `rev ${base.modRevision}${base.lease === undefined ? '' : `  keeps lease ${base.lease}`}`;
  const title = renderPanelTitle(
    `${stage === 'conflict' ? 'CONFLICT' : purpose.toUpperCase()} ${sanitizeUntrustedText(key, width)}`,
    width,
    glyphs,
    [createTextSpan(about, 'dim')],
  );
  if (stage === 'typing') return [title];
  const style = stage === 'failed' ? 'bad' : stage === 'busy' ? 'dim' : 'warn';
  const words = wrapTextByWord(escapeForTerminal(notice), width - 2, glyphs.ellipsis).map((text) =>
    createTableCell(` ${text}`, style),
  );
  if (stage === 'busy') return [title, ...words];
  const rowsOf = (value: string): readonly TerminalRow[] => renderStoredValue(value, Math.max(8, width - 4)).rows;
  const diff = renderValueVersionDiff(base === null ? [] : rowsOf(base.value), rowsOf(line.text));
  const room = Math.max(1, height - words.length - 2);
  const firstChange = diff.findIndex((row) => !terminalRowToPlainText(row).startsWith(' '));
  const top = Math.max(0, Math.min(firstChange - 1, diff.length - room));
  const legend: TerminalRow = [
    createTextSpan(' - ', 'bad'),
    createTextSpan('stored  ', 'dim'),
    createTextSpan('+ ', 'good'),
    createTextSpan(`yours${diff.length > room ? `  lines ${top + 1}..${top + room} of ${diff.length}` : ''}`, 'dim'),
  ];
  return [title, ...words, legend, ...diff.slice(top, top + room).map((row) => [createTextSpan(' '), ...row])];
}

export function renderEditLine(
  { line }: KeyEdit,
  width: number,
  glyphs: TerminalGlyphs,
): { readonly row: TerminalRow; readonly x: number | null } {
  if (isInlineValue(line.text)) return renderPromptLine(' value: ', line, width, glyphs);
  return { row: createTableCell(' This value cannot be edited on one line.', 'dim'), x: null };
}

export function listEditHints({ stage, base }: KeyEdit): readonly (readonly [string, string])[] {
  if (stage === 'busy') return [];
  const save = stage !== 'conflict' ? 'save' : base === null ? 'create it again' : 'overwrite';
  return [
    ['Enter', save],
    ['Ctrl-O', 'open in editor'],
    ['Esc', 'discard'],
  ];
}
