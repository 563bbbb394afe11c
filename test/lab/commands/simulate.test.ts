import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  formatSimulationFailure,
  formatSimulationResults,
  hasSimulationPassed,
  simulationFailureJson,
  simulationVerdict,
  sumSimulationResults,
} from '../../../src/lab/commands/simulate-report.ts';
import { generateSimOptions } from '../../../src/lab/sim/options.ts';
import { RECOVERY_P99_LIMIT_MS } from '../../../src/lab/sim/recovery.ts';
import { simulateCluster } from '../../../src/lab/sim/run.ts';
import { shrinkFaultSchedule } from '../../../src/lab/sim/shrink.ts';
import { cli } from '../../cli/fake-io.ts';

describe('simulate', () => {
  it('prints the options and the result of a seed', async () => {
    const { exit, out } = await cli(['simulate', '--seed', '7', '--seconds', '2', '--nodes', '3']);
    expect(exit).toBe(0);
    expect(out).toMatch(/^seed +7$/m);
    expect(out).toMatch(/^nodes +3$/m);
    expect(out).toMatch(/^faults +\d+ of \d+ kinds: /m);
    expect(out).toMatch(/^trace hash +[0-9a-f]{14}$/m);
    expect(out).toMatch(/^verdict +no invariant was violated$/m);
  });

  it('changes members when asked', async () => {
    const { exit, out } = await cli([
      'simulate',
      '--seed',
      '1',
      '--seconds',
      '1',
      '--change-members',
    ]);
    expect(exit).toBe(0);
    expect(out).toMatch(/^member changes +[1-8]$/m);
  });

  it('uses transactions when asked', async () => {
    const { exit, out } = await cli([
      'simulate',
      '--seed',
      '1',
      '--seconds',
      '1',
      '--transactions',
    ]);
    expect(exit).toBe(0);
    expect(out).toMatch(/^transactions +\d+ % of the operations, leases of \d+ to \d+ ms/m);
  });

  it('prints one JSON object, with the same hash each time', async () => {
    const argv = ['simulate', '--seed', '7', '--seconds', '2', '--json'];
    const first = JSON.parse((await cli(argv)).out);
    const second = JSON.parse((await cli(argv)).out);
    expect(first).toMatchObject({
      verdict: 'kept',
      seeds: 1,
      historiesGivenUp: 0,
      options: { seed: 7, seconds: 2 },
    });

    expect(Object.keys(first.options)).toEqual(
      expect.arrayContaining(['ailment', 'meekness', 'patienceMs']),
    );

    expect(second.hash).toBe(first.hash);
  });

  it('runs many seeds, and writes the trace of the last', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'simulate-'));
    try {
      const file = join(folder, 'trace.ndjson');
      const { exit, out } = await cli([
        'simulate',
        '--seed',
        '19',
        '--seeds',
        '3',
        '--jobs',
        '1',
        '--seconds',
        '1',
        '--trace',
        file,
      ]);
      expect(exit).toBe(0);
      expect(out).toMatch(/^seeds +3, /m);
      const lines = readFileSync(file, 'utf8')
        .trimEnd()
        .split('\n')
        .map((line): unknown => JSON.parse(line));
      expect(lines.length).toBeGreaterThan(100);
      expect(lines[0]).toEqual({
        step: 0,
        atMs: expect.any(Number),
        who: expect.any(String),
        what: expect.any(String),
      });
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it.each([
    ['--seed', '-1'],
    ['--seeds', '0'],
    ['--jobs', '0'],
    ['--nodes', '10'],
    ['--seconds', 'soon'],
  ])('refuses %s %s', async (name, value) => {
    const { exit, err } = await cli(['simulate', name, value]);
    expect(exit).toBe(2);
    expect(err).toContain(name);
  });

  it('does not pass when more than one of a hundred seeds recover slowly', async () => {
    const result = await simulateCluster({ options: generateSimOptions(1, { seconds: 1 }) });
    const totalsWith = (slow: number, seeds = 1_000) => {
      const progressMs = (seed: number): number => (seed < slow ? RECOVERY_P99_LIMIT_MS + 1 : 400);
      const results = Array.from({ length: seeds }, (_, seed) => ({
        ...result,
        figures: { ...result.figures, progressMs: progressMs(seed) },
      }));
      return sumSimulationResults(results, { elapsedMs: 1, jobs: 1, overrides: { seconds: 1 } });
    };

    expect(hasSimulationPassed(totalsWith(10), 0)).toBe(true);
    const slow = totalsWith(11);
    expect(hasSimulationPassed(slow, 0)).toBe(false);
    expect(simulationVerdict(slow)).toBe('slow');
    const text = formatSimulationResults([result, result], slow).join('\n');
    expect(text).toMatch(/within 3001 ms .*at most 3000 ms/);
    expect(text).toMatch(/^verdict .* recover too slowly$/m);

    // Of a few seeds, one that splits its votes again and again decides it.
    expect(hasSimulationPassed(totalsWith(11, 999), 0)).toBe(true);
  });

  it('does not pass when 300 seeds leave a window without a fault', async () => {
    const result = await simulateCluster({ options: generateSimOptions(1, { seconds: 1 }) });
    const totalsOf = (seeds: number) =>
      sumSimulationResults(Array(seeds).fill(result), { elapsedMs: 1, jobs: 1 });
    for (const counts of Object.values(result.figures.windows)) counts.hit = 1;
    expect(hasSimulationPassed(totalsOf(300), 0)).toBe(true);
    result.figures.windows['full-quota'] = { reached: 0, hit: 0 };
    expect([299, 300].map((seeds) => hasSimulationPassed(totalsOf(seeds), 0))).toEqual([
      true,
      false,
    ]);

    expect(formatSimulationResults([], totalsOf(300)).join()).toContain(
      'full-quota: 0 reached, 0 hit, which is not a pass',
    );
  });

  it('reports a violated invariant with its time, its faults and the replay command', async () => {
    // Many answers come too late, so there are retries whatever the seed draws.
    const options = {
      ...generateSimOptions(1, { seconds: 5 }),
      strayShare: 0.3,
      attemptMs: 60,
      latencyMs: [20, 40] as const,
    };

    const setting = { options, plants: { request: () => null } };
    const failed = await simulateCluster(setting);
    const shrunk = await shrinkFaultSchedule(setting, failed, 4);
    const text = formatSimulationFailure(failed, shrunk, 'raftkv-tui simulate --seed 1').join('\n');
    expect(text).toMatch(
      /^seed 1 violates an invariant at step \d+, \d+\.\d+ virtual seconds:\n {2}a write takes effect at most once/,
    );

    expect(text).toMatch(/\d+ of its \d+ faults are enough to reproduce it/);
    expect(text).toContain('the last events with these faults alone');
    expect(text).toMatch(/again: raftkv-tui simulate --seed 1$/);
    expect(simulationFailureJson(failed, shrunk, 'again')).toMatchObject({
      verdict: 'broken',
      replay: 'again',
      failure: { invariant: expect.any(String) },
    });
  });
});
