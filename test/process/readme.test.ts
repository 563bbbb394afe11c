import { mkdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'vitest';
import { freshHome } from './in-home.ts';
import { expectReadmeSession, ROOT } from './readme-commands.ts';

const home = freshHome();

it("runs the README's commands, in order", async () => {
  const bin = join(home.path, '.bin');
  await mkdir(bin);
  await symlink(join(ROOT, 'bin/raftkv-tui.js'), join(bin, 'raftkv-tui'));
  await expectReadmeSession(bin, home.path);
});
