/** The overview's panel with the cluster's problems and next steps, most severe first: the result of the command `doctor`. */

import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatRemedy } from '../../../ops/commands/remedy.ts';
import type { Finding } from '../../../ops/explain/finding.ts';
import { listFindings } from '../../../ops/explain/findings.ts';
import { createTextSpan, type TerminalRow } from '../../drawing/rows.ts';
import type { TerminalGlyphs } from '../../drawing/theme.ts';
import type { ConsoleState } from '../../state/state.ts';
import { createTableCell, renderPanelTitle } from '../parts.ts';

const INDENT = '    ';
/** Maximum number of lines for one problem in the overview; the command `doctor` prints its whole text. */
const TEXT_LINES = 2;

/** Draws the cluster's problems in at most `height` rows. The title counts those that do not fit. */
export function renderEtcdDatabaseProblemsPanel(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const { events, now, status, wall } = state;
  const troubles = listFindings({ status, events: events.items, wall, now, failure: null });
  if (height < 2) return [];
  if (troubles.length === 0) return [renderPanelTitle('PROBLEMS', width, glyphs), createTableCell(' None.', 'good')];
  const rows: TerminalRow[] = [];
  let shown = 0;
  for (const trouble of troubles) {
    const next = troubleRows(trouble, width, glyphs);
    if (shown > 0 && rows.length + next.length > height - 1) break;
    rows.push(...next);
    shown += 1;
  }
  const hidden = troubles.length - shown;
  const remark: TerminalRow = hidden === 0 ? [] : [createTextSpan(`${hidden} more: `, 'dim'), createTextSpan(':doctor', 'key')];
  return [renderPanelTitle(`PROBLEMS ${troubles.length}`, width, glyphs, remark), ...rows].slice(0, height);
}

function troubleRows({ remedy, severity, text }: Finding, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const style = severity === 'error' ? 'bad' : 'warn';
  const mark = severity === 'error' ? ' !! ' : '  ! ';
  const lines = wrapTextByWord(sanitizeUntrustedText(text, 4 * width), width - INDENT.length, glyphs.ellipsis).slice(
    0,
    TEXT_LINES,
  );
  return [
    ...lines.map((line, i): TerminalRow => [createTextSpan(i === 0 ? mark : INDENT, style), createTextSpan(line, style)]),
    [
      createTextSpan(`${INDENT}${glyphs.arrow} `, 'dim'),
      createTextSpan(sanitizeUntrustedText(formatRemedy(remedy), width), 'key'),
    ],
  ];
}
