/** Draws an edit: the stored value against the new one, and the line on which it is typed. */

import { clamp } from '../../../base/numbers.ts';
import { escapeForTerminal } from '../../../base/safe.ts';
import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { valueRows } from '../../drawing/json-rows.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, plainText, type Row, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { diffRows } from '../../widgets/key-parts.ts';
import { renderPromptLine } from '../../widgets/prompt.ts';
import { isInlineValue, type KeyEdit } from './save.ts';

export function renderEditPanel(
  { key, purpose, base, line, stage, notice }: KeyEdit,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const about =
    base === null ? 'does not exist' : `rev ${base.modRevision}${base.lease === undefined ? '' : `  keeps lease ${base.lease}`}`;
  const title = panelTitle(
    `${stage === 'conflict' ? 'CONFLICT' : purpose.toUpperCase()} ${sanitizeUntrustedText(key, width)}`,
    width,
    glyphs,
    [dim(about)],
  );
  if (stage === 'typing') return [title];
  const style = stage === 'failed' ? 'bad' : stage === 'busy' ? 'dim' : 'warn';
  const words = wrapTextByWord(escapeForTerminal(notice), width - 2, glyphs.ellipsis).map((text) => textRow(` ${text}`, style));
  if (stage === 'busy') return [title, ...words];
  const rowsOf = (value: string): readonly Row[] => valueRows(value, Math.max(8, width - 4)).rows;
  const diff = diffRows(base === null ? [] : rowsOf(base.value), rowsOf(line.text));
  const room = Math.max(1, height - words.length - 2);
  const firstChange = diff.findIndex((row) => !plainText(row).startsWith(' '));
  const top = clamp(firstChange - 1, 0, diff.length - room);
  const legend: Row = [
    span(' - ', 'bad'),
    dim('stored  '),
    span('+ ', 'good'),
    dim(`yours${diff.length > room ? `  lines ${top + 1}..${top + room} of ${diff.length}` : ''}`),
  ];
  return [title, ...words, legend, ...diff.slice(top, top + room).map((row) => [span(' '), ...row])];
}

export function renderEditLine(
  { line }: KeyEdit,
  width: number,
  glyphs: Glyphs,
): { readonly row: Row; readonly x: number | null } {
  if (isInlineValue(line.text)) return renderPromptLine(' value: ', line, width, glyphs);
  return { row: textRow(' This value cannot be edited on one line.', 'dim'), x: null };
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
