/** Draws longer command output in a panel over the lower part of the console's view. */

import { sanitizeUntrustedText, wrapTextByGrapheme, wrapWithHangingIndent } from '../../base/text/cell-width.ts';
import type { ConsoleViewArea } from '../drawing/layout.ts';
import { createTextSpan, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import type { ConsoleOverlay } from '../state/state.ts';
import { createTableCell, renderPanelTitle } from './parts.ts';

type Output = ConsoleOverlay & { readonly type: 'output' };

/**
 * Command output of at most this many lines is shown in full, with long lines wrapped. In longer output each line takes one row.
 */
const WHOLE_LINES = 3;

export function renderOutputPanel(
  overlay: Output,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const all = brokenLines(overlay, width, glyphs);
  const room = roomFor(all, height);
  const top = Math.max(0, Math.min(overlay.top, all.length - room));
  const part: TerminalRow = all.length > room ? [createTextSpan(`${top + 1}..${top + room} of ${all.length}`, 'dim')] : [];
  const lines = all.slice(top, top + room).map((line) => createTableCell(` ${sanitizeUntrustedText(line, width)}`));
  return [renderPanelTitle(sanitizeUntrustedText(overlay.title, Math.floor(width / 2)), width, glyphs, part), ...lines];
}

/** Returns how many rows the displayed command output can be scrolled. */
export function maxOutputPanelScrollOffset(overlay: Output, { width, height }: ConsoleViewArea, glyphs: TerminalGlyphs): number {
  const all = brokenLines(overlay, width, glyphs);
  return all.length - roomFor(all, height);
}

function roomFor(lines: readonly string[], height: number): number {
  return Math.max(1, Math.min(lines.length, height - 2));
}

function brokenLines({ lines, prose }: Output, width: number, glyphs: TerminalGlyphs): readonly string[] {
  if (prose)
    return lines.flatMap((line) => wrapWithHangingIndent(sanitizeUntrustedText(line, width * 8), width - 2, glyphs.ellipsis));
  if (lines.length > WHOLE_LINES) return lines;
  return lines.flatMap((line) =>
    line === '' ? [''] : wrapTextByGrapheme(sanitizeUntrustedText(line, width * 200), width - 2, 200),
  );
}
