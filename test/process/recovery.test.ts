/** Backup, restore and recovery with real nodes, as an operator types it. */
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { TestCluster } from '../../src/cli/testing/testing-library.ts';
import { searchSize } from '../support/search-size.ts';
import { clientOf, contentOf, jsonOf } from './backups.ts';
import { testCluster, until } from './in-home.ts';

let cluster: TestCluster;
const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');
const run = promisify(execFile);

/** A command of the program, typed in the folder `cwd`. */
async function type(command: string, cwd = cluster.home): Promise<string> {
  const env = { ...process.env, RAFTKV_HOME: cluster.home, XDG_CONFIG_HOME: cluster.home, XDG_STATE_HOME: cluster.home };
  return (await run(process.execPath, [PROGRAM, ...command.split(' ')], { env, cwd })).stdout;
}

describe('a cluster that has lost two of three disks', () => {
  it('goes on with all that the third had', async () => {
    cluster = await testCluster({ nodes: searchSize(3, 1) });
    const original = await cluster.client();
    for (let i = 0; i < 50; i += 1) await original.put(`k${i}`, `${i}`);
    for (const [command, result] of [
      ['backup monday.backup', /^saved 50 keys at revision 50 /],
      ['backup --verify monday.backup', /^monday.backup is valid: 50 keys /],
      ['restore monday.backup 3 --cluster monday', /^restored 50 keys .* to monday, .*\n {2}nodes: +3\n/s],
      ['start --cluster monday --detach', /^monday resumed: 3 nodes/],
    ] as const) {
      expect(await type(command)).toMatch(result);
    }

    const client = await clientOf(cluster.home, 'monday');
    await client.put('after the backup', 'x');
    const before = await contentOf(client);
    await until(async () => ((await client.status(asNodeId('n3'))).keys === before.length ? true : null));
    client.close();
    const [stop, recover] = ['stop --cluster monday', 'recover --cluster monday'];
    await type(stop);
    const dir = join(cluster.home, 'monday');
    for (const id of ['n1', 'n2']) rmSync(join(dir, id), { recursive: true });
    expect(await type('inspect n3', dir)).toMatch(/^node +n3 of cluster /);
    await expect(type(recover)).rejects.toThrow(/Later entries that only n1 and n2 had are lost.*add --yes/s);
    expect(await type(`${recover} --yes`)).toMatch(/^recovered 51 keys from n3; .*the old data: .*monday.n3.data-2/s);
    await jsonOf(cluster.home, 'start', '--detach', '--cluster', 'monday');
    const after = await clientOf(cluster.home, 'monday');
    expect(await contentOf(after)).toEqual(before);
    await after.put('k0', 'written again');
    after.close();
    await type(stop);
    expect(await type('recover n2 --yes', dir)).toMatch(/^recovered 51 keys from n2; /);
  });
});
