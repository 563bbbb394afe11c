import { expect, it } from 'vitest';
import { asLogIndex, asRevision, asTerm } from '../../src/base/brand.ts';
import { formatClusterStatus } from '../../src/commands/status-report.ts';
import { plainText } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderFrame } from '../../src/console/frame/frame.ts';
import { findLogDivergence, logMatrixCellAt } from '../../src/explain/log-cells.ts';
import { alignStatuses } from '../../src/explain/one-moment.ts';
import { consoleState } from '../support/console-state.ts';
import { fakeClusterStatus, fakeLog, withNode } from '../support/fake-picture.ts';

/**
 * The status of n2 came a moment later than that of its leader n1, when 900 more entries had been
 * committed.
 */
const later = withNode(
  fakeClusterStatus(3, [1, 1, 1], 3),
  'n2',
  {},
  fakeLog(
    Array.from({ length: 903 }, () => 1),
    903,
  ),
);

it('never shows a follower ahead of its leader', () => {
  expect(alignStatuses(later).nodes.map((node) => node.status?.commitIndex)).toEqual([3, 3, 3]);
  for (const [columns, rows] of [
    [80, 24],
    [120, 40],
    [200, 60],
  ] as const) {
    const state = consoleState({ columns, rows }, later);
    for (const view of ['overview', 'log'] as const) {
      const frame = renderFrame(
        { ...state, view, nodeCursor: later.nodes[1]?.id ?? null },
        UTF8_GLYPHS,
      );
      expect(frame.rows.map(plainText).join('\n')).not.toContain('903');
    }
  }

  expect(formatClusterStatus(later).join('\n')).not.toContain('903');
});

it('does not show an entry as absent that the leader knows to be on the follower', () => {
  const cluster = fakeClusterStatus(3, [1, 1, 1], 3);
  const peers = (cluster.nodes[0]?.status?.peers ?? []).map((peer) => ({
    ...peer,
    matchIndex: asLogIndex(900),
  }));

  const log = fakeLog(Array(903).fill(1), 900);
  const status = withNode(cluster, 'n1', {}, { ...log, peers });
  const [, node] = status.nodes;
  const states = [500, 901].map(
    (index) => node && logMatrixCellAt(node, index, { status, loaded: new Map() }).state,
  );

  expect(states).toEqual(['logged', 'absent']);
});

it('takes the number of keys back together with the revision', () => {
  const ahead = withNode(later, 'n2', {}, { revision: asRevision(900), keys: 777 });
  const [leader, follower] = alignStatuses(ahead).nodes.map(({ status }) => [
    status?.revision,
    status?.keys,
  ]);
  expect(follower).toEqual(leader);
});

it('leaves a longer log of an earlier term as it is', () => {
  const apart = withNode(later, 'n1', {}, { ...fakeLog([1, 1, 2], 2), term: asTerm(2) });
  expect(alignStatuses(apart).nodes[1]?.status?.lastIndex).toBe(903);
});

it('calls an entry lost only once a rival is committed, as in figure 8 of the paper', () => {
  const stateOfRival = (commit: number): string | undefined => {
    const status = withNode(
      fakeClusterStatus(5, [1, 3], commit),
      'n2',
      { state: 'down' },
      fakeLog([1, 2], 1),
    );
    return status.nodes.map(
      (node) => logMatrixCellAt(node, 2, { status, loaded: new Map() }).state,
    )[1];
  };

  expect([1, 2].map(stateOfRival)).toEqual(['logged', 'doomed']);
});

it('says that a conflict may begin before the entries that the statuses contain', () => {
  const run = (term: number, count: number): number[] => Array<number>(count).fill(term);
  const status = withNode(
    fakeClusterStatus(3, [...run(1, 10), ...run(2, 100)]),
    'n2',
    { state: 'down' },
    fakeLog(run(1, 83), 10),
  );
  expect(status.nodes.map((node) => findLogDivergence(node, status))[1]).toMatchObject({
    from: 47,
    mayBeMore: true,
  });
});
