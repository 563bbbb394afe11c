import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { clusterFilePaths } from '../../../../src/ops/cluster/files/directory.ts';
import { hasNodeStoppedInOrder } from '../../../../src/ops/cluster/processes/node-log-file.ts';

const line = (second: number, message: string, level = 'info'): string =>
  JSON.stringify({ time: new Date(second * 1_000).toISOString(), level, message });

it.each([
  ['was told to stop', [line(11, 'stopping'), line(12, 'closed')], true],
  [
    'was killed after an earlier process had stopped',
    [line(9, 'stopping'), line(11, 'listening')],
    false,
  ],
  ['failed while it stopped', [line(11, 'stopping'), line(12, 'fatal', 'error')], false],
])('tells an orderly stop from the log of a node that %s', async (_, lines, isOrderly) => {
  const dir = await mkdtemp(join(tmpdir(), 'raftkv-log-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const file = clusterFilePaths.log(dir, 'n1');
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, lines.join('\n'));
  expect(await hasNodeStoppedInOrder(dir, 'n1', 10_000)).toBe(isOrderly);
});
