/**
 * Loaded into each node: appends each long turn of its event loop to a file: its time, its
 * processor time, and its wait for a core.
 */
import { appendFileSync, existsSync, openSync, readSync } from 'node:fs';

const file = process.env['RAFTKV_TURNS_FILE'] ?? '';
const SCHEDULER_FILE = '/proc/thread-self/schedstat';
const scheduler = existsSync(SCHEDULER_FILE) ? openSync(SCHEDULER_FILE, 'r') : null;
const bytes = Buffer.alloc(128);

/** How long this thread was ready to run without a core. Only Linux counts that. */
function waitedMs(): number {
  if (scheduler === null) return 0;
  return (
    Number(
      bytes.toString('latin1', 0, readSync(scheduler, bytes, 0, bytes.length, 0)).split(' ')[1],
    ) / 1e6
  );
}

let waited = waitedMs();
let wall = performance.now();
let usage = process.threadCpuUsage();

setInterval(() => {
  const wallMs = performance.now() - wall;
  const { user, system } = process.threadCpuUsage(usage);
  if (wallMs > 5) {
    appendFileSync(file, `${wallMs} ${(user + system) / 1_000} ${waitedMs() - waited}\n`);
  }
  waited = waitedMs();
  wall = performance.now();
  usage = process.threadCpuUsage();
}, 1).unref();
