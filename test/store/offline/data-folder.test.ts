import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { cli } from '../../cli/fake-io.ts';
import { startAndStopNode, writeNode } from './recovery/written-node.ts';

async function writeFolder() {
  const home = mkdtempSync(join(tmpdir(), 'raftkv-folder-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const dir = join(home, 'data');
  await writeNode(dir, 'n1', [1, 1, 1, 1]);
  return { home, dir };
}

it('accepts the folder of a node under repair with a warning, and restores it only with consent', async () => {
  const { home, dir } = await writeFolder();
  expect(await cli(['backup', '--verify', dir])).toMatchObject({ exit: 0, err: '' });
  const segment = join(dir, 'wal', '00000001.log');
  writeFileSync(segment, readFileSync(segment, 'latin1').replace('k3', 'k9'), 'latin1');
  await startAndStopNode(dir, 'n1');
  expect(await cli(['restore', dir, '1', '--home', home])).toMatchObject({
    exit: 2,
    err: expect.stringMatching(/is INCOMPLETE.*--yes/s),
  });
  for (const command of [
    ['backup', '--verify', dir],
    ['restore', dir, '1', '--home', home, '--yes'],
  ]) {
    expect(await cli(command)).toMatchObject({
      exit: 0,
      out: expect.stringContaining('2 keys'),
      err: expect.stringContaining('is INCOMPLETE'),
    });
  }
});

it('accepts a folder with harmless damage, which inspect still reports', async () => {
  const { dir } = await writeFolder();
  rmSync(join(dir, 'meta-a'));
  expect(await cli(['inspect', dir])).toMatchObject({
    exit: 5,
    out: expect.stringContaining('The damage is harmless'),
  });
  expect(await cli(['backup', '--verify', dir])).toMatchObject({ exit: 0, err: '' });
});
