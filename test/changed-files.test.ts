import { mkdirSync, mkdtempSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { findChangedSinceBuild } from './support/changed-files.ts';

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

/**
 * The clock of the file system is coarse, and a file with the time of the stamp counts as changed.
 */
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
