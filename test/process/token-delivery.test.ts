/** How `token` waits for the nodes of a local cluster. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freshHome } from './in-home.ts';
import { runCommand } from './run-command.ts';

const home = freshHome();

it('adds and removes a token without a refused login, which doctor would show', async () => {
  for (const line of ['start 1 --detach', 'token add app --read a/', 'token remove app']) {
    const { exit, err, out } = await runCommand(line.split(' '), { RAFTKV_HOME: home.path });
    expect(exit).toBe(0);
    expect(out + err).not.toContain('not yet in effect');
  }
  expect(await readFile(join(home.path, 'default/n1/node.log'), 'utf8')).not.toContain(
    'handshake refused',
  );
});
