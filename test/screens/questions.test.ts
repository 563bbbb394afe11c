/** Ctrl-C at the question of a command, in a real terminal. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { embeddedCluster } from '../process/embedded-cluster.ts';
import { PtyScreen } from '../support/pty-screen.ts';

it.each([
  ['recover', 'stopped'],
  ['rm', 'stopped'],
  ['fault partition n1 / n2', 'running'],
])('%s says that nothing has changed', async (line, state) => {
  const cluster = await embeddedCluster({ nodes: 2 });
  if (state === 'stopped') {
    for (const id of cluster.ids) await cluster.stopNode(id);
    rmSync(join(cluster.dir, 'n2/data'), { recursive: true });
  }

  const screen = new PtyScreen(line.split(' '), cluster.home, 300, 40);
  onTestFinished(() => screen.close());
  await screen.until((text) => /to confirm:|y\/N/.test(text));
  screen.keys('\x03');
  await screen.exited;
  expect(screen.text).toMatch(/nothing was (changed|done)/i);
  expect(screen.text).not.toContain('To finish');
});
