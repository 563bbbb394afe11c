/**
 * Draws the current page of a lesson under the view that it describes. The pane grows with its text and leaves the
 * remaining rows to the view.
 */

import { sanitizeUntrustedText, wrapMultilingualText } from '../../../base/text/cell-width.ts';
import type { DrawingStyle } from '../../../lab/lesson/figure.ts';
import type { LessonPage } from '../../../lab/lesson/shown.ts';
import { describeVerdict, LESSON_PANE_TEXTS } from '../../../lab/lesson/wording.ts';
import { panelTitle, paragraph } from '../../drawing/panel.ts';
import { dim, fitRows, type Row, type Style, span } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { LessonState } from '../../state/state.ts';

/** Maximum width of a lesson's text lines in cells: longer lines are hard to read. */
const WIDEST = 100;
/** Minimum number of rows that a lesson leaves to the view above it, if the lesson's text permits. */
const MIN_VIEW = 6;

const MARKS: Readonly<Record<DrawingStyle, Style>> = {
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
  const { kind, text, because, caption, language, remember } = shown;
  return [
    ...verdictRows(shown, width, glyphs),
    ...(remember === null ? [] : prose(`${LESSON_PANE_TEXTS.remember[language]}${remember}`, width, 'bold', glyphs)),
    ...prose(text, width, 'plain', glyphs),
    ...(because === null ? [] : prose(because, width, 'dim', glyphs)),
    ...choiceRows(shown, width, glyphs),
    ...(shown.kind === 'guess' ? [guessRow(shown, typed)] : []),
    ...figureRows(shown, width),
    ...(caption === '' ? [] : prose(caption, width, 'bold', glyphs)),
    ...(kind === 'ready' || kind === 'busy' || kind === 'done'
      ? prose(LESSON_PANE_TEXTS[kind][language], width, 'key', glyphs)
      : []),
  ];
}

const prose = (text: string, width: number, style: Style, glyphs: Glyphs): readonly Row[] =>
  paragraph(text, width + 2, style, glyphs);

function verdictRows(shown: LessonPage, width: number, glyphs: Glyphs): readonly Row[] {
  const { verdict } = shown;
  const line = describeVerdict(shown);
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

function figureRows({ figure }: LessonPage, width: number): readonly Row[] {
  if (figure === null) return [];
  return figure.rows.map(
    (pieces): Row => [span(' '), ...pieces.map(({ text, mark }) => span(sanitizeUntrustedText(text, width), MARKS[mark]))],
  );
}
