import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import type { RecordedOperation } from '../../../src/check/history.ts';
import {
  findConvergenceObstacle,
  findStateHashMismatches,
} from '../../../src/lab/torture/convergence.ts';
import {
  allowedFinalValues,
  describeUnexpectedValues,
} from '../../../src/lab/torture/final-values.ts';
import { OperationRateMeter } from '../../../src/lab/torture/operation-rate-meter.ts';
import type { TortureEpochReport } from '../../../src/lab/torture/progress.ts';
import { createTortureReport, tortureReportRows } from '../../../src/lab/torture/report.ts';
import type { TortureResult } from '../../../src/lab/torture/result.ts';
import { fakeChecks } from '../../support/fake-checks.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';

const put = (
  key: string,
  value: string,
  outcome: RecordedOperation['outcome'],
): RecordedOperation => ({
  op: 'put',
  key,
  value,
  process: 'c',
  call: 1,
  return: outcome === 'unknown' ? null : 2,
  outcome,
  revision: null,
  stale: false,
});

describe('the final check', () => {
  const settled = allowedFinalValues(
    new Map([
      ['a', 'one'],
      ['b', null],
      ['c', 'three'],
    ]),
    [put('a', 'one', 'ok'), put('b', 'late', 'unknown'), put('c', 'never', 'failed')],
  );

  it('accepts the last value read, or a late write of unknown outcome', () => {
    expect(
      describeUnexpectedValues(
        settled,
        new Map([
          ['a', 'one'],
          ['c', 'three'],
        ]),
      ),
    ).toEqual([]);

    expect(
      describeUnexpectedValues(
        settled,
        new Map([
          ['a', 'one'],
          ['b', 'late'],
          ['c', 'three'],
        ]),
      ),
    ).toEqual([]);
  });

  it('names lost, changed and unexpected keys', () => {
    expect(
      describeUnexpectedValues(
        settled,
        new Map([
          ['b', 'nowhere'],
          ['c', 'never'],
        ]),
      ),
    ).toEqual([
      'a was "one" and is absent in the end',
      'b was absent and is "nowhere" in the end',
      'c was "three" and is "never" in the end',
    ]);
  });
});

describe('a healed cluster', () => {
  const level = fakeClusterStatus(3, [1, 1, 1], 3);

  it('has converged once all nodes are up, follow one leader and have applied enough', () => {
    expect(findConvergenceObstacle(level, 3)).toBeNull();
    expect(findConvergenceObstacle(level, 4)).toBe('n1 has applied 3 of 4');
    expect(findConvergenceObstacle({ ...level, leader: null }, 3)).toBe('there is no leader');
    expect(findConvergenceObstacle(withNode(level, 'n2', { state: 'down' }), 3)).toBe('n2 is down');
    expect(findConvergenceObstacle(withNode(level, 'n3', {}, { repairing: true }), 3)).toBe(
      'n3 repairs its log',
    );
  });

  it('is compared at one index, by the hash of the state there', () => {
    const at = (id: string, hash: number, status = level) =>
      withNode(status, id, {}, { checkpoints: [{ index: asLogIndex(3), hash }] });
    expect(findStateHashMismatches(level)).toBeNull();
    expect(findStateHashMismatches(at('n3', 9, at('n2', 9, at('n1', 9))))).toEqual([]);
    expect(findStateHashMismatches(at('n3', 8, at('n2', 9, at('n1', 9))))).toEqual([
      'at index 3 n3 has state 8, n1 has 9',
    ]);

    expect(
      findStateHashMismatches(
        withNode(at('n3', 9, at('n2', 9, at('n1', 9))), 'n2', {}, { appliedIndex: asLogIndex(2) }),
      ),
    ).toBeNull();
  });
});

describe('the meter', () => {
  it('counts what was acknowledged in the last whole buckets', () => {
    const meter = new OperationRateMeter();
    for (let now = 0; now < 1_000; now += 10) meter.ack(now);
    expect(meter.rate(1_000, 500)).toBe(100);
    expect(meter.rate(1_250, 500)).toBe(50);
    expect(meter.rate(9_000, 500)).toBe(0);
    expect(meter.acked).toBe(100);
  });
});

const epoch = (changes: Partial<TortureEpochReport>): TortureEpochReport => ({
  epoch: 1,
  atMs: 0,
  faults: [{ kind: 'kill-leader', text: 'killed n1', hit: true }],
  holdMs: 1_000,
  rateBefore: 300,
  rateDuring: 100,
  recoveryMs: 700,
  convergenceMs: 900,
  operations: 1_000,
  unknown: 2,
  verdict: 'linearizable',
  ...changes,
});

const result = (changes: Partial<TortureResult>): TortureResult => ({
  options: { seed: 7, seconds: 60, kinds: ['kill-leader'], perSecond: 400, minPerSecond: 200 },
  nodes: 5,
  interrupted: false,
  elapsedMs: 10_000,
  epochs: [epoch({}), epoch({ epoch: 2, recoveryMs: 1_500 })],
  broken: [],
  failed: [],
  counterexamples: [],
  acked: 3_000,
  unknown: 4,
  refused: 0,
  leaderChanges: 2,
  longestStallMs: 41,
  snapshots: { taken: 12, installed: 1 },
  promises: fakeChecks().promises,
  longLived: { events: 0, watchErrors: 0, handovers: 0, compactions: 0 },
  membersReplaced: 0,
  equalState: true,
  events: [],
  ...changes,
});

describe('the report', () => {
  it('passes a run that kept its invariants and tested enough', () => {
    const report = createTortureReport(result({}));
    expect(report).toMatchObject({
      verdict: 'kept',
      exit: 0,
      faults: { 'kill-leader': 2 },
      slowestRecovery: { epoch: 2, ms: 1_500 },
    });
    expect(tortureReportRows(report).flat().join(' ')).toContain('no invariant was violated');
  });

  it.each<[string, Partial<TortureResult>, number, RegExp]>([
    ['a broken promise', { broken: ['lost'], failed: ['slow'] }, 5, /lost/],
    ['a demand not met', { failed: ['slow'] }, 1, /slow/],
    ['too few operations', { acked: 100 }, 1, /only 100/],
    ['a silent cluster', { promises: [] }, 1, /no node reported/],
    ['no fault', { epochs: [epoch({ faults: [] })] }, 1, /no fault/],
    ['a leader that never changed', { leaderChanges: 0 }, 1, /never changed/],
    [
      'many kills without an unknown outcome',
      { unknown: 0, epochs: Array.from({ length: 10 }, () => epoch({})) },
      1,
      /no outcome/,
    ],
    ['an interruption', { interrupted: true, acked: 0 }, 130, /^$/],
    ['an interruption after a broken promise', { interrupted: true, broken: ['lost'] }, 5, /lost/],
  ])('does not pass %s', (_, changes, exit, words) => {
    const report = createTortureReport(result(changes));
    expect(report.exit).toBe(exit);
    expect([...report.broken, ...report.failed].join('; ')).toMatch(words);
  });

  it('passes a few kills that met no write under way', () => {
    expect(createTortureReport(result({ unknown: 0 })).verdict).toBe('kept');
  });
});
