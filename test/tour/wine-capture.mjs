/**
 * `node.exe wine-capture.mjs OUT ARGS` runs Node with ARGS and writes its output to OUT, since Unix
 * pipes fail under Wine.
 */
import { spawnSync } from 'node:child_process';
import { openSync } from 'node:fs';

const [out, ...args] = process.argv.slice(2);
const file = openSync(out, 'w');
const env = {
  ...process.env,
  NODE_OPTIONS: `--import=${new URL('under-wine.mjs', import.meta.url)}`,
};
process.exit(spawnSync(process.execPath, args, { env, stdio: ['ignore', file, file] }).status ?? 1);
