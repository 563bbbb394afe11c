/**
 * Every store command gives the same result on every surface, on real nodes and in virtual time.
 * Faults hit the same roles.
 */

import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { splitCommandLine } from '../../src/base/text/command-line-words.ts';
import { startCluster, type TestCluster } from '../../src/cli/testing/testing-library.ts';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { createWriteProtection, withWriteGate } from '../../src/cluster/write-gate.ts';
import type { PartialCommandResult } from '../../src/commands/command.ts';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import type { ScenarioEnvironmentFactory } from '../../src/lab/scenario/environment.ts';
import {
  adoptClusterForScenario,
  startScenarioCluster,
} from '../../src/lab/scenario/live-cluster.ts';
import { runScenarioScript } from '../../src/lab/scenario/run.ts';
import { parseScenarioScript } from '../../src/lab/scenario/script.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import { parseShellLineToCommand, runShellLine } from '../../src/shell/run-line.ts';
import { RUNS_FULL_SEARCHES, searchSample } from '../support/search-size.ts';
import { TABLE } from '../support/surface-table.ts';
import { EmbeddedCluster, embeddedCluster } from './embedded-cluster.ts';
import { until } from './in-home.ts';
import { runCommand } from './run-command.ts';

const { signal } = new AbortController();

/** Times, and what depends on the number of sessions that a surface opens. */
const VARYING = new Set([
  'index',
  'term',
  'time',
  'since',
  'session',
  'lease',
  'remainingMs',
  'writers',
]);

type Surface = (line: string) => Promise<{ readonly exit: number; readonly out: string }>;

async function runTable(
  surface: Surface,
  rows = TABLE,
): Promise<{ line: string; exit: number; json: string }[]> {
  const results = [];
  let lease = 0;
  for (const [line] of rows) {
    const { exit, out } = await surface(
      line.replace('{lease}', String(lease)).replace('{hex}', lease.toString(16)),
    );
    const parts = out.split('\n').flatMap((part) => (part === '' ? [] : [JSON.parse(part)]));
    if (line.startsWith('lease grant')) lease = parts[0].lease;
    const json = JSON.stringify(parts, (name, value) => {
      // The name of a writer depends on the token of the surface, and may be absent.
      if (name === 'writer') return undefined;
      return VARYING.has(name) ? typeof value : value;
    });
    results.push({ line, exit, json: json.replaceAll(/job\/\w+/g, 'job/') });
  }

  return results;
}

/** The prompt of the console. A lock is released as soon as it is held, as by Ctrl-C. */
async function prompt(driver: ClusterDriver, line: string): ReturnType<Surface> {
  const stop = new AbortController();
  const output = { format: () => 'json' as const, set: () => {} };
  const printed: string[] = [];
  const emit = (part: PartialCommandResult): void => {
    if (part.json === null) return;
    printed.push(...part.lines);
    if (line === 'lock job') stop.abort();
  };

  const { exit, lines } = await runShellLine(line, {
    driver,
    marked: [],
    cursor: null,
    signal: stop.signal,
    emit,
    output,
  });

  return { exit, out: [...printed, ...lines].join('\n') };
}

async function runInVirtualTime(rows: typeof TABLE): ReturnType<typeof runTable> {
  const world = await VirtualEnvironment.open({ nodes: 3, snapshotEntries: null });
  onTestFinished(() => world.close());
  return runTable((line) => world.run(prompt(world.driver, line)), rows);
}

const virtualResults = new Map<typeof TABLE, ReturnType<typeof runTable>>();

/** Virtual time is deterministic, so each set of rows runs only once. */
function inVirtualTime(rows = TABLE): ReturnType<typeof runTable> {
  const results = virtualResults.get(rows) ?? runInVirtualTime(rows);
  virtualResults.set(rows, results);
  return results;
}

it('gives the results of the table in virtual time', async () => {
  expect(await inVirtualTime()).toEqual(
    TABLE.map(([line, exit, part]) => ({ line, exit, json: expect.stringContaining(part) })),
  );
});

