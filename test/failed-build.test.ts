import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

/** Like the real compiler, this one writes its output even if it finds errors. */
const COMPILER = `
  const fs = require('node:fs');
  fs.mkdirSync('dist/cli');
  fs.writeFileSync('dist/cli/main.js', '');
`;

it.each([
  ['leaves an entry point if it succeeds', '', '', true],
  ['leaves no entry point if the compiler fails', 'process.exit(2);', '', false],
  ['leaves no entry point if the bundler fails', '', 'throw new Error();', false],
])('a build %s', (_, afterCompiling, bundler, isBuilt) => {
  const root = mkdtempSync(join(tmpdir(), 'raftkv-build-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  cpSync(join(import.meta.dirname, '../build/build.mjs'), join(root, 'build/build.mjs'));
  writeFileSync(join(root, 'build/bundle.mjs'), bundler);
  mkdirSync(join(root, 'node_modules/typescript/bin'), { recursive: true });
  writeFileSync(join(root, 'node_modules/typescript/bin/tsc'), COMPILER + afterCompiling);
  const { status } = spawnSync(process.execPath, ['build/build.mjs'], { cwd: root });
  expect([status === 0, existsSync(join(root, 'dist/cli/main.js'))]).toEqual([isBuilt, isBuilt]);
});
