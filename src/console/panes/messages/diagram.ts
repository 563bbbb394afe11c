/** Draws a sequence diagram with a lane for each node, in which time runs downwards. */

import { clamp } from '../../../base/numbers.ts';
import { formatElectionReason } from '../../../base/text/election-reason.ts';
import type { MessageRow, TraceRow } from '../../../cluster/trace/message-log.ts';
import { outcomeOf, summarizeMessage } from '../../../explain/why-message.ts';
import type { Area } from '../../drawing/layout.ts';
import {
  clickable,
  dim,
  fitRow,
  highlight,
  type Row,
  type Span,
  span,
  textRow,
} from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { State } from '../../state/state.ts';
import { drawBox, firstFitting } from '../../widgets/box.ts';
import { drawArrow, drawEmptyLanes, drawMark, hasArrow, type Lanes } from '../../widgets/lanes.ts';
import { termStyle } from '../../widgets/node-state.ts';
import type { TraceLine } from './lines.ts';
import { describeFold, formatTraceTime } from './text.ts';

const TIME_CELLS = 14;
/** A message with its main fields, in the short form and in words. */
const MESSAGE_CELLS = 31;
const FULL_MESSAGE_CELLS = 56;
const OUTCOME_CELLS = 26;
/** The lanes widen only when the messages have this much room. */
const TEXT_CELLS = FULL_MESSAGE_CELLS + OUTCOME_CELLS;
/** With less room for the messages, the times are hidden. */
const MIN_TEXT_CELLS = MESSAGE_CELLS + OUTCOME_CELLS;

type RoleRow = Extract<TraceRow, { readonly type: 'role' }>;

interface Layout extends Lanes {
  readonly textCells: number;
}

/** With `cursor` past the last line, it shows the newest lines and marks none. */
export function drawDiagram(
  state: State,
  lines: readonly TraceLine[],
  cursor: number,
  box: Area & { readonly note: Row },
  glyphs: Glyphs,
): readonly Row[] {
  const ids: readonly string[] = state.status.nodes.map(({ id }) => id);
  const width = box.width - 2;
  const room = Math.max(0, box.height - 2);
  const left = width - TIME_CELLS - 3 * ids.length < MIN_TEXT_CELLS ? 2 : TIME_CELLS;
  const pitch = clamp(Math.floor((width - left - TEXT_CELLS) / Math.max(1, ids.length)), 3, 10);
  const layout: Layout = { ids, pitch, textCells: width - left - pitch * ids.length, glyphs };
  const top = clamp(cursor - Math.floor(room / 3), 0, lines.length - room);
  const rows = lines.slice(top, top + room).map((line, i) => {
    const lanes = drawLanes(line, layout);
    const text = describeLine(line, layout);

    // Beside a date, the column has no room for seconds, and beside a year none for the time.
    const time =
      left === TIME_CELLS
        ? formatTraceTime(state, line.time).replace(/^(\w{3} \d\d \d\d:?\d\d).*/, '$1')
        : '';

    const row = [
      span(top + i === cursor ? glyphs.cursor : ' ', 'key'),
      dim(`${time} `.padStart(left - 1)),
      ...lanes,
      ...text,
    ];

    return clickable(top + i === cursor ? highlight(row, width, glyphs.ellipsis) : row, {
      type: 'row',
      index: top + i,
    });
  });

  const heads = ids.map((id) =>
    span(id.slice(1 - pitch).padEnd(pitch), id === state.nodeCursor ? 'key' : 'bold'),
  );

  const title = [
    dim((left === TIME_CELLS ? 'time' : '').padEnd(left - 2)),
    ...heads,
    span('WHAT HAPPENED', 'title'),
  ];

  return drawBox(
    { ...box, title },
    rows.length === 0 && state.lesson !== null ? [textRow(' Nothing yet.', 'dim')] : rows,
    glyphs,
  );
}

/** Returns one span for each cell, with the line's arrow or mark on top of the lanes. */
function drawLanes(line: TraceLine, layout: Layout): Row {
  const lanes = drawEmptyLanes(layout, line.type === 'fold' ? ':' : layout.glyphs.vertical);
  if (line.type !== 'row') return lanes;

  const { row } = line;
  if (row.type === 'role') drawMark(lanes, row.node, markOf(row, layout.glyphs), layout);
  if (row.type === 'message') {
    const { from, to, fields } = row.message;
    drawArrow(
      lanes,
      {
        from,
        to,
        style: termStyle(Number(fields['term']) || 0),
        fate: row.end?.type ?? 'in flight',
      },
      layout,
    );
  }

  return lanes;
}

function markOf({ role }: RoleRow, glyphs: Glyphs): Span {
  if (role === 'leader') return span(glyphs.leader, 'leader');
  if (role === 'down') return span(glyphs.down, 'warn');
  return span(role.endsWith('candidate') ? glyphs.candidate : glyphs.follower, 'warn');
}

/** Returns the text beside the lanes. */
function describeLine(line: TraceLine, layout: Layout): Row {
  if (line.type === 'flight') return [];
  if (line.type === 'fold') return textRow(describeFold(line.rows), 'dim');
  switch (line.row.type) {
    case 'note':
      return textRow(shorten(line.row.text, layout.textCells), 'key');
    case 'role':
      return describeRole(line.row, layout);
    case 'message':
      return describeMessage(line.row, layout);
  }
}

function describeRole(row: RoleRow, { textCells }: Layout): Row {
  const { node, role, term } = row;
  const text = role === 'down' ? `${node} down` : `${node} ${role} T${term}`;
  const why = shorten(`: ${formatElectionReason(row, node)}`, textCells - text.length);
  return [span(text, role === 'leader' ? role : 'bold'), dim(why)];
}

function describeMessage(row: MessageRow, layout: Layout): Row {
  const { message } = row;
  const { textCells, glyphs } = layout;
  const { word, tone } = outcomeOf(row);
  const ends = hasArrow(message, layout) ? '' : `${message.from}>${message.to} `;
  const usual = clamp(textCells - OUTCOME_CELLS, MESSAGE_CELLS, FULL_MESSAGE_CELLS);
  const cells = Math.max(8, Math.min(usual, textCells - Math.max(12, word.length) - 1));
  const texts = summarizeMessage(message);
  const text = textRow(ends + (firstFitting(texts, cells - ends.length) || texts.at(-1)));
  return [
    ...fitRow(text, cells, glyphs.ellipsis),
    span(` ${word}`, tone === 'plain' ? 'dim' : tone),
  ];
}

/** Drops a trailing duration or clause from a text that does not fit. */
function shorten(text: string, cells: number): string {
  return text.length <= cells ? text : text.replace(/ for \d+ ms$|; [a-z ]+\.$/, '');
}
