/**
 * `node test/support/run-as-macos.ts COMMAND...` runs a command on Linux in surroundings like those
 * of a Mac: with as-macos.mjs, without Linux's own programs, and with a temporary folder that has a
 * long path and lies behind a link.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';

const LINUX_PROGRAMS =
  /^(?:bwrap|fallocate|flock|free|getent|ip|journalctl|md5sum|nft|nproc|nsenter|prlimit|setpriv|setsid|sha\d+sum|shuf|ss|stdbuf|strace|systemctl|systemd.*|tac|taskset|tc|timeout|unshare)$/;
const MAC_TMPDIR = 'folders/zz/zyxvpxvq6csfxvn_n0000000000000/T';

/** Fills `folder` with links to the programs on the PATH that a Mac has too. */
function linkPrograms(folder: string): void {
  mkdirSync(folder);
  const linked = new Set<string>();
  for (const source of (process.env['PATH'] ?? '')
    .split(delimiter)
    .filter((each) => existsSync(each))) {
    for (const name of readdirSync(source)) {
      if (LINUX_PROGRAMS.test(name) || linked.has(name)) continue;
      symlinkSync(resolve(source, name), join(folder, name));
      linked.add(name);
    }
  }
}

const [program = '', ...args] = process.argv.slice(2);
const root = mkdtempSync(join(tmpdir(), 'mac-'));
try {
  linkPrograms(join(root, 'bin'));
  mkdirSync(join(root, 'private', MAC_TMPDIR), { recursive: true });
  symlinkSync('private', join(root, 'var'));
  const env = {
    ...process.env,
    PATH: join(root, 'bin'),
    TMPDIR: `${join(root, 'var', MAC_TMPDIR)}/`,
    NODE_OPTIONS: `--import=${new URL('as-macos.mjs', import.meta.url)}`,
  };
  process.exitCode = spawnSync(program, args, { env, stdio: 'inherit' }).status ?? 1;
} finally {
  rmSync(root, { recursive: true });
}
