/**
 * `npm run bench -- report` can write each of its sections into bench/results.md, from which the
 * READMEs take their figures.
 */
import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { BENCHMARKS } from '../../bench/benchmarks.ts';
import { replaceSection } from '../../bench/report/page.ts';
import { sectionsFor } from '../../bench/report/sections.ts';
import { formatRatios, medianInterval, samplesTable } from '../../bench/samples.ts';
import { headlineTable } from './headlines.ts';

const read = (path: string): string =>
  readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const sections = sectionsFor({ rounds: 5, seconds: 3, keys: 1_000_000 });

it('has no table that the report does not write', () => {
  const page = Object.keys(sections).reduce(
    (text, name) => replaceSection(text, name, `(${name})`),
    read('bench/results.md'),
  );
  expect(page.split('\n').filter((line) => line.startsWith('|'))).toEqual([]);
  expect(Object.keys(sections).filter((name) => !page.includes(`\n(${name})\n`))).toEqual([]);
});

function withRenewals(ratio: string): string {
  const row = `| 3 | keep-alive | 64 / 64 | ${ratio} |`;
  return replaceSection(
    read('bench/results.md'),
    'leases',
    `| nodes | load | clients | ratio |\n${row}`,
  );
}

it.each([
  ['2.50 (2.10 to 2.90)', '2.5 times as fast'],
  ['0.54 (0.52 to 0.64, 94 %)', '0.54 times as fast'],
  ['1.19 (0.78 to 1.40)', 'about the same'],
])('shows the ratio %s as %s', (ratio, shown) => {
  expect(headlineTable(withRenewals(ratio), 'en')).toContain(`renewals, 64 clients | ${shown} |\n`);
});

it('shows memory as an amount', () => {
  const section =
    '| what | this build | etcd | ratio to etcd |\n| the leader | 100 | 50 | 2.00 (1.90 to 2.10) |';
  expect(
    headlineTable(replaceSection(read('bench/results.md'), 'memory', section), 'en'),
  ).toContain('leader | 2 times as much |');
});

it('shows a shorter outage as a faster failover, with its time', () => {
  const section = [
    '| what | this store | etcd |',
    '| SIGKILL | 100 ms (90 to 110) | 1,200 ms (1,100 to 1,300) |',
    '| SIGSTOP | 1,000 ms (900 to 1,100) | 2,000 ms (1,900 to 2,100) |',
  ].join('\n');
  const shown = headlineTable(replaceSection(read('bench/results.md'), 'outages', section), 'en');
  expect(shown).toContain('SIGKILL of the leader | 12 times as fast (100 ms) |');
  expect(shown).toContain('(SIGSTOP) | 2 times as fast (1,000 ms) |');
});

it('refuses a ratio without an interval', () => {
  expect(() => headlineTable(withRenewals('2.50 (too few rounds)'), 'en')).toThrow('has no ratio');
});

it('refuses results that lack a figure of the README', () => {
  expect(() => headlineTable(replaceSection(read('bench/results.md'), 'memory', ''), 'en')).toThrow(
    'The section memory',
  );
});

it('runs only benchmarks that exist', () => {
  const names = Object.values(sections).flatMap((runs) =>
    runs.map(({ command }) => command.split(' ')[0] ?? ''),
  );
  expect(names.filter((name) => !BENCHMARKS.has(name))).toEqual([]);
  expect(
    [...BENCHMARKS.values()].filter(
      (file) => !existsSync(new URL(`../../bench/${file}`, import.meta.url)),
    ),
  ).toEqual([]);
});

it('shows the median and the range of the samples of each figure', () => {
  const samples = [1_200.4, 9.876, 30].map((value) => ({ what: 'put', value, unit: 'ms' }));
  const rows = samplesTable([...samples, { what: 'elections', value: 0, unit: '' }]).split('\n');
  expect(rows.slice(2)).toEqual(['| put | 30 ms (9.88 to 1,200) | 3 |', '| elections | 0 | 1 |']);
});

it('gives the median the interval of the sign test', () => {
  const ranks = (count: number) =>
    medianInterval(Array.from({ length: count }, (_, at) => count - at));
  expect([5, 6, 12, 20, 100].map(ranks)).toEqual([null, [1, 6], [3, 10], [6, 15], [40, 61]]);
});

it('compares within each pair of rounds, so a drift of the machine cancels out', () => {
  const drift = [1, 2, 3, 5, 8, 13];
  expect(
    formatRatios(
      drift.map((speed) => 2 * speed),
      drift,
    ),
  ).toBe('2.00 (2.00 to 2.00)');
});
