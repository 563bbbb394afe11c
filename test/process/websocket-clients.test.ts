/** WebSocket libraries of other languages, with their own handshakes and fragments, on a real node. */
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { LIMITS } from '../../src/base/limits.ts';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { needs } from '../support/programs.ts';
import { embeddedCluster } from './embedded-cluster.ts';

const CLIENTS = [
  { program: 'java', command: 'java', source: 'Call.java' },
  { program: 'python3-websocket', command: '/usr/bin/python3', source: 'call.py' },
] as const;

for (const { program, command, source } of CLIENTS) {
  it(`takes a message of the largest size from ${program}`, needs(program), async () => {
    const { dir, home } = await embeddedCluster({ nodes: 1 });
    const { nodes } = JSON.parse(await readFile(join(dir, 'cluster.json'), 'utf8'));
    const value = 'x'.repeat(LIMITS.valueBytes);
    const params = { key: 'page', value, deadlineMs: 30_000 };
    const call = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'kv.put', params });
    const callFile = join(dir, 'call.json');
    await writeFile(callFile, call.padEnd(LIMITS.frameBytes));

    const { stdout } = await promisify(execFile)(command, [
      join(import.meta.dirname, 'websocket-clients', source),
      nodes[0].url,
      join(dir, 'client.token'),
      callFile,
    ]);

    expect(JSON.parse(stdout)).toMatchObject({ id: 1, result: { revision: 1 } });
    const client = await RaftKvClient.local({ home, cluster: 'default' });
    onTestFinished(() => client.close());
    expect((await client.get('page')).kv?.value).toBe(value);
  });
}
