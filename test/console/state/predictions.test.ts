/**
 * What was predicted of a fault against what was recorded of it, from frames as a console sees
 * them.
 */

import { describe, expect, it } from 'vitest';
import {
  asLogIndex,
  asNodeId,
  asRevision,
  asTerm,
  asWallClockTime,
} from '../../../src/base/brand.ts';
import type { ActiveFault, ClusterEvent, ClusterStatus } from '../../../src/cluster/driver.ts';
import { ClusterRecording } from '../../../src/cluster/recording/recording.ts';
import { parseClusterRecording } from '../../../src/cluster/recording/recording-file.ts';
import type { Message } from '../../../src/console/state/messages.ts';
import { addMetricsSample, NO_METRICS } from '../../../src/console/state/metrics.ts';
import {
  type ClusterHistory,
  evaluatePrediction,
  formatOutcome,
} from '../../../src/console/state/outcome.ts';
import {
  NO_PREDICTIONS,
  type Prediction,
  type Predictions,
  updatePredictions,
} from '../../../src/console/state/predictions.ts';
import { consoleState, press, screenText, send } from '../../support/console-state.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeEvent,
  fakeFault,
  withNode,
} from '../../support/fake-picture.ts';

/**
 * Milliseconds since the fault, the picture of that moment, and what had happened since the one
 * before.
 */
type Frame = readonly [number, ClusterStatus, ...ClusterEvent[]];

const set = (command: string, changes: Partial<ActiveFault> = {}): ActiveFault =>
  fakeFault(1, command, { since: FAKE_NOW, ...changes });

/**
 * A cluster whose highest commit is `commit`, with `waiting` entries behind it; `leader` null for
 * none.
 */
function at(
  commit: number,
  faults: readonly ActiveFault[] = [],
  leader: string | null = 'n1',
  waiting = 0,
  count = 3,
): ClusterStatus {
  let status: ClusterStatus = {
    ...fakeClusterStatus(count),
    faults,
    leader: leader === null ? null : asNodeId(leader),
  };

  for (const { id } of status.nodes) {
    const leads = id === leader;
    const log = {
      revision: asRevision(commit),
      commitIndex: asLogIndex(commit),
      lastIndex: asLogIndex(commit + (leads ? waiting : 0)),
      peers: [],
    };
    status = withNode(
      status,
      id,
      {},
      {
        ...log,
        term: asTerm(leader === 'n1' || leader === null ? 1 : 2),
        role: leads ? 'leader' : 'follower',
      },
    );
  }

  return status;
}

/** The leader reports that its oldest entry has waited this long. */
const stalled = (status: ClusterStatus, commitWaitMs: number): ClusterStatus =>
  withNode(status, status.leader ?? '', {}, { commitWaitMs });

const won = (ms: number, node: string, inTerm = 2): ClusterEvent =>
  fakeEvent(ms + 10_000, `won term ${inTerm}`, {
    time: asWallClockTime(FAKE_NOW + ms),
    node: asNodeId(node),
    kind: 'role',
    raft: {
      type: 'role',
      role: 'leader',
      term: asTerm(inTerm),
      leader: asNodeId(node),
      reason: '',
    },
  });

/** Ten commits a second until the fault. */
const BUSY: readonly Frame[] = Array.from(
  { length: 15 },
  (_, i) => [(i - 15) * 100, at(100 + i)] as const,
);

function play(frames: readonly Frame[]): {
  readonly trials: Predictions;
  readonly history: ClusterHistory;
} {
  const trials = frames.reduce(
    (sofar, [ms, status]) => updatePredictions(sofar, status, FAKE_NOW + ms),
    NO_PREDICTIONS,
  );
  const { phases } = frames.reduce(
    (sofar, [ms, status, ...events]) => addMetricsSample(sofar, status, FAKE_NOW + ms, events),
    NO_METRICS,
  );
  return { trials, history: { phases, events: frames.flatMap(([, , ...events]) => events) } };
}

function judged(
  frames: readonly Frame[],
  ms: number,
  id = 1,
): ReturnType<typeof evaluatePrediction> & { readonly trial: Prediction } {
  const { trials, history } = play(frames);
  const trial = trials.list.find(({ fault }) => fault.id === id);
  if (trial === undefined) throw new RangeError(`no trial of fault ${id}`);
  return { ...evaluatePrediction(trial, history, FAKE_NOW + ms), trial };
}

