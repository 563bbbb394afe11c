/**
 * A preload for every process under Wine. It refuses what Wine allows and real Windows does not.
 */
import childProcess from 'node:child_process';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';

const NO_SHARING = 0x1000_0000;
const UNIX_PROGRAM = /^(?:\/|(?:sh|bash|ps|stty|lsof|vi)$)/;

const systemError = (code, text) => Object.assign(new Error(`${code}: ${text}`), { code });

/** Runs `check` before the three forms of a function of node:fs. */
function checkBefore(name, check) {
  const withCallback = fs[name];
  const blocking = fs[`${name}Sync`];
  const promising = fs.promises[name];
  fs[name] = (...args) => {
    try {
      check(...args);
    } catch (error) {
      return process.nextTick(args.at(-1), error);
    }
    return withCallback(...args);
  };
  fs[`${name}Sync`] = (...args) => check(...args) ?? blocking(...args);
  fs.promises[name] = async (...args) => check(...args) ?? promising(...args);
}

/** A folder cannot be renamed while anything below it is open or watched, in any process. */
function refuseOpenFolder(from) {
  if (fs.statSync(from, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  for (const name of fs.readdirSync(from, { recursive: true })) {
    try {
      fs.closeSync(fs.openSync(join(from, name), NO_SHARING));
    } catch ({ code }) {
      if (code === 'EBUSY') throw systemError('EPERM', `rename '${from}': ${name} is open`);
    }
  }
}

const scanned = new Set();

/**
 * A virus scanner opens each new file for a moment. The cache of compiled code is spared, since it
 * does not try again.
 */
function refuseFirstRename(from) {
  if (/\bcompiled\b/.test(from) || scanned.has(from)) return;
  scanned.add(from);
  throw systemError('EPERM', `rename '${from}': a scanner has it open`);
}

function refuseTruncatingWhileAppending() {
  const appends = (flags) =>
    typeof flags === 'string' ? flags.includes('a') : (flags & fs.constants.O_APPEND) !== 0;
  const refusal = () => systemError('EPERM', 'ftruncate: the file is open for appending');
  const { open } = fs.promises;
  fs.promises.open = async (path, flags, mode) => {
    const file = await open(path, flags, mode);
    if (appends(flags)) file.truncate = () => Promise.reject(refusal());
    return file;
  };
}

/** Wine finds the programs of Linux on drive Z:, and shows no window for a detached process. */
function refuseUnixPrograms() {
  for (const name of ['spawn', 'spawnSync', 'execFile', 'execFileSync']) {
    childProcess[name] = new Proxy(childProcess[name], {
      apply(original, self, args) {
        const [program, , options] = args;
        if (UNIX_PROGRAM.test(program)) throw systemError('ENOENT', `Windows has no ${program}`);
        if (options?.detached && !options.windowsHide) {
          throw new Error(`${program} would open a window`);
        }
        return original.apply(self, args);
      },
    });
  }
}

checkBefore('rename', (from) => refuseFirstRename(from) ?? refuseOpenFolder(from));
refuseTruncatingWhileAppending();
refuseUnixPrograms();
for (const name of ['LANG', 'LC_ALL', 'LC_CTYPE', 'LC_MESSAGES', 'HOME', 'SHELL']) {
  delete process.env[name];
}
syncBuiltinESMExports();
