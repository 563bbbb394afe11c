/** Backup, restore and recovery with real nodes, as an operator types it. */
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import type { TestCluster } from '../../src/cli/testing/testing-library.ts';
import type { ClusterClient } from '../../src/client/client.ts';
import { readRangePages } from '../../src/client/range-pages.ts';
import { commandsUnder } from './guide-commands.ts';
import { testCluster, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

let cluster: TestCluster;
const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');
const run = promisify(execFile);

/** The printed JSON of a command that succeeds. */
async function cli(...args: string[]): Promise<Record<string, unknown>> {
  const env = { RAFTKV_HOME: cluster.home, XDG_CONFIG_HOME: cluster.home, XDG_STATE_HOME: cluster.home };
  const { err, exit, out } = await runCommand([...args, '--json'], env);
  expect(exit, err).toBe(0);
  return JSON.parse(out);
}

async function clientOf(name: string): Promise<ClusterClient> {
  const client = await RaftKvClient.local({ home: cluster.home, cluster: name });
  onTestFinished(() => client.close());
  return client;
}

type Change = readonly [revision: number, key: string, value: string | null];

/** Puts and deletes from several callers until it is stopped; resolves with all changes and their revisions. */
function writeAll(client: ClusterClient, callers: number, keys: number, isDone: () => boolean): Promise<readonly Change[]> {
  const changes: Change[] = [];
  const caller = async (own: number): Promise<void> => {
    for (let i = 0; !isDone(); i += 1) {
      // Each key has one writer.
      const key = `k${own}/${(i * 7) % keys}`;
      if (i % 10 === 9) {
        const { deleted, revision } = await client.delete(key);
        if (deleted) changes.push([revision, key, null]);
      } else changes.push([(await client.put(key, `${i}`)).revision, key, `${i}`]);
    }
  };
  return Promise.all(Array.from({ length: callers }, (_, own) => caller(own))).then(() => changes);
}

async function contentOf(client: ClusterClient): Promise<readonly (readonly string[])[]> {
  const found: (readonly string[])[] = [];
  for await (const page of readRangePages(client, {})) found.push(...page.kvs.map(({ key, value }) => [key, value]));
  return found.toSorted();
}

describe('a backup of a cluster that is written to', () => {
  it('is one moment, and restored it has the same hash', async () => {
    cluster = await testCluster();
    const client = await cluster.client();
    // The first writes open the session and meet cold nodes, so they do not count for the rate.
    let warmUpWrites = 1_000;
    const earlier = await writeAll(client, 64, 100, () => warmUpWrites-- <= 0);
    let isDone = false;
    const started = performance.now();
    const writing = writeAll(client, 64, 100, () => isDone);
    const files = ['a', 'b', 'c'].map((name) => join(cluster.home, `${name}.backup`));
    const backups = [];
    for (const file of files) backups.push(await cli('backup', file));
    isDone = true;
    const changes = await writing;
    const rate = changes.length / ((performance.now() - started) / 1_000);
    expect(rate, 'writes a second').toBeGreaterThan(500);

    const [file = '', made = {}] = [files.at(-1), backups.at(-1)];
    expect(await cli('backup', '--verify', file)).toMatchObject({ valid: true, hash: made['hash'] });
    const revision = Number(made['revision']);
    const expected = new Map<string, string>();
    for (const [at, key, value] of [...earlier, ...changes].toSorted(([a], [b]) => a - b)) {
      if (at > revision) break;
      if (value === null) expected.delete(key);
      else expected.set(key, value);
    }
    expect(changes.some(([at]) => at > revision)).toBe(true);

    const restored = await cli('restore', file, '3', '--cluster', 'second');
    expect(restored).toMatchObject({ cluster: 'second', hash: made['hash'], backupRevision: revision });
    await cli('start', '--detach', '--cluster', 'second');
    const second = await clientOf('second');
    expect(await contentOf(second)).toEqual([...expected].toSorted());
    expect(await cli('backup', join(cluster.home, 'd.backup'), '--cluster', 'second')).toMatchObject({ hash: made['hash'] });

    const past = second.watch({ prefix: '', fromRevision: revision + 1 })[Symbol.asyncIterator]();
    await expect(past.next()).rejects.toMatchObject({ kind: 'COMPACTED' });
  });
});

/** A command of the manual, typed in the folder `cwd`. */
async function type(command: string, cwd = cluster.home): Promise<string> {
  const env = { ...process.env, RAFTKV_HOME: cluster.home, XDG_CONFIG_HOME: cluster.home, XDG_STATE_HOME: cluster.home };
  const line = command
    .replace('raftkv-tui', `'${process.execPath}' '${PROGRAM}'`)
    .replace('~/.local/share/raftkv-tui', cluster.home);
  return (await run('bash', ['-c', line], { env, cwd })).stdout;
}

describe('a cluster that has lost two of three disks', () => {
  it('goes on with all that the third had, by the commands of the manual', async () => {
    cluster = await testCluster();
    const original = await cluster.client();
    for (let i = 0; i < 50; i += 1) await original.put(`k${i}`, `${i}`);
    const [, backup = '', verify = ''] = await commandsUnder('backup', 'Take a backup');
    const [restore = '', start = '', ...none] = await commandsUnder('backup', 'Restore a backup');
    expect(none).toEqual([]);
    for (const [command, result] of [
      [backup, /^saved 50 keys at revision 50 /],
      [verify, /^monday.backup is valid: 50 keys /],
      [restore, /^restored 50 keys .* to monday, /],
      [start, /^monday resumed: 3 nodes/],
    ] as const) {
      expect(await type(command)).toMatch(result);
    }

    const client = await clientOf('monday');
    await client.put('after the backup', 'x');
    const before = await contentOf(client);
    await until(async () => ((await client.status(asNodeId('n3'))).keys === before.length ? true : null));
    client.close();
    const commands = await commandsUnder('backup', 'Recover after losing a majority');
    const [stop = '', inspect = '', recover = '', recoverOne = '', startOne = '', ...more] = commands;
    expect([startOne, more]).toEqual(['raftkv-tui node --config n2/node.json', []]);
    await type(stop);
    const dir = join(cluster.home, 'monday');
    for (const id of ['n1', 'n2']) rmSync(join(dir, id), { recursive: true });
    expect(await type(inspect)).toMatch(/^node +n3 of cluster /);
    await expect(type(recover)).rejects.toThrow(/Later entries that only n1 and n2 had are lost.*add --yes/s);
    expect(await type(`${recover} --yes`)).toMatch(/^recovered 51 keys from n3; .*the old data: .*monday.n3.data-2/s);
    await cli('start', '--detach', '--cluster', 'monday');
    const after = await clientOf('monday');
    expect(await contentOf(after)).toEqual(before);
    await after.put('k0', 'written again');
    after.close();
    await type(stop);
    expect(await type(`${recoverOne} --yes`, dir)).toMatch(/^recovered 51 keys from n2; /);
  });
});
