/**
 * Makes this process and its children take the branches for macOS on Linux: `ps` instead of /proc, and locks by O_EXLOCK,
 * for which flock(1) stands in. It says nothing about the kernel, the file system or the tools of a real Mac.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const O_NONBLOCK = 0x04;
const O_EXLOCK = 0x20;

if (process.platform === 'linux') {
  Object.defineProperty(process, 'platform', { value: 'darwin' });
  const option = `--import=${import.meta.url}`;
  if (!process.env.NODE_OPTIONS?.includes(option)) process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} ${option}`;

  const open = fs.openSync;
  fs.openSync = (path, flags, mode) => {
    if (typeof flags !== 'number' || (flags & O_EXLOCK) === 0) return open(path, flags, mode);
    const descriptor = open(path, flags & ~(O_EXLOCK | O_NONBLOCK), mode);
    // The lock belongs to the open file, so it outlives the child.
    if (spawnSync('flock', ['--nonblock', '3'], { stdio: ['ignore', 'ignore', 'inherit', descriptor] }).status === 0)
      return descriptor;
    fs.closeSync(descriptor);
    throw Object.assign(new Error(`EAGAIN: ${path} is locked`), { code: 'EAGAIN' });
  };
  syncBuiltinESMExports();
}
