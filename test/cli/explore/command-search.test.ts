/**
 * Searches over shell programs. Their runs share one node in this process, and each gets a new
 * folder `$RUN`.
 */
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  CommandSearch,
  type CommandSearchOptions,
} from '../../../src/cli/explore/command-search.ts';
import { Trial, type TrialSetting } from '../../../src/cli/explore/trial.ts';
import { inspectOsProcess } from '../../../src/hosting/system/process-table.ts';
import { needs } from '../../support/programs.ts';
import { shareOneNode } from './one-node.ts';

const node = shareOneNode();
const call = (path: string): string =>
  `curl -sf -o /dev/null --noproxy '*' $ETCDCTL_ENDPOINTS/v3/kv/${path} -d '{"key":"aw=="}'`;
const PUT = call('put');
const GET = call('range');
const NO_FLAGS = {
  setup: null,
  driver: null,
  check: null,
  prefix: null,
  restart: false,
  allowExit: null,
  maxRuns: null,
};

/** The run of a failure is repeated twice. */
const RUNS: Record<string, number> = { passed: 2, failed: 4 };

type Given = Partial<TrialSetting & CommandSearchOptions>;

async function prepare(script: string, given: Given): Promise<CommandSearch> {
  const { served, env, ...cluster } = await node();
  const { signal } = new AbortController();
  const setting = {
    ...NO_FLAGS,
    command: ['sh', '-c', script],
    nodes: 1,
    timeoutMs: 30_000,
    signal,
    ...given,
  };

  const runTrial: CommandSearchOptions['runTrial'] = (faults) =>
    new Trial(setting, faults, {
      ...cluster,
      env: { ...env, RUN: mkdtempSync(join(served.folder, 'run-')) },
    }).run();

  return new CommandSearch(setting, {
    kinds: ['lose-request'],
    combinations: 0,
    onRun: () => {},
    runTrial,
    ...setting,
  });
}

async function explore(script: string, given: Given = {}) {
  using search = await prepare(script, given);
  const { lines, ...finding } = await search.find();
  return { ...finding, ...search.tally, text: lines.join('\n') };
}

