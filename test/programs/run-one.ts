/** The thread in which run.ts runs one of the programs, on the cluster in RAFTKV_HOME. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { parentPort, workerData } from 'node:worker_threads';
import type * as Library from '../../src/cli/client-library.ts';
import { PROGRAMS } from './programs.ts';

const { folder, name, nodePids }: { folder: string; name: string; nodePids: number[] } = workerData;
const program = PROGRAMS[name];
assert(program, `There is no program '${name}'.`);
const library: typeof Library = await import(pathToFileURL(join(folder, 'dist/client.js')).href);

const result = await program.run({
  async connect(clientName) {
    const kv = await library.RaftKvClient.local(clientName && { clientName });
    await kv.put('connected', 'yes', { deadlineMs: 60_000 });
    return kv;
  },

  async freezeNodes(ms) {
    for (const pid of nodePids) process.kill(pid, 'SIGSTOP');
    await sleep(ms);
    for (const pid of nodePids) process.kill(pid, 'SIGCONT');
  },
});

parentPort?.postMessage(result);
