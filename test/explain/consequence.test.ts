import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { ClusterAction } from '../../src/cluster/actions.ts';
import type { ActiveFault, ClusterStatus } from '../../src/cluster/driver.ts';
import { parseStoredFault } from '../../src/cluster/faults/active-fault.ts';
import { ringPartitionGroups } from '../../src/cluster/faults/presets.ts';
import { predictActionConsequence } from '../../src/explain/consequence.ts';
import type { DiskFaultEffect } from '../../src/protocol/fault/plan.ts';
import { clusterStatusOf, faultOf } from '../commands/fake-cluster.ts';

const ids = (text: string): ReturnType<typeof asNodeId>[] => text.split(',').map(asNodeId);
const kill = (nodes: string): ClusterAction => ({ type: 'kill', nodes: ids(nodes), forMs: null });
const partition = (...groups: string[]): ClusterAction => ({
  type: 'partition',
  groups: groups.map(ids),
  forMs: null,
});
const cut = (from: string, to: string, bothWays = false): ClusterAction => ({
  type: 'link',
  from: ids(from),
  to: ids(to),
  bothWays,
  drop: 1,
  delayMs: [0, 0],
  duplicate: 0,
  forMs: null,
});
const disk = (nodes: string, effect: Partial<DiskFaultEffect>): ClusterAction => ({
  type: 'disk',
  nodes: ids(nodes),
  effect: { slowMs: [0, 0], hang: false, full: false, fail: null, ...effect },
  forMs: 5_000,
});
const down = (nodes: string): Record<string, 'down'> =>
  Object.fromEntries(nodes.split(',').map((id) => [id, 'down' as const]));

const changed = (command: string, former: string): ActiveFault =>
  parseStoredFault({
    ...faultOf(3, 'link', command, ['n1', 'n2']),
    former: { command: former, until: null },
  });

