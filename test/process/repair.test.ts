import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { startCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { readLastLogFileLines } from '../../src/hosting/local/processes/node-log-file.ts';
import { killNode } from '../../src/hosting/local/processes/processes.ts';
import { programFile } from '../../src/hosting/system/program.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { ids, leaderOf, testCluster, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

const PROGRAM = programFile();
const KEYS = 120;

/** Turns bits over in the middle of what a node's log holds. */
async function damageLog(dir: string, id: string): Promise<string> {
  const wal = join(clusterFilePaths.data(dir, id), 'wal');
  const [name = ''] = (await readdir(wal)).filter((each) => each.endsWith('.log'));
  const bytes = await readFile(join(wal, name));
  const used = bytes.findLastIndex((byte) => byte !== 0);
  for (const place of [0.5, 0.6]) {
    const at = Math.floor(used * place);
    bytes[at] = (bytes[at] ?? 0) ^ 0x41;
  }
  await writeFile(join(wal, name), bytes);
  return join(wal, name);
}

// The bug: after one flipped bit a node refused to start until a person restored a backup.
describe('a node whose log was damaged while it was down', () => {
  it.runIf(RUNS_FULL_SEARCHES)(
    'reports the repair, gets the lost entries from the others, and can lead again',
    async () => {
      const cluster = await testCluster();
      const { dir } = cluster;
      const client = await cluster.client();
      const victim = await leaderOf(client, ids(3));
      for (let key = 0; key < KEYS; key += 1) await client.put(`key/${key}`, `value ${key}`);
      await killNode(dir, victim);
      await damageLog(dir, victim);
      const others = ids(3).filter((id) => id !== victim);
      await leaderOf(client, others);

      const driver = await openLocalCluster('default', { home: cluster.home, watch: false });
      onTestFinished(() => driver.close());
      await driver.act({ type: 'isolate', nodes: [victim], forMs: null });
      await driver.act({ type: 'restart', nodes: [victim] });
      const cutOff = await client.status(victim);
      expect(cutOff).toMatchObject({ repairing: true, role: 'follower', leader: null });
      expect(cutOff.lastIndex).toBeLessThan(KEYS);
      const told = (await readLastLogFileLines(dir, victim, 20)).join('\n');
      expect(told).toContain('damaged log: the entries after the damage are kept in quarantine');
      expect(told).toContain('repairing: no vote until the lost entries are restored');
      expect(await readdir(join(clusterFilePaths.data(dir, victim), 'quarantine'))).toHaveLength(1);

      await driver.act({ type: 'heal', fault: null });
      await until(async () =>
        (await client.status(victim).catch(() => null))?.repairing === false ? true : null,
      );
      await until(async () =>
        (await readLastLogFileLines(dir, victim, 20))
          .join('\n')
          .includes('repaired: the log is complete again')
          ? true
          : null,
      );
      // A transfer is given up when its target is not quick enough; it may be asked for again.
      await until(async () => {
        if ((await leaderOf(client, ids(3))) === victim) return true;
        await driver.act({ type: 'transfer', to: victim }).catch(() => null);
        return null;
      });
      for (let key = 0; key < KEYS; key += 1) {
        expect((await client.get(`key/${key}`)).kv?.value).toBe(`value ${key}`);
      }
    },
  );
});

describe('a single node whose log was damaged', () => {
  it('refuses to start, reports the place of the damage, and starts with the remaining entries once the loss is accepted', async () => {
    const cluster = await embeddedCluster({ nodes: 1 });
    const { dir } = cluster;
    const client = await cluster.client();
    for (let key = 0; key < KEYS; key += 1) await client.put(`key/${key}`, `value ${key}`);
    const n1 = asNodeId('n1');
    await cluster.stopNode(n1);
    const file = await damageLog(dir, n1);
    const refusal = await startCluster({ home: cluster.home }).catch(
      (error: Error) => error.message,
    );
    expect(refusal).toContain(file);
    expect(refusal).toMatch(/at byte \d+: .* index \d+ in term \d+/);
    expect(refusal).toContain('raftkv-tui node --config FILE --accept-data-loss');
    const { out } = await runCommand(['doctor'], { RAFTKV_HOME: cluster.home });
    expect(out).toContain('quarantine/');
    expect(out).toContain('-> raftkv-tui recover');

    const node = spawn(
      process.execPath,
      [PROGRAM, 'node', '--config', clusterFilePaths.config(dir, n1), '--accept-data-loss'],
      {
        stdio: ['ignore', 'ignore', 'pipe'],
      },
    );
    onTestFinished(() => void node.kill('SIGKILL'));
    let told = '';
    node.stderr.on('data', (chunk: Buffer) => {
      told += chunk.toString();
    });
    await until(() => (told.includes('"serving"') ? true : null));
    expect(told).toContain('data loss accepted by the operator');
    expect((await client.get('key/0')).kv?.value).toBe('value 0');
    expect((await client.get(`key/${KEYS - 1}`)).kv).toBeNull();
    node.kill('SIGTERM');
    expect(await once(node, 'close')).toEqual([0, null]);
    await cluster.heal();
    expect((await client.get('key/0')).kv?.value).toBe('value 0');
  });
});
