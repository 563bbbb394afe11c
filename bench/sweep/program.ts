/** Makes one call of the sweep, in a process of its own. Usage: program.ts CLONE CALL SITUATION */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { RaftKvClient } from '../../src/cli/client-library.ts';
import { CALLS, type CallName } from './calls.ts';

const [clone = '', call, situation = ''] = process.argv.slice(2);
const library: { RaftKvClient: typeof RaftKvClient } = await import(
  pathToFileURL(join(clone, 'dist/client.js')).href
);

const client = await library.RaftKvClient.local();
await CALLS[call as CallName](client, JSON.parse(situation));
client.close();
