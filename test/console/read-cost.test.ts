/** What the console says while a program only reads, on simulated nodes. */
import { expect, it } from 'vitest';
import { asRevision } from '../../src/base/brand.ts';
import type { Size } from '../../src/console/drawing/layout.ts';
import { LocalConsole } from '../support/local-console.ts';
import { readView } from '../support/view-rules.ts';

const SMALL = { columns: 80, rows: 24 };
const LARGE = { columns: 170, rows: 50 };

const view = ({ session: { state } }: LocalConsole, id: string, size: Size = state.size): string =>
  readView({ ...state, size }, id);

async function openIdle(): Promise<LocalConsole> {
  const cluster = await LocalConsole.open(1);
  cluster.isIdle = true;
  await cluster.pass(1_000);
  return cluster;
}

/** Five reads a second. */
async function openWithReader(revision?: number): Promise<LocalConsole> {
  const cluster = await openIdle();
  const params = { key: 'key', ...(revision !== undefined && { revision: asRevision(revision) }) };
  const call = cluster.env.at(cluster.status.leader ?? expect.unreachable());
  cluster.onFrame = () => void call('kv.get', params, {}).catch(() => {});
  await cluster.pass(5_000);
  return cluster;
}

it('shows what slow links cost a reader, in every place and on a small screen', async () => {
  const cluster = await openWithReader();
  await cluster.type('fault link all all --delay 200ms');
  await cluster.pass(7_000);

  const overview = view(cluster, 'overview', SMALL);
  expect(overview).toMatch(/ \d reads\/s in \d{3} ms +1 fault/);
  expect(overview).toMatch(/│ writes .*\n│ reads .*[▁-█].*\n│ leader .*\n│ faults .*link/);
  expect(overview).toMatch(/A read takes \d{3} ms: the leader's links are slow/);
  expect(view(cluster, 'metrics', SMALL)).toMatch(/READ TIME \d{3}ms/);
  expect(view(cluster, 'faults')).toMatch(/as predicted.*reads took \d{3} ms, before \d+ ms/s);
  expect(view(cluster, 'events')).toMatch(/reads took \d{3} ms, before \d+ ms \(link all all /);
  // The answer to the command takes a row of this screen.
  expect(view(cluster, 'overview', LARGE)).toMatch(/NODES.*READ TIME.*› fault link/s);
  expect(view(cluster, 'overview', LARGE)).not.toMatch(/COMMIT TIME|DISK SYNC TIME|n1,n2,n3,n4,n5/);
});

it('shows reads that fail', async () => {
  const cluster = await openWithReader(1_000);
  expect(view(cluster, 'overview')).toMatch(/ \d reads\/s, 100% fail.*│ reads .*━/s);
  expect(view(cluster, 'metrics')).toMatch(/FAILED READS PER SECOND \d/);
});

it('shows no reads and no empty plot in an idle cluster, but the figures of all nodes', async () => {
  const overview = view(await openIdle(), 'overview', LARGE);
  expect(overview).not.toMatch(/reads\/s|│ reads |TIME |no recent/);
  expect(overview).toMatch(/NODE +ROLE +TERM +LAST +COMMIT +APPLIED +LAG +KEYS +SYNC +MEMORY/);
  expect(overview.match(/n\d +\S (?:leader|follower) +1( +\d){3} +0 +1 /g)).toHaveLength(5);
});

it('gives no verdict on a slow disk until something is written, and names t', async () => {
  const cluster = await openWithReader();
  await cluster.type('fault disk all --slow 20ms');
  await cluster.pass(4_000);
  expect(view(cluster, 'faults')).toMatch(
    /not tested +No call could show .* Press t for traffic\./,
  );
  expect(view(cluster, 'faults')).not.toContain('as predicted');

  cluster.isIdle = false;
  await cluster.pass(2_000);
  expect(view(cluster, 'faults')).toContain('as predicted');
});
