/**
 * Draws the lines of a value around the editor's cursor. Only the visible part of a large value is
 * measured.
 */

import { clamp } from '../../../base/numbers.ts';
import { sanitizeUntrustedText } from '../../../base/text/cell-width.ts';
import { type LineEditorState, lineAround } from '../../../shell/line-editor.ts';
import type { Area } from '../../drawing/layout.ts';
import { dim, type Row, span, TEXT_CURSOR, truncateRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { textBeforeCursor } from '../../widgets/prompt.ts';

const MIN_ROWS = 3;

export function renderTextRows(
  { text, cursor }: LineEditorState,
  { width, height }: Area,
  glyphs: Glyphs,
  hasCursor: boolean,
): readonly Row[] {
  const lines = text.split(/\r?\n/);
  const current = text.slice(0, cursor).split('\n').length - 1;
  const digits = String(lines.length).length;
  const room = Math.max(4, width - digits - 3);
  const top = clamp(current - Math.floor(height / 2), 0, Math.max(0, lines.length - height));
  const cursorRow = (): Row => {
    const { start, end } = lineAround(text, cursor);
    return [
      span(textBeforeCursor(text.slice(start, cursor), room - Math.min(8, room - 2), glyphs)),
      ...(hasCursor ? [TEXT_CURSOR] : []),
      span(sanitizeUntrustedText(text.slice(cursor, end), room)),
    ];
  };

  const rows = lines.slice(top, top + height).map((line, i): Row => {
    const number = ` ${String(top + i + 1).padStart(digits)} `;
    const row =
      top + i === current
        ? [span(number, 'key'), ...cursorRow()]
        : [dim(number), span(sanitizeUntrustedText(line, room))];
    return truncateRow(row, width, glyphs.ellipsis);
  });

  return [
    ...rows,
    ...Array.from({ length: Math.min(height, MIN_ROWS) - rows.length }, (): Row => []),
  ];
}
