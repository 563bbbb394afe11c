/**
 * Counts the asynchronous resources of a process. As `--import` of a node, it writes them into
 * PROBE_DIR at each SIGUSR2.
 */
import { createHook } from 'node:async_hooks';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const created: Record<string, number> = {};

createHook({
  init: (_, type) => {
    created[type] = (created[type] ?? 0) + 1;
  },
}).enable();

process.on('SIGUSR2', () => {
  const path = join(process.env['PROBE_DIR'] ?? '', `${process.pid}`);
  writeFileSync(path, JSON.stringify(created));
  renameSync(path, `${path}.json`);
});
