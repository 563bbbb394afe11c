import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openExportFile } from '../../../src/commands/transfer/export-target.ts';
import { cli, type Run } from '../../cli/fake-io.ts';
import { fakeCluster } from '../fake-cluster.ts';

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'raftkv-export-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

async function exportTo(name: string, ...flags: string[]): Promise<Run> {
  const cluster = fakeCluster();
  await cluster.kv.put('PORT', '1');
  return cli(['export', join(dir, name), '--quiet', ...flags], { cluster });
}

it.each(['app.env', '.env.local', 'app.YAML', 'app.env.gz'])(
  'refuses %s, and leaves the file as it is',
  async (name) => {
    writeFileSync(join(dir, name), 'PORT=8080\n');
    const { exit, err } = await exportTo(name);
    expect([exit, err]).toEqual([2, expect.stringContaining('--format ndjson')]);
    expect(readdirSync(dir)).toEqual([name]);
    expect(readFileSync(join(dir, name), 'utf8')).toBe('PORT=8080\n');
  },
);

it.each([
  ['keys'],
  ['keys.txt'],
  ['keys.jsonl'],
  ['app.env.json'],
  ['app.env.old.csv'],
  ['app.env', '--format', 'ndjson'],
])('replaces %s in silence', async (name = '', ...flags) => {
  writeFileSync(join(dir, name), 'key,value\n');
  expect(await exportTo(name, ...flags)).toMatchObject({ exit: 0, err: '' });
  expect(readdirSync(dir)).toEqual([name]);
});

it.each([
  ['keys.gz', '{"key":"PORT","value":"1"}\n'],
  ['keys.csv.GZ', 'key,value\nPORT,1\n'],
])('compresses %s, in the format of the rest of its name', async (name, text) => {
  expect(await exportTo(name)).toMatchObject({ exit: 0, err: '' });
  expect(gunzipSync(readFileSync(join(dir, name))).toString()).toBe(text);
});

it('compresses only what follows a restart', async () => {
  const target = await openExportFile(join(dir, 'keys.gz'));
  await target.write('old');
  await target.restart?.();
  await target.write('new');
  await target.finish();
  expect(gunzipSync(readFileSync(join(dir, 'keys.gz'))).toString()).toBe('new');
});

it('compresses a backup named .gz, and reads one that is not compressed', async () => {
  const path = join(dir, 'monday.backup.gz');
  expect(await cli(['backup', path, '--quiet'])).toMatchObject({ exit: 0, err: '' });
  expect(await cli(['backup', '--verify', path])).toMatchObject({ exit: 0 });

  writeFileSync(path, gunzipSync(readFileSync(path)));
  expect(await cli(['backup', '--verify', path])).toMatchObject({ exit: 0 });
});

it.each([
  ['export', 'keys.csv.ZST', '--format', 'csv'],
  ['backup', 'monday.xz'],
])('refuses %s to %s, whose compression it cannot write', async (command, name, ...flags) => {
  const { exit, err } = await cli([command, join(dir, name), ...flags]);
  expect([exit, err, readdirSync(dir)]).toEqual([2, expect.stringContaining('in .gz'), []]);
});
