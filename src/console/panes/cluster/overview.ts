/** Draws the first view: the nodes, their logs, the timeline, and keys beside events. */
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { ClusterEvent } from '../../../ops/cluster/driver.ts';
import { doesClusterReportLogEntries } from '../../../ops/explain/log-cells.ts';
import { type Area, shareHeight, sizeClass } from '../../drawing/layout.ts';
import { filterRemark, panelTitle } from '../../drawing/panel.ts';
import { dim, fitRow, fitRows, type Row, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import { foldEvents } from '../../state/event-runs.ts';
import { filterOf, visibleNodes } from '../../state/filter.ts';
import { lateAfterMs } from '../../state/liveness.ts';
import { memoize } from '../../state/memoize.ts';
import { normalLagOf } from '../../state/rate.ts';
import type { State } from '../../state/state.ts';
import { beside, framePanel, joinFrames } from '../../widgets/box.ts';
import { NO_EVENTS, renderEvent } from '../../widgets/event-row.ts';
import { hasUnexplainedProblem, renderFindingsPanel } from '../../widgets/findings.ts';
import { drawLogLegend } from '../../widgets/log-blocks.ts';
import { drawLogs } from '../../widgets/log-panel.ts';
import { drawNodes, measureNodes } from '../../widgets/node-cards.ts';
import { renderNodeDetails } from '../../widgets/node-details.ts';
import { renderPlotColumn } from '../../widgets/plots.ts';
import { drawTimeline } from '../../widgets/timeline.ts';
import { renderDatabases } from './databases.ts';
import { renderRecentKeys } from './recent-keys-panel.ts';

type Rows = readonly Row[];

/** From this width on, the keys have room beside the events. */
const SPLIT_FROM = 76;
const SIDE_CELLS = 60;
/** The timeline without its axis. */
const SHORT_TIMELINE_ROWS = 3;
/** A list of events with fewer rows has only the main ones, each on one row. */
const FULL_EVENTS_ROWS = 6;

export function renderClusterOverview(state: State, { width, height }: Area, glyphs: Glyphs): Rows {
  if (sizeClass(state.size) !== 'L') return drawCluster(state, width, height, glyphs);
  const main = fitRows(drawCluster(state, width - SIDE_CELLS, height, glyphs), height);
  const node = state.status.nodes.find(({ id }) => id === state.nodeCursor);
  const top = 13 + state.status.nodes.length;
  const details = node === undefined ? [] : renderNodeDetails(state, node, SIDE_CELLS - 2, glyphs);
  const plots = renderPlotColumn(state, { width: SIDE_CELLS - 2, height: height - top - 1 }, glyphs);
  const side = [...framePanel(details, SIDE_CELLS, top, glyphs), ...framePanel(plots, SIDE_CELLS, height - top, glyphs)];
  return beside([main.map((row) => fitRow(row, width - SIDE_CELLS, glyphs.ellipsis)), side]);
}

function drawCluster(state: State, width: number, height: number, glyphs: Glyphs): Rows {
  const { status, now, nodeCursor: cursor, marked, roundTrips } = state;
  const count = status.nodes.length;
  const cards = measureNodes(status, width);
  const problems = hasUnexplainedProblem(state)
    ? renderFindingsPanel(state, width - 2, Math.min(Math.floor(height * 0.3), height - cards.least - count - 7), glyphs)
    : [];
  const spare = height - cards.most - problems.length - count - 3;
  const isTall = spare >= 12;
  const timelineRows = state.debug !== null ? 0 : isTall ? (spare < 30 ? 6 : 7) : 2;
  const fixed = (rows: number): { least: number; most: number } => ({ least: rows, most: rows });
  const hasLogs = doesClusterReportLogEntries(status);
  const [top = 0, findings = 0, logs = 0, lists = 0, time = 0] = shareHeight(height, [
    { least: Math.min(cards.least, height), most: isTall ? cards.most : cards.least },
    fixed(problems.length && problems.length + 1),
    hasLogs ? { least: Math.min(count + 2, 4), most: count + (isTall || count < 5 ? 3 : 2) } : fixed(count + 3),
    { least: problems.length > 0 || count > 5 ? 3 : 4, most: 4 },
    { least: timelineRows, most: timelineRows === 2 ? SHORT_TIMELINE_ROWS : timelineRows },
  ]);
  const scene = { status, glyphs, now, cursor, marked, roundTrips, shown: visibleNodes(state) };
  const selected = marked.length === 0 ? [] : [span(`${marked.length} selected`, 'key')];
  const remark = [...filterRemark(filterOf(state, 'nodes')), ...selected];
  const middle = hasLogs
    ? [
        panelTitle('LOG', width - 2, glyphs, remark.length > 0 ? remark : drawLogLegend()),
        ...drawLogs(state, width - 2, logs - 2, glyphs),
      ]
    : renderDatabases(state, width - 2, glyphs);
  const upper = [
    ...fitRows(drawNodes({ ...scene, lateMs: lateAfterMs(status), normalLag: normalLagOf(state) }, width, top), top),
    ...framePanel(problems, width, findings, glyphs),
  ];
  const logPanel = framePanel(middle, width, logs, glyphs);
  const listPanel = lists === 0 ? [] : drawLists(state, width, height - upper.length - logs - time, glyphs);
  const second = Math.floor(state.wall / 1_000);
  // A short timeline has no rows for its own frame, so it shares the lines of its neighbours.
  if (time > 0 && time <= SHORT_TIMELINE_ROWS && logs > 0 && lists > 0)
    return [...upper, ...joinFrames([logPanel, drawTimePanel(state, second, width, time + 2, glyphs), listPanel], glyphs)];
  return [...upper, ...logPanel, ...drawTimePanel(state, second, width, time, glyphs), ...listPanel];
}

function drawLists(state: State, width: number, height: number, glyphs: Glyphs): Rows {
  const keys = width < SPLIT_FROM || state.lesson !== null ? 0 : Math.floor(width * 0.4);
  const events = framePanel(renderRecentEvents(state, width - keys - 2, height - 1, glyphs), width - keys, height, glyphs);
  return keys === 0
    ? events
    : beside([framePanel(renderRecentKeys(state, keys - 2, height - 1, glyphs), keys, height, glyphs), events]);
}

/** A timeline of up to three rows has no frame. */
const drawTimePanel = memoize(
  ['metrics', 'traffic', 'moment', 'keymap'],
  (state, second: number, width: number, height: number, glyphs: Glyphs): Rows => {
    const { metrics, traffic, moment, keymap } = state;
    const samples = moment === null ? metrics.samples.slice(-width >> 1) : metrics.samples;
    const failed = traffic.samples.filter(({ refused, unknown }) => refused + unknown > 0);
    const timeline = {
      phases: metrics.phases,
      writes: new Map(samples.map((sample) => [sample.second, sample.writesPerSecond])),
      failures: failed.map(({ wall, refused, unknown }) => [wall - 1, refused > unknown ? 'x' : '?'] as const),
      end: Math.max(second, moment === null ? 0 : (metrics.open?.second ?? 0)) * 1_000 + 999,
      cursor: moment?.wall ?? null,
    };
    if (height <= SHORT_TIMELINE_ROWS) return drawTimeline(timeline, width, height, glyphs);
    const keys = [keyFor(keymap, 'event-back'), keyFor(keymap, 'event-on')];
    const { acknowledged, refused, unknown } = traffic.totals;
    const remark =
      traffic.isRunning && moment === null
        ? [
            dim(`traffic: ${formatWithCommas(acknowledged)} acknowledged`),
            ...(refused === 0 ? [] : textRow(`  x ${formatWithCommas(refused)} refused`, 'bad')),
            ...(unknown === 0 ? [] : textRow(`  ? ${formatWithCommas(unknown)} unknown`, 'warn')),
          ]
        : [span(keys.join(' '), 'key'), dim(' step back and forth')];
    const title = panelTitle('TIMELINE', width - 2, glyphs, remark);
    return framePanel([title, ...drawTimeline(timeline, width - 2, height - 2, glyphs)], width, height, glyphs);
  },
);

const renderRecentEvents = memoize(['events'], ({ events }, width: number, height: number, glyphs: Glyphs): Rows => {
  const wraps = height > FULL_EVENTS_ROWS;
  const shown = foldEvents(events.items)
    .filter((event) => wraps || !isMinor(event))
    .slice(1 - height);
  const blocks = shown.map((event) => renderEvent(event, { shown, width, wraps }, glyphs));
  while (blocks.length > 1 && blocks.flat().length >= height) blocks.shift();
  return [panelTitle('EVENTS', width, glyphs), ...(blocks.length === 0 ? [[dim(NO_EVENTS)]] : blocks.flat())];
});

/** The cards show which nodes ask for pre-votes, and a prediction that held needs no mention. */
const isMinor = ({ raft, kind, severity, fault }: ClusterEvent): boolean =>
  ((raft?.type === 'election' || raft?.type === 'vote-received') && raft.preVote) ||
  (kind === 'note' && fault !== null && severity === 'info');
