/** `node run-one.ts PACKAGE NAME PID…` runs one of the programs on the cluster in RAFTKV_HOME. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type * as Library from '../../src/cli/client-library.ts';
import { PROGRAMS } from './programs.ts';

const [folder = '', name = '', ...nodePids] = process.argv.slice(2);
const program = PROGRAMS[name];
assert(program, `There is no program '${name}'.`);
const library: typeof Library = await import(pathToFileURL(join(folder, 'dist/client.js')).href);

const result = await program.run({
  Client: library.RaftKvClient,

  async connect(options) {
    const kv = await library.RaftKvClient.local(options);
    await kv.put('connected', 'yes', { deadlineMs: 60_000 });
    return kv;
  },

  async freezeNodes(ms) {
    for (const pid of nodePids) process.kill(Number(pid), 'SIGSTOP');
    await sleep(ms);
    for (const pid of nodePids) process.kill(Number(pid), 'SIGCONT');
  },
});

// Some programs leave calls unfinished.
console.log(result);
process.exit(0);
