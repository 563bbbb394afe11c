/** Neither the program nor the libraries change the surroundings of a user's code. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { ROOT } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { testInheritance } from './inheritance.ts';

needsBuild();
testInheritance([process.execPath, join(ROOT, 'bin/raftkv-tui.js')]);

it.each(['require', 'import'])(
  'keeps the environment, folder and umask of a program that uses %s for the libraries',
  async (load) => {
    const script = `(async () => {
    const record = () => ({ env: { ...process.env }, folder: process.cwd(), umask: process.umask() });
    const before = record();
    await ${load}('raftkv-tui/client');
    const cluster = await (await ${load}('raftkv-tui/testing')).startCluster({ nodes: 1 });
    console.log(JSON.stringify({ before, after: record() }));
    await cluster.close();
  })()`;

    const env = { ...process.env, NODE_ENV: undefined, DEV: 'true', DEBUG: '' };
    const { stdout } = await promisify(execFile)(process.execPath, ['-e', script], {
      cwd: ROOT,
      env,
    });

    const { before, after } = JSON.parse(stdout);
    expect(after).toEqual(before);
  },
);

it('bundles only the production build of React', () => {
  const builds = readFileSync(join(ROOT, 'dist/ink.js'), 'utf8').match(
    /(?<=\/react[\w-]*\.)(?:production|development)(?=\.js)/g,
  );
  expect(new Set(builds)).toEqual(new Set(['production']));
});