it('gives the same at the prompt, through the recorder and an open write gate', async () => {
  const cluster = await embeddedCluster({ nodes: 3 });
  const driver = await openLocalCluster('default', { home: cluster.home });
  onTestFinished(() => driver.close());
  const gated = withWriteGate(driver, createWriteProtection({ isOpen: true, pinned: null }));
  expect(await runTable((line) => prompt(gated, line))).toEqual(await inVirtualTime());
});

// Only a signal to the process releases a lock here, and `retry` is a command of the shell.
// `lock --try` covers the rest.
const COMMAND_LINES = [
  ['argv', /^(lock job|retry)$/, (line: string) => splitCommandLine(line).map(({ text }) => text)],
  ['sh', /^lock job$/, (line: string) => ['sh', '-c', line]],
] as const;

it.each(searchSample(COMMAND_LINES, 2))(
  'gives the same through %s',
  async (name, leftOut, argsOf) => {
    const cluster = await embeddedCluster({ nodes: 1 });
    const env = {
      RAFTKV_HOME: cluster.home,
      XDG_CONFIG_HOME: join(cluster.home, '.config'),
      XDG_STATE_HOME: join(cluster.home, '.state'),
    };
    const rows = TABLE.filter(([line]) => !leftOut.test(line));
    // A script exits with 1 where a command's 3 is a failure.
    const expected = (await inVirtualTime(rows)).map((row) =>
      name === 'sh' && row.exit === 3 && /^(copy|put) /.test(row.line) ? { ...row, exit: 1 } : row,
    );

    expect(
      await runTable((line) => runCommand(['--yes', '--json', ...argsOf(line)], env), rows),
    ).toEqual(expected);
  },
);

it('prints the same in a scenario: virtual or live, through the client or at one node', async () => {
  // A scenario cannot name a lease, has a `retry` of its own, and `usage` names sessions.
  const all = TABLE.map(([line]) => line);
  const lines = all.slice(0, all.indexOf('retry')).filter((line) => line !== 'usage');
  const play = (open: ScenarioEnvironmentFactory, at: string) => {
    const text = ['cluster 1', ...lines.map((line) => at + line)].join('\n\n');
    return runScenarioScript(parseScenarioScript('table.txt', text), open, { update: true });
  };

  const virtual: ScenarioEnvironmentFactory = (shape) => VirtualEnvironment.open(shape);
  const live: ScenarioEnvironmentFactory = (shape) => startScenarioCluster(shape, signal);
  const expected = await play(virtual, '');
  expect(expected.failure).toBeNull();
  for (const [line] of TABLE.filter(([, , part]) => part === 'older')) {
    expect(expected.outputs[lines.indexOf(line) + 1]?.join(), line).toContain('older');
  }

  expect(await play(virtual, 'at n1 ')).toEqual(expected);
  expect(await play(live, '')).toEqual(expected);
  if (RUNS_FULL_SEARCHES) expect(await play(live, 'at n1 ')).toEqual(expected);
});

it('shows the bytes that a failed cas found', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  const world = await VirtualEnvironment.open({ nodes: 1, snapshotEntries: null });
  const swap = async (kv: ClusterDriver['kv']): Promise<unknown> => {
    await kv.put('image', Uint8Array.of(0xff, 0xd8));
    return kv.cas('image', null, 'text');
  };

  const found = { swapped: false, current: '\udcff\udcd8', revision: 1 };
  expect([await swap(await cluster.client()), await world.run(swap(world.driver.kv))]).toEqual([
    found,
    found,
  ]);

  const { out } = await runCommand(
    ['cas', 'image', 'text', '--absent', '--json', '--home', cluster.home],
    {},
  );

  expect(JSON.parse(out)).toEqual({ ...found, current: '', base64: '/9g=' });
});

