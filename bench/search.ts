/**
 * How long the console takes to search all values of 256 bytes, how quickly it answers keys
 * meanwhile, and its peak memory. Run with:
 *
 *     npm run bench -- search [--keys 100000,1000000] [--trials 3] [--nodes 1]
 *
 * Needs Linux and `npm run build`. Each trial opens a new console on a pseudo-terminal of 120x40.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterClient } from '../src/client/cluster-client.ts';
import { readAccessToken } from '../src/hosting/local/folder/directory.ts';
import { startCluster } from '../src/hosting/local/launch/lifecycle.ts';
import { PtyScreen } from '../test/support/pty-screen.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { formatFigure, formatSamples, record } from './samples.ts';

const { values } = argumentsOf(import.meta.filename, {
  keys: { type: 'string', default: '100000,1000000' },
  trials: { type: 'string', default: '3' },
  nodes: { type: 'string', default: '1' },
});
const VALUE_BYTES = 256;
const PUTS_PER_TRANSACTION = 100;
const PARALLEL_TRANSACTIONS = 8;
const TIMEOUT_MS = 180_000;
const KEY_INTERVAL_MS = 100;
const WANTED = '@example.net';

const cleanup = new Cleanup();
const home = cleanup.home('raftkv-search-');

/**
 * Only the first two users match, so the cursor has two rows to move between during the whole
 * search.
 */
function userAt(index: number): { readonly put: string; readonly value: string } {
  const email = `user${index}${index < 2 ? WANTED : '@example.org'}`;
  const padding = VALUE_BYTES - JSON.stringify({ about: '', email }).length;
  return {
    put: `user:${String(index).padStart(8, '0')}`,
    value: JSON.stringify({ about: 'x'.repeat(padding), email }),
  };
}

async function addUsers(kv: ClusterClient, from: number, to: number): Promise<void> {
  let next = from;
  const write = async (): Promise<void> => {
    while (next < to) {
      const success = Array.from({ length: Math.min(PUTS_PER_TRANSACTION, to - next) }, (_, i) =>
        userAt(next + i),
      );
      next += success.length;
      await kv.transaction({ success }, { deadlineMs: TIMEOUT_MS });
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_TRANSACTIONS }, write));
}

const peakMemoryMiB = (pid: number): number =>
  Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024;

/**
 * The time that the main thread has run. Unlike the duration of a search, it hardly grows on a busy
 * machine.
 */
const processorMs = (pid: number): number =>
  Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6;

interface Trial {
  readonly searchMs: number;
  readonly ranMs: number;
  readonly keyMs: readonly number[];
  readonly memoryMiB: number;
}

async function search(keys: number): Promise<Trial> {
  const screen = new PtyScreen(['attach'], home, 120, 40);
  const shows = (wanted: string): Promise<string> =>
    screen.until((text) => text.includes(wanted), TIMEOUT_MS);
  try {
    await shows('leads');
    await screen.press('4', (text) => text.includes('order by size'));
    await screen.press('/', (text) => text.includes('Esc cancel'));
    const startedAt = performance.now();
    const ranBeforeMs = processorMs(screen.pid);
    screen.keys(`${WANTED}\r`);
    const ended = shows(`2 matches in ${formatFigure(keys)} keys`).then(
      () => performance.now() - startedAt,
    );
    await screen.until((text) => text.includes('KEYS 1 of 2 ') && !text.includes('Esc cancel'));
    const keyMs: number[] = [];
    do {
      const [key, row] = keyMs.length % 2 === 0 ? ['j', 2] : ['k', 1];
      const pressedAt = performance.now();
      await screen.press(key, (text) => text.includes(`KEYS ${row} of 2 `));
      keyMs.push(performance.now() - pressedAt);
    } while ((await Promise.race([ended, sleep(KEY_INTERVAL_MS, null)])) === null);
    return {
      searchMs: await ended,
      ranMs: processorMs(screen.pid) - ranBeforeMs,
      keyMs,
      memoryMiB: peakMemoryMiB(screen.pid),
    };
  } finally {
    await screen.close();
  }
}

function report(what: string, samples: readonly number[], unit: string): void {
  record(what, samples, unit);
  console.log(`${what}: ${formatSamples(samples, unit)}`);
}

try {
  const { dir, file } = await startCluster({ home, name: 'default', count: Number(values.nodes) });
  const kv = new ClusterClient({
    endpoints: file.nodes,
    token: await readAccessToken(dir, 'client'),
  });
  cleanup.add(() => kv.close());
  let stored = 0;
  for (const keys of values.keys.split(',').map(Number)) {
    await addUsers(kv, stored, keys);
    stored = keys;
    const trials: Trial[] = [];
    while (trials.length < Number(values.trials)) trials.push(await search(keys));
    const size = `${formatFigure(keys)} keys`;
    report(
      `search of all values, ${size}`,
      trials.map(({ searchMs }) => searchMs),
      'ms',
    );
    report(
      `processor time of the console meanwhile, ${size}`,
      trials.map(({ ranMs }) => ranMs),
      'ms',
    );
    report(
      `key to the screen meanwhile, ${size}`,
      trials.flatMap(({ keyMs }) => keyMs),
      'ms',
    );
    report(
      `peak memory of the console, ${size}`,
      trials.map(({ memoryMiB }) => memoryMiB),
      'MiB',
    );
  }
} finally {
  await cleanup.run();
}
