/** The plots at three sizes, with marks on the axis. UPDATE_GOLDENS=1 rewrites the pictures. */

import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ClusterStatus } from '../../../../src/cluster/driver.ts';
import { plainText, rowWidth } from '../../../../src/console/drawing/rows.ts';
import {
  ASCII_GLYPHS,
  selectTheme,
  toAnsi,
  UTF8_GLYPHS,
} from '../../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../../src/console/frame/frame.ts';
import { renderMetricsView } from '../../../../src/console/panes/metrics/metrics.ts';
import { addMetricsSample, NO_METRICS } from '../../../../src/console/state/metrics.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { consoleState } from '../../../support/console-state.ts';
import { FAKE_NOW, fakeClusterStatus, withNode } from '../../../support/fake-picture.ts';
import { expectScreen } from '../../../support/golden.ts';
import { playScene } from '../../../support/recorded-scenes.ts';
import { FakeOutput } from '../../../support/screen.ts';

const zone = process.env['TZ'];
beforeAll(() => {
  process.env['TZ'] = 'UTC';
});
afterAll(() => {
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

async function state(columns: number, rows: number): Promise<State> {
  return { ...(await playScene('partitioned', { columns, rows })).state, view: 'metrics' };
}

it.each([
  [80, 24],
  [120, 40],
  [200, 60],
])('metrics at %ix%i', async (columns, rows) => {
  const drawn = renderFrame(await state(columns, rows), UTF8_GLYPHS).rows;
  for (const line of drawn) expect(rowWidth(line)).toBeLessThanOrEqual(columns);
  expectScreen(drawn.map(plainText).join('\n'), `metrics-${columns}x${rows}`);
  for (const [glyphs, noColor] of [
    ['colour', false],
    ['mono', true],
  ] as const) {
    const screen = new FakeOutput(columns, rows);
    await new Promise<void>((done) => {
      screen.write(drawn.map((row) => toAnsi(row, selectTheme('dark', noColor))).join('\n'), () =>
        done(),
      );
    });
    expectScreen(screen.styled, `${glyphs}/metrics-${columns}x${rows}`);
  }
});

it('metrics in ASCII', async () => {
  const text = renderFrame(await state(80, 24), ASCII_GLYPHS)
    .rows.map(plainText)
    .join('\n');
  expect(text).toMatch(/^[\x20-\x7e\n]*$/);
  expect(text).toContain('#');
});

it("plots the calls of etcd's API at all nodes, also over a restart", () => {
  const serving = (status: ClusterStatus, id: string, Put: number): ClusterStatus =>
    withNode(
      status,
      id,
      {},
      { etcdApi: { url: '', connections: 1, watches: 0, calls: { Put, Range: 5 } } },
    );

  let metrics = NO_METRICS;
  for (const [at, [n1 = 0, n2 = 0]] of [
    [100, 500],
    [130, 510],
    [147, 0],
  ].entries()) {
    metrics = addMetricsSample(
      metrics,
      serving(serving(fakeClusterStatus(3), 'n1', n1), 'n2', n2),
      FAKE_NOW + (at - 2) * 1_000,
    );
  }

  expect(metrics.samples.map(({ etcdCallsPerSecond }) => etcdCallsPerSecond)).toEqual([40, 17]);
  const rows = renderMetricsView(
    { ...consoleState(), metrics },
    { width: 80, height: 20 },
    UTF8_GLYPHS,
  );

  expect(rows.map(plainText).join('')).toContain('ETCD CALLS PER SECOND 17');
});
