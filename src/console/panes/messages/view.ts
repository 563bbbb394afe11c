/**
 * Lays out the Messages view: the nodes with their logs, what happened and why, and in virtual time
 * what can happen next.
 */

import { formatWithCommas } from '../../../base/text/wording.ts';
import type { ObservedNode } from '../../../cluster/driver.ts';
import type { DebuggerStatus } from '../../../cluster/trace/debugger.ts';
import { rpcNameOf, summarizeMessage } from '../../../explain/why-message.ts';
import { findOfferedKey } from '../../actions/offers.ts';
import type { Area } from '../../drawing/layout.ts';
import { filterRemark, paragraph } from '../../drawing/panel.ts';
import { clickable, dim, fitRows, highlight, type Row, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import { filterOf } from '../../state/filter.ts';
import { groupNodes } from '../../state/node-groups.ts';
import type { State } from '../../state/state.ts';
import { beside, drawBox, firstFitting } from '../../widgets/box.ts';
import { drawHistoryPanels, TIMELINE_ROWS } from '../../widgets/history-panels.ts';
import { drawLessonKeys } from '../../widgets/keys-panel.ts';
import { drawLogLegend } from '../../widgets/log-blocks.ts';
import { layOutLogs } from '../../widgets/log-panel.ts';
import { drawNodes, measureNodes } from '../../widgets/node-cards.ts';
import { drawDiagram } from './diagram.ts';
import { cursorOf, hasMessageFocus, listTraceLines, type TraceLine, traceView } from './lines.ts';
import { explainLine } from './text.ts';

/** The height from which the cards fit above the logs. */
const CARDS_HEIGHT = 28;
/** The rows that the messages keep. In virtual time and in a lesson the logs come first. */
const LEAST_HEIGHT = 6;
const LESSON_HEIGHT = 16;

export function renderTraceView(
  state: State,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const { debug, status } = state;
  const lines = listTraceLines(state);
  const cursor = cursorOf(state, lines);
  const past = lines.filter(({ type }) => type !== 'flight');
  const scene = {
    status,
    glyphs,
    now: state.now,
    cursor: state.nodeCursor,
    steps: state.moment?.election?.steps,
  };

  const { most } = measureNodes(status, width);
  const cards =
    height >= CARDS_HEIGHT && most + status.nodes.length < height / 2
      ? drawNodes(scene, width, most)
      : [];

  const least = debug === null && state.lesson === null ? LEAST_HEIGHT : 2;
  const nodes = [
    ...cards,
    ...drawLogBox(
      state,
      { width, height: height - cards.length - least },
      cards.length > 0,
      glyphs,
    ),
  ];

  const top = [
    ...nodes,
    ...drawLessonKeys(state, { width, height: height - nodes.length }, glyphs),
  ];

  const problem = describeProblems(state);
  const warning = problem === null ? [] : paragraph(problem, width, 'warn', glyphs).slice(0, 2);
  const explanation = paragraph(
    explain(state, hasMessageFocus(state) ? lines[cursor] : past.at(-1)),
    width,
    'plain',
    glyphs,
  );

  const room = height - top.length - warning.length;
  const usual =
    room < 5 ? room : Math.min(room - 3, debug === null ? 2 : Math.max(2, explanation.length));

  // On a small screen the lesson's text is the explanation.
  const why = fitRows(explanation, state.lesson !== null && room < 10 ? 0 : usual);
  const next = debug === null ? 0 : Math.min(44, Math.floor(width * 0.3));

  // A lesson has few messages, so the timeline and the events get the rows that they leave.
  const spare =
    state.lesson === null ? 0 : room - why.length - Math.max(LESSON_HEIGHT, past.length + 2);
  const history =
    spare < TIMELINE_ROWS
      ? []
      : drawHistoryPanels(state, { width, height: spare }, glyphs, ['plots', 'events']);

  const area = { width: width - next, height: room - why.length - history.length };
  const omitted = traceView.get(state).trace?.omitted ?? 0;
  const groups = groupNodes(status).map(({ nodes }) => nodes.map(({ id }) => id).join(' '));

  // Nodes that a lesson has stopped belong to no side.
  const showsGroups =
    groups.length > 1 &&
    (state.lesson === null || status.nodes.every((node) => node.state === 'up'));

  const note = [
    ...(!showsGroups ? [] : [span(`partition ${groups.join(' / ')} `, 'bad')]),
    ...filterRemark(filterOf(state, 'messages')),
    ...(omitted === 0 ? [] : [span(`sampled: ${formatWithCommas(omitted)} left out`, 'warn')]),
  ];

  const diagram =
    area.height < 3 && state.lesson !== null
      ? []
      : drawDiagram(
          state,
          past,
          hasMessageFocus(state) ? cursor : past.length,
          { ...area, note },
          glyphs,
        );

  const boxes =
    debug === null
      ? diagram
      : beside([diagram, drawNext(state, lines, { ...area, width: next }, glyphs)]);

  return [...top, ...warning, ...boxes, ...why, ...history];
}

function explain(state: State, line: TraceLine | undefined): string {
  const { debug, keymap } = state;
  if (traceView.get(state).trace === null) return 'The Events view shows the changes of leader.';
  if (line === undefined) {
    return filterOf(state, 'messages') === ''
      ? 'No messages yet.'
      : 'No message matches the filter.';
  }
  if (
    debug?.summary != null &&
    traceView.get(state).cursor === null &&
    filterOf(state, 'messages') === ''
  ) {
    return debug.summary;
  }
  if (debug === null || hasMessageFocus(state)) return explainLine(state, line);
  if (debug.step > 0 || debug.isRunning) return explainLine(state, line);
  if (debug.lastStep > 0 && debug.goal === null) {
    return `Paused. ${keyFor(keymap, 'freeze')} plays the run, and ${keyFor(keymap, 'next-change')} goes to its next change. If you act, the rest of the run is replaced.`;
  }

  const blocks =
    'Each block is a log entry: T1 is its term, and a leader begins its term with an empty one.';
  return `Paused. ${debug.goal === null ? 'For guided exercises: raftkv-tui learn.' : 'Choose a node and act on it.'} ${blocks}`;
}

function describeProblems(state: State): string | null {
  const { trace } = traceView.get(state);
  const { status, replay } = state;
  if (trace === null) {
    return 'This cluster has no message trace: its nodes do not report their Raft messages.';
  }
  if (replay && trace.rows.length === 0) return 'This recording holds no messages.';
  const nodes = status.nodes.map(({ id }) => id).filter((id) => trace.problems.has(id));
  const groups = [...Map.groupBy(nodes, (id) => trace.problems.get(id))];
  return groups.length === 0
    ? null
    : groups.map(([why, ids]) => `No trace from ${ids.join(', ')}: ${why}.`).join(' ');
}

/** A row for each node: its role and term unless the cards show them, its vote, and its log. */
function drawLogBox(
  state: State,
  { width, height }: Area,
  hasCards: boolean,
  glyphs: Glyphs,
): readonly Row[] {
  const { debug, nodeCursor, status } = state;
  if (height < 3 || status.nodes.length === 0) return [];

  const inner = { width: width - 2, height: height - 2 };
  const { ruler, indent, rows } = layOutLogs(state, inner, glyphs, {
    details: hasCards ? 'vote' : 'role',
  });

  const name = (hasCards ? 'LOGS' : 'NODES').padEnd(indent - 8);
  const selected = status.nodes.find(({ id }) => id === nodeCursor);

  // During a lesson the status line has the legend.
  const legend = state.lesson === null ? drawLogLegend() : [];
  const note =
    debug === null || selected === undefined ? legend : drawActions(state, debug, selected);
  const box = {
    width,
    height: rows.length + 2,
    title: [span(name, 'title'), dim('index '), ...ruler],
    note,
  };

  return drawBox({ ...box, remark: debug?.goal !== null ? [] : drawLogLegend() }, rows, glyphs);
}

/** The keys that can act on the chosen node now. */
function drawActions(state: State, { nextWrite }: DebuggerStatus, node: ObservedNode): Row {
  const { keymap } = state;
  const { leader } = state.status;
  const isUp = node.state === 'up';
  const follows = isUp && node.status?.role !== 'leader';
  const actions = [
    ['nominate', `elect ${node.id}`, follows],
    ['replicate', `replicate to ${node.id}`, isUp && leader !== null && leader !== node.id],
    ['propose', `write ${nextWrite}`, leader !== null],
    ['kill-or-restart', `${node.state === 'down' ? 'restart' : 'kill'} ${node.id}`, true],
    ['time-out', `time out ${node.id}`, follows],
  ] as const;

  return actions
    .filter(([action, , isOffered]) => isOffered && findOfferedKey(state, action) !== null)
    .flatMap(([action, text], i) => [
      span(`${i === 0 ? '' : '  '}${keyFor(keymap, action)} `, 'key'),
      span(text),
    ]);
}

/** The messages in flight, and the election timer that runs out first. */
function drawNext(
  state: State,
  lines: readonly TraceLine[],
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const cursor = cursorOf(state, lines);
  const flights = lines.flatMap((line, index) => {
    if (line.type !== 'flight') return [];
    const { message, isHeld } = line.flight;
    const head = `${message.from}>${message.to} ${isHeld ? 'held: ' : ''}`;
    const names = [...summarizeMessage(message), rpcNameOf(message)];
    const text = head + (firstFitting(names, width - 3 - head.length) || message.kind);
    const row = [
      span(index === cursor ? glyphs.cursor : ' ', 'key'),
      span(text, isHeld ? 'warn' : 'plain'),
    ];

    return [
      clickable(index === cursor && hasMessageFocus(state) ? highlight(row, width - 2, '') : row, {
        type: 'row',
        index,
      }),
    ];
  });

  const timers = state.status.nodes.flatMap(({ id, state: process, status }) =>
    process === 'up' && status?.election != null && status.role !== 'learner'
      ? { id, ms: Math.max(0, Math.round(status.election.timeoutMs - status.election.elapsedMs)) }
      : [],
  );

  const timer = timers
    .sort((a, b) => a.ms - b.ms)
    .map(({ id, ms }) => [dim(` ${id} ${width < 34 ? 'timeout' : 'times out'} in ${ms} ms`)]);

  const top = Math.max(0, cursor - (lines.length - flights.length) + 3 - height);
  const note = flights.length === 0 ? [] : [dim(`${flights.length} in flight`)];
  return drawBox(
    { width, height, title: textRow('NEXT', 'title'), note },
    [...flights, ...timer].slice(top),
    glyphs,
  );
}
