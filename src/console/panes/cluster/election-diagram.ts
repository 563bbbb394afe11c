/**
 * Draws the last election as a diagram of lanes: a row for each of its steps. The traced messages
 * add who was asked, and the answers that no step names. Nodes always trace their elections, so
 * this costs them nothing.
 */

import type { NodeId } from '../../../base/brand.ts';
import { clamp } from '../../../base/numbers.ts';
import type { ClusterEvent } from '../../../ops/cluster/driver.ts';
import type { MessageRow, TraceRow } from '../../../ops/cluster/trace/message-log.ts';
import { sortByCause, termAt } from '../../../ops/explain/causal-order.ts';
import { listVoters } from '../../../ops/explain/connectivity.ts';
import { REFUSAL_RULES } from '../../../ops/explain/election-sentences.ts';
import { type ElectionStep, listLastElectionSteps } from '../../../ops/explain/election-steps.ts';
import { isCandidacy } from '../../../ops/explain/explanation-context.ts';
import { findCommittedTerm } from '../../../ops/explain/status-at-step.ts';
import { findOfferedKey } from '../../actions/offers.ts';
import type { Area } from '../../drawing/layout.ts';
import { dim, type Row, type Span, type Style, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { memoize } from '../../state/memoize.ts';
import { canPlayLastElection } from '../../state/playback.ts';
import { slot } from '../../state/slot.ts';
import type { State } from '../../state/state.ts';
import { drawBox, shapesOf } from '../../widgets/box.ts';
import { drawArrow, drawEmptyLanes, drawMark, type Lanes } from '../../widgets/lanes.ts';
import { termStyle } from '../../widgets/node-state.ts';

export const electionTrace = slot<{ readonly rows: readonly TraceRow[] }>({ rows: [] });

const LABEL_CELLS = 34;

const findLastSteps = memoize(
  ['events', 'moment'],
  ({ events, moment }, voters: number, committedTerm: number) =>
    // The events of a moment are in order already.
    listLastElectionSteps(
      moment === null ? sortByCause(events.items) : events.items,
      voters,
      committedTerm,
    ),
);

export function drawElectionPanel(
  state: State,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const { moment, status } = state;
  const steps =
    moment?.election?.steps ??
    findLastSteps(state, listVoters(status).length, findCommittedTerm(status));
  const ids = status.nodes.map(({ id }) => id).join(' ');
  const key =
    moment?.election === undefined && canPlayLastElection(state)
      ? findOfferedKey(state, 'play-election')
      : null;
  return drawPanel(state, steps, electionTrace.get(state).rows, ids, key, width, height, glyphs);
}

const drawPanel = memoize(
  ['moment'],
  (
    { moment },
    steps: readonly ElectionStep[],
    trace: readonly TraceRow[],
    names: string,
    key: string | null,
    width: number,
    height: number,
    glyphs: Glyphs,
  ): readonly Row[] => {
    const ids = names.split(' ');
    const lanes = {
      ids,
      pitch: clamp(Math.floor((width - 4 - LABEL_CELLS) / ids.length), 3, 6),
      glyphs,
    };

    const messages = trace.filter(
      (row): row is MessageRow => row.type === 'message' && /vote$|^append$/.test(row.message.kind),
    );

    const rows = steps.flatMap((step) => {
      const isCurrent = step === moment?.election?.steps.at(-1);
      const mark = span(isCurrent ? `${shapesOf(glyphs).down} ` : '  ', 'key');
      const own = [
        mark,
        ...drawStep(step, messages, lanes),
        span(step.label, isCurrent ? 'key' : styleOf(step)),
      ];
      return step.type === 'followers'
        ? [...drawOtherAnswers(steps, step, messages, lanes), own]
        : [own];
    });

    const heads = [
      span('  '),
      ...ids.map((id) => span(id.slice(1 - lanes.pitch).padEnd(lanes.pitch), 'bold')),
    ];

    const isOpen = steps.length > 0 && steps.every(({ type }) => type !== 'victory');
    const present = isOpen ? 'ELECTION WITHOUT A WINNER' : 'LAST ELECTION';
    const title = textRow(moment === null ? present : 'ELECTION', 'title');
    const remark =
      key === null || steps.length === 0 ? [] : [span(key, 'key'), dim(' plays it step by step')];
    const body =
      steps.length === 0
        ? [textRow(' No election is recorded yet.', 'dim')]
        : [heads, ...rows.slice(3 - height)];

    return drawBox({ width, height, title, remark }, body, glyphs);
  },
);

function styleOf({ type }: ElectionStep): Style {
  if (type === 'victory') return 'leader';
  return type === 'note' ? 'dim' : 'plain';
}

/**
 * For each receiver, the message that is closest to `event`. Pre-votes and appends repeat within a
 * term.
 */
function listSent(
  messages: readonly MessageRow[],
  kind: string,
  from: NodeId | null,
  event: ClusterEvent,
): readonly MessageRow[] {
  const term = event.raft !== undefined && 'term' in event.raft ? event.raft.term : null;
  const distanceOf = ({ sent, time }: MessageRow): number =>
    Math.abs((sent?.time ?? time) - event.time);
  const all = messages.filter(
    ({ message }) =>
      message.kind === kind && message.from === from && message.fields['term'] === term,
  );
  const closestLast = all.sort((a, b) => distanceOf(b) - distanceOf(a));
  return [...new Map(closestLast.map((row) => [row.message.to, row])).values()];
}

function drawStep(
  { type, event, nodes }: ElectionStep,
  messages: readonly MessageRow[],
  lanes: Lanes,
): Row {
  const cells = drawEmptyLanes(lanes);
  const { glyphs } = lanes;
  const raft = event?.raft;
  const [from = '', to = ''] = nodes;
  if (type === 'request' && event !== null && raft?.type === 'election') {
    const [kind, style] = raft.preVote
      ? (['pre-vote', 'dim'] as const)
      : (['vote', termStyle(raft.term)] as const);
    drawBroadcast(cells, listSent(messages, kind, event.node, event), style, lanes);
    drawMark(cells, from, span(glyphs.candidate, 'warn'), lanes);
  } else if (type === 'request' || type === 'reply') {
    const isRefused = raft?.type === 'vote-received' && !raft.granted;
    drawArrow(cells, { from, to, style: isRefused ? 'bad' : 'good', fate: 'received' }, lanes);
  } else if (type === 'followers' && event !== null && raft?.type === 'role') {
    const appends = listSent(messages, 'append', raft.leader, event).filter(({ message }) =>
      nodes.includes(message.to),
    );
    drawBroadcast(cells, appends, termStyle(raft.term), lanes);
    drawMark(cells, raft.leader ?? '', span(glyphs.leader, 'leader'), lanes);
  } else if (type === 'note') {
    for (const node of nodes) drawMark(cells, node, span(glyphs.follower, 'warn'), lanes);
  } else {
    drawMark(cells, from, markOf(type, glyphs), lanes);
  }

  return cells;
}

function markOf(type: ElectionStep['type'], glyphs: Glyphs): Span {
  if (type === 'loss') return span(glyphs.down, 'bad');
  return type === 'commit' ? span(glyphs.holds, 'good') : span(glyphs.leader, 'leader');
}

/** The longest arrow comes first, so that the heads of the others stay visible. */
function drawBroadcast(
  cells: Span[],
  sent: readonly MessageRow[],
  style: Style,
  lanes: Lanes,
): void {
  const lengthOf = ({ message }: MessageRow): number =>
    Math.abs(lanes.ids.indexOf(message.to) - lanes.ids.indexOf(message.from));
  for (const { message, end } of sent.toSorted((a, b) => lengthOf(b) - lengthOf(a))) {
    drawArrow(
      cells,
      {
        from: message.from,
        to: message.to,
        style,
        fate: end?.type === 'dropped' ? 'dropped' : 'received',
      },
      lanes,
    );
  }
}

/**
 * A candidate does not report the answers that arrive after it has won or lost, but their senders
 * have traced them.
 */
function drawOtherAnswers(
  steps: readonly ElectionStep[],
  followers: ElectionStep,
  messages: readonly MessageRow[],
  lanes: Lanes,
): readonly Row[] {
  const term = followers.event && termAt(followers.event);
  const events = steps.flatMap(({ event }) =>
    event !== null && termAt(event) === term ? event : [],
  );

  const isNamed = ({ message }: MessageRow): boolean =>
    events.some(
      ({ node, raft }) =>
        node === message.from && raft?.type === 'vote-received' && raft.from === message.to,
    );

  const requests = events
    .filter(isCandidacy)
    .flatMap((event) => listSent(messages, 'vote', event.node, event));

  return requests.flatMap((row) => {
    const { from, to } = row.message;
    const verdict = row.end?.type === 'received' ? row.end.verdict : '';
    const refusal = Object.entries(REFUSAL_RULES).find(([reason]) => reason === verdict)?.[1].label;
    if (isNamed(row) || (verdict !== 'granted' && refusal === undefined)) return [];

    const cells = drawEmptyLanes(lanes);
    drawArrow(cells, { from: to, to: from, style: 'dim', fate: 'received' }, lanes);
    return [
      [
        span('  '),
        ...cells,
        dim(
          refusal === undefined
            ? `${to} votes for ${from}, too late to count`
            : `${to} refuses ${from}: ${refusal}`,
        ),
      ],
    ];
  });
}
