/**
 * The plots say which node a figure belongs to, and draw no figure that a node has not reported.
 */

import { expect, it } from 'vitest';
import { asLogIndex, asNodeId } from '../../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../../src/cluster/driver.ts';
import { plainText, type Row, rowWidth } from '../../../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS, UTF8_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { renderMetricsView } from '../../../../src/console/panes/metrics/metrics.ts';
import { addMetricsSample, NO_METRICS } from '../../../../src/console/state/metrics.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { drawPlotPanels } from '../../../../src/console/widgets/plots.ts';
import type { MemberStatus } from '../../../../src/protocol/status/status.ts';
import { consoleState, press, screenText } from '../../../support/console-state.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeFault,
  fakeIds,
  fakeLog,
  fakePeer,
  withNode,
} from '../../../support/fake-picture.ts';

/** The percentiles still hold an old spike. */
const timings = (syncMs: number | null): Partial<MemberStatus> => ({
  sync: { p50Ms: 1, p99Ms: 326, maxMs: 326, count: 90, recentMaxMs: syncMs },
  loopDelay: { p99Ms: 500, maxMs: 500, recentMaxMs: 1 },
});

const healthy = (count = 5): ClusterStatus =>
  fakeIds(count).reduce(
    (status, id) => withNode(status, id, { seenAt: 0 }, timings(2)),
    fakeClusterStatus(count, [1, 1, 1]),
  );

/** A console that has seen `earlier` for 30 seconds, and then `status` for 10. */
function watch(status: ClusterStatus, earlier = status): State {
  let metrics = NO_METRICS;
  for (let ago = 40; ago >= 0; ago -= 1) {
    metrics = addMetricsSample(metrics, ago < 10 ? status : earlier, FAKE_NOW - ago * 1_000, [], 0);
  }
  return { ...consoleState(), status, metrics, now: 0, wall: FAKE_NOW };
}

const textOf = (rows: readonly Row[]): string => rows.map(plainText).join('\n');
const drawView = (state: State): readonly Row[] =>
  renderMetricsView(state, { width: 78, height: 19 }, UTF8_GLYPHS);
const dashboard = (state: State): string =>
  textOf(drawPlotPanels(state, { width: 120, height: 3 }, UTF8_GLYPHS));

/** The title and the rows of one plot of the Metrics view at 80x24. */
function plotRows(state: State, title: string): readonly string[] {
  const lines = drawView(state).map(plainText);
  const y = lines.findIndex((line) => line.includes(title));
  const from = (lines[y]?.indexOf(title) ?? 0) > 38 ? 40 : 0;
  const rows = lines.slice(y).map((line) => line.slice(from, from + 37).trim());
  return rows.slice(
    0,
    rows.findIndex((row) => /^-\d+s/.test(row)),
  );
}

const bars = (glyph: string, count = 22): string => glyph.repeat(count);

it('finds one slow disk among five, also without colours', () => {
  const state = watch(withNode(healthy(), 'n3', {}, timings(80)), healthy());
  expect(plotRows(state, 'DISK SYNC').slice(2, 5)).toEqual([
    `n2       2ms ${bars('▁')}`,
    `n3      80ms ${bars('▁', 12)}${bars('▇', 10)}`,
    `n4       2ms ${bars('▁')}`,
  ]);
  expect(
    drawView(state).flatMap((row) => row.filter(({ inverse }) => inverse).map(({ text }) => text)),
  ).toEqual(['n3      80ms']);
  expect(dashboard(state)).toContain('DISK SYNC TIME n3 80ms');
});

it('shows a sync that still waits', () => {
  const state = watch(withNode(healthy(), 'n2', {}, { ...timings(null), diskWaitMs: 13_000 }));
  expect(plotRows(state, 'DISK SYNC')[2]).toMatch(/^n2 waits 13s ▆+$/);
  expect(dashboard(state)).toContain('DISK SYNC TIME n2 waits 13s');
});

it('draws no value for a node that is down, paused, late or without syncs', () => {
  const changes = [{ state: 'down' }, { state: 'paused' }, { seenAt: -3_000 }] as const;
  const status = changes.reduce(
    (all, change, i) => withNode(all, `n${i + 2}`, change),
    withNode(healthy(), 'n5', {}, timings(null)),
  );

  expect(plotRows(watch(status), 'DISK SYNC').slice(2)).toEqual([
    'n2      down',
    'n3    paused',
    'n4 no answer',
    'n5  no syncs',
  ]);

  const stopped = withNode(healthy(1), 'n1', { state: 'down' });
  expect(dashboard({ ...watch(healthy(1)), status: stopped })).toMatch(/DISK SYNC TIME ─/);
});

it('names the percentile of an older node, and says what a node does not report', () => {
  const unmeasured = { loopDelay: { p99Ms: 0, maxMs: 0 }, memoryBytes: 0 };
  const older = withNode(
    healthy(),
    'n2',
    {},
    { sync: { p50Ms: 1, p99Ms: 9, maxMs: 20, count: 90 }, ...unmeasured },
  );

  expect(plotRows(watch(older), 'DISK SYNC')[2]).toMatch(/^n2 {3}p99 9ms ▂+$/);
  expect(plotRows(watch(older), 'MEMORY')[2]).toBe('n2   unknown not reported');
  const etcd = watch(withNode(healthy(1), 'n1', {}, unmeasured));
  expect(textOf(drawView(etcd))).toContain('These nodes do not report it.');
  expect(dashboard(etcd)).toMatch(/DISK SYNC TIME n1 2ms.*LAG 0/);
});

