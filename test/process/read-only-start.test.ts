import { expect, it } from 'vitest';
import { cli } from '../cli/fake-io.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { moveToProcess } from './embedded-nodes.ts';

it('resumes a stopped read-only cluster, but ends no fault and moves no port', async () => {
  const cluster = await embeddedCluster({ nodes: 2 });
  const env = { RAFTKV_HOME: cluster.home, XDG_CONFIG_HOME: cluster.home };
  const start = (...flags: string[]) => cli(['start', '--detach', ...flags], { env });
  const refusal = { exit: 1, err: expect.stringContaining('default is read-only') };
  await cli(['config', 'read-only', 'default'], { env });
  expect((await start()).exit).toBe(0);
  await moveToProcess(cluster, 'n2');
  await cluster.run('fault kill n2');
  expect(await start()).toMatchObject(refusal);
  await cluster.stop();
  await cli(['stop', '--home', cluster.home]);
  expect(await start('--base-port', '27350')).toMatchObject(refusal);
  expect((await start()).exit).toBe(0);
});