const killed = [set('kill n1')];
const KILL: readonly Frame[] = [
  ...BUSY,
  [80, at(115, killed, null)],
  [150, at(116, killed, 'n3'), won(96, 'n3')],
  [250, at(120, killed, 'n3')],
  [350, at(123, killed, 'n3')],
];

describe('the forecast of a fault', () => {
  it('is confirmed when a new leader is elected in time and commits continue', () => {
    const { verdict, predicted, observed } = judged(KILL, 400);
    expect(verdict).toBe('kept');
    expect(predicted).toBe(
      'n1 drops out, a new leader (n2 or n3) within 0.5 s, writes pause meanwhile',
    );
    expect(observed).toBe('n3 leads term 2 after 96 ms, writes paused for 0.1 s');
  });

  it('measures the longest gap in steady commits', () => {
    const cut = [set('isolate n3')];
    const frames: readonly Frame[] = [...BUSY, [80, at(115, cut)], [480, at(116, cut)]];
    expect(judged(frames, 500).observed).toBe('no election, longest gap in commits 400 ms');
  });

  it('reports the silence after a last write that was in flight', () => {
    const cut = [set('isolate n3')];
    const frames: readonly Frame[] = [...BUSY, [80, at(115, cut)]];
    expect(judged(frames, 1_580).observed).toBe('no election, longest gap in commits 1.5 s');
    expect(judged(frames, 10_080).observed).toBe('no election, no write for 10.0 s');
  });

  it('says that rare writes continued only if they did', () => {
    const cut = [set('isolate n3')];
    const observed = (...times: readonly number[]): string => {
      const writes = times.map((ms, i): Frame => [ms, at(6 + i, cut)]);
      return judged([[-2_000, at(5)], ...writes], 1_900 + (times.at(-1) ?? 0)).observed;
    };
    expect(observed(80)).toBe('no election');
    expect(observed(80, 1_500, 3_000)).toBe('no election, writes continued');
    expect(observed(80, 8_080, 9_000)).toBe('no election, no write for 8.0 s');
  });

  it('compares the commit time with that before the fault, once it covers only the fault', () => {
    const slow = [set('link n1 n2 --delay 900ms')];
    const timed = (status: ClusterStatus, commitTimeMs: number): ClusterStatus =>
      withNode(status, 'n1', {}, { commitTimeMs });
    const frames: readonly Frame[] = [
      ...BUSY.map(([ms, status]): Frame => [ms, timed(status, 16)]),
      ...[16, 16, 16, 16, 909, 909].map(
        (ms, i): Frame => [80 + i * 900, timed(at(115 + i, slow), ms)],
      ),
    ];

    expect(judged(frames.slice(0, -1), 3_900).observed).not.toContain('took');
    expect(judged(frames, 5_000)).toMatchObject({
      observed: 'no election, commits took 909 ms, before 16 ms',
      slowdown: 'commits took 909 ms, before 16 ms',
    });
  });

  it('reports the length of a gap only after it has ended', () => {
    const cut = [set('isolate n3')];
    const frames: readonly Frame[] = [
      ...BUSY,
      [1_000, at(115, cut)],
      [1_500, at(117, cut, 'n1', 3)],
    ];
    expect(judged(frames, 2_600).verdict).toBe('open');
    expect(judged([...frames, [3_000, at(118, cut)]], 3_050)).toMatchObject({
      verdict: 'kept',
      observed: 'no election, longest gap in commits 1.5 s',
    });
  });

  it('does not take a late report of earlier commits for writes during an outage', () => {
    const both = [set('kill n1,n2')];
    const frames: readonly Frame[] = [
      ...BUSY,
      [80, at(115, both, null)],
      [1_500, at(118, both, null)],
    ];
    expect(judged(frames, 3_000)).toMatchObject({
      verdict: 'kept',
      observed: 'no election, writes are stopped',
    });
  });

  it('waits for the first commit of the new leader, and counts the whole election as a gap', () => {
    const frames: readonly Frame[] = [
      ...BUSY,
      [200, at(115, killed, null)],
      [490, at(115, killed, 'n3'), won(476, 'n3')],
    ];
    expect(judged(frames, 500).verdict).toBe('open');
    expect(judged([...frames, [550, at(116, killed, 'n3')]], 560)).toMatchObject({
      verdict: 'kept',
      observed: 'n3 leads term 2 after 476 ms, writes paused for 0.5 s',
    });
  });

  it('does not take the first entry of a new leader for a write', () => {
    const quiet = (commit: number, leader: string | null): ClusterStatus => {
      const status = at(commit, killed, leader);
      return {
        ...status,
        nodes: status.nodes.map((node) => ({
          ...node,
          status: node.status && { ...node.status, revision: asRevision(5) },
        })),
      };
    };

    const before = { ...quiet(5, 'n1'), faults: [] };
    const frames: readonly Frame[] = [
      [-2_000, before],
      [200, quiet(6, 'n3'), won(96, 'n3')],
    ];

    expect(judged(frames, 3_000).observed).toBe('n3 leads term 2 after 96 ms, no writes meanwhile');
  });

  it('stays open until there is evidence', () => {
    expect(judged(KILL.slice(0, 16), 90)).toMatchObject({
      verdict: 'open',
      observed: 'writes are stopped',
    });
  });

  it.each([
    [
      'nobody is elected',
      [[3_000, at(115, killed, null)]],
      ['no leader within the predicted time', 'writes stopped'],
    ],
    [
      'the election takes longer',
      [[1_400, at(115, killed, 'n2'), won(1_350, 'n2')]],
      ['the election took longer'],
    ],
    [
      'the one that was lost leads again',
      [[200, at(115, killed, 'n1'), won(90, 'n1')]],
      ['n1 was not expected to win'],
    ],
  ] as const)('is marked when %s', (_, more: readonly Frame[], wrong) => {
    expect(judged([...BUSY, [80, at(115, killed, null)], ...more], 3_100)).toMatchObject({
      verdict: 'broken',
      wrong,
    });
  });

  it('sees writes stop or continue as predicted', () => {
    const both = [set('kill n1,n2')];
    const stopped: readonly Frame[] = [
      ...BUSY,
      [80, at(115, both, 'n3', 4)],
      [3_000, stalled(at(115, both, 'n3', 5), 2_900)],
    ];

    expect(judged(stopped, 3_000)).toMatchObject({
      verdict: 'kept',
      predicted: 'no quorum: writes stop',
      observed: 'no election, writes are stopped',
    });

    const on: readonly Frame[] = [...BUSY, [80, at(115, both, 'n3')], [1_500, at(118, both, 'n3')]];
    expect(judged(on, 3_000)).toMatchObject({ verdict: 'broken', wrong: ['writes continued'] });
    const slow = [set('link n1 n2 --delay 80ms..120ms')];
    const stuck: readonly Frame[] = [
      ...BUSY,
      [80, at(115, slow, 'n1', 4)],
      [5_000, stalled(at(115, slow, 'n1', 4), 4_900)],
    ];

    expect(judged(stuck, 5_000)).toMatchObject({ verdict: 'broken', wrong: ['writes stopped'] });
  });

  it.each(['--delay 2s', '--drop 0.8'])(
    'allows that writes stop with %s on all links',
    (effect) => {
      const bad = [set(`link n1,n2,n3 n1,n2,n3 ${effect}`)];
      const start: readonly Frame[] = [...BUSY, [80, at(115, bad, 'n1', 4)]];
      const expected = { verdict: 'kept', predicted: 'writes may stop; an election is possible' };

      expect(judged([...start, [5_000, at(115, bad, null)]], 5_000)).toMatchObject(expected);
      expect(judged([...start, [5_000, at(120, bad)]], 5_000)).toMatchObject(expected);
    },
  );

  it('does not call repeated stalls as predicted, and counts them', () => {
    const slow = [set('disk n2,n3 --slow 2s', { kind: 'disk' })];
    const stall = (ms: number, commit: number): readonly Frame[] => [
      [ms + 2_100, stalled(at(commit, slow, 'n1', 4), 2_100)],
      [ms + 2_300, at(commit + 4, slow)],
    ];

    const outcome = judged(
      [...BUSY, [80, at(115, slow)], ...stall(100, 115), ...stall(2_500, 119)],
      5_000,
    );

    expect(outcome).toMatchObject({
      verdict: 'broken',
      observed: 'no election, writes paused 2 times, last for 2.3 s',
    });
  });

  it('does not count idle time as a stop of writes', () => {
    const slow = [set('link n1 n2 --delay 80ms..120ms')];
    const oneWrite: readonly Frame[] = [
      [-2_000, at(5)],
      [80, at(5, slow)],
      [6_000, at(5, slow, 'n1', 1)],
    ];

    expect(judged(oneWrite, 6_100)).toMatchObject({ verdict: 'kept', wrong: [] });
    expect(
      judged([...oneWrite, [9_000, stalled(at(5, slow, 'n1', 1), 3_000)]], 9_000),
    ).toMatchObject({
      verdict: 'broken',
      wrong: ['writes stopped'],
    });
  });

  it('expects no election where the leader keeps its majority, and marks one', () => {
    const cut = [set('isolate n3')];
    const quiet: readonly Frame[] = [...BUSY, [80, at(115, cut)], [3_000, at(140, cut)]];
    expect(judged(quiet, 3_000)).toMatchObject({
      verdict: 'kept',
      predicted: 'n3 drops out, no election, writes continue',
    });

    const fought: readonly Frame[] = [
      ...BUSY,
      [80, at(115, cut)],
      [2_000, at(116, cut, 'n2'), won(1_900, 'n2')],
    ];

    expect(judged(fought, 3_000)).toMatchObject({ verdict: 'broken', wrong: ['n2 was elected'] });
  });

  it('stays undecided without writes, or after another action', () => {
    const idle = [set('isolate n3')];
    expect(
      judged(
        [
          [-2_000, at(5)],
          [80, at(5, idle)],
        ],
        3_000,
      ).observed,
    ).toBe('no election, no writes meanwhile');

    const second = [...killed, fakeFault(2, 'isolate n2', { since: FAKE_NOW + 100 })];
    expect(
      judged([...BUSY, [80, at(115, killed, null)], [400, at(115, second, null)]], 4_000),
    ).toMatchObject({ verdict: 'cut short', endedBy: 'another fault' });

    expect(
      judged([...BUSY, [80, at(115, killed, null)], [400, at(115, [], null)]], 4_000),
    ).toMatchObject({ verdict: 'cut short', endedBy: 'healed' });

    const handed: readonly Frame[] = [
      ...BUSY,
      [80, at(115, idle)],
      [900, at(116, idle, 'n2'), transfer(500), won(600, 'n2')],
    ];

    expect(judged(handed, 4_000)).toMatchObject({ verdict: 'cut short', endedBy: 'other event' });
  });

  it('stays confirmed if the fault is healed in a short gap between commits', () => {
    const slow = [set('link n1 n2,n3 --delay 60ms --both')];
    const frames: readonly Frame[] = [
      ...BUSY,
      ...Array.from({ length: 50 }, (_, i): Frame => [200 + i * 200, at(115 + i, slow, 'n1', 1)]),
      [11_100, at(170)],
    ];

    expect(judged(frames.slice(0, -1), 10_000).verdict).toBe('kept');
    expect(judged(frames, 20_000).verdict).toBe('kept');
  });

  it('ends at its expiry, not when the expiry is noticed', () => {
    const paused = [set('pause n1,n2', { until: FAKE_NOW + 3_000 })];
    const frames: readonly Frame[] = [
      ...BUSY,
      [80, at(115, paused, null)],
      [3_200, at(120, paused, 'n1')],
      [3_400, at(122, [], 'n1')],
    ];
    expect(judged(frames, 4_000)).toMatchObject({
      verdict: 'kept',
      observed: 'no election, writes stopped for 3.2 s',
    });
  });

  it('is not made for a fault whose start was not seen', () => {
    expect(
      play([
        [0, at(5, [set('kill n2')])],
        [100, at(6, [set('kill n2')])],
      ]).trials.list,
    ).toEqual([]);

    const unseen = [set('kill n2', { since: FAKE_NOW - 60_000 })];
    expect(
      play([
        [0, at(5)],
        [100, at(6, unseen)],
      ]).trials.list,
    ).toEqual([]);
  });

  it('gives the outcome at a past moment from the same prediction', () => {
    const { trials, history } = play(KILL);
    const [trial] = trials.list;
    if (trial === undefined) throw new RangeError('no trial');
    expect(evaluatePrediction(trial, history, FAKE_NOW + 50)).toMatchObject({
      verdict: 'open',
      observed: 'writes stopped for 0.1 s',
    });
  });

  it('has the same outcome in a recording', () => {
    const made = new ClusterRecording();
    for (const [ms, status, ...events] of KILL) made.append(status, events, ms, FAKE_NOW + ms);
    let trials = NO_PREDICTIONS;
    const text = `${JSON.stringify({ raftkvRecording: 1, cluster: 'demo', saved: 0 })}\n${made.lines().join('\n')}\n`;
    let metrics = NO_METRICS;
    const read = parseClusterRecording(text, (status, time, added) => {
      metrics = addMetricsSample(metrics, status, time, added);
      trials = updatePredictions(trials, status, time);
    });

    const [trial] = trials.list;
    if (trial === undefined) throw new RangeError('no trial');

    const events = read.events().map(({ event }) => event);
    expect(
      formatOutcome(
        trial,
        evaluatePrediction(trial, { events, phases: metrics.phases }, FAKE_NOW + 400),
      ),
    ).toBe('as predicted: n3 leads term 2 after 96 ms, writes paused for 0.1 s (kill n1)');
  });
});

