import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createMachineFolders } from '../../../../src/hosting/deploy/machine-folders.ts';
import { deleteClusterDir } from '../../../../src/hosting/local/folder/directory.ts';
import { listClusters } from '../../../../src/hosting/local/launch/lifecycle.ts';
import { assertClusterNameFree } from '../../../../src/hosting/recovery/restore-cluster.ts';
import { parseMachineAddresses } from '../../../../src/hosting/system/machine-address.ts';
import { cli, type Run } from '../../../cli/fake-io.ts';

let home = '';
let dir = '';
beforeEach(async () => {
  home = mkdtempSync(join(tmpdir(), 'raftkv-guard-'));
  dir = join(home, 'prod');
  await createMachineFolders({ out: dir, machines: parseMachineAddresses(['n1=127.0.0.1:7000']) });
});
afterEach(() => rmSync(home, { recursive: true }));

it.each(['status', 'stop', 'separate', 'rm', 'start 1 --detach'])(
  "leaves an operator's folder alone in %s",
  async (line) => {
    const before = readdirSync(dir, { recursive: true });
    const { exit, err } = await cli(
      [...line.split(' '), '--home', home, '--cluster', 'prod', '--yes'],
      {
        opensRealClusters: true,
      },
    );
    expect([exit, err]).toEqual([1, expect.stringContaining(`Write --cluster ${dir} `)]);
    expect(readdirSync(dir, { recursive: true })).toEqual(before);
  },
);

it.each(['start', 'stop', 'rm'])(
  'says that %s cannot be used with the path either',
  async (name) => {
    const run = (cluster: string): Promise<Run> =>
      cli([name, '--home', home, '--cluster', cluster, '--yes'], { opensRealClusters: true });

    expect((await run('prod')).err).toMatch(
      new RegExp(`\\b${name}\\b[^.]* only on local clusters`),
    );
    expect((await run(dir)).err).toContain('only on this machine');
  },
);

it.each(['access.json', 'ca.key'])(
  'neither lists the folder nor offers to replace it, even without %s',
  async (name) => {
    rmSync(join(dir, name));
    expect(await listClusters(home)).toEqual([]);
    await expect(assertClusterNameFree({ home, name: 'prod' })).rejects.toThrow(
      'the folder of a deployment',
    );
  },
);

it("does not delete a local cluster that was made from an operator's folder", async () => {
  writeFileSync(join(dir, 'cluster.json'), '{}');
  await expect(deleteClusterDir(dir)).rejects.toThrow('ca.key');
  expect(existsSync(join(dir, 'ca.key'))).toBe(true);
});