describe.runIf(RUNS_FULL_SEARCHES)(
  'three voters and a learner with a longer timeout, beside another cluster',
  () => {
    const STORY = [
      'fault isolate leader',
      'put a 1 --deadline 30s',
      'fault pause leader',
      'fault isolate followers',
    ];
    const LEARNER = 'n4';
    let cluster: TestCluster;
    /** The cluster that a command without flags selects. */
    let other: EmbeddedCluster;

    beforeAll(async () => {
      other = await EmbeddedCluster.start({ nodes: 1 });
      cluster = await startCluster({ electionMs: 1_500 });
      await cluster.run('member add --learner');
    }, 120_000);
    afterAll(() => Promise.all([cluster?.close(), other?.close()]));
    beforeEach(() => cluster.heal(), 60_000);

    async function type(args: readonly string[], input = ''): Promise<string> {
      const run = await runCommand(
        args,
        { RAFTKV_HOME: other.home, XDG_CONFIG_HOME: join(other.home, '.config') },
        input,
      );
      expect(run, run.out + run.err).toMatchObject({ exit: 0 });
      return run.out + run.err;
    }

    async function open(watch = false): Promise<ClusterDriver> {
      const driver = await openLocalCluster('default', { home: cluster.home, watch });
      onTestFinished(() => driver.close());
      await driver.refresh(5_000);
      return driver;
    }

    async function playInConsole(): Promise<void> {
      const driver = await open(true);
      const first = driver.status().leader;
      for (const line of STORY) {
        const parsed = parseShellLineToCommand(line, {
          driver,
          surface: 'console',
          marked: [],
          cursor: null,
          signal,
        });
        if (!parsed.ok) throw new Error(parsed.problem.lines.join());
        if (line === STORY[0]) expect(parsed.command.consequence?.text).toContain('within 4.5 s');
        expect(await parsed.command.run()).toMatchObject({ exit: 0 });
        // The user sees the new leader before typing the next line.
        if (line === STORY[1]) {
          await until(() => ([first, null].includes(driver.status().leader) ? null : true));
        }
      }
    }

    async function playScenario(): Promise<void> {
      const script = parseScenarioScript('story.txt', ['cluster 3', ...STORY].join('\n\n'));
      const driver = await open();
      const played = await runScenarioScript(
        script,
        (shape) => adoptClusterForScenario(driver, shape, signal),
        { update: true },
      );
      expect(played.failure).toBeNull();
    }

    const lineByLine = (run: (line: string) => Promise<unknown>) => async (): Promise<void> => {
      for (const line of STORY) await run(line);
    };

    it.each<[string, () => Promise<unknown>]>([
      ['argv', lineByLine((line) => type([...line.split(' '), '--home', cluster.home]))],
      ['sh', () => type(['sh', '--home', cluster.home], STORY.join('\n'))],
      ['the test library', lineByLine((line) => cluster.run(line))],
      ['the console', playInConsole],
      ['a scenario', playScenario],
    ])('hits the same roles through %s', async (surface, play) => {
      const first = await cluster.leader();
      await play();
      const { faults, nodes } = (await open()).status();

      // The third voter has elected the second leader, and cannot begin another term.
      const second = nodes.find(({ id, state }) => state === 'up' && id !== first && id !== LEARNER)
        ?.status?.votedFor;

      // A scenario has no part for a learner that it has not added.
      const followers = nodes
        .map(({ id }) => id)
        .filter((id) => id !== second && (id !== LEARNER || surface !== 'a scenario'));

      expect(faults.map(({ command }) => command)).toEqual([
        `isolate ${first}`,
        `pause ${second}`,
        `isolate ${followers}`,
      ]);

      expect((await other.run('faults')).json).toEqual({ faults: [] });
      expect((await cluster.run('member')).text).toMatch(/n4 +learner/);
    });

    it('ends a fault with the advised line, and lists it no longer', async () => {
      const printed = await type(['sh', '--home', cluster.home], `pause ${LEARNER}`);
      expect((await cluster.run('nodes')).text).toMatch(/n4 +paused/);
      await type(
        splitCommandLine(/To end it: raftkv-tui (.*)/.exec(printed)?.[1] ?? '').map(
          ({ text }) => text,
        ),
      );
      expect((await cluster.run('faults')).json).toEqual({ faults: [] });
    });

    it('counts only the voters before it damages a disk', async () => {
      await expect(cluster.run('rot n1,n2,n4')).rejects.toThrow('2 of 3 voters (n1, n2)');
    });

    it('counts only the voters before it refills a node', async () => {
      await cluster.run('pause minority');
      expect(await type(['refill', LEARNER, '--yes', '--home', cluster.home])).toContain(
        'refilled n4',
      );
    });
  },
);