const CASES: readonly [string, ClusterStatus, ClusterAction, 0 | 1 | 2, string][] = [
  ['leader of five', clusterStatusOf(5), kill('n1'), 0, 'a new leader within 0.5 s; 4 of 5 remain'],
  ['follower of five', clusterStatusOf(5), kill('n2'), 0, '4 of 5 remain'],
  ['two of five', clusterStatusOf(5), kill('n2,n3'), 1, '3 of 5 remain, none to spare'],
  [
    'three of five',
    clusterStatusOf(5),
    kill('n1,n2,n3'),
    1,
    '2 of 5 remain, no quorum: writes stop',
  ],
  [
    'the last spare',
    clusterStatusOf(5, { states: down('n4,n5') }),
    kill('n3'),
    1,
    '2 of 5 remain, no quorum: writes stop',
  ],
  [
    'after the end',
    clusterStatusOf(5, { states: down('n3,n4,n5'), leader: null }),
    kill('n2'),
    0,
    '1 of 5 remains, no quorum: writes stay stopped',
  ],
  ['a dead one', clusterStatusOf(3, { states: down('n2') }), kill('n2'), 0, 'n2 is not running'],
  [
    'a paused one',
    clusterStatusOf(3, { states: { n2: 'paused' } }),
    kill('n2'),
    0,
    'n2 is paused; 2 of 3 remain, none to spare',
  ],
  [
    'a paused and a dead one',
    clusterStatusOf(5, { states: { n2: 'paused', n3: 'down' } }),
    kill('n2,n3'),
    0,
    'n2 is paused; n3 is not running; 3 of 5 remain, none to spare',
  ],
  [
    'a transfer to a paused one',
    clusterStatusOf(3, { states: { n2: 'paused' } }),
    { type: 'transfer', to: asNodeId('n2') },
    0,
    'n2 is paused: it cannot become leader',
  ],
  ['the only one', clusterStatusOf(1), kill('n1'), 1, '0 of 1 remain, no quorum: writes stop'],
  [
    'for a while',
    clusterStatusOf(5),
    { type: 'pause', nodes: ids('n2'), forMs: 10_000 },
    0,
    '4 of 5 remain, for 10s',
  ],
  [
    'isolation counts as loss',
    clusterStatusOf(3, { faults: [faultOf(1, 'isolate', 'isolate n3', ['n3'])] }),
    kill('n2'),
    1,
    '1 of 3 remains, no quorum: writes stop',
  ],
  [
    'majority side',
    clusterStatusOf(5),
    partition('n1,n2', 'n3,n4,n5'),
    0,
    'n3, n4, n5 keep a majority; n1 leads on the other side: a new leader within 1.5 s',
  ],
  [
    'leader stays',
    clusterStatusOf(5),
    partition('n1,n2,n3', 'n4,n5'),
    0,
    'n1, n2, n3 keep a majority',
  ],
  // The bug: nodes in overlapping groups counted as cut off from each other.
  [
    'a bridge',
    clusterStatusOf(5),
    partition('n1,n2,n3', 'n3,n4,n5'),
    0,
    'each node reaches a majority, 3 of 5; n1 does not reach n4, n5',
  ],
  [
    'a bridge of four, the leader on the small side',
    clusterStatusOf(4),
    partition('n1,n3', 'n2,n3,n4'),
    0,
    'n2, n3, n4 reach a majority, 3 of 4; n1 does not: a new leader within 1.5 s',
  ],
  [
    'a ring of seven',
    clusterStatusOf(7),
    { type: 'partition', groups: ringPartitionGroups(ids('n1,n2,n3,n4,n5,n6,n7')), forMs: null },
    1,
    'no node reaches a majority: writes stop',
  ],
  [
    'what a bridge can still lose',
    clusterStatusOf(5, { faults: [faultOf(1, 'partition', 'partition n1,n2,n3 / n3,n4,n5')] }),
    kill('n1'),
    0,
    'a new leader within 0.5 s; 4 of 5 remain',
  ],
  [
    'three ways',
    clusterStatusOf(5),
    partition('n1,n2', 'n3,n4', 'n5'),
    1,
    'no side has a quorum: writes stop',
  ],
  [
    'side with a dead node',
    clusterStatusOf(5, { states: down('n5') }),
    partition('n1,n2', 'n3,n4,n5'),
    1,
    'no side has a quorum: writes stop',
  ],
  ['one cut', clusterStatusOf(5), cut('n1', 'n5'), 0, 'n1 to n5: every message is lost'],
  [
    'third cut of the leader',
    clusterStatusOf(5, {
      faults: [
        faultOf(1, 'link', 'link n1 n5 --drop 1'),
        faultOf(2, 'link', 'link n4 n1 --drop 1'),
      ],
    }),
    cut('n1', 'n3', true),
    0,
    'n1 and n3: every message is lost; n1 loses its quorum: a new leader within 1.5 s',
  ],
  [
    'cut of two',
    clusterStatusOf(2),
    cut('n1', 'n2'),
    1,
    'n1 to n2: every message is lost; no quorum: writes stop',
  ],
  [
    'heal',
    clusterStatusOf(3, {
      states: down('n2,n3'),
      leader: null,
      faults: [faultOf(1, 'kill', 'kill n2', ['n2'])],
    }),
    { type: 'heal', fault: null },
    0,
    'kill n2 ends; 2 of 3, quorum 2: writes can continue',
  ],
  [
    'undo takes the newest',
    clusterStatusOf(5, {
      faults: [
        faultOf(2, 'isolate', 'isolate n3', ['n3']),
        faultOf(1, 'isolate', 'isolate n2', ['n2']),
      ],
    }),
    { type: 'undo' },
    0,
    'isolate n3 ends; 4 of 5, quorum 3',
  ],
  [
    'undo of a link that was changed',
    clusterStatusOf(5, { faults: [changed('link n1 n2 --delay 90ms', 'link n1 n2 --delay 80ms')] }),
    { type: 'undo' },
    0,
    'link n1 n2 --delay 90ms goes back to --delay 80ms; 5 of 5, quorum 3',
  ],
  [
    'undo of a link that was cut before',
    clusterStatusOf(3, {
      states: down('n3'),
      faults: [changed('link n1 n2 --delay 90ms', 'link n1 n2 --drop 1')],
    }),
    { type: 'undo' },
    0,
    'link n1 n2 --delay 90ms goes back to cut; 1 of 3, still no quorum',
  ],
  [
    'heal of a link that was changed',
    clusterStatusOf(5, { faults: [changed('link n1 n2 --delay 90ms', 'link n1 n2 --delay 80ms')] }),
    { type: 'heal', fault: 3 },
    0,
    'link n1 n2 --delay 90ms ends; 5 of 5, quorum 3',
  ],
  [
    'restart of a running leader',
    clusterStatusOf(5),
    { type: 'restart', nodes: ids('n1') },
    0,
    'n1 is stopped and started again; until then: a new leader within 0.5 s; 4 of 5 remain',
  ],
  [
    'restart of all',
    clusterStatusOf(3, { states: down('n2') }),
    { type: 'restart', nodes: ids('n1,n2,n3') },
    1,
    'n2 comes back; 3 of 3, quorum 2; n1, n3 are stopped and started again; until then: 0 of 3 remain, no quorum: writes stop',
  ],
  ['nothing to heal', clusterStatusOf(3), { type: 'heal', fault: null }, 0, 'no fault is active'],
  [
    'restart',
    clusterStatusOf(3, { states: down('n2') }),
    { type: 'restart', nodes: ids('n2') },
    0,
    'n2 comes back; 3 of 3, quorum 2',
  ],
  [
    'resuming a running one',
    clusterStatusOf(3),
    { type: 'resume', nodes: ids('n2') },
    0,
    'n2 is already running',
  ],
  [
    'transfer',
    clusterStatusOf(3),
    { type: 'transfer', to: asNodeId('n2') },
    0,
    'n2 becomes leader as soon as its log is up to date; writes wait until then',
  ],
  [
    'transfer to a dead node',
    clusterStatusOf(3, { states: down('n2') }),
    { type: 'transfer', to: asNodeId('n2') },
    0,
    'n2 is not running: it cannot become leader',
  ],
  [
    'transfer to a silent node on another machine, which may be paused',
    {
      ...clusterStatusOf(3),
      nodes: clusterStatusOf(3, { states: down('n2') }).nodes.map((node) =>
        node.id === 'n2' ? { ...node, silence: 'no answer in time' } : node,
      ),
    },
    { type: 'transfer', to: asNodeId('n2') },
    0,
    'n2 is not answering: it cannot become leader',
  ],
  [
    'a slow disk',
    clusterStatusOf(5),
    disk('n1', { slowMs: [20, 80] }),
    0,
    'n1 leads: each write on n1 takes 20 to 80 ms longer, for 5s',
  ],
  [
    'a disk that hangs',
    clusterStatusOf(5),
    disk('n1', { hang: true }),
    0,
    'writes on n1 hang; a new leader within 3.5 s; 4 of 5 remain, for 5s',
  ],
  [
    'full disks of a majority',
    clusterStatusOf(3),
    disk('n2,n3', { full: true }),
    1,
    'n2, n3 have full disks; 1 of 3 remains, no quorum: writes stop, for 5s',
  ],
  [
    'one more than a failing disk allows',
    clusterStatusOf(3, { faults: [faultOf(1, 'disk', 'disk n3 --fail sync', ['n3'])] }),
    kill('n2'),
    1,
    '1 of 3 remains, no quorum: writes stop',
  ],
  [
    'a slow disk takes nobody out',
    clusterStatusOf(3, { faults: [faultOf(1, 'disk', 'disk n3 --slow 20ms', ['n3'])] }),
    kill('n2'),
    0,
    '2 of 3 remain, none to spare',
  ],
  [
    'healing a disk',
    clusterStatusOf(3, {
      states: down('n2'),
      faults: [faultOf(1, 'disk', 'disk n3 --hang', ['n3'])],
    }),
    { type: 'heal', fault: 1 },
    0,
    'disk n3 --hang ends; 2 of 3, quorum 2: writes can continue',
  ],
  [
    'a fast clock',
    clusterStatusOf(3),
    { type: 'clock', nodes: ids('n2'), effect: { rate: 2, offsetMs: 0 }, forMs: null },
    0,
    'the clock of n2 runs at 2 times the speed, election timeouts end sooner',
  ],
  [
    'a slow leader’s clock',
    clusterStatusOf(3),
    { type: 'clock', nodes: ids('n1'), effect: { rate: 0.5, offsetMs: -60_000 }, forMs: 1_000 },
    0,
    'the clock of n1 runs at 0.5 times the speed, n1 leads: its heartbeats come later, the wall clock of n1 is 1m behind: safety does not depend on it, for 1s',
  ],
  [
    'a short stall',
    clusterStatusOf(3),
    { type: 'stall', nodes: ids('n1'), stallMs: 100 },
    0,
    'n1 is blocked for 100ms',
  ],
  [
    'a long stall',
    clusterStatusOf(3),
    { type: 'stall', nodes: ids('n1'), stallMs: 800 },
    0,
    'n1 leads: an election follows; n1 is blocked for 800ms',
  ],
  [
    'power',
    clusterStatusOf(3),
    { type: 'power-loss', nodes: ids('n2,n3'), seed: null, forMs: null },
    1,
    'unsynced writes may be lost; 1 of 3 remains, no quorum: writes stop',
  ],
  [
    'rot',
    clusterStatusOf(3),
    { type: 'rot', nodes: ids('n2'), seed: null, force: false },
    1,
    'n2 is killed and bits of the log are flipped; the restart forces an election, and the new leader restores the entries, if a majority is undamaged',
  ],
  [
    'campaign',
    clusterStatusOf(3),
    { type: 'campaign', node: asNodeId('n2') },
    0,
    'n2 asks for pre-votes; nodes that follow n1 refuse',
  ],
  [
    'stop',
    clusterStatusOf(3),
    { type: 'stop' },
    2,
    'all 3 nodes stop, for all users; the data stays on disk',
  ],
];

