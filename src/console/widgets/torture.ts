/**
 * Draws the progress and the result of a torture run (random faults under load). It always shows
 * the present, even at a past moment.
 */

import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type {
  TortureProgress,
  TortureRunOutcome,
  TortureRunState,
  TortureVerdict,
} from '../../lab/torture/progress.ts';
import { labelled, panelTitle } from '../drawing/panel.ts';
import { dim, type Row, type Style, span, truncateRow } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';

/**
 * Draws the progress of a torture run in at most five rows, or in four while no problem is found.
 */
export function renderTorturePanel(
  { progress, end }: TortureRunState,
  width: number,
  glyphs: Glyphs,
  quit: string,
): readonly Row[] {
  const rows = [
    ...(progress === null ? [[dim(' The run is starting.')]] : renderCounts(progress)),
    ...(end === null ? renderProgress(progress, width, glyphs) : renderOutcome(end, width, glyphs)),
  ];

  const title =
    progress === null || end !== null
      ? 'TORTURE'
      : `TORTURE epoch ${progress.epoch}: ${progress.phase}`;

  return [
    panelTitle(title, width, glyphs, renderRemark(progress, end, quit)),
    ...rows.map((row) => truncateRow(row, width, glyphs.ellipsis)),
  ];
}

/** One line for the status line of the other views. */
export function renderTortureLine(
  { progress, end }: TortureRunState,
  width: number,
  glyphs: Glyphs,
  quit: string,
): Row {
  if (end !== null) {
    const [glyph, style] = verdictStyle(end.verdict, glyphs);
    return [
      span(`${glyph} Torture: ${sanitizeUntrustedText(end.text, width)}; ${quit} quits`, style),
    ];
  }
  if (progress === null) return [span('Torture run is starting.', 'bold')];

  const { epoch, phase, faults, opsPerSecond, violations, leftMs } = progress;
  if (violations.length > 0) {
    return [
      span(`${glyphs.broken} Torture: ${sanitizeUntrustedText(violations[0] ?? '', width)}`, 'bad'),
    ];
  }

  const now = faults.length === 0 ? '' : ` (${faults.join(', ')})`;
  const text = `Torture, epoch ${epoch}: ${phase}${now}, ${formatWithCommas(opsPerSecond)}/s, ${leftText(leftMs)}`;
  return [span(sanitizeUntrustedText(text, width), 'bold')];
}

function renderRemark(
  progress: TortureProgress | null,
  end: TortureRunOutcome | null,
  quit: string,
): Row {
  if (end !== null) {
    return [span('finished: '), span(quit, 'key'), span(' quits and prints the report')];
  }
  return progress === null ? [] : [span(leftText(progress.leftMs))];
}

function leftText(ms: number): string {
  const seconds = Math.ceil(ms / 1_000);
  return ms <= 0
    ? 'time is up'
    : `${seconds < 60 ? `${seconds} s` : formatPreciseTime(seconds * 1_000)} left`;
}

function renderCounts(progress: TortureProgress): readonly Row[] {
  const { opsPerSecond, acked, unknown, leaderChanges, judged, toJudge, violations } = progress;
  return [
    labelled([
      [' ops/s', formatWithCommas(opsPerSecond)],
      ['acknowledged', formatWithCommas(acked)],
      ['unknown', formatWithCommas(unknown)],
      ['leader changes', formatWithCommas(leaderChanges)],
    ]),
    labelled([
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

function renderProgress(
  progress: TortureProgress | null,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  if (progress === null) return [];
  const { faults, violations } = progress;
  const now: Row = [
    dim(' active faults '),
    faults.length === 0
      ? span('none')
      : span(sanitizeUntrustedText(faults.join(', '), width), 'warn'),
  ];
  return violations.length === 0 ? [now] : [now, problemRow(violations, width, glyphs)];
}

function renderOutcome(
  { verdict, text, problems, folder }: TortureRunOutcome,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const [glyph, style] = verdictStyle(verdict, glyphs);
  const verdictRow: Row = [span(` ${glyph} `, style), span(text, style)];
  const row: Row =
    problems.length === 0
      ? verdictRow
      : [...verdictRow, span(': ', style), ...renderProblems(problems, width)];
  if (folder === null) return [row];
  return [
    row,
    [dim('   report, history and events: '), span(sanitizeUntrustedText(folder, width))],
  ];
}

function problemRow(problems: readonly string[], width: number, glyphs: Glyphs): Row {
  return [span(` ${glyphs.broken} `, 'bad'), ...renderProblems(problems, width)];
}

function renderProblems(problems: readonly string[], width: number): Row {
  const which = problems.length < 2 ? '' : `first of ${problems.length}: `;
  return [span(`${which}${sanitizeUntrustedText(problems[0] ?? '', width)}`, 'bad')];
}

function verdictStyle(
  verdict: TortureVerdict,
  glyphs: Glyphs,
): readonly [glyph: string, style: Style] {
  if (verdict === 'kept') return [glyphs.holds, 'good'];
  return verdict === 'interrupted' ? [glyphs.unknown, 'warn'] : [glyphs.broken, 'bad'];
}
