/** The build and the linter skip files that have not changed. They must not skip one that has. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { findChangedSinceBuild } from '../build/changed-files.ts';

const PROJECT = join(import.meta.dirname, '..');
let root = '';

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'raftkv-changed-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
});

function write(path: string, text = ''): number {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
  return statSync(join(root, path)).mtimeMs;
}

/** The clock of the file system is coarse, and a file with the time of the stamp counts as changed. */
async function waitForNextFileTime(): Promise<void> {
  const before = write('clock');
  await vi.waitUntil(() => write('clock') > before, { interval: 1 });
}

describe('the inputs of the build', () => {
  beforeEach(async () => {
    write('src/a/one.ts');
    await waitForNextFileTime();
    write('dist/built');
  });

  it('are unchanged after a build, and all count as changed without one', () => {
    expect(findChangedSinceBuild(root)).toEqual([]);
    rmSync(join(root, 'dist/built'));
    expect(findChangedSinceBuild(root)).toContain('src/a/one.ts');
  });

  it('have changed when a file gets other content with an old time', () => {
    write('src/a/one.ts', 'other');
    utimesSync(join(root, 'src/a/one.ts'), 1, 1);
    expect(findChangedSinceBuild(root)).toEqual(['src/a/one.ts']);
  });

  it('have changed when a file is deleted', () => {
    rmSync(join(root, 'src/a/one.ts'));
    expect(findChangedSinceBuild(root)).toEqual(['src/a']);
  });
});

it('lints only changed files, repeats a finding until it is fixed, and lints all files after a change of the rules', async () => {
  const env = { ...process.env, NO_COLOR: '1', PATH: join(PROJECT, 'node_modules/.bin') + delimiter + process.env['PATH'] };
  const lint = async () => {
    await waitForNextFileTime();
    const { status, stdout } = spawnSync(process.execPath, [join(PROJECT, 'build/lint-changed.ts')], { cwd: root, env });
    return { status, files: Number(/Checked (\d+) file/.exec(String(stdout))?.[1] ?? 0) };
  };
  const config = JSON.stringify({ files: { includes: ['*.ts', '*.json'] }, formatter: { enabled: false } });
  write('biome.json', config);
  for (const name of ['one.ts', 'two.ts']) write(name, 'export const a = 1;');
  expect(await lint()).toEqual({ status: 0, files: 3 });
  write('one.ts', 'debugger;');
  expect(await lint()).toEqual({ status: 1, files: 1 });
  expect(await lint()).toEqual({ status: 1, files: 1 });
  write('biome.json', config);
  expect(await lint()).toEqual({ status: 1, files: 3 });
});
