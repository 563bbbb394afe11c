/**
 * What one put and one get create in the client, the leader and a follower: promises, timers, work
 * for threads, and system calls that read or write. Other load on the machine changes these counts
 * little. Three nodes. Linux. Run with:
 *
 *     npm run bench -- counts [--operations 2000] [--clients 1]
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { poll } from '../src/base/wait.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { created } from './counts/probe.ts';
import { startOurs } from './etcd/contenders.ts';
import { printMarkdown, tableHead, tableRow } from './samples.ts';

const { values } = argumentsOf(import.meta.filename, {
  operations: { type: 'string', default: '2000' },
  clients: { type: 'string', default: '1' },
});
const operations = Number(values.operations);
const VALUE = 'x'.repeat(256);
/** By the names of async_hooks and of /proc/PID/io. */
const COLUMNS = {
  promises: ['PROMISE'],
  timers: ['Timeout'],
  immediates: ['Immediate'],
  'ticks, microtasks': ['TickObject', 'Microtask'],
  'thread hops': ['FSREQCALLBACK'],
  reads: ['syscr'],
  writes: ['syscw'],
};

type Counts = Readonly<Record<string, number>>;

const cleanup = new Cleanup();
const home = cleanup.home('raftkv-counts-');
// For the nodes, which inherit them.
process.env['PROBE_DIR'] = home;
process.env['NODE_OPTIONS'] =
  `${process.env['NODE_OPTIONS'] ?? ''} --import ${import.meta.resolve('./counts/probe.ts')}`;

async function countsOf(pid: number): Promise<Counts> {
  const lines = readFileSync(`/proc/${pid}/io`, 'utf8').matchAll(/(\w+): (\d+)/g);
  const calls = Object.fromEntries([...lines].map(([, name, count]) => [name, Number(count)]));
  if (pid === process.pid) return { ...calls, ...created };
  const path = join(home, `${pid}.json`);
  rmSync(path, { force: true });
  process.kill(pid, 'SIGUSR2');
  await poll(() => existsSync(path), { timeoutMs: 10_000 });
  return { ...calls, ...JSON.parse(readFileSync(path, 'utf8')) };
}

async function repeat(operation: () => Promise<unknown>, times: number): Promise<void> {
  let left = times;
  const client = async (): Promise<void> => {
    while (left-- > 0) await operation();
  };
  await Promise.all(Array.from({ length: Number(values.clients) }, client));
}

try {
  const store = await startOurs(home, 3);
  cleanup.add(() => store.stop());
  const kv = await store.open();
  cleanup.add(() => kv.close());
  printMarkdown(tableHead(['for one', 'in', ...Object.keys(COLUMNS)]));
  for (const [name, operation] of Object.entries({
    put: () => kv.put('key', VALUE, { ordered: false }),
    get: () => kv.get('key'),
  })) {
    await repeat(operation, 100);
    const { leader, followers } = await store.servers();
    const roles = { client: [process.pid], leader: [leader], 'a follower': followers };
    const countAll = (): Promise<Counts[][]> =>
      Promise.all(Object.values(roles).map((pids) => Promise.all(pids.map(countsOf))));
    const before = await countAll();
    await repeat(operation, operations);
    const after = await countAll();
    for (const [i, [role, { length }]] of Object.entries(roles).entries()) {
      const sum = (all: readonly Counts[] = [], types: readonly string[]): number =>
        all
          .flatMap((counts) => types.map((type) => counts[type] ?? 0))
          .reduce((total, count) => total + count, 0);
      const cells = Object.values(COLUMNS).map(
        (types) => (sum(after[i], types) - sum(before[i], types)) / operations / length,
      );
      printMarkdown(tableRow([name, role, ...cells.map((each) => each.toFixed(1))]));
    }
  }
} finally {
  await cleanup.run();
}
