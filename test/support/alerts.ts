/** Gives the metrics that nodes really print to promtool, with the shipped alert rules. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { SimNode } from '../../src/lab/sim/machine/node.ts';
import type { MemberStatus } from '../../src/protocol/status/status.ts';
import { NodeMetrics } from '../../src/store/node/report/metrics.ts';

export const RULES = resolve(import.meta.dirname, '../../monitoring/alerts.yml');

/** The status of each node at one time; null for a node that does not answer. */
export type Scrape = ReadonlyMap<string, MemberStatus | null>;

export const scrape = (nodes: readonly SimNode[]): Scrape =>
  new Map(
    nodes.map(({ id, parts, state }) => [
      id,
      state === 'paused' ? null : (parts?.status() ?? null),
    ]),
  );

export const samplesOf = (page: string): ReadonlyMap<string, number> =>
  new Map(
    [...page.matchAll(/^((?:etcd|raftkv)_\S+) (\S+)$/gm)].map(([, name = '', value]) => [
      name,
      Number(value),
    ]),
  );

export const labelled = (name: string, instance = 'n1'): string =>
  `${name.includes('{') ? `${name.slice(0, -1)},` : `${name}{`}job="raftkv",instance="${instance}"}`;

export function runRuleTests(tests: readonly object[], evaluation_interval = '1m'): void {
  const folder = mkdtempSync(join(tmpdir(), 'raftkv-alerts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'test.yml');
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], evaluation_interval, tests }));
  const { status, stderr, stdout } = spawnSync('promtool', ['test', 'rules', file], {
    encoding: 'utf8',
  });
  expect(status, `${stdout}${stderr}`).toBe(0);
}

let printed: MemberStatus;
/** Each instance watches the process until it ends, so all nodes share one. */
const metrics = new NodeMetrics(() => printed);

/**
 * Expects that an alert has fired for the node `instance`, or for null that none has fired at all.
 */
export async function expectAlertFor(
  instance: string | null,
  scrapes: readonly Scrape[],
  intervalSeconds: number,
): Promise<void> {
  const rows = new Map<string, (number | 'stale')[]>();
  for (const [at, statuses] of scrapes.entries()) {
    for (const [id, status] of statuses) {
      if (status !== null) printed = status;
      const samples = status === null ? [] : samplesOf(await metrics.text());
      for (const [name, value] of [['up', Number(status !== null)] as const, ...samples]) {
        const series = labelled(name, id);
        rows.set(
          series,
          (rows.get(series) ?? scrapes.map((): number | 'stale' => 'stale')).with(at, value),
        );
      }
    }
  }

  const interval = `${intervalSeconds}s`;
  const fired = {
    expr: `max(max_over_time(ALERTS{alertstate="firing",instance=~"${instance ?? '.*'}"}[1h]))`,
    eval_time: `${intervalSeconds * (scrapes.length - 1)}s`,
    exp_samples: instance === null ? [] : [{ labels: '{}', value: 1 }],
  };

  const input_series = [...rows].map(([series, values]) => ({ series, values: values.join(' ') }));
  runRuleTests([{ interval, input_series, promql_expr_test: [fired] }], interval);
}
