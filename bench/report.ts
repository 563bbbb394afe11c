/**
 * Measures the tables of bench/results.md and writes each into the page as soon as it is complete. Needs Linux, etcd, a build
 * and an idle machine.
 * Run with: npm run bench -- report [--only SECTION,...] [--rounds 5] [--seconds 3] [--keys 1000000] [--page FILE] [--plan]
 * `--plan` lists the sections with their estimated durations, and measures nothing.
 * Exit code 1 if a benchmark fails. Its section stays as it is; a broken bound of the overload is written.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { join } from 'node:path';
import { errorMessageOf } from '../src/base/cluster-error.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { replaceSection } from './report/page.ts';
import { type Run, sectionsFor } from './report/sections.ts';
import { BROKEN_BOUND_EXIT_CODE, type Result, samplesTable } from './samples.ts';

const ROOT = join(import.meta.dirname, '..');
const { values } = argumentsOf(import.meta.filename, {
  only: { type: 'string' },
  rounds: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '3' },
  keys: { type: 'string', default: '1000000' },
  page: { type: 'string', default: join(ROOT, 'bench/results.md') },
  plan: { type: 'boolean', default: false },
});
const settings = { rounds: Number(values.rounds), seconds: Number(values.seconds), keys: Number(values.keys) };
const sections = sectionsFor(settings);
const names = values.only?.split(',') ?? Object.keys(sections);
const cleanup = new Cleanup();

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

/** Null if the benchmark failed. */
async function runOnce(command: string): Promise<readonly Result[] | null> {
  let closed: Promise<unknown[]> | null = null;
  // Ctrl-C reaches the benchmark too, and a second signal would end it before it has stopped its clusters.
  cleanup.add(() => closed);
  const child = fork(join(ROOT, 'bench/run.ts'), command.split(' '));
  const results: Result[] = [];
  child.on('message', (result: Result) => results.push(result));
  closed = once(child, 'close');
  const [code] = await closed;
  if (code !== 0) process.exitCode = 1;
  return code === 0 || code === BROKEN_BOUND_EXIT_CODE ? results : null;
}

async function measure(runs: readonly Run[]): Promise<string | null> {
  const results: Result[] = [];
  for (const { command, times = 1 } of runs) {
    for (let round = 0; round < times; round += 1) {
      const more = await runOnce(command);
      if (more === null) return null;
      results.push(...more);
    }
  }
  const lines = results.flatMap((result) => ('line' in result ? result.line : []));
  const samples = results.filter((result) => 'what' in result);
  const caption = `Measured on ${new Date().toISOString().slice(0, 10)} with ${runs.map(describe).join('; ')}.`;
  return [caption, lines.join('\n').trim(), samples.length > 0 ? samplesTable(samples) : ''].filter(Boolean).join('\n\n');
}

for (const [name, value] of Object.entries(settings)) if (!(value > 0)) refuse(`--${name} must be a number above 0.`);
for (const name of names) console.log(`${name.padEnd(12)}${minutesOf(runsOf(name)).padStart(5)} min`);
console.log(`${'all'.padEnd(12)}${minutesOf(names.flatMap(runsOf)).padStart(5)} min, estimated`);
// Fails before the first measurement if the page cannot take a section.
try {
  for (const name of names) replaceSection(readFileSync(values.page, 'utf8'), name, '');
} catch (error) {
  refuse(`--page needs a copy of bench/results.md. ${errorMessageOf(error)}`);
}
const [load = 0] = loadavg();
if (load > availableParallelism() / 2) console.error(`The machine is not idle: its load is ${load.toFixed(1)}.`);

for (const name of values.plan ? [] : names) {
  console.log(`\n## ${name}\n`);
  const from = performance.now();
  const text = await measure(runsOf(name));
  if (text !== null) writeFileSync(values.page, replaceSection(readFileSync(values.page, 'utf8'), name, text));
  console.log(`\n${name}: ${text === null ? 'FAILED' : 'written'} after ${((performance.now() - from) / 1_000).toFixed(0)} s`);
}
