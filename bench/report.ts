/**
 * Measures the tables of bench/results.md and writes each into the page as soon as it is complete.
 * Needs Linux, etcd, a build and an idle machine, and nats-server for the section `nats`. Run with:
 *
 *     npm run bench -- report [--only SECTION,...] [--rounds 5] [--seconds 3] [--keys 1000000]
 *       [--page FILE] [--plan]
 *
 * `--plan` lists the sections with their estimated durations, and measures nothing. If a benchmark
 * fails or hangs, its section keeps its earlier figures and the report continues. Figures that
 * break a benchmark's own bound are written. In both cases the exit code is 1.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { join } from 'node:path';
import { errorMessageOf } from '../src/base/cluster-error.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { describeMachine } from './machine.ts';
import { replaceSection } from './report/page.ts';
import { type Run, sectionsFor } from './report/sections.ts';
import { BROKEN_BOUND_EXIT_CODE, type Result, samplesTable } from './samples.ts';

const ROOT = join(import.meta.dirname, '..');
const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const { values } = argumentsOf(import.meta.filename, {
  only: { type: 'string' },
  rounds: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '3' },
  keys: { type: 'string', default: '1000000' },
  page: { type: 'string', default: join(ROOT, 'bench/results.md') },
  plan: { type: 'boolean', default: false },
});
const settings = {
  rounds: Number(values.rounds),
  seconds: Number(values.seconds),
  keys: Number(values.keys),
};
const sections = sectionsFor(settings);
const names = values.only?.split(',') ?? Object.keys(sections);
const cleanup = new Cleanup();
const failed: string[] = [];
const outOfBounds = new Set<string>();

function refuse(problem: string): never {
  console.error(problem);
  process.exit(2);
}

const runsOf = (name: string): readonly Run[] =>
  sections[name] ?? refuse(`There is no section ${name}: ${Object.keys(sections).join(', ')}.`);

const minutesOf = (runs: readonly Run[]): string =>
  (runs.reduce((sum, { seconds, times = 1 }) => sum + seconds * times, 0) / 60).toFixed(1);

function describe({ command, times = 1 }: Run): string {
  return `\`npm run bench -- ${command}\`${times > 1 ? `, ${times} times` : ''}`;
}

/** Null if the benchmark failed, or was stopped because it took far longer than its estimate. */
async function runOnce({ command, seconds }: Run): Promise<readonly Result[] | null> {
  let closed: Promise<unknown[]> | null = null;
  // Ctrl-C reaches the benchmark too, and a second signal would end it before it has stopped its
  // clusters.
  cleanup.add(() => closed);
  const child = fork(join(ROOT, 'bench/run.ts'), command.split(' '), {
    timeout: Math.ceil(60 + 3 * seconds) * 1_000,
  });

  const results: Result[] = [];
  child.on('message', (result: Result) => results.push(result));
  closed = once(child, 'close');
  const [code] = await closed;
  if (code !== 0) process.exitCode = 1;
  if (code === BROKEN_BOUND_EXIT_CODE) outOfBounds.add(command);
  return code === 0 || code === BROKEN_BOUND_EXIT_CODE ? results : null;
}

async function measure(runs: readonly Run[]): Promise<string | null> {
  const results: Result[] = [];
  for (const run of runs) {
    for (let round = 0; round < (run.times ?? 1); round += 1) {
      const more = await runOnce(run);
      if (more === null) return null;
      results.push(...more);
    }
  }

  const lines = results.flatMap((result) => ('line' in result ? result.line : []));
  const samples = results.filter((result) => 'what' in result);
  const date = new Date().toISOString().slice(0, 10);
  const caption = `Version ${version}, measured on ${date} with ${runs.map(describe).join('; ')}.\n\n${describeMachine()}`;
  return [caption, lines.join('\n').trim(), samples.length > 0 ? samplesTable(samples) : '']
    .filter(Boolean)
    .join('\n\n');
}

for (const [name, value] of Object.entries(settings)) {
  if (!(value > 0)) refuse(`--${name} must be a number above 0.`);
}
for (const name of names) {
  console.log(`${name.padEnd(12)}${minutesOf(runsOf(name)).padStart(5)} min`);
}
console.log(`${'all'.padEnd(12)}${minutesOf(names.flatMap(runsOf)).padStart(5)} min, estimated`);
// Fails before the first measurement if the page cannot take a section.
try {
  for (const name of names) replaceSection(readFileSync(values.page, 'utf8'), name, '');
} catch (error) {
  refuse(`--page needs a copy of bench/results.md. ${errorMessageOf(error)}`);
}
const [load = 0] = loadavg();
if (load > availableParallelism() / 2) {
  console.error(`The machine is not idle: its load is ${load.toFixed(1)}.`);
}

for (const name of values.plan ? [] : names) {
  console.log(`\n## ${name}\n`);
  const from = performance.now();
  const text = await measure(runsOf(name));
  if (text === null) failed.push(name);
  else writeFileSync(values.page, replaceSection(readFileSync(values.page, 'utf8'), name, text));
  console.log(
    `\n${name}: ${text === null ? 'FAILED' : 'written'} after ${((performance.now() - from) / 1_000).toFixed(0)} s`,
  );
}
for (const command of outOfBounds) {
  console.error(`A figure is outside of its bound in: npm run bench -- ${command}`);
}
if (failed.length > 0) {
  console.error(
    `Some sections keep their earlier figures. Measure them with --only ${failed.join(',')}`,
  );
}
if (!values.plan) console.log('To update the READMEs from bench/results.md, run: npm run docs');