describe('the predicted effect of an action', () => {
  it.each(CASES)('%s', (_, status, action, level, text) => {
    expect(predictActionConsequence(status, action)).toEqual({ level, text });
  });

  it('takes an active partition into account', () => {
    const status = clusterStatusOf(5, {
      faults: [faultOf(1, 'partition', 'partition n1,n2,n3 / n4,n5 --for 10s')],
    });
    expect(predictActionConsequence(status, kill('n3')).text).toBe(
      '2 of 5 remain, no quorum: writes stop',
    );
    expect(predictActionConsequence(status, kill('n4')).text).toBe('3 of 5 remain, none to spare');
  });

  it('does not treat a slow link as cut', () => {
    const slow: ClusterAction = {
      ...cut('n1', 'n2'),
      type: 'link',
      drop: 0.25,
      delayMs: [80, 120],
      duplicate: 0.1,
      forMs: 5_000,
    } as ClusterAction;

    expect(predictActionConsequence(clusterStatusOf(2), slow)).toEqual({
      level: 0,
      text: 'n1 to n2: 25% of messages are lost, 80 to 120 ms delay, 10% arrive twice, for 5s',
    });
  });
});

it.each([
  ['n1,n2,n3', { drop: 0, delayMs: [2_000, 2_000] }, 1],
  ['n1,n2,n3', { drop: 0.9 }, 1],
  ['n1,n2,n3', { drop: 0.3, delayMs: [200, 200] }, 0],
  ['n1', { drop: 0.9 }, 0],
] as const)('asks before the links of %s get %j only if writes may stop', (from, effect, level) => {
  const action = { ...cut(from, 'n1,n2,n3'), ...effect };
  const consequence = predictActionConsequence(clusterStatusOf(3), action);
  expect([consequence.level, consequence.text.includes('writes may stop')]).toEqual([
    level,
    level === 1,
  ]);
});
