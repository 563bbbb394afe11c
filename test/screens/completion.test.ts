/**
 * The completion scripts in real shells on a pseudo-terminal. A shell that is not installed is
 * skipped.
 */

import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
import { createStoppedClusters } from '../cli/completion-home.ts';
import { cli } from '../cli/fake-io.ts';
import { ROOT } from '../docs/pages.ts';
import { needs } from '../support/programs.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { searchCases } from '../support/search-size.ts';

const SHELLS = searchCases(
  ['bash --norc', 'zsh --no-rcs', 'fish --no-config --private'],
  ['bash --norc'],
);
/** What is typed before Tab, and the end of the line afterwards. */
const STEPS = [
  ['raftkv-tui --cluster=dem', '--cluster=demo'],
  ['fault partition n1,lea', 'n1,leader'],
  ['--token-file=adm', '--token-file=admin.token'],
] as const;

for (const command of SHELLS) {
  const [shell = ''] = command.split(' ');
  it(
    `completes a cluster, a node and a file in ${shell}`,
    shell === 'bash' ? {} : needs(shell),
    async () => {
      const home = await mkdtemp(join(tmpdir(), 'raftkv-completion-'));
      await createStoppedClusters(home);
      await symlink(join(ROOT, 'bin/raftkv-tui.js'), join(home, 'raftkv-tui'));
      await writeFile(join(home, 'admin.token'), '');
      await writeFile(join(home, 'script'), (await cli(['completion', shell])).out);
      const screen = new PtyScreen([], home, 200, 24, [
        'sh',
        '-c',
        `HOME="$PWD" PATH="$PWD:$PATH" exec ${command}`,
      ]);

      onTestFinished(async () => {
        process.kill(screen.pid, 'SIGKILL');
        await screen.exited;
        await rm(home, { recursive: true, force: true });
      });

      screen.keys('source ./script; echo is "load"ed\r');
      await screen.until((text) => text.includes('is loaded'));
      for (const [typed, completed] of STEPS) {
        screen.keys(`${typed}\t`);
        await screen.until((text) => text.includes(completed));
      }
    },
  );
}
