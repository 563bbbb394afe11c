/** The overview at three sizes: idle, under traffic and partitioned. UPDATE_GOLDENS=1 rewrites the screens. */

import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { asNodeId, asRevision } from '../../src/base/brand.ts';
import { selectTheme, toAnsi, UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import type { TrafficSample } from '../../src/console/state/traffic-generator.ts';
import { ConsoleSession } from '../support/console-session.ts';
import { fakeChecks } from '../support/fake-checks.ts';
import { FAKE_NOW, fakeClusterStatus, fakeEvent, fakeRows, withNode } from '../support/fake-picture.ts';
import { expectGolden } from '../support/golden.ts';
import { healthyUnderLoad, MAJORITY_TERMS, MINORITY_TERMS, partitionedUnderLoad } from '../support/loaded-scenes.ts';
import { FakeOutput } from '../support/screen.ts';

beforeAll(() => void vi.stubEnv('TZ', 'UTC'));
afterAll(() => void vi.unstubAllEnvs());

const samples = (count: number, acknowledged: number, refused = 0, unknown = 0): TrafficSample[] =>
  Array.from({ length: count }, () => ({ wall: FAKE_NOW, run: 1, rate: 50, acknowledged, refused, unknown }));

const SCENES = {
  idle: { status: withNode(fakeClusterStatus(5, [1]), 'n1', {}, { keys: 0, revision: asRevision(0) }), samples: [] },
  traffic: { status: healthyUnderLoad(), samples: samples(96, 25) },
  partitioned: {
    status: partitionedUnderLoad(),
    samples: [...samples(96, 25), ...samples(1, 0), ...samples(2, 0, 2, 23), ...samples(1, 6, 19), ...samples(44, 25)],
  },
};
const CASES = Object.entries(SCENES).flatMap(([name, scene]) =>
  [[80, 24] as const, [120, 40] as const, [200, 60] as const].map(([columns, rows]) => ({ name, columns, rows, ...scene })),
);

it.each(CASES)('draws the overview: $name at $columns x $rows', async ({ name, columns, rows, status, samples }) => {
  const session = new ConsoleSession({ size: { columns, rows } });
  session.cluster.setClusterStatus(status);
  session.cluster.logRows = async (node, from, limit) =>
    fakeRows(node === 'n1' ? MAJORITY_TERMS : MINORITY_TERMS).slice(from - 1, from - 1 + limit);
  if (samples.length > 0) {
    const revision = status.nodes[0]?.status?.revision ?? 0;
    session.store.put({ key: 'user:42', value: '{"name":"Ann"}' });
    for (let i = 5; i >= 0; i -= 1)
      session.store.put({ key: `traffic/1fce/k${i + 1}`, value: `#${revision - i}` }, asRevision(revision - i));
    const sum = (outcome: keyof TrafficSample): number => samples.reduce((total, sample) => total + sample[outcome], 0);
    const totals = { acknowledged: sum('acknowledged'), refused: sum('refused'), unknown: sum('unknown') };
    await session.send({ type: 'traffic', report: { run: 1, isRunning: true, rate: 50, samples, totals } });
  }
  const events = [fakeEvent(1, `won term ${status.term} with 3 of 5 in 12 ms`, { kind: 'role', node: asNodeId('n1') })];
  const text = await session.send({
    type: 'data',
    status,
    ownsNodes: true,
    checks: fakeChecks(),
    events,
    dropped: 0,
    now: 0,
    wall: FAKE_NOW,
  });
  const terminal = new FakeOutput(columns, rows);
  const theme = selectTheme('dark', false);
  const lines = renderFrame(session.state, UTF8_GLYPHS).rows.map((row) => toAnsi(row, theme));
  await new Promise((resolve) => terminal.write(lines.join('\n'), resolve));
  const file = `dashboard-${name}-${columns}x${rows}.golden.txt`;
  expect(text).toMatch(samples.length > 0 ? /TRAFFIC 50\/s(.|\n)*traffic\/1fce\/k1/ : /start traffic/);
  expectGolden(text, join(import.meta.dirname, 'goldens', file));
  expectGolden(terminal.styled, join(import.meta.dirname, 'goldens', 'colour', file));
});