describe('the search of a command', { ...needs('curl'), timeout: 120_000 }, () => {
  it.each<[Given, string, string]>([
    [{}, 'failed', 'failed'],
    [{ allowExit: [75] }, 'passed', 'gave-up'],
    [{ allowExit: [1], check: 'true' }, 'failed', 'failed'],
    [{ check: 'true' }, 'passed', 'gave-up'],
    [{ check: 'test $RAFTKV_EXIT_CODE != 75' }, 'failed', 'failed'],
  ])('judges a reader that gives up: %o', async (given, verdict, mark) => {
    const places = [{ place: 'range:k', faults: { 'lose-request': mark } }];
    expect(await explore(`${GET} || exit 75`, given)).toMatchObject({
      verdict,
      places,
      runs: RUNS[verdict],
    });
  });

  it('names what --max-runs has left untried', async () => {
    const { text, verdict } = await explore(`${GET}; ${PUT}; true`, { maxRuns: 2 });
    expect(verdict).toBe('incomplete');
    expect(text).toMatch(/never tried:\n {2}put:k: lose-request\n.*range:k +✓\nput:k +·/s);
  });

  it('crashes a program only if it may be started again', async () => {
    const mailer = `mkdir $RUN/mail && ${PUT}`;
    expect(await explore(mailer, { kinds: ['crash-before'] })).toMatchObject({
      verdict: 'unusable',
      runs: 1,
    });

    expect(await explore(mailer, { kinds: ['crash-before'], restart: true })).toMatchObject({
      failure: {
        replay: 'crash-before at put:k#1',
        writes: [],
        steps: [{ exitCode: null }, { exitCode: 1 }],
      },
    });
  });

  it('spares the driver of a service, and stops the children of the service', async () => {
    const service = `(trap '' TERM; exec sleep 100) & echo $!; ${GET} && touch $RUN/loaded; touch $RUN/ready; wait`;
    const driver = `${GET} || exit 9; until test -e $RUN/ready; do sleep 0.05; done; test -e $RUN/loaded`;
    const { failure } = await explore(service, { driver });
    expect(failure).toMatchObject({
      requests: { length: 1 },
      failed: { step: 'driver', exitCode: 1 },
    });
    const child = Number.parseInt(Object(failure).steps[1].output, 10);
    expect(child).toBeGreaterThan(0);
    expect((await inspectOsProcess(child))?.state).not.toBe('running');
  });

  it.each<[Given, string]>([
    [{}, 'failed'],
    [{ allowExit: [75] }, 'passed'],
    [{ allowExit: [75], restart: true }, 'passed'],
  ])('judges a service that exits: %o', async (given, verdict) => {
    const driver = 'until test -e $RUN/ready; do sleep 0.05; done';
    expect(
      await explore(`${GET} || exit 75; touch $RUN/ready; sleep 100`, { driver, ...given }),
    ).toMatchObject({
      verdict,
      runs: RUNS[verdict],
    });
  });

  it.each([20, 5_000])(
    'shows the error above a stack of %i lines, and saves all output',
    async (lines) => {
      const crash = `echo Error: handled; echo TypeError: the reason; seq ${lines}; exit 1`;
      const { failure, text } = await explore(`${GET} || { ${crash}; }`);
      const file = Object(failure).outputFiles.command;
      onTestFinished(() => rmSync(dirname(file), { recursive: true }));

      expect(text).toContain(`printed:\n  TypeError: the reason\n  …\n  ${lines - 11}\n`);
      expect(text).toContain(`Its whole output is in ${file}`);
      expect(text).not.toContain('intermittent');
      const stack = Array.from({ length: lines }, (_, at) => `${at + 1}\n`).join('');
      expect(readFileSync(file, 'utf8')).toBe(`Error: handled\nTypeError: the reason\n${stack}`);
      expect(statSync(file).mode & 0o077).toBe(0);
    },
  );

  it('calls a failure intermittent if its run passes when it is repeated', async () => {
    const { failure, text } = await explore(`${GET} || ! mkdir $RUN/../failed-once`);
    expect(text).toContain('The failure is intermittent: it occurred in 1 of 3 such runs');
    expect(failure).toMatchObject({ isIntermittent: true, frequency: { runs: 3, failures: 1 } });
  });

  it('does not mark the fault that it blames as passed, although it has passed before', async () => {
    const count = 'echo >>$RUN/../count';
    const script = `${count}; ${GET}; first=$?; ${PUT}; test $first = 0 || test $(wc -l <$RUN/../count) -le 3`;
    expect(await explore(script, { combinations: 5 })).toMatchObject({
      failure: { replay: 'lose-request at range:k#1', frequency: { runs: 4, failures: 3 } },
      places: [
        { place: 'range:k', faults: { 'lose-request': 'failed' } },
        { place: 'put:k', faults: { 'lose-request': 'passed' } },
      ],
    });
  });

  it('points to a --prefix that matches no request', async () => {
    expect((await explore(GET, { prefix: 'other/' })).text).toContain('Check --prefix');
  });

  it('lists the places of a run that a replay does not fit', async () => {
    const search = await prepare(`${GET}; ${GET}; ${PUT}`, {});
    const { lines } = await search.replay([
      { kind: 'lose-request', target: 'put:other', number: 1 },
    ]);
    expect(lines.join('\n')).toContain('range:k#2\n  put:k#1');
  });

  it('suggests a driver for a program that does not exit', async () => {
    expect((await explore('sleep 100', { timeoutMs: 50 })).text).toMatch(
      /did not finish within 50ms \(--timeout\).*--driver/,
    );
  });

  it('claims no coverage when it is interrupted before a fault was tried', async () => {
    expect((await prepare('true', {})).describeInterruption().lines.join()).not.toContain(
      'No failure',
    );
  });
});
