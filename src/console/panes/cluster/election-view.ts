/**
 * Draws the first view at a step of an election: the cards, the lanes that hang from them, and the
 * logs if there is room or if they decide a vote.
 */

import type { ObservedNode } from '../../../cluster/driver.ts';
import type { TraceRow } from '../../../cluster/trace/message-log.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { fitRows, type Row } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { Moment } from '../../state/recording-navigator.ts';
import { slot } from '../../state/slot.ts';
import type { State } from '../../state/state.ts';
import { framePanel } from '../../widgets/box.ts';
import { drawLogLegend } from '../../widgets/log-blocks.ts';
import { drawLogs } from '../../widgets/log-panel.ts';
import { drawNames, drawNodes, measureCards, type NodesScene } from '../../widgets/node-cards.ts';
import { listFigures } from './election-figures.ts';
import { drawLaneRow, type LaneLayout, layOutLanes } from './election-lanes.ts';

type Election = NonNullable<Moment['election']>;

export const electionTrace = slot<{ readonly rows: readonly TraceRow[] }>({ rows: [] });

/** A lane runs below the sign of its card's role. */
const CARD_INDENT = 2;
/** The cards give way to the names if they would leave fewer rows for the lanes. */
const MIN_LANE_ROWS = 3;
const FRAME_CELLS = 2;
/** The logs need these rows in addition to one for each node: the frame and the ruler. */
const LOG_EXTRA_ROWS = 3;
/** The logs of a voter and a candidate. */
const COMPARED_LOG_ROWS = 2 + LOG_EXTRA_ROWS;

export function drawPlayedElection(
  state: State,
  election: Election,
  nodes: NodesScene,
  { width, height }: Area,
): readonly Row[] {
  const { glyphs } = nodes;
  const scene = { ...nodes, steps: election.steps };
  const reserved = listComparedNodes(state, election, 1).length > 0 ? COMPARED_LOG_ROWS : 0;
  const { heads, indent } = drawHeads(scene, election, { width, height: height - reserved });
  const layout = layOutLanes(heads.at(-1) ?? [], indent, width, glyphs);

  const rest = height - heads.length;
  const logged = chooseLogs(state, election, rest);
  const logs = logged.length === 0 ? [] : drawLogPanel(state, logged, width, glyphs);
  return [...heads, ...drawLanes(state, election, layout, rest - logs.length), ...logs];
}

/** The cards are full only if all steps fit below them. */
function drawHeads(
  scene: NodesScene,
  { of }: Election,
  { width, height }: Area,
): { readonly heads: readonly Row[]; readonly indent: number } {
  const cards = measureCards(scene.status, width);
  if (cards === null || height - cards.least < MIN_LANE_ROWS) {
    return { heads: drawNames(scene, width).slice(0, Math.max(1, height - 1)), indent: 0 };
  }
  const rows = height - cards.most >= of ? cards.most : cards.least;
  return { heads: drawNodes(scene, width, rows), indent: CARD_INDENT };
}

/**
 * The nodes whose logs are shown, given `height` rows for the lanes and the logs. All logs are
 * shown if all steps fit above them. Otherwise, two logs stay for as long as the arrow of the
 * refusal that they explain.
 */
function chooseLogs(state: State, election: Election, height: number): readonly ObservedNode[] {
  const { nodes } = state.status;
  if (height - nodes.length - LOG_EXTRA_ROWS >= election.of) return nodes;
  const laneRows = height - COMPARED_LOG_ROWS;
  return laneRows < 1 ? [] : listComparedNodes(state, election, laneRows);
}

/** The voter and the candidate, if one of the last `count` steps is a refusal of an older log. */
function listComparedNodes(
  { status }: State,
  { steps }: Election,
  count: number,
): readonly ObservedNode[] {
  const refusal = steps
    .slice(-count)
    .findLast(({ claim }) => claim.kind === 'refusal' && claim.rule === 'log-behind');
  return status.nodes.filter(({ id }) => refusal?.nodes.includes(id));
}

/** The lanes continue below the current step. With too few rows, the oldest steps scroll away. */
function drawLanes(
  state: State,
  { steps, of }: Election,
  layout: LaneLayout,
  height: number,
): readonly Row[] {
  if (height <= 0) return [];
  const trace = electionTrace.get(state).rows;
  const isSpaced = height >= 2 * of;
  const rows = steps
    .slice(-height)
    .flatMap((step) => [
      drawLaneRow(layout, step.status, listFigures(step, trace), step === steps.at(-1)),
      ...(isSpaced ? [drawLaneRow(layout, step.status)] : []),
    ]);
  return [...rows, ...Array<Row>(height - rows.length).fill(drawLaneRow(layout, state.status))];
}

function drawLogPanel(
  state: State,
  nodes: readonly ObservedNode[],
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const inner = { width: width - FRAME_CELLS, height: nodes.length + 1 };
  const title = panelTitle('LOG', inner.width, glyphs, drawLogLegend());
  const rows = fitRows(drawLogs(state, inner, glyphs, { nodes }), inner.height);
  return framePanel([title, ...rows], width, nodes.length + LOG_EXTRA_ROWS, glyphs);
}
