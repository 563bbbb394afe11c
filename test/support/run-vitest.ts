import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { onTestFinished } from 'vitest';

/**
 * Runs test files, given by name and source, with this project's reporter and leak check. Returns
 * the lines of the report.
 */
export function runVitest(files: Record<string, string>): string[] {
  const root = mkdtempSync(join(tmpdir(), 'raftkv-vitest-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, source] of Object.entries(files)) {
    writeFileSync(join(root, `${name}.test.js`), source);
  }

  const test = {
    globals: true,
    setupFiles: [join(import.meta.dirname, 'no-leaks.ts')],
    reporters: [join(import.meta.dirname, 'plain-line-reporter.ts')],
    env: { LEAK_GRACE_MS: '0' },
  };

  writeFileSync(join(root, 'vitest.config.mjs'), `export default ${JSON.stringify({ test })}`);
  const vitest = resolve(import.meta.dirname, '../../node_modules/.bin/vitest');
  return spawnSync(process.execPath, [vitest, 'run'], { cwd: root, encoding: 'utf8' })
    .stdout.trim()
    .split('\n');
}
