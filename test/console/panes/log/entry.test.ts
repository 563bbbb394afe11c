import { describe, expect, it } from 'vitest';
import { assert } from '../../../../src/base/assert.ts';
import { asLogIndex } from '../../../../src/base/brand.ts';
import type { ObservedNode } from '../../../../src/cluster/driver.ts';
import { plainText } from '../../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { renderFrame } from '../../../../src/console/frame/frame.ts';
import { describeStatus } from '../../../../src/console/panes/log/entry.ts';
import {
  findLogDivergence,
  type LogMatrixCell,
  logMatrixCellAt,
  newestVisibleLogIndex,
} from '../../../../src/explain/log-cells.ts';
import { consoleState } from '../../../support/console-state.ts';
import {
  fakeClusterStatus,
  fakeLog,
  fakePeer,
  fakeRows,
  withNode,
} from '../../../support/fake-picture.ts';
import { sceneStatus } from '../../../support/fake-scene.ts';

const scene = sceneStatus();
function node(id: string, status = scene): ObservedNode {
  const found = status.nodes.find((each) => each.id === id);
  assert(found !== undefined, 'the scene has the node');
  return found;
}
const cellOf = (id: string, index: number, status = scene, loaded = new Map()): LogMatrixCell =>
  logMatrixCellAt(node(id, status), index, { status, loaded });
const stateAt = (id: string, index: number): string => cellOf(id, index).state;

describe('a cell of the log matrix', () => {
  it('is committed up to what the node itself knows', () => {
    expect(stateAt('n1', 1284)).toBe('committed');
    expect(stateAt('n3', 1280)).toBe('committed');
    expect(stateAt('n3', 1281)).toBe('logged');
  });

  it('is absent beyond the end of the log', () => {
    expect(stateAt('n3', 1286)).toBe('absent');
  });

  it('is doomed where another term is committed', () => {
    expect(stateAt('n4', 1266)).toBe('committed');
    expect(stateAt('n4', 1267)).toBe('doomed');
    expect(findLogDivergence(node('n4'), scene)).toEqual({ from: 1267, count: 2, terms: [6] });
  });

  it('names the terms of all that will go, and says on which nodes another entry stands', () => {
    const status = withNode(fakeClusterStatus(3, [1, 2, 2, 4], 4), 'n3', {}, fakeLog([1, 1, 3], 1));
    expect(findLogDivergence(node('n3', status), status)).toEqual({
      from: 2,
      count: 2,
      terms: [1, 3],
    });

    const log = (columns: number, rows: number): string =>
      renderFrame({ ...consoleState({ columns, rows }, status), view: 'log' }, UTF8_GLYPHS)
        .rows.map(plainText)
        .join('\n');

    expect(log(120, 40)).toContain('conflicts with committed entries');
    expect(log(80, 24)).toMatch(/n3 .*\[✗ ?T1 ?\] \[✗ ?T3 ?\]/);
    expect(log(120, 40)).toMatch(/ 2 +1 +· +· +n3 .*\n.* 2 +2 +n1 n2 · /);
  });

  it('is not doomed when it is merely newer than the status of the leader', () => {
    const status = withNode(fakeClusterStatus(3, [1, 1], 2), 'n2', {}, fakeLog([1, 1, 1], 2));
    expect(cellOf('n2', 3, status).state).toBe('logged');
  });

  it('is unknown before the tail, until rows are loaded', () => {
    expect(stateAt('n1', 100)).toBe('unknown');
    const loaded = new Map([[node('n1').id, fakeRows([5, 5, 5])]]);
    expect(cellOf('n1', 2, scene, loaded)).toEqual({ state: 'committed', term: 5 });
  });
});

