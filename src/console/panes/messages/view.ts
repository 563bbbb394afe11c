/** Draws the Messages view: a sequence diagram with a lane for each node, in which time runs downwards. */

import { measureTextWidth, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatElectionReason } from '../../../base/text/election-reason.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import { outcomeOf, summarizeMessage } from '../../../ops/explain/why-message.ts';
import type { TracedMessage } from '../../../store/replica/trace.ts';
import { Canvas } from '../../drawing/canvas.ts';
import type { Area } from '../../drawing/layout.ts';
import { filterRemark, panelTitle } from '../../drawing/panel.ts';
import {
  clickable,
  fitRow,
  fitRows,
  highlight,
  type Row,
  type Style,
  sideBySide,
  span,
  styledRow,
  textRow,
} from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { filterOf } from '../../state/filter.ts';
import type { State } from '../../state/state.ts';
import { roleGlyph, roleStyle, termStyle } from '../../widgets/nodes.ts';
import { cursorOf, listTraceLines, type TraceLine, traceView } from './lines.ts';
import { renderRing } from './ring.ts';
import { describeFold, explainLine, formatTraceTime, messageOf } from './text.ts';

const TIME_CELLS = 14;
const TEXT_CELLS = 41;
const OUTCOME_CELLS = 12;
const EXPLANATION_ROWS = 2;
const NARRATION_ROWS = 3;

interface Lanes {
  readonly state: State;
  readonly glyphs: Glyphs;
  readonly width: number;
  /** Cells of the time column; a narrow screen has only the cursor there. */
  readonly left: number;
  readonly pitch: number;
}

export function renderTraceView(state: State, area: Area, glyphs: Glyphs): readonly Row[] {
  if (state.size.columns < 120 || state.size.rows < 40 || traceView.get(state).trace === null)
    return renderDiagram(state, area, glyphs);
  const ring = Math.min(64, Math.floor(area.width / 3));
  const width = area.width - ring - 3;
  const lines = listTraceLines(state);
  const line = lines[cursorOf(state, lines)];
  const panels = [
    { width, rows: renderDiagram(state, { ...area, width }, glyphs) },
    { width: ring, rows: renderRing(state, line === undefined ? null : messageOf(line), { ...area, width: ring }, glyphs) },
  ];
  return sideBySide(panels, glyphs);
}

function renderDiagram(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const count = Math.max(1, state.status.nodes.length);
  const left = width - TIME_CELLS - 3 * count < 28 ? 2 : TIME_CELLS;
  const pitch = Math.max(3, Math.min(10, Math.floor((width - left - TEXT_CELLS) / count)));
  const lanes = { state, glyphs, width, left, pitch };
  const lines = listTraceLines(state);
  const cursor = cursorOf(state, lines);
  const chosen = lines[cursor];
  const problem = describeProblems(state);
  const sentences = (text: string, style: Style): readonly Row[] =>
    wrapTextByWord(text, width - 2, glyphs.ellipsis).map((part) => textRow(` ${part}`, style));
  const title = panelTitle('MESSAGES', width, glyphs, remarkOf(state));
  if (chosen === undefined && problem !== null) return [title, ...sentences(problem, 'warn')];
  const scenario = state.debug?.title ? sentences(state.debug.title, 'title').slice(0, height < 12 ? 1 : 2) : [];
  const head = [
    title,
    ...scenario,
    ...(problem === null ? [] : sentences(problem, 'warn').slice(0, 1)),
    ...renderLaneHeads(lanes),
  ];
  const foot = height < 12 ? 0 : EXPLANATION_ROWS;
  const long = foot === 0 ? null : longNarrationOf(state);
  const narration = long === null ? [] : sentences(long, 'bold').slice(0, NARRATION_ROWS);
  const room = Math.max(1, height - head.length - foot - narration.length);
  const firstFlight = lines.findIndex(({ type }) => type === 'flight');
  const space = firstFlight < 0 ? room : Math.max(1, room - 1);
  const top = Math.max(0, Math.min(lines.length - space, cursor - Math.floor(space / 3)));
  const body = lines.slice(top, top + space).flatMap((line, i) => {
    const row = clickable(renderLine(lanes, line, top + i === cursor), { type: 'row', index: top + i });
    return top + i === firstFlight ? [panelTitle(`IN FLIGHT ${lines.length - firstFlight}`, width, glyphs), row] : [row];
  });
  const empty = filterOf(state, 'messages') === '' ? 'No messages yet.' : 'No message matches the filter.';
  const explanation = chosen === undefined ? sentences(empty, 'dim') : sentences(explainLine(state, chosen), 'plain');
  return [...head, ...fitRows(body, room), ...fitRows(explanation, foot), ...narration];
}

function describeProblems(state: State): string | null {
  const [{ trace }, { status, replay }] = [traceView.get(state), state];
  if (trace === null) return 'This cluster has no message trace: etcd does not report its Raft messages.';
  if (replay && trace.rows.length === 0) return 'This recording holds no messages.';
  const nodes = status.nodes.map(({ id }) => id).filter((id) => trace.problems.has(id));
  const groups = [...Map.groupBy(nodes, (id) => trace.problems.get(id))];
  return groups.length === 0 ? null : groups.map(([why, ids]) => `No trace from ${ids.join(', ')}: ${why}.`).join(' ');
}

