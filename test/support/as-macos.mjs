/**
 * Makes this process and its children take the branches for macOS on Linux: `ps` instead of /proc,
 * and locks by O_EXLOCK, for which flock(1) stands in. It hides the files that a Mac lacks, and
 * run-as-macos.ts hides the programs. It says nothing about the kernel or the file system of a real
 * Mac.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const O_NONBLOCK = 0x04;
const O_EXLOCK = 0x20;
const LINUX_PATH = /^\/(?:proc|sys|dev\/(?:full|shm))(?:\/|$)/;
const PATH_FUNCTIONS = [
  'access',
  'exists',
  'lstat',
  'open',
  'opendir',
  'readdir',
  'readFile',
  'readlink',
  'stat',
  'writeFile',
];
const FLOCK = '/usr/bin/flock';

function claimMacOs() {
  Object.defineProperty(process, 'platform', {
    // Packages choose their native code by the platform, so they get the real one.
    get() {
      const [, , caller = ''] = new Error().stack.split('\n');
      return /\/node_modules\/(?!raftkv-tui\/)|\bnode:/.test(caller) ? 'linux' : 'darwin';
    },
  });
}

function hideLinuxFiles() {
  const hide = (module, name) => {
    const original = module[name];
    if (original === undefined) return;
    const hiding = (path, ...rest) =>
      original(LINUX_PATH.test(String(path)) ? `/nonexistent${path}` : path, ...rest);
    module[name] = Object.assign(hiding, original);
  };
  for (const name of PATH_FUNCTIONS) {
    hide(fs, name);
    hide(fs, `${name}Sync`);
    hide(fs.promises, name);
  }
}

function addFileLocks() {
  const open = fs.openSync;
  fs.openSync = (path, flags, mode) => {
    if (typeof flags !== 'number' || (flags & O_EXLOCK) === 0) return open(path, flags, mode);
    const descriptor = open(path, flags & ~(O_EXLOCK | O_NONBLOCK), mode);
    // The lock belongs to the open file, so it outlives the child.
    if (
      spawnSync(FLOCK, ['--nonblock', '3'], { stdio: ['ignore', 'ignore', 'inherit', descriptor] })
        .status === 0
    ) {
      return descriptor;
    }
    fs.closeSync(descriptor);
    throw Object.assign(new Error(`EAGAIN: ${path} is locked`), { code: 'EAGAIN' });
  };
}

if (process.platform === 'linux') {
  const option = `--import=${import.meta.url}`;
  if (!process.env.NODE_OPTIONS?.includes(option)) {
    process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} ${option}`;
  }
  claimMacOs();
  hideLinuxFiles();
  addFileLocks();
  syncBuiltinESMExports();
}
