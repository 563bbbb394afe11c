import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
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

it.each(['app.env', '.env.local', 'app.YAML', 'keys.ndjson.gz'])(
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
  writeFileSync(join(dir, name), 'old');
  expect(await exportTo(name, ...flags)).toMatchObject({ exit: 0, err: '' });
  expect(readdirSync(dir)).toEqual([name]);
});

it.each([
  ['monday.backup.gz', /^warning: .*is not compressed/],
  ['monday.backup', /^$/],
])(
  'says whether the backup %s lacks the compression that its name promises',
  async (name, warning) => {
    const { exit, err } = await cli(['backup', join(dir, name), '--quiet'], {
      cluster: fakeCluster(),
    });
    expect([exit, err]).toEqual([0, expect.stringMatching(warning)]);
  },
);

it.each([
  ['keys.json.gz', ['--format', 'json']],
  ['keys.csv.ZST', ['--format', 'csv']],
])('says that the export %s %j is not compressed, and how to compress it', async (name, flags) => {
  const { exit, err } = await exportTo(name, ...flags);
  expect([exit, err]).toEqual([
    0,
    expect.stringMatching(/^warning: .*is not compressed.*pipe it into gzip/),
  ]);
});