function remarkOf(state: State): Row {
  const omitted = traceView.get(state).trace?.omitted ?? 0;
  return [
    ...filterRemark(filterOf(state, 'messages')),
    ...(omitted === 0 ? [] : [span(`sampled: ${formatWithCommas(omitted)} left out`, 'warn')]),
  ];
}

function renderLaneHeads({ state, glyphs, left, pitch, width }: Lanes): readonly Row[] {
  const canvas = new Canvas(width, 2);
  for (const [i, node] of state.status.nodes.entries()) {
    const x = left + i * pitch;
    const isChosen = node.id === state.nodeCursor;
    canvas.write(x, 0, node.id.slice(1 - pitch), isChosen ? 'active' : 'bold');
    const term = node.state === 'down' || node.status === null ? '' : `${pitch > 4 ? 'T' : ''}${node.status.term}`;
    canvas.write(x, 1, roleGlyph(node, glyphs) + (term.length < pitch ? term : ''), roleStyle(node));
    if (isChosen) canvas.write(x - 1, 0, glyphs.cursor, 'key');
  }
  return canvas.rows();
}

function renderLine(lanes: Lanes, line: TraceLine, isChosen: boolean): Row {
  const { state, glyphs, left, pitch, width } = lanes;
  const { nodes } = state.status;
  const cells = left + (nodes.length - 1) * pitch + 3;
  const canvas = new Canvas(cells, 1);
  if (left === TIME_CELLS) canvas.write(1, 0, formatTraceTime(state, line.time).padStart(TIME_CELLS - 2), 'dim');
  if (isChosen) canvas.write(0, 0, glyphs.cursor, 'key');
  for (const i of nodes.keys()) canvas.write(left + i * pitch, 0, line.type === 'fold' ? ':' : glyphs.vertical, 'dim');
  const row = [...drawLine(lanes, canvas, line, width - cells)];
  const whole = [...(canvas.rows()[0] ?? []), ...row];
  return isChosen ? highlight(whole, width, glyphs.ellipsis) : whole;
}

/** Draws a line's arrow or mark on the lanes, and returns the text beside them. */
function drawLine(lanes: Lanes, canvas: Canvas, line: TraceLine, width: number): Row {
  const { glyphs } = lanes;
  const beside = (message: TracedMessage, word: string, style: Style): Row => {
    const isKnown = laneOf(lanes, message.from) !== null && laneOf(lanes, message.to) !== null;
    const text = textRow(`${isKnown ? '' : `${message.from}>${message.to} `}${summarizeMessage(message)}`);
    const cells = Math.min(44, width - Math.min(OUTCOME_CELLS, Math.max(word.length, width - 27)) - 1);
    return [...fitRow(text, cells, glyphs.ellipsis), span(` ${word}`, style)];
  };
  if (line.type === 'fold') return textRow(describeFold(line.rows), 'dim');
  if (line.type === 'flight') {
    drawArrow(lanes, canvas, line.flight.message, 'open');
    return beside(line.flight.message, line.flight.isHeld ? 'held' : '', 'warn');
  }
  const { row } = line;
  if (row.type === 'note') return textRow(row.text, 'key');
  if (row.type === 'role') {
    const isLeader = row.role === 'leader';
    const glyph = isLeader
      ? glyphs.leader
      : row.role.endsWith('candidate')
        ? glyphs.candidate
        : row.role === 'down'
          ? glyphs.down
          : glyphs.follower;
    const x = laneOf(lanes, row.node);
    if (x !== null) canvas.write(x, 0, glyph, isLeader ? 'leader' : 'warn');
    const text = `${row.node} ${row.role}${row.role === 'down' ? '' : ` T${row.term}`}`;
    return styledRow([text, isLeader ? 'leader' : 'bold'], [`: ${formatElectionReason(row.reason)}`, 'dim']);
  }
  drawArrow(lanes, canvas, row.message, row.end?.type ?? 'open');
  const { word, tone } = outcomeOf(row);
  return beside(row.message, word, tone === 'plain' ? 'dim' : tone);
}

function laneOf({ state, left, pitch }: Lanes, node: string): number | null {
  const at = state.status.nodes.findIndex(({ id }) => id === node);
  return at < 0 ? null : left + at * pitch;
}

function drawArrow(lanes: Lanes, canvas: Canvas, message: TracedMessage, end: 'received' | 'dropped' | 'open'): void {
  const [from, to] = [laneOf(lanes, message.from), laneOf(lanes, message.to)];
  if (from === null || to === null || from === to) return;
  const { glyphs } = lanes;
  const style = termStyle(Number(message.fields['term']) || 0);
  const way = Math.sign(to - from);
  const shaft = end === 'open' ? glyphs.absent : glyphs.horizontal;
  canvas.write(Math.min(from, to) + 1, 0, shaft.repeat(Math.abs(to - from) - 1), style);
  canvas.write(from, 0, glyphs.linkOk, style);
  if (end === 'dropped') canvas.write(to - way, 0, glyphs.down, 'bad');
  else canvas.write(to - way, 0, way > 0 ? '>' : '<', style);
}

/** A scenario's text that is too long for the status line. The Messages view shows it whole. */
export function longNarrationOf({ debug, size }: State): string | null {
  const text = debug?.violation === null ? debug.narration : null;
  return text !== null && measureTextWidth(text) >= size.columns ? text : null;
}
