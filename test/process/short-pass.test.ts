/** One story on real processes, typed into the shell: a failover, and then a partition. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { testCluster, until } from './in-home.ts';

const PROGRAM = join(import.meta.dirname, '../../bin/raftkv-tui.js');

it('the shell reads every acknowledged write after a failover and after a partition', async () => {
  const cluster = await testCluster({ nodes: 3 });
  const shell = (...lines: string[]): string => {
    const env = {
      ...process.env,
      RAFTKV_HOME: cluster.home,
      XDG_STATE_HOME: join(cluster.home, '.state'),
    };

    const run = spawnSync(process.execPath, [PROGRAM, 'sh'], {
      env,
      input: lines.join('\n'),
      encoding: 'utf8',
    });

    expect(run.status, run.stderr).toBe(0);
    return run.stdout;
  };

  expect(
    shell('put color red', 'fault kill leader', 'put size 4 --deadline 30s', 'get color'),
  ).toMatch(/^OK\nkilled .*OK\nred\n$/s);
  await cluster.heal();
  const oldLeader = await cluster.leader();
  expect(shell(`fault isolate ${oldLeader}`, 'put color blue --deadline 30s')).toMatch(/\nOK\n$/);
  await until(async () => (await cluster.leader()) !== oldLeader);
  await cluster.heal();
  expect(shell('range')).toBe('color\tblue\nsize\t4\n');
});
