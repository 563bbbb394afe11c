/** Loaded into each node: appends the time and the processor time of each long turn of its event loop to a file. */
import { appendFileSync } from 'node:fs';

const file = process.env['RAFTKV_TURNS_FILE'] ?? '';
let wall = performance.now();
let usage = process.threadCpuUsage();

setInterval(() => {
  const wallMs = performance.now() - wall;
  const { user, system } = process.threadCpuUsage(usage);
  if (wallMs > 5) appendFileSync(file, `${wallMs} ${(user + system) / 1_000}\n`);
  wall = performance.now();
  usage = process.threadCpuUsage();
}, 1).unref();
