import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const PROBE = `
  const fs = require('node:fs');
  const { tmpdir } = require('node:os');
  const hasProgram = (name) => require('node:child_process').spawnSync('sh', ['-c', 'command -v ' + name]).status === 0;
  fs.promises.readFile('/proc/self/status').then(() => 'read', ({ code }) => code).then((status) => console.log(JSON.stringify({
    platform: process.platform,
    status,
    files: ['/proc', '/sys/fs', '/dev/full', '/dev/null'].filter((path) => fs.existsSync(path)),
    programs: ['setsid', 'timeout', 'sleep'].filter(hasProgram),
    isBehindLink: fs.realpathSync(tmpdir()) !== tmpdir(),
    isLong: tmpdir().length > 50,
  })));`;

it.runIf(process.platform === 'linux')('the simulation of macOS hides what a Mac lacks', () => {
  const args = [
    join(import.meta.dirname, 'support/run-as-macos.ts'),
    process.execPath,
    '-e',
    PROBE,
  ];

  expect(JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }))).toEqual({
    platform: 'darwin',
    status: 'ENOENT',
    files: ['/dev/null'],
    programs: ['sleep'],
    isBehindLink: true,
    isLong: true,
  });
});