function transfer(ms: number): ClusterEvent {
  return fakeEvent(ms, 'begins to hand leadership to n2', {
    time: asWallClockTime(FAKE_NOW + ms),
    node: asNodeId('n1'),
    kind: 'election',
    raft: { type: 'transfer', to: asNodeId('n2'), state: 'started' },
  });
}

describe('the console', () => {
  const data = ([ms, status, ...events]: Frame): Message => ({
    type: 'data',
    status,
    ownsNodes: true,
    events,
    dropped: 0,
    now: ms,
    wall: FAKE_NOW + ms,
  });

  it('reports and records the outcome of any fault once', () => {
    const start = consoleState(undefined, at(90));
    const { state, effects } = send(
      start,
      ...[...KILL, [900, at(130, killed, 'n3')] as const].map(data),
    );

    const told = state.events.items.filter(({ kind }) => kind === 'note');
    expect(told).toEqual([
      expect.objectContaining({ text: 'writes resume after 0.1 s' }),
      expect.objectContaining({
        text: 'as predicted: n3 leads term 2 after 96 ms, writes paused for 0.1 s (kill n1)',
        severity: 'info',
        fault: 1,
      }),
    ]);

    expect(effects.filter(({ type }) => type === 'record')).toEqual(
      told.map((event) => ({ type: 'record', event })),
    );
  });

  it('leaves a prediction that missed only its time to the Faults view', () => {
    const start = consoleState({ columns: 120, rows: 40 }, at(90));
    const late: Frame = [1_400, at(115, killed, 'n2'), won(1_350, 'n2')];
    const { state } = send(
      start,
      ...[...BUSY, [50, at(115, killed, null)] as const, late].map(data),
    );
    expect(state.events.items.filter(({ text }) => text.includes('predicted'))).toEqual([]);
    expect(screenText(press(state, ['7']).state)).toMatch(
      /not as predicted.*the election took longer/s,
    );
  });

  it('reports an outage that follows a late election', () => {
    const frames = [50, 2_400, 6_000].map((ms): Frame => [ms, at(115, killed, null)]);
    const { state } = send(consoleState(undefined, at(90)), ...[...BUSY, ...frames].map(data));
    expect(state.events.items.at(-1)?.text).toMatch(/^not as predicted: .*writes stopped/);
  });

  it('keeps an outcome for the return to the present while the past is shown', () => {
    const start = consoleState(undefined, at(90));
    const moment = {
      wall: FAKE_NOW - 2_000,
      status: start.status,
      events: [],
      checks: null,
      place: { count: 0, of: 0 },
    };

    const past = send(start, ...BUSY.map(data), { type: 'moment', move: 'here', moment }).state;
    const { state } = send(past, ...KILL.slice(15).map(data), {
      type: 'clock',
      now: 400,
      wall: FAKE_NOW + 400,
    });

    expect(state.events.items).toEqual([]);
    expect(state.live?.events.at(-1)?.text).toContain('as predicted: n3 leads');
  });
});

it('predicts nothing while a link fault affects only one kind of message', () => {
  const predicted = (...faults: readonly ActiveFault[]): number => {
    const before = updatePredictions(NO_PREDICTIONS, at(1, faults.slice(0, -1)), FAKE_NOW - 100);
    return updatePredictions(before, at(1, faults), FAKE_NOW + 100).list.length;
  };
  const only = set('link n1 n2 --drop 1 --only append');
  const kill = set('kill n3', { id: 2 });
  expect([predicted(kill), predicted(only), predicted(only, kill)]).toEqual([1, 0, 0]);
});
