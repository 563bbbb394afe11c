/** The plots at three sizes, with marks on the axis. UPDATE_GOLDENS=1 rewrites the pictures. */

import { afterAll, beforeAll, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import { plainText, rowWidth } from '../../../../src/console/drawing/rows.ts';
import { ASCII_GLYPHS, selectTheme, toAnsi, UTF8_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../../src/console/frame/frame.ts';
import { renderMetricsView } from '../../../../src/console/panes/metrics/metrics.ts';
import { addMetricsSample, type MetricsHistory, NO_METRICS } from '../../../../src/console/state/metrics.ts';
import type { State } from '../../../../src/console/state/state.ts';
import type { ClusterStatus } from '../../../../src/ops/cluster/driver.ts';
import { consoleState } from '../../../support/console-state.ts';
import { FAKE_NOW, fakeClusterStatus, fakeEvent, withNode } from '../../../support/fake-picture.ts';
import { expectScreen } from '../../../support/golden.ts';
import { FakeOutput } from '../../../support/screen.ts';

const zone = process.env['TZ'];
beforeAll(() => {
  process.env['TZ'] = 'UTC';
});
afterAll(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

/** Two minutes of waves, with a silence of ten seconds in them. */
function waves(): MetricsHistory {
  let metrics = NO_METRICS;
  let commit = 0;
  for (let second = -120; second <= 0; second += 1) {
    const silent = second > -40 && second < -30;
    commit += silent ? 0 : Math.round(300 + 250 * Math.sin(second / 9));
    const status: ClusterStatus = withNode(
      fakeClusterStatus(3),
      'n1',
      {},
      {
        commitIndex: asLogIndex(commit),
        lastIndex: asLogIndex(commit + (silent ? 0 : 12 + (Math.abs(second) % 7))),
        sync: { p50Ms: 1, p99Ms: 6 + 30 * Math.max(0, Math.sin(second / 5)), maxMs: 40, count: 9 },
        loopDelay: { p99Ms: Math.abs(second) % 5, maxMs: 9 },
        memoryBytes: 61_000_000 + Math.abs(second) * 100_000,
      },
    );
    metrics = addMetricsSample(metrics, status, FAKE_NOW + second * 1_000);
  }
  return metrics;
}

function state(columns: number, rows: number): State {
  const items = [
    fakeEvent(1, 'kill n3', { time: asWallClockTime(FAKE_NOW - 40_000), node: null, kind: 'fault', severity: 'warn', fault: 1 }),
    fakeEvent(2, 'healed: kill n3', { time: asWallClockTime(FAKE_NOW - 20_000), node: null, kind: 'fault', fault: 1 }),
    fakeEvent(3, 'won', {
      time: asWallClockTime(FAKE_NOW - 30_000),
      node: asNodeId('n1'),
      kind: 'role',
      raft: { type: 'role', role: 'leader', term: asTerm(2), leader: asNodeId('n1'), reason: '' },
    }),
  ];
  const start = consoleState({ columns, rows }, fakeClusterStatus(3));
  return { ...start, view: 'metrics', metrics: waves(), events: { ...start.events, items } };
}

it.each([
  [80, 24],
  [120, 40],
  [200, 60],
])('metrics at %ix%i', async (columns, rows) => {
  const drawn = renderFrame(state(columns, rows), UTF8_GLYPHS).rows;
  for (const line of drawn) expect(rowWidth(line)).toBeLessThanOrEqual(columns);
  expectScreen(drawn.map(plainText).join('\n'), `metrics-${columns}x${rows}`);
  for (const [glyphs, noColor] of [
    ['colour', false],
    ['mono', true],
  ] as const) {
    const screen = new FakeOutput(columns, rows);
    await new Promise<void>((done) => {
      screen.write(drawn.map((row) => toAnsi(row, selectTheme('dark', noColor))).join('\n'), () => done());
    });
    expectScreen(screen.styled, `${glyphs}/metrics-${columns}x${rows}`);
  }
});

it('metrics in ASCII', () => {
  const text = renderFrame(state(80, 24), ASCII_GLYPHS).rows.map(plainText).join('\n');
  expect(text).toMatch(/^[\x20-\x7e\n]*$/);
  expect(text).toContain('#');
});

it("plots the calls of etcd's API at all nodes, also over a restart", () => {
  const serving = (status: ClusterStatus, id: string, Put: number): ClusterStatus =>
    withNode(status, id, {}, { etcdApi: { url: '', connections: 1, watches: 0, calls: { Put, Range: 5 } } });
  let metrics = NO_METRICS;
  for (const [at, [n1 = 0, n2 = 0]] of [
    [100, 500],
    [130, 510],
    [147, 0],
  ].entries())
    metrics = addMetricsSample(metrics, serving(serving(fakeClusterStatus(3), 'n1', n1), 'n2', n2), FAKE_NOW + (at - 2) * 1_000);
  expect(metrics.samples.map(({ etcdCallsPerSecond }) => etcdCallsPerSecond)).toEqual([40, 17]);
  const rows = renderMetricsView({ ...state(80, 24), metrics }, { width: 80, height: 20 }, UTF8_GLYPHS);
  expect(rows.map(plainText).join('')).toContain('ETCD API CALLS/S 17');
});
