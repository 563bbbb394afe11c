import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { freshHome } from '../../process/in-home.ts';
import { needs } from '../../support/programs.ts';

const scratch = freshHome();
const AS_MACOS = new URL('../../support/as-macos.mjs', import.meta.url).href;
const MODULE = new URL('../../../src/cli/testing/test-home.ts', import.meta.url).href;

it(
  'finds the stray nodes of a home with one call of ps where there is no /proc',
  needs('ps'),
  async () => {
    const home = join(scratch.path, 'raftkv-test-home');
    const calls = join(scratch.path, 'calls');
    mkdirSync(home);
    const countingPs = `#!/bin/sh\necho called >>'${calls}'\nPATH='${process.env['PATH']}'\nexec ps "$@"\n`;
    writeFileSync(join(scratch.path, 'ps'), countingPs, { mode: 0o755 });
    const stray = spawn('sh', ['-c', 'read -r line', 'node', '--config', join(home, 'node.json')]);
    onTestFinished(() => void stray.kill());
    const ended = once(stray, 'exit');

    const script = `import('${MODULE}').then(({ removeTestHome }) => removeTestHome(process.argv[1]))`;
    await promisify(execFile)(process.execPath, ['--import', AS_MACOS, '-e', script, home], {
      env: { PATH: scratch.path },
    });
    expect(await ended).toEqual([null, 'SIGKILL']);
    expect(readFileSync(calls, 'utf8')).toBe('called\n');
  },
);