it('shows the lag of each node, and none without a leader', () => {
  const leader = {
    ...fakeLog(Array(43).fill(1), 43),
    peers: [fakePeer('n2', 43), fakePeer('n3', asLogIndex(3))],
  };
  const status = withNode(healthy(3), 'n1', {}, leader);
  expect(plotRows(watch(status), 'LAG').slice(2)).toEqual([
    `n2         0 ${bars('▁')}`,
    `n3        40 ${bars('▇')}`,
  ]);
  expect(plotRows(watch({ ...status, leader: null }), 'LAG')[3]).toBe('n3 no leader');
});

it('keeps the worst of nine nodes where not all fit', () => {
  const rows = plotRows(watch(withNode(healthy(9), 'n9', {}, timings(80))), 'DISK SYNC');
  expect([rows[0], rows.at(-1)]).toEqual([
    expect.stringContaining('worst 5 of 9'),
    `n9      80ms ${bars('▇')}`,
  ]);
});

it.each(['paused', 'down'] as const)('counts a node that is %s among the worst', (state) => {
  const rows = plotRows(watch(withNode(healthy(9), 'n9', { state }, {})), 'LAG');
  expect(rows.at(-1)).toMatch(new RegExp(`^n9 +${state}`));
});

it('keeps the slowest node beside many that are down', () => {
  const slow = withNode(healthy(9), 'n9', {}, timings(80));
  const status = ['n2', 'n3', 'n4', 'n5', 'n6'].reduce(
    (each, id) => withNode(each, id, { state: 'down' }, {}),
    slow,
  );
  const names = plotRows(watch(status), 'DISK SYNC').map((row) => row.slice(0, 2));
  expect(names.slice(1)).toEqual(['n2', 'n3', 'n4', 'n5', 'n9']);
});

it.each([1, 5, 9])('fills each size exactly with %i nodes that have long names', (count) => {
  const { nodes, ...rest } = withNode(healthy(count), 'n1', {}, timings(80));
  const state = watch({
    ...rest,
    nodes: nodes.map((node) => ({ ...node, id: asNodeId(`store-${node.id}-eu-central-example`) })),
  });

  for (const [width, height] of [
    [38, 7],
    [58, 14],
    [78, 19],
    [118, 35],
    [198, 55],
  ] as const) {
    const rows = renderMetricsView(state, { width, height }, ASCII_GLYPHS);
    expect(rows).toHaveLength(height);
    expect(textOf(rows)).toMatch(/^[ -~\n]*$/);
    expect(Math.max(...rows.map(rowWidth))).toBe(width);
    if (height > 7) expect(textOf(rows)).toMatch(/\S+ +80ms #+/);
  }

  expect(dashboard(state)).toMatch(/DISK SYNC TIME \S+ 80ms/);
});

it('scales to a disk that is slow now, and not to an earlier hang', () => {
  const state = watch(
    withNode(healthy(), 'n2', {}, timings(600)),
    withNode(healthy(), 'n3', {}, { diskWaitMs: 20_000 }),
  );
  expect(plotRows(state, 'DISK SYNC').join('\n')).toMatch(/n2 +600ms ▁+▅+\nn3 +2ms ↑+▁+/);
});

it('keeps the plots out of the first view below the large size, and out of Faults, Checks and Clients', () => {
  const hasPlots = (view: string, columns: number, rows: number): boolean =>
    screenText(press({ ...watch(healthy()), size: { columns, rows } }, [view]).state).includes(
      'DISK SYNC TIME',
    );

  expect([hasPlots('1', 120, 40), hasPlots('1', 169, 60), hasPlots('1', 200, 60)]).toEqual([
    false,
    false,
    true,
  ]);

  for (const view of '79C') {
    expect([hasPlots(view, 120, 40), hasPlots(view, 200, 60)]).toEqual([false, false]);
  }
});

it.each([3, 5, 9])(
  'names a disk that is slow without a fault in the first view of %i nodes',
  (count) => {
    const allSlow = fakeIds(count).reduce(
      (status, id) => withNode(status, id, {}, timings(210)),
      healthy(count),
    );
    expect(screenText(watch(allSlow)).match(/slow disk/g)).toHaveLength(count);
  },
);

it('calls no disk slow for one spike, a busy process or a healed fault', () => {
  const slow = withNode(healthy(), 'n2', {}, timings(210));
  const isCalledSlow = (state: State): boolean => /─ slow disk/.test(screenText(state));
  expect(isCalledSlow(watch(slow, healthy()))).toBe(true);
  expect(isCalledSlow(watch(healthy(), slow))).toBe(false);
  expect(isCalledSlow({ ...watch(slow, healthy()), wall: FAKE_NOW - 8_000 })).toBe(false);
  expect(
    isCalledSlow(
      watch(withNode(slow, 'n2', {}, { loopDelay: { p99Ms: 200, maxMs: 200, recentMaxMs: 200 } })),
    ),
  ).toBe(false);

  const healed = {
    ...fakeFault(1, 'disk n2 --slow 100ms', { kind: 'disk' }),
    until: FAKE_NOW - 1_000,
  };

  expect(isCalledSlow(watch({ ...slow, endedFaults: [healed] }))).toBe(false);
});
