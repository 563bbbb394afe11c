/**
 * Draws the cluster's findings, the most serious first: as a panel of the overview, and as a page
 * to choose a remedy from.
 */

import { clamp } from '../../base/numbers.ts';
import {
  sanitizeUntrustedText,
  truncateTextToWidth,
  wrapTextByWord,
} from '../../base/text/cell-width.ts';
import { formatRemedy, formatRemedySteps, markOf } from '../../commands/remedy.ts';
import { isAdvice } from '../../explain/diagnosis/summary.ts';
import { describeFinding, type Finding, isOutage } from '../../explain/finding.ts';
import { drawPressOffer } from '../actions/offers.ts';
import type { Area } from '../drawing/layout.ts';
import { panelTitle } from '../drawing/panel.ts';
import { dim, fitRows, highlight, type Row, type Style, span, textRow } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { problemsOf, remedyTarget } from '../state/diagnosis.ts';
import type { State } from '../state/state.ts';

const INDENT = '    ';
/** The panel shows this many lines of a text and of a remedy; the page shows all. */
const PANEL_LINES = 2;
const MAX_TEXT_CELLS = 1_000;

const styleOf = ({ severity }: Finding): Style => (severity === 'error' ? 'bad' : 'warn');

/**
 * Whether the overview needs the panel. The status line is enough for elections and for the effects
 * of injected faults.
 */
export function hasUnexplainedProblem(state: State): boolean {
  const needsAttention = (finding: Finding): boolean =>
    finding.remedy.length > 0 && (finding.faults ?? []).length === 0;
  return problemsOf(state).some(
    (finding) => !isAdvice(finding) && !isOutage(finding) && needsAttention(finding),
  );
}

/** Draws the problems in at most `height` rows. The title counts those that do not fit. */
export function renderFindingsPanel(
  state: State,
  width: number,
  height: number,
  glyphs: Glyphs,
): readonly Row[] {
  const problems = problemsOf(state);
  if (height < 2) return [];

  const rows: Row[] = [];
  let shown = 0;

  // Outages are shown in the header.
  for (const finding of problems.filter((each) => !isOutage(each))) {
    const remedy = formatRemedy(finding.remedy, remedyTarget(state));
    const textLines = Math.min(PANEL_LINES, height - 1);
    const next = [
      ...wrapRows(
        `${markOf(finding)} `,
        describeFinding(finding),
        styleOf(finding),
        width,
        glyphs,
        textLines,
      ),
    ];
    const remedyLines = Math.min(PANEL_LINES, height - 1 - next.length);
    if (remedyLines > 0) {
      next.push(...wrapRows(`   ${glyphs.arrow} `, remedy, 'key', width, glyphs, remedyLines));
    }
    if (rows.length > 0 && rows.length + next.length >= height) break;
    rows.push(...next);
    shown += 1;
  }

  const hidden = problems.length - shown;
  const offer = drawPressOffer(state, 'findings', 'for details');
  const remark =
    hidden === 0 ? offer : [dim(`${hidden} more${offer.length === 0 ? '' : ', '}`), ...offer];
  return [panelTitle(`PROBLEMS ${problems.length}`, width, glyphs, remark), ...rows];
}

/**
 * Draws each problem with its evidence and its remedy, scrolled so that the one under the cursor is
 * fully visible.
 */
export function renderFindingsPage(
  state: State,
  cursor: number,
  { height, width }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const problems = problemsOf(state);
  const selected = Math.min(cursor, problems.length - 1);
  const blocks = problems.map((finding, i): readonly Row[] => [
    ...wrapRows(
      `${markOf(finding)} `,
      describeFinding(finding),
      styleOf(finding),
      width,
      glyphs,
    ).map((row, y) =>
      i === selected
        ? highlight(
            [span(y === 0 ? glyphs.cursor : ' ', 'key'), ...row.slice(1)],
            width,
            glyphs.ellipsis,
          )
        : row,
    ),
    ...formatRemedySteps(finding.remedy, remedyTarget(state)).flatMap((step) =>
      wrapRows(`   ${glyphs.arrow} `, step, 'key', width, glyphs),
    ),
    ...finding.evidence.flatMap((line) => wrapRows(INDENT.slice(1), line, 'dim', width, glyphs)),
    [],
  ]);

  const above = blocks.slice(0, Math.max(0, selected)).flat().length;
  const own = blocks[selected]?.length ?? 0;
  const top = clamp(above, 0, above + own - height);
  const rows =
    problems.length === 0 ? [textRow(' No problems found.', 'good')] : blocks.flat().slice(top);
  return fitRows([panelTitle(`PROBLEMS ${problems.length}`, width, glyphs), ...rows], height);
}

export function renderNodeFindings(
  state: State,
  id: string,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  return problemsOf(state)
    .filter(({ kind, nodes }) => kind !== 'faults' && nodes.includes(id))
    .flatMap((finding) =>
      wrapRows(`${markOf(finding)} `, describeFinding(finding), styleOf(finding), width, glyphs),
    );
}

/**
 * A longer text ends in an ellipsis, since a command that lacks its last words would look complete.
 */
function wrapRows(
  lead: string,
  text: string,
  style: Style,
  width: number,
  { ellipsis }: Glyphs,
  maxRows: number = Number.POSITIVE_INFINITY,
): readonly Row[] {
  const textWidth = width - lead.length - 1;
  const wrapped = wrapTextByWord(sanitizeUntrustedText(text, MAX_TEXT_CELLS), textWidth, ellipsis);
  const lines = wrapped.slice(0, maxRows);
  if (wrapped.length > maxRows) {
    lines[maxRows - 1] = truncateTextToWidth(
      wrapped.slice(maxRows - 1).join(' '),
      textWidth,
      ellipsis,
    );
  }

  return lines.map((line, i) => [
    span(' '),
    span(i === 0 ? lead : ' '.repeat(lead.length), style),
    span(line, style),
  ]);
}
