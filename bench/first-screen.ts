/**
 * How long `start 5` takes to show a leader in the console, on a new cluster and a pseudo-terminal
 * of 120x40. It is measured with the compiled code of earlier runs, and with an empty cache, as in
 * the first run after an installation. Needs Linux and `npm run build`. Run with:
 *
 *     npm run bench -- first-screen [OTHER_CLONE] [--rounds 10]
 *
 * With another built clone, the two take turns, and each figure also gets its ratio to that of the
 * other.
 */
import { mkdtempSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type IPty, spawn } from '@lydell/node-pty';
import { QUESTION_DEAD_MS } from '../src/console/input/key-input.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { formatRatios, formatSamples, record } from './samples.ts';

/** The nodes add to their cache in each of their first runs. */
const WARM_UP_RUNS = 3;
const TIMEOUT_MS = 60_000;
/**
 * The console's first line, once the cluster has a leader. The progress lines before it never count
 * the nodes in this form.
 */
const LEADER_ON_SCREEN = /5\/5 up[^\n]* leads/;

interface Start {
  readonly elapsedMs: number;
  /** Of the console's process, without the nodes. */
  readonly processorMs: number;
}

const { values, positionals } = argumentsOf(import.meta.filename, {
  rounds: { type: 'string', default: '10' },
});
const clones = [
  join(import.meta.dirname, '..'),
  ...positionals.slice(0, 1).map((path) => resolve(path)),
];
const cleanup = new Cleanup();
const home = cleanup.home('raftkv-first-screen-');
let clusterCount = 0;

const createCache = (): string => mkdtempSync(join(home, '.cache-'));

/** proc(5): fields 14 and 15, in ticks of 10 ms. */
function readProcessorMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

function waitForOutput(terminal: IPty, pattern: RegExp): Promise<void> {
  return new Promise((resolve, reject) => {
    let output = '';
    const timer = setTimeout(
      () => reject(new Error(`The console did not show ${pattern}:\n${output}`)),
      TIMEOUT_MS,
    );

    const listener = terminal.onData((data) => {
      output += data;
      if (!pattern.test(output)) return;
      clearTimeout(timer);
      listener.dispose();
      resolve();
    });
  });
}

/** Quits as a user does, so that the console and the nodes save their compiled code. */
async function quit(terminal: IPty): Promise<void> {
  const exited = new Promise((resolve) => terminal.onExit(resolve));
  terminal.write('q');
  await waitForOutput(terminal, /y\/N/);
  await sleep(2 * QUESTION_DEAD_MS);
  terminal.write('y');
  await exited;
}

async function measureStart(clone: string, cache: string): Promise<Start> {
  clusterCount += 1;
  const args = [join(clone, 'bin/raftkv-tui.js'), 'start', '5', '--cluster', `c${clusterCount}`];
  const folders = {
    RAFTKV_HOME: home,
    XDG_STATE_HOME: home,
    XDG_CONFIG_HOME: home,
    XDG_CACHE_HOME: cache,
  };
  const env = { ...process.env, ...folders, LANG: 'C.UTF-8' };

  const began = performance.now();
  const terminal = spawn(process.execPath, args, {
    name: 'xterm-256color',
    cols: 120,
    rows: 40,
    cwd: home,
    env,
  });
  await waitForOutput(terminal, LEADER_ON_SCREEN);
  const start = {
    elapsedMs: performance.now() - began,
    processorMs: readProcessorMs(terminal.pid),
  };

  await quit(terminal);
  return start;
}

/** Resolves with the starts of each clone. */
async function measureRounds(
  cacheOf: (clone: string) => string,
  rounds: number,
): Promise<readonly (readonly Start[])[]> {
  const rows = clones.map((clone) => ({ clone, starts: [] as Start[] }));
  for (let round = 0; round < rounds; round += 1) {
    for (const { clone, starts } of round % 2 === 0 ? rows : rows.toReversed()) {
      starts.push(await measureStart(clone, cacheOf(clone)));
    }
  }
  return rows.map(({ starts }) => starts);
}

function printFigure(what: string, [own = [], other]: readonly (readonly number[])[]): void {
  const comparison =
    other === undefined
      ? ''
      : `; the other clone ${formatSamples(other, 'ms')}; ratio ${formatRatios(own, other)}`;
  console.log(`${what}: ${formatSamples(own, 'ms')}${comparison}`);
}

async function report(condition: string, cacheOf: (clone: string) => string): Promise<void> {
  const starts = await measureRounds(cacheOf, Number(values.rounds));
  const elapsed = starts.map((each) => each.map(({ elapsedMs }) => elapsedMs));
  const processor = starts.map((each) => each.map(({ processorMs }) => processorMs));

  const what = `\`start 5\` to a leader on screen, ${condition}`;
  record(what, elapsed[0] ?? [], 'ms');
  printFigure(what, elapsed);
  printFigure('  processor time of the console', processor);
}

try {
  const filledCaches = new Map(clones.map((clone) => [clone, createCache()]));
  const filledCacheOf = (clone: string): string => filledCaches.get(clone) ?? '';
  await measureRounds(filledCacheOf, WARM_UP_RUNS);
  await report('with cached code', filledCacheOf);
  await report('with an empty cache', createCache);
} finally {
  await cleanup.run();
}
