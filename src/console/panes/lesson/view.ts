/**
 * Draws the current page of a lesson under the view that it describes. The pane grows with its text and leaves the
 * remaining rows to the view.
 */

import { sanitizeUntrustedText, wrapMultilingualText } from '../../../base/text/cell-width.ts';
import type { LessonDrawingSpanStyle } from '../../../lab/lesson/figure.ts';
import type { LessonPage, LessonPageScenarioStatement } from '../../../lab/lesson/shown.ts';
import { describeLessonPredictionVerdict, LESSON_PANE_TEXTS } from '../../../lab/lesson/wording.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, fitRows, type Row, type Style, span } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { LessonState } from '../../state/state.ts';

/** Maximum width of a lesson's text lines in cells: longer lines are hard to read. */
const WIDEST = 100;
/** Minimum number of rows that a lesson leaves to the view above it, if the lesson's text permits. */
const MIN_VIEW = 6;

const MARKS: Readonly<Record<LessonDrawingSpanStyle, Style>> = {
  plain: 'plain',
  dim: 'dim',
  here: 'warn',
  path: 'key',
  found: 'good',
  head: 'title',
};

export function renderLessonPane(
  { shown, typed, folded }: LessonState,
  width: number,
  body: number,
  glyphs: Glyphs,
): readonly Row[] {
  const title = panelTitle(headline(shown), width, glyphs, [dim(`${shown.step}/${shown.of}`)]);
  if (folded) return [title];
  const rows = pageRows(shown, typed, Math.min(width - 2, WIDEST), glyphs);
  const usual = body < 26 ? 7 : body < 46 ? 12 : 15;
  const room = Math.max(Math.min(usual, body - 1), Math.min(rows.length, shown.figure === null ? body - MIN_VIEW : body - 1));
  const height = Math.max(1, room);
  const cut = rows.length > height ? [...rows.slice(0, height - 1), [dim(` ${glyphs.ellipsis}`)]] : rows;
  return [title, ...fitRows(cut, height)];
}

function headline({ title, part, past, language }: LessonPage): string {
  const lead = past ? LESSON_PANE_TEXTS.past[language] : LESSON_PANE_TEXTS.lesson[language];
  return `${lead} ${title}${language === 'zh' ? '：' : ': '}${part}`;
}

function pageRows(shown: LessonPage, typed: string, width: number, glyphs: Glyphs): readonly Row[] {
  const { text, because, caption, language, remember } = shown;
  return [
    ...verdictRows(shown, width, glyphs),
    ...(remember === null ? [] : prose(`${LESSON_PANE_TEXTS.remember[language]}${remember}`, width, 'bold', glyphs)),
    ...prose(text, width, 'plain', glyphs),
    ...(because === null ? [] : prose(because, width, 'dim', glyphs)),
    ...choiceRows(shown, width, glyphs),
    ...(shown.kind === 'guess' ? [guessRow(shown, typed)] : []),
    ...statementRows(shown.statements, width, glyphs),
    ...(shown.waiting === null || shown.kind !== 'busy' ? [] : prose(waitingText(shown), width, 'warn', glyphs)),
    ...figureRows(shown, width),
    ...(caption === '' ? [] : prose(caption, width, 'bold', glyphs)),
    ...(shown.kind === 'ready' ? [[span(` ${LESSON_PANE_TEXTS.ready[language]}`, 'key')]] : []),
  ];
}

const prose = (text: string, width: number, style: Style, glyphs: Glyphs): readonly Row[] =>
  wrapMultilingualText(sanitizeUntrustedText(text, width * 8), width, glyphs.ellipsis).map((line) => [span(` ${line}`, style)]);

function verdictRows(shown: LessonPage, width: number, glyphs: Glyphs): readonly Row[] {
  const { verdict } = shown;
  const line = describeLessonPredictionVerdict(shown);
  if (line === null) return [];
  const isGood = verdict === 'right' || verdict === 'close';
  const glyph = isGood ? glyphs.holds : verdict === 'wrong' ? glyphs.broken : glyphs.unknown;
  return prose(`${glyph} ${line}`, width, isGood ? 'good' : 'warn', glyphs);
}

function choiceRows({ choices, chosen, kind }: LessonPage, width: number, glyphs: Glyphs): readonly Row[] {
  if (kind !== 'ask') return [];
  return choices.flatMap(({ id, text }, i) =>
    wrapMultilingualText(sanitizeUntrustedText(text, width * 4), width - 4, glyphs.ellipsis).map((line, row): Row => {
      const letter = row === 0 ? 'abcd'.charAt(i) : ' ';
      return [span(`  ${letter}  `, 'key'), span(line, id === chosen ? 'good' : 'plain')];
    }),
  );
}

function guessRow({ unit, chosen }: LessonPage, typed: string): Row {
  return [span('  > ', 'key'), span(`${typed === '' ? (chosen ?? '') : typed}_`, 'bold'), dim(` ${unit}`)];
}

function statementRows(statements: readonly LessonPageScenarioStatement[], width: number, glyphs: Glyphs): readonly Row[] {
  const rows: { row: Row; cells: number }[] = [];
  for (const { text: script, state, lines } of statements) {
    // Names for nodes and for running commands are part of the script, not of the lesson.
    if (/^let \S+ = /.test(script)) continue;
    const text = script.replace(/^begin \S+: /, '');
    const answer = lines.length === 0 ? '' : `: ${lines.join(' ')}`;
    const [mark, style]: readonly [string, Style] =
      state === 'done' ? [glyphs.holds, 'good'] : state === 'doing' ? [glyphs.cursor, 'warn'] : ['>', 'dim'];
    for (const [i, line] of wrapMultilingualText(
      sanitizeUntrustedText(`${text}${answer}`, width),
      width - 4,
      glyphs.ellipsis,
    ).entries()) {
      const piece: Row = [span(` ${i === 0 ? mark : ' '} `, style), span(`${line} `, state === 'to-do' ? 'dim' : 'plain')];
      const cells = 4 + line.length;
      const last = rows.at(-1);
      if (last !== undefined && last.cells + cells <= width)
        rows[rows.length - 1] = { row: [...last.row, ...piece], cells: last.cells + cells };
      else rows.push({ row: piece, cells });
    }
  }
  return rows.map(({ row }) => row);
}

function waitingText({ waiting, language }: LessonPage): string {
  return waiting === '' || waiting === null
    ? LESSON_PANE_TEXTS.waiting[language]
    : `${LESSON_PANE_TEXTS.waitingFor[language]}${waiting}`;
}

function figureRows({ figure }: LessonPage, width: number): readonly Row[] {
  if (figure === null) return [];
  return figure.rows.map(
    (pieces): Row => [span(' '), ...pieces.map(({ text, mark }) => span(sanitizeUntrustedText(text, width), MARKS[mark]))],
  );
}
