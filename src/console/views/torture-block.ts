/**
 * Draws the progress and the result of a torture run (random faults under load). It always shows the present, even at a
 * past moment.
 */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatElapsedTime } from '../../base/text/duration.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { TortureProgress, TortureRunOutcome, TortureRunState, TortureVerdict } from '../../lab/torture/progress.ts';
import { createTextSpan, type TerminalRow, type TerminalTextStyle, truncateRowToWidth } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { renderLabelValuePairs, renderPanelTitle } from './parts.ts';

/** Draws the progress of a torture run in at most five rows, or in four while no problem is found. */
export function renderTortureTestPanel(
  { progress, end }: TortureRunState,
  width: number,
  glyphs: TerminalGlyphs,
  quit: string,
): readonly TerminalRow[] {
  const rows = [
    ...(progress === null ? [[createTextSpan(' The run is starting.', 'dim')]] : numbers(progress)),
    ...(end === null ? standing(progress, width, glyphs) : ending(end, width, glyphs)),
  ];
  const title = progress === null || end !== null ? 'TORTURE' : `TORTURE epoch ${progress.epoch}: ${progress.phase}`;
  return [
    renderPanelTitle(title, width, glyphs, remark(progress, end, quit)),
    ...rows.map((row) => truncateRowToWidth(row, width, glyphs.ellipsis)),
  ];
}

/**
 * Draws the state of the torture run (random faults under load) in one line, shown in all views except the one with its progress.
 */
export function renderTortureTestLine(
  { progress, end }: TortureRunState,
  width: number,
  glyphs: TerminalGlyphs,
  quit: string,
): TerminalRow {
  if (end !== null) {
    const [glyph, style] = marks(end.verdict, glyphs);
    return [createTextSpan(`${glyph} Torture: ${sanitizeUntrustedText(end.text, width)}; ${quit} quits`, style)];
  }
  if (progress === null) return [createTextSpan('Torture run is starting.', 'bold')];
  const { epoch, phase, faults, opsPerSecond, violations, leftMs } = progress;
  if (violations.length > 0)
    return [createTextSpan(`${glyphs.broken} Torture: ${sanitizeUntrustedText(violations[0] ?? '', width)}`, 'bad')];
  const now = faults.length === 0 ? '' : ` (${faults.join(', ')})`;
  const text = `Torture, epoch ${epoch}: ${phase}${now}, ${formatWithCommas(opsPerSecond)}/s, ${leftText(leftMs)}`;
  return [createTextSpan(sanitizeUntrustedText(text, width), 'bold')];
}

function remark(progress: TortureProgress | null, end: TortureRunOutcome | null, quit: string): TerminalRow {
  if (end !== null)
    return [createTextSpan('finished: '), createTextSpan(quit, 'key'), createTextSpan(' quits and prints the report')];
  return progress === null ? [] : [createTextSpan(leftText(progress.leftMs))];
}

function leftText(ms: number): string {
  const whole = Math.ceil(ms / 1_000);
  return ms <= 0 ? 'time is up' : `${whole < 60 ? `${whole} s` : formatElapsedTime(whole * 1_000)} left`;
}

function numbers(progress: TortureProgress): readonly TerminalRow[] {
  const { opsPerSecond, acked, unknown, leaderChanges, judged, toJudge, violations } = progress;
  return [
    renderLabelValuePairs([
      [' ops/s', formatWithCommas(opsPerSecond)],
      ['acknowledged', formatWithCommas(acked)],
      ['unknown', formatWithCommas(unknown)],
      ['leader changes', formatWithCommas(leaderChanges)],
    ]),
    renderLabelValuePairs([
      [' histories checked', formatWithCommas(judged)],
      ['left to check', formatWithCommas(toJudge)],
      [
        'violations',
        violations.length === 0 ? 'none' : formatWithCommas(violations.length),
        violations.length === 0 ? 'good' : 'bad',
      ],
    ]),
  ];
}

function standing(progress: TortureProgress | null, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  if (progress === null) return [];
  const { faults, violations } = progress;
  const now: TerminalRow = [
    createTextSpan(' active faults ', 'dim'),
    faults.length === 0 ? createTextSpan('none') : createTextSpan(sanitizeUntrustedText(faults.join(', '), width), 'warn'),
  ];
  return violations.length === 0 ? [now] : [now, problemRow(violations, width, glyphs)];
}

function ending(
  { verdict, text, problems, folder }: TortureRunOutcome,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const [glyph, style] = marks(verdict, glyphs);
  const said: TerminalRow = [createTextSpan(` ${glyph} `, style), createTextSpan(text, style)];
  const row: TerminalRow = problems.length === 0 ? said : [...said, createTextSpan(': ', style), ...words(problems, width)];
  if (folder === null) return [row];
  return [row, [createTextSpan('   report, history and events: ', 'dim'), createTextSpan(sanitizeUntrustedText(folder, width))]];
}

function problemRow(problems: readonly string[], width: number, glyphs: TerminalGlyphs): TerminalRow {
  return [createTextSpan(` ${glyphs.broken} `, 'bad'), ...words(problems, width)];
}

function words(problems: readonly string[], width: number): TerminalRow {
  const which = problems.length < 2 ? '' : `first of ${problems.length}: `;
  return [createTextSpan(`${which}${sanitizeUntrustedText(problems[0] ?? '', width)}`, 'bad')];
}

function marks(verdict: TortureVerdict, glyphs: TerminalGlyphs): readonly [glyph: string, style: TerminalTextStyle] {
  if (verdict === 'kept') return [glyphs.holds, 'good'];
  return verdict === 'interrupted' ? [glyphs.unknown, 'warn'] : [glyphs.broken, 'bad'];
}
