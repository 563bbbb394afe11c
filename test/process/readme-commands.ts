/** Runs the commands of the README as they are printed there. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { delimiter, dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'vitest';

export const ROOT = resolve(import.meta.dirname, '../..');

/** The lines of the first shell block below a heading of the README. */
export async function readmeCommands(heading: string): Promise<readonly string[]> {
  const [, section = ''] = (await readFile(join(ROOT, 'README.md'), 'utf8')).split(`\n## ${heading}\n`);
  const [, block = ''] = /```sh\n(.*?)\n```/s.exec(section) ?? [];
  expect(block, `commands below "${heading}"`).not.toBe('');
  return block.split('\n');
}

/** Starts a cluster in `home`, writes, kills the leader and reads, with the `raftkv-tui` in the folder `bin`. */
export async function expectReadmeSession(bin: string, home: string): Promise<void> {
  const env = {
    ...process.env,
    PATH: [bin, dirname(process.execPath), process.env['PATH']].join(delimiter),
    RAFTKV_HOME: home,
    XDG_CONFIG_HOME: join(home, '.config'),
    XDG_STATE_HOME: join(home, '.state'),
  };
  const printed = new Map<string, string>();
  for (const line of await readmeCommands('From the command line')) {
    // Rejects with the command and its errors when the exit code is not 0.
    const { stdout } = await promisify(execFile)('sh', ['-c', line], { env });
    const [command = '', comment] = line.split(/ +# /);
    printed.set(command, stdout);
    if (command.includes(' get ')) expect(stdout.trim(), line).toBe(comment);
  }
  expect(printed.get('raftkv-tui get user:42')).toBe('ann');
  expect(printed.get('raftkv-tui status')).toMatch(/[45]\/5 up/);
}
