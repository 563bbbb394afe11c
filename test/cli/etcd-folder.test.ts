/** Commands that work on the files of a stopped cluster, when that cluster runs etcd. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LOCAL_ETCD_CLUSTER_ENGINE as engine } from '../../src/drivers/etcd/local-etcd.ts';
import { readClusterConfig } from '../../src/hosting/local/folder/directory.ts';
import { createClusterFolder, startCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { runCommand } from '../process/run-command.ts';

async function createFolder() {
  const home = mkdtempSync(join(tmpdir(), 'raftkv-etcd-folder-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  return { home, ...(await createClusterFolder({ home, count: 1, engine })) };
}

// The bugs: recover said that no disk had any data, and separate rewrote cluster.json as that of
// this store.
it.each([
  ['recover --yes', 'recover works only on the files of this store'],
  ['separate', 'separate works only on the files of this store'],
  ['restore some.bak', '--yes, which deletes them'],
])('%s explains its refusal and changes nothing', async (line, reason) => {
  const { home, dir, file } = await createFolder();
  const { exit, err } = await runCommand([...line.split(' '), '--home', home], {});
  expect([exit, err]).toEqual([1, expect.stringContaining(reason)]);
  expect(await readClusterConfig(dir)).toEqual(file);
});

it('reports a port that is taken, and does not recommend other ports, which etcd cannot use', async () => {
  const { home, file } = await createFolder();
  const port = file.nodes[0]?.port ?? 0;
  const other = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const restart = await runCommand(['fault', 'restart', 'n1', '--home', home], {});
  expect
    .soft([restart.exit, restart.err])
    .toEqual([1, expect.stringContaining(`n1 cannot start: port ${port} is in use`)]);

  await expect
    .soft(startCluster({ home, engine, basePort: port }))
    .rejects.toThrow('Leave out --base-port');

  await expect(startCluster({ home, engine })).rejects.toThrow(
    /End that program, and start it again\.$/,
  );
});
