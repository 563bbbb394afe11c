/** Backup, restore and recovery with real nodes, as an operator types it. */
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { clientOf, contentOf, jsonOf } from './backups.ts';
import { type EmbeddedCluster, embeddedCluster } from './embedded-cluster.ts';
import { until } from './in-home.ts';
import { runCommand } from './run-command.ts';

let cluster: EmbeddedCluster;
const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');
const run = promisify(execFile);

const environment = () => ({
  RAFTKV_HOME: cluster.home,
  XDG_CONFIG_HOME: cluster.home,
  XDG_STATE_HOME: cluster.home,
});

/** The output of a command. Rejects with its error output if it fails. */
async function type(command: string): Promise<string> {
  const { exit, out, err } = await runCommand(command.split(' '), environment());
  if (exit !== 0) throw new Error(err);
  return out;
}

/** Runs a command in a process of its own, whose working directory is `cwd`. */
async function typeIn(cwd: string, command: string): Promise<string> {
  const env = { ...process.env, ...environment() };
  return (await run(process.execPath, [PROGRAM, ...command.split(' ')], { env, cwd })).stdout;
}

describe('a cluster that has lost two of three disks', () => {
  it('is recovered with all the data of the third disk', async () => {
    cluster = await embeddedCluster({ nodes: 3 });
    const original = await cluster.client();
    await Promise.all(Array.from({ length: 50 }, (_, i) => original.put(`k${i}`, `${i}`)));
    const backup = join(cluster.home, 'monday.backup');
    for (const [command, result] of [
      [`backup ${backup}`, /^saved 50 keys at revision 50 /],
      [`backup --verify ${backup}`, /^\S+monday.backup is valid: 50 keys /],
      [
        `restore ${backup} 3 --cluster monday`,
        /^restored 50 keys .* to monday, .*\n {2}nodes: +3\n/s,
      ],
      ['start --cluster monday --detach', /^monday resumed: 3 nodes/],
    ] as const) {
      expect(await type(command)).toMatch(result);
    }

    const client = await clientOf(cluster.home, 'monday');
    await client.put('after the backup', 'x');
    const before = await contentOf(client);
    await until(async () =>
      (await client.status(asNodeId('n3'))).keys === before.length ? true : null,
    );
    client.close();
    const stop = 'stop --cluster monday';
    const recover = 'recover --cluster monday';
    await type(stop);
    const dir = join(cluster.home, 'monday');
    for (const id of ['n1', 'n2']) rmSync(join(dir, id), { recursive: true });
    expect(await typeIn(dir, 'inspect n3')).toMatch(/^node +n3 of cluster /);
    await expect(type(recover)).rejects.toThrow(
      /Later entries that only n1 and n2 had are lost.*add --yes/s,
    );
    expect(await type(`${recover} --yes`)).toMatch(
      /^recovered 51 keys from n3; .*the old data: .*monday.n3.data-2/s,
    );
    await jsonOf(cluster.home, 'start', '--detach', '--cluster', 'monday');
    const after = await clientOf(cluster.home, 'monday');
    expect(await contentOf(after)).toEqual(before);
    await after.put('k0', 'written again');
    after.close();
    await type(stop);
    expect(await typeIn(dir, 'recover n2 --yes')).toMatch(
      /^recovered 51 keys from n2; .*n2 is the only member/s,
    );
  });
});