describe('statuses of different moments', () => {
  const long = Array.from({ length: 400 }, () => 2);
  // The follower's status is 200 entries newer than the leader's; another one's is 50 older.
  let status = withNode(
    fakeClusterStatus(3, long.slice(0, 200), 190),
    'n2',
    {},
    fakeLog(long, 395),
  );
  status = withNode(status, 'n3', {}, fakeLog(long.slice(0, 150), 140));

  it('reckons with the log of the leader', () => {
    expect(newestVisibleLogIndex(status)).toBe(200);
  });

  it('shows more than the leader has where a node does not follow it', () => {
    expect(newestVisibleLogIndex(withNode(status, 'n2', {}, { leader: null }))).toBe(400);
    expect(newestVisibleLogIndex({ ...status, leader: null })).toBe(400);
  });

  it('takes from one node what is committed on another', () => {
    expect(cellOf('n2', 190, status)).toEqual({ state: 'committed', term: 2 });
  });

  it('believes the leader about what is on the disk of a follower', () => {
    expect(cellOf('n3', 160, status)).toEqual({ state: 'logged', term: 2 });
    expect(cellOf('n3', 160, withNode(status, 'n3', { state: 'down' })).state).toBe('absent');
  });
});

describe('an entry in words', () => {
  it('says where a committed entry is, and who holds another one in its place', () => {
    expect(describeStatus(consoleState(), 1267)).toEqual([
      'Committed: on n1, n2, n3 and n5.',
      'n4 has another entry here, of term 6. It conflicts with committed entries and will be deleted.',
    ]);
  });

  it('says what an uncommitted entry waits for', () => {
    expect(describeStatus(consoleState(), 1286)).toEqual([
      'Not committed yet: on n1 and n2, 1 short of a majority. Waiting for n3, n5 or n4 (down).',
    ]);
  });

  it('says why an entry on a majority is not committed yet', () => {
    expect(describeStatus(consoleState(undefined, fakeClusterStatus(3, [1, 1], 1)), 2)).toEqual([
      'Not committed yet: on all nodes, which is a majority. It is committed as soon as n1 has the replies.',
    ]);
  });

  it('does not wait for a node that has the entry on its disk', () => {
    const peers = ['n2', 'n3', 'n4', 'n5'].map((id) => fakePeer(id, 1));
    let status = withNode(
      fakeClusterStatus(5, [1, 1], 1),
      'n1',
      {},
      { peers, durableIndex: asLogIndex(1) },
    );
    for (const id of ['n2', 'n3', 'n5']) status = withNode(status, id, {}, fakeLog([1], 1));
    expect(describeStatus(consoleState(undefined, status), 2)).toEqual([
      'Not committed yet: on n4, 2 short of a majority; n1 is writing it. Waiting for n2, n3 or n5.',
    ]);
  });

  it('counts disks, and not what is on its way to them', () => {
    const terms = Array.from({ length: 10 }, () => 1);
    const peers = [fakePeer('n2', 10), fakePeer('n3', 5), fakePeer('n4', 9), fakePeer('n5', 9)];
    let status = withNode(fakeClusterStatus(5, terms, 9), 'n1', {}, { peers });
    for (const id of ['n3', 'n4', 'n5']) {
      status = withNode(status, id, {}, { durableIndex: asLogIndex(id === 'n3' ? 5 : 9) });
    }

    const state = consoleState(undefined, status);
    expect(describeStatus(state, 10)).toEqual([
      'Not committed yet: on n1 and n2, 1 short of a majority; n3, n4 and n5 are writing it. Waiting for n3, n4 or n5.',
    ]);

    expect(describeStatus(state, 9)).toEqual([
      'Committed: on n1, n2, n4 and n5; n3 is writing it.',
    ]);

    const text = renderFrame(state, UTF8_GLYPHS).rows.map(plainText).join('\n');
    expect(text).toMatch(/n3 .*\[ *T1 *\] 4 behind/);
  });

  it('knows that an entry of an earlier term waits for one of the present term', () => {
    const status = withNode(fakeClusterStatus(3, [1, 1], 1), 'n1', {}, { term: scene.term });
    expect(describeStatus(consoleState(undefined, status), 2)[0]).toContain(
      'It is from an older term, T1: it commits together with the first entry of T8.',
    );
  });
});

it('names a node that stopped before it had the entry on its disk', () => {
  const log = fakeLog([1, 1], 1);
  const written = withNode({ ...fakeClusterStatus(3, [1]), leader: null }, 'n2', {}, log);
  const status = withNode(
    written,
    'n1',
    { state: 'down' },
    { ...log, durableIndex: asLogIndex(1) },
  );
  expect(describeStatus(consoleState(undefined, status), 2)[0]).toContain(
    'on n2, 1 short of a majority; n1 stopped while writing it.',
  );
});
