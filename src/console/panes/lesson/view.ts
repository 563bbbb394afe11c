/**
 * Draws the current page of a lesson under the view that it describes. The pane grows with its text
 * and leaves the remaining rows to the view.
 */

import { sanitizeUntrustedText, wrapMultilingualText } from '../../../base/text/cell-width.ts';
import type { DrawingStyle } from '../../../lab/lesson/figure.ts';
import type { LessonPage } from '../../../lab/lesson/shown.ts';
import { describeVerdict, LESSON_PANE_TEXTS } from '../../../lab/lesson/wording.ts';
import { panelTitle, paragraph } from '../../drawing/panel.ts';
import { dim, fitRows, type Row, type Style, span, TEXT_CURSOR } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { LessonState } from '../../state/state.ts';
import { drawBox } from '../../widgets/box.ts';

/** Maximum width of a lesson's text lines in cells: longer lines are hard to read. */
const MAX_CELLS = 100;
/**
 * Minimum number of rows that a lesson leaves to the view above it, if the lesson's text permits.
 */
const MIN_VIEW = 6;
/** A narrower screen gives the cells of the frame to the text and to the view. */
const FRAME_FROM = 100;

const MARKS: Readonly<Record<DrawingStyle, Style>> = {
  plain: 'plain',
  dim: 'dim',
  here: 'warn',
  path: 'key',
  found: 'good',
  head: 'title',
};

/** Returns the label of the key that is bound to a letter of the lesson. */
type LabelOf = (letter: string) => string;

export function renderLessonPane(
  { shown, typed, folded }: LessonState,
  width: number,
  body: number,
  glyphs: Glyphs,
  labelOf: LabelOf = (letter) => letter,
): readonly Row[] {
  const page = dim(`${shown.step}/${shown.of}`);
  const title = panelTitle(headline(shown), width, glyphs, [page]);
  if (folded) return [title];

  // A figure needs the whole width.
  const border = Number(shown.figure === null && width >= FRAME_FROM && body > MIN_VIEW + 2);
  const rows = pageRows(shown, typed, Math.min(width - 2 - 2 * border, MAX_CELLS), glyphs, labelOf);
  const usual = body < 26 ? 5 : 7;
  const room = Math.max(
    Math.min(usual, body - 1),
    Math.min(rows.length, shown.figure === null ? body - MIN_VIEW - border : body - 1),
  );

  const height = Math.max(1, room);
  const cut =
    rows.length > height ? [...rows.slice(0, height - 1), [dim(` ${glyphs.ellipsis}`)]] : rows;
  if (border === 0) return [title, ...fitRows(cut, height)];

  const box = {
    width,
    height: height + 2,
    title: [span(headline(shown), 'title')],
    remark: [page],
    style: 'key',
  } as const;

  return drawBox(box, cut, glyphs);
}

function headline({ title, part, past, language }: LessonPage): string {
  const lead = past ? LESSON_PANE_TEXTS.past[language] : LESSON_PANE_TEXTS.lesson[language];
  return `${lead} ${title}${language === 'zh' ? '：' : ': '}${part}`;
}

function pageRows(
  shown: LessonPage,
  typed: string,
  width: number,
  glyphs: Glyphs,
  labelOf: LabelOf,
): readonly Row[] {
  const { kind, text, because, caption, language, remember } = shown;
  const prose = (words: string, style: Style): readonly Row[] =>
    paragraph(words.replace(/(?<=Press |按 )r(?= )/, labelOf('r')), width + 2, style, glyphs);
  return [
    ...verdictRows(shown, prose, glyphs),
    ...(because === null ? [] : prose(because, 'dim')),
    ...(remember === null
      ? []
      : prose(`${LESSON_PANE_TEXTS.remember[language]}${remember}`, 'bold')),
    ...prose(text, 'plain'),
    ...choiceRows(shown, width, glyphs, labelOf),
    ...(shown.kind === 'guess' ? [guessRow(shown, typed)] : []),
    ...figureRows(shown, width),
    ...(caption === '' ? [] : prose(caption, 'bold')),
    ...(kind === 'ready' || kind === 'busy' || kind === 'done'
      ? prose(LESSON_PANE_TEXTS[kind][language], 'key')
      : []),
  ];
}

function verdictRows(
  shown: LessonPage,
  prose: (text: string, style: Style) => readonly Row[],
  glyphs: Glyphs,
): readonly Row[] {
  const { verdict } = shown;
  const line = describeVerdict(shown);
  if (line === null) return [];
  const isGood = verdict === 'right' || verdict === 'close';
  const badGlyph = verdict === 'wrong' ? glyphs.broken : glyphs.unknown;
  const glyph = isGood ? glyphs.holds : badGlyph;
  return prose(`${glyph} ${line}`, isGood ? 'good' : 'warn');
}

function choiceRows(
  { choices, chosen, kind }: LessonPage,
  width: number,
  glyphs: Glyphs,
  labelOf: LabelOf,
): readonly Row[] {
  if (kind !== 'ask') return [];
  const labels = choices.map((_, i) => labelOf('abcd'.charAt(i)));
  const cells = Math.max(1, ...labels.map(({ length }) => length));
  return choices.flatMap(({ id, text }, i) =>
    wrapMultilingualText(
      sanitizeUntrustedText(text, width * 4),
      width - 3 - cells,
      glyphs.ellipsis,
    ).map((line, row): Row => {
      const letter = (row === 0 ? (labels[i] ?? '') : '').padEnd(cells);
      return [span(`  ${letter}  `, 'key'), span(line, id === chosen ? 'good' : 'plain')];
    }),
  );
}

function guessRow({ unit, chosen }: LessonPage, typed: string): Row {
  return [
    span('  > ', 'key'),
    span(typed === '' ? (chosen ?? '') : typed, 'bold'),
    TEXT_CURSOR,
    span('_', 'bold'),
    dim(` ${unit}`),
  ];
}

function figureRows({ figure }: LessonPage, width: number): readonly Row[] {
  if (figure === null) return [];
  return figure.rows.map(
    (pieces): Row => [
      span(' '),
      ...pieces.map(({ text, mark }) => span(sanitizeUntrustedText(text, width), MARKS[mark])),
    ],
  );
}
