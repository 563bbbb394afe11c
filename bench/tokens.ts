/**
 * The throughput of a full and of a limited token, in alternating rounds on one cluster. Run with:
 * npm run bench -- tokens [--rounds 20] [--ms 500] [--nodes 3]
 * Needs `npm run build`.
 */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { ClusterClient } from '../src/client/cluster-client.ts';
import { findCluster } from '../src/hosting/local/processes/find-cluster.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { formatRatios, formatSamples, printMarkdown, tableHead, tableRow } from './samples.ts';

const { values } = argumentsOf(import.meta.filename, {
  rounds: { type: 'string', default: '20' },
  ms: { type: 'string', default: '500' },
  nodes: { type: 'string', default: '3' },
});
const PROGRAM = fileURLToPath(new URL('../bin/raftkv-tui.js', import.meta.url));
const IN_FLIGHT = 128;
const KEYS = 10_000;
const VALUE = 'x'.repeat(256);

const cleanup = new Cleanup();
const home = cleanup.home('raftkv-tokens-');
const run = (...args: string[]): string =>
  execFileSync(process.execPath, [PROGRAM, ...args, '--home', home], { encoding: 'utf8' }).trim();

async function measure(kv: ClusterClient, method: 'put' | 'get'): Promise<number> {
  const startedAt = performance.now();
  let calls = 0;
  const work = async (): Promise<void> => {
    while (performance.now() - startedAt < Number(values.ms)) {
      calls += 1;
      const key = `orders/${calls % KEYS}`;
      await (method === 'put' ? kv.put(key, VALUE) : kv.get(key));
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, work));
  return (1_000 * calls) / (performance.now() - startedAt);
}

try {
  run('start', values.nodes, '--detach');
  const endpoints = (await findCluster({ home })).file.nodes;
  const connect = (...args: string[]): ClusterClient =>
    new ClusterClient({ endpoints, token: run('token', 'add', ...args) });
  const clients = {
    full: connect('full'),
    limited: connect('limited', '--write', 'orders/', '--read', 'config/'),
  };
  printMarkdown(tableHead(['calls per second', 'full token', 'limited token', 'limited / full']));
  for (const method of ['put', 'get'] as const) {
    const rates: Record<keyof typeof clients, number[]> = { full: [], limited: [] };
    for (const kv of Object.values(clients)) await measure(kv, method);
    const order: (keyof typeof clients)[] = ['full', 'limited'];
    for (let round = 0; round < Number(values.rounds); round += 1) {
      for (const name of order.reverse()) rates[name].push(await measure(clients[name], method));
    }
    printMarkdown(
      tableRow([
        method,
        formatSamples(rates.full),
        formatSamples(rates.limited),
        formatRatios(rates.limited, rates.full),
      ]),
    );
  }
  for (const kv of Object.values(clients)) kv.close();
} finally {
  await cleanup.run();
}
