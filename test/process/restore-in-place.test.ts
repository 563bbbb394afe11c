/**
 * A restore over a local cluster says what has become of that cluster, and `--replace` keeps it.
 */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { testCluster } from './in-home.ts';
import { runCommand } from './run-command.ts';

async function clusterWithOlderBackup() {
  const { home } = await testCluster({ nodes: 1 });
  const cli = (line: string) =>
    runCommand(line.split(' '), { RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home });
  const backup = join(home, '.older.backup');
  for (const line of ['put key older', `backup ${backup}`, 'put key newer']) {
    expect(await cli(line)).toMatchObject({ exit: 0 });
  }
  return { cli, restore: `restore ${backup}`, saved: join(home, '.saved') };
}

it('keeps the former cluster with --replace, so that it can be started again', async () => {
  const { cli, restore, saved } = await clusterWithOlderBackup();
  expect(await cli(`${restore} --replace`)).toMatchObject({
    exit: 1,
    err: expect.stringContaining('still has running nodes'),
  });
  expect(existsSync(saved)).toBe(false);
  await cli('stop');
  expect((await cli(restore)).err).toContain('--replace');

  const { keptIn, nodes } = JSON.parse((await cli(`${restore} --replace --yes --json`)).out);
  expect(readdirSync(saved).map((name) => join(saved, name))).toEqual([keptIn]);
  expect(nodes).toHaveLength(1);
  await cli('start --detach');
  expect((await cli('get key')).out).toBe('older');
  try {
    await cli(`start --detach --home ${keptIn}`);
    expect((await cli(`get key --home ${keptIn}`)).out).toBe('newer');
  } finally {
    await cli(`stop --home ${keptIn}`);
  }
});

it('changes nothing if it cannot keep the former cluster, and says so when --yes has deleted it', async () => {
  const { cli, restore, saved } = await clusterWithOlderBackup();
  await cli('stop');
  writeFileSync(saved, '');
  expect(await cli(`${restore} --replace`)).toMatchObject({
    exit: 1,
    err: expect.stringContaining('Nothing was changed'),
  });

  await cli('start --detach');
  expect((await cli('get key')).out).toBe('newer');
  await cli('stop');
  expect((await cli(`${restore} --yes`)).out).toMatch(/old data: +deleted.*new ports and tokens/s);
  expect((await cli(`${restore} --replace --cluster other`)).out).toMatch(/old data: +none/);
});
