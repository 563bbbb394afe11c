/**
 * The console after `restore` and `recover`: indexes of 13 digits, empty nodes and outdated
 * folders.
 */

import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asRevision } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { plainText, span, truncateRow } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import { addMetricsSample, NO_METRICS } from '../../src/console/state/metrics.ts';
import { updateRate } from '../../src/console/state/rate.ts';
import { listFindings } from '../../src/explain/findings.ts';
import { explainNodeState } from '../../src/explain/why-node.ts';
import { consoleState, press } from '../support/console-state.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeIds,
  fakeLog,
  fakePeer,
  withNode,
  withoutStatus,
} from '../support/fake-picture.ts';

const ORIGIN = asLogIndex(9_413_548_809_100);
const LAST = asLogIndex(ORIGIN + 5);
const RESTORED = fakeIds(3).reduce(
  (status, id) =>
    withNode(
      status,
      id,
      {},
      {
        lastIndex: LAST,
        commitIndex: LAST,
        appliedIndex: LAST,
        durableIndex: LAST,
        revision: asRevision(LAST),
        snapshotIndex: ORIGIN,
        compactedIndex: ORIGIN,
        peers: id === 'n1' ? [fakePeer('n2', LAST), fakePeer('n3', LAST)] : [],
      },
    ),
  fakeClusterStatus(3, [1, 1, 1, 1, 1]),
);
const UNHEARD = withNode(RESTORED, 'n1', {}, { peers: [fakePeer('n2', LAST), fakePeer('n3', 0)] });
const EMPTY = withNode(UNHEARD, 'n3', {}, { ...fakeLog([], 0), compactedIndex: asLogIndex(0) });
const OUTDATED = withNode(
  EMPTY,
  'n3',
  {},
  { divergence: { index: asLogIndex(0), from: [asNodeId('n1')], stopped: true } },
);

describe.each([
  [80, 24],
  [120, 40],
  [200, 60],
])('at %i x %i', (columns, rows) => {
  const screen = (status: ClusterStatus, key = '1'): string =>
    renderFrame(press(consoleState({ columns, rows }, status), [key]).state, UTF8_GLYPHS)
      .rows.map(plainText)
      .join('\n');

  it.each(['1', '2', 'enter'])('shows whole numbers and the leader after the key %s', (key) => {
    expect(screen(RESTORED, key)).not.toMatch(/[\d,]…|\d{14}|(revision|commit|applied) …/);
    expect(screen({ ...RESTORED, name: 'default' }, key)).toContain(
      'default  3/3 up  ● n1 leads term 1',
    );
  });

  it('does not count the lag of an empty node from index 0', () => {
    expect(screen(EMPTY)).toMatch(/n3 +needs the snapshot/);
  });

  it('does not count an outdated node, and names its folder', () => {
    expect(screen(OUTDATED)).toMatch(/2\/3 up.*outdated folder/s);
    expect(screen(withNode(OUTDATED, 'n2', { state: 'down' }))).toContain('WRITES STOPPED');
  });

  it('says that the cluster was replaced', () => {
    expect(screen({ ...RESTORED, isReplaced: true })).toMatch(/REPLACED.*attach again/s);
  });
});

it('cuts a row before a long number', () => {
  const cut = (width: number): string =>
    plainText(truncateRow([span(`entry ${LAST} of n1`)], width, '…'));
  expect([cut(10), cut(20)]).toEqual(['entry …   ', `entry ${LAST}…`]);
});

it('does not take the first commit index for a rate', () => {
  const silent = fakeIds(3).reduce(withoutStatus, RESTORED);
  const before = updateRate(consoleState(undefined, silent));
  expect(updateRate({ ...before, now: before.now + 500, status: RESTORED }).rate.perSecond).toBe(0);
  const { samples } = addMetricsSample(addMetricsSample(NO_METRICS, silent, 0), RESTORED, 1_000);
  expect(samples).toMatchObject([{ commitsPerSecond: 0 }]);
});

it('explains what a node lacks without counting from index 0', () => {
  const context = (status: ClusterStatus) => ({
    status,
    events: [],
    failure: null,
    wall: FAKE_NOW,
    now: 0,
  });

  const lags = (status: ClusterStatus) =>
    listFindings(context(status)).filter(({ kind }) => kind === 'lag');
  expect([UNHEARD, OUTDATED].flatMap(lags)).toEqual([]);
  expect(lags(EMPTY)).toMatchObject([{ text: 'n3 has no data yet: it lacks the snapshot.' }]);
  expect(explainNodeState(context(EMPTY), asNodeId('n3')).join()).toContain(
    'It lacks the snapshot',
  );
});
