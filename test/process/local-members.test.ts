/** Member changes of a local cluster, which also start the member's process. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { runCommand } from './run-command.ts';

it('says that a member runs only once it answers, and gives the reason if it cannot start', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  const env = { RAFTKV_HOME: cluster.home };
  const member = (line: string) => runCommand(['member', ...line.split(' ')], env);
  for (const change of ['add n2 --learner', 'update n2']) {
    expect(await member(change)).toMatchObject({
      exit: 0,
      out: expect.stringContaining('n2 runs at'),
    });
    expect(JSON.parse((await member('ls --json')).out).nodes[1]).toMatchObject({
      id: 'n2',
      version: expect.any(String),
    });
  }

  const data = clusterFilePaths.data(cluster.dir, 'n2');
  await writeFile(join(data, 'format.json'), '{"format":99,"release":"99.0.0"}');
  expect(await member('update n2')).toMatchObject({
    exit: 1,
    err: expect.stringMatching(/n2 is a member, but .*99\.0\.0/s),
  });
  await rm(join(data, 'format.json'));
  expect(await runCommand(['fault', 'restart', 'n2'], env)).toMatchObject({ exit: 0 });
});
