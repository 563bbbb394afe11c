/** What the console says that a fault costs, on simulated nodes with five writes a second. */
import { expect, it } from 'vitest';
import { span, truncateRow } from '../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../src/console/drawing/theme.ts';
import { renderHeader } from '../../src/console/frame/header.ts';
import { problemsOf } from '../../src/console/state/diagnosis.ts';
import { LocalConsole } from '../support/local-console.ts';
import { readView } from '../support/view-rules.ts';

async function underFault(...lines: readonly string[]): Promise<LocalConsole> {
  const cluster = await LocalConsole.open(1);
  await cluster.pass(3_000);
  for (const line of lines) await cluster.type(line);
  await cluster.pass(7_000);
  return cluster;
}

const view = ({ session }: LocalConsole, id: string): string => readView(session.state, id);
const narrowView = ({ session }: LocalConsole, id: string): string =>
  readView({ ...session.state, size: { columns: 80, rows: 24 } }, id);
const kindsOf = ({ session }: LocalConsole) => problemsOf(session.state).map(({ kind }) => kind);

it('shows slow disks everywhere, until they are healed', async () => {
  const cluster = await underFault('fault disk all --slow 300ms');
  const overview = view(cluster, 'overview');
  expect(overview).toMatch(/ \d commits\/s in \d{3} ms /);
  const { state } = cluster.session;
  expect(readView({ ...state, rate: { ...state.rate, perSecond: 1.2 } }, 'overview')).toContain(
    ' 1 commit/s ',
  );
  expect(overview).toMatch(/A commit takes \d{3} ms: every majority has a slow disk/);
  expect(kindsOf(cluster)).toEqual(['slow-commits']);
  const header = renderHeader(cluster.session.state, 60, UTF8_GLYPHS);
  expect(header).toContainEqual(
    expect.objectContaining({ text: expect.stringMatching(/^\d\/s in \d{3} ms$/), style: 'warn' }),
  );
  expect(view(cluster, 'metrics')).toMatch(/COMMIT TIME \d{3}ms ─+ max/);
  expect(view(cluster, 'faults')).toMatch(/no election, commits took \d{3} ms, before \d+ ms/);
  expect(view(cluster, 'events').match(/ {2}commits took \d{3} ms, before/g)).toHaveLength(1);

  await cluster.type('heal');
  await cluster.pass(5_000);
  expect(kindsOf(cluster)).toEqual([]);
  const flags = cluster.session.state.metrics.samples.map((each) => Number(each.areCommitsSlow));
  expect(flags.join('')).toMatch(/^0+1{4,}0+$/);
});

it('shows that one slow follower costs nothing', async () => {
  const cluster = await underFault('fault disk n5 --slow 300ms');
  expect(cluster.status.leader).not.toBe('n5');
  expect(kindsOf(cluster)).toEqual(['slow-disk']);
  expect(view(cluster, 'faults')).toMatch(/commits took \d ms, before \d ms/);
  expect(view(cluster, 'events')).not.toContain('commits took');
});

it('says that nothing is written while the only client is cut off', async () => {
  const cluster = await LocalConsole.open(1);
  await cluster.pass(3_000);
  await cluster.type('cut client:web all --both');
  expect(view(cluster, 'overview')).not.toContain('No recent writes.');

  cluster.isIdle = true;
  await cluster.pass(6_000);
  expect(view(cluster, 'overview')).toMatch(/ are lost.*\. No recent writes\./);
  expect(view(cluster, 'faults')).toMatch(/observed +no election, no write for 6\.\d s/);
});

it('has no commit time without writes', async () => {
  const cluster = await LocalConsole.open(1);
  cluster.isIdle = true;
  await cluster.pass(3_000);
  expect(view(cluster, 'overview')).not.toMatch(/\/s in /);
  expect(view(cluster, 'metrics')).toContain('no recent writes');
});

it('says that a fault was healed too soon to be measured', async () => {
  const cluster = await LocalConsole.open(1);
  await cluster.pass(3_000);
  await cluster.type('fault disk n5 --slow 10ms');
  await cluster.type('heal');
  expect(view(cluster, 'faults')).toContain('not measured: it ended too soon');
});

it('shows the length of an outage beside a partition in 80 columns', async () => {
  const cluster = await underFault('isolate leader');
  expect(narrowView(cluster, 'overview')).toMatch(/writes resume after \d\.\d s/);
});

it('shows the whole command and the whole cost of a fault in 80 columns', async () => {
  const cluster = await underFault('fault link leader followers --delay 200ms --both');
  expect(narrowView(cluster, 'faults')).toMatch(/command +link n\d \S+ --delay 200ms --both/);

  await cluster.type('heal');
  expect(narrowView(cluster, 'faults')).toMatch(/commits took \d{3} ms, before \d+ ms/);
});

it.each([
  ['commits took 406 ms, before 7 ms', 16, 'commits took …'],
  ['commits took 406 ms, before 7 ms', 19, 'commits took …'],
  ['commits took 406 ms, before 7 ms', 20, 'commits took 406 ms…'],
  ['no write for 10.0 s', 17, 'no write for …'],
  ['--delay 200ms --both', 11, '--delay …'],
])('cuts no figure of "%s" at %i cells', (text, width, expected) => {
  expect(truncateRow([span(text)], width, '…')[0]?.text.trimEnd()).toBe(expected);
});
