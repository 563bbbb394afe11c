/** Limits of the system that would end all nodes at once, since all hold the same. */
import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { findCluster, findMemberProcesses } from '../../src/ops/cluster/files/find-cluster.ts';
import { freshHome } from './in-home.ts';

const home = freshHome();
const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');
const FILE_KIB = 4_096;

it.skipIf(process.platform !== 'linux')(
  'refuses writes before the nodes reach the largest file that they may write',
  async () => {
    const env = { ...process.env, RAFTKV_HOME: home.path };
    const start = `ulimit -f ${FILE_KIB}; exec '${process.execPath}' '${PROGRAM}' start 3 --detach`;
    await promisify(execFile)('bash', ['-c', start], { env });
    const client = await home.client();
    const value = 'x'.repeat(100_000);
    let refusal: unknown = null;
    let written = 0;
    // Overwriting fills the log, not the store.
    for (let i = 0; i < 60; i += 1) await client.put('same', value);
    while (refusal === null && written < 100) {
      await client.put(`k${written}`, value, { deadlineMs: 1_000 }).then(
        () => (written += 1),
        (error: unknown) => {
          refusal = error;
        },
      );
    }
    expect(refusal).toMatchObject({ kind: 'STORAGE_FULL', message: expect.stringContaining('the size of a file (ulimit -f)') });
    expect(written).toBeGreaterThan(25);
    const { dir, file } = await findCluster({ home: home.path });
    expect((await findMemberProcesses(dir, file)).map(({ state }) => state)).toEqual(['up', 'up', 'up']);
    expect((await client.get('k0')).kv?.value).toBe(value);
    // The leader measures every 100 ms, so the number of accepted writes depends on their speed.
    for (let i = 24; i < written; i += 1) await client.delete(`k${i}`);
    await client.put('after', value);
  },
);
