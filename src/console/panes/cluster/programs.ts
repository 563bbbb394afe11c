/**
 * Draws the two programs of a lesson on both sides of the store, with an arrow for each call. Time
 * runs downwards.
 */

import { PROGRAM_TEXTS, type ShownCall, type ShownPrograms } from '../../../lab/lesson/programs.ts';
import type { LessonLanguage } from '../../../lab/lesson/text.ts';
import type { Area } from '../../drawing/layout.ts';
import { dim, fitRow, type Row, rowWidth, type Style, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { blanks, centre, drawBox, shapesOf } from '../../widgets/box.ts';

/** A frame around the names and six rows. */
export const PROGRAMS_ROWS = 9;
/** A lower area has no frame, and shows only the newest calls. */
const MIN_FRAMED_ROWS = 4;
const MAX_LANE_CELLS = 30;
const PROGRAM_STYLES: readonly [Style, Style] = ['term1', 'term2'];

export function drawPrograms(
  { names, calls }: ShownPrograms,
  language: LessonLanguage,
  area: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const lane = Math.min(MAX_LANE_CELLS, Math.floor((area.width - 4) / 3));
  const join = (cellOf: (side: 0 | 1) => Row, store: string, style: Style): Row => [
    blanks((area.width - 2 - 3 * lane) >> 1),
    ...fitRow(cellOf(0), lane, glyphs.ellipsis),
    dim(glyphs.vertical),
    span(centre(store, lane - 2, glyphs), style),
    dim(glyphs.vertical),
    blanks(lane - rowWidth(cellOf(1))),
    ...cellOf(1),
  ];

  const pause = shapesOf(glyphs).paused;
  const rows = calls.flatMap((call, y) => {
    const cellOf = (side: 0 | 1): Row => {
      // Without the heading, a call names its program.
      const named =
        area.height < MIN_FRAMED_ROWS ? { ...call, call: `${call.program}: ${call.call}` } : call;
      if (call.program === names[side]) return drawArrow(named, side, lane, glyphs);
      return calls.slice(0, y).findLast(({ program }) => program === names[side])?.pauses
        ? textRow(pause, 'warn')
        : [];
    };

    const usual = PROGRAM_STYLES[names.indexOf(call.program ?? '')] ?? 'warn';
    const row = call.hasFailed
      ? join(cellOf, `${glyphs.broken} ${call.answer}`, 'bad')
      : join(cellOf, call.answer, usual);

    const paused = textRow(`${pause} ${PROGRAM_TEXTS.paused[language]}`, 'warn');
    return call.pauses
      ? [row, join((side) => (names[side] === call.program ? paused : []), '', 'plain')]
      : [row];
  });
  if (area.height < MIN_FRAMED_ROWS) {
    return rows.slice(-area.height).map((row) => [blanks(1), ...row]);
  }

  const heading = join(
    (side) => [span(names[side], PROGRAM_STYLES[side], true)],
    PROGRAM_TEXTS.store[language],
    'bold',
  );

  const rest = Array.from({ length: area.height }, (_, y) =>
    join(() => [], y + rows.length === 0 ? PROGRAM_TEXTS.none[language] : '', 'dim'),
  );

  const title = textRow(PROGRAM_TEXTS.title[language], 'title');
  return drawBox(
    { ...area, title },
    [heading, ...rows.slice(Math.min(-1, 3 - area.height)), ...rest],
    glyphs,
  );
}

function drawArrow({ call }: ShownCall, side: 0 | 1, width: number, glyphs: Glyphs): Row {
  const text = span(call);
  const style = PROGRAM_STYLES[side];
  const line = glyphs.horizontal.repeat(Math.max(0, width - text.cells - 2));
  return side === 0
    ? [text, span(` ${line}${glyphs.cursor}`, style)]
    : [span(`${shapesOf(glyphs).from}${line} `, style), text];
}
