/**
 * The pinned Node of a clone. The private package build/node lists one optional package of Node for
 * each platform, so npm installs at most one binary, and runs no script for it.
 *
 * package-lock.json keeps those packages inside node_modules/node. If they were hoisted, npm would
 * put the binary on the PATH of every script, even on a system where it cannot run.
 */
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const MODULES = fileURLToPath(new URL('../node_modules', import.meta.url));
const MANIFEST = new URL('node/package.json', import.meta.url);
const IS_WINDOWS = process.platform === 'win32';
const FILE_NAME = IS_WINDOWS ? 'node.exe' : 'node';
/** The launcher looks here, and a systemd unit that was written by a clone names this path. */
const STABLE_PATH = join(MODULES, 'node/bin', FILE_NAME);
const ON_PATH = join(MODULES, '.bin', FILE_NAME);

/**
 * Makes npm's scripts and the launcher use the pinned Node. Returns null if they do, and otherwise
 * a sentence that says why they cannot.
 */
export function linkPinnedNode() {
  const binary = findBinary();
  if (binary === null) {
    return `npm has installed no pinned Node for ${process.platform}-${process.arch}.`;
  }

  // This runs before every `npx raftkv-tui`, so a binary that is already linked is not tried again.
  if ([STABLE_PATH, ON_PATH].every((path) => sizeOf(path) === sizeOf(binary))) return null;

  const { error, signal, status, stderr } = spawnSync(binary, ['--version'], { encoding: 'utf8' });
  if (status !== 0) {
    // npm itself has made this link if it has installed without the lock file.
    rmSync(ON_PATH, { force: true });
    const cause = error?.code ?? signal ?? (stderr.split('\n')[0] || `exit code ${status}`);
    return `The pinned Node cannot run on this system (${cause}).`;
  }

  placeBinary(binary, STABLE_PATH);
  if (IS_WINDOWS) {
    // A batch file, which npm would write here, drops `^` from a value, and obeys `&` and `>`.
    placeBinary(binary, ON_PATH);
  } else {
    clearPath(ON_PATH);
    symlinkSync('../node/bin/node', ON_PATH);
  }
  return null;
}

function findBinary() {
  const installed = join(MODULES, 'node/package.json');
  if (!existsSync(installed)) return null;

  const { optionalDependencies } = JSON.parse(readFileSync(MANIFEST, 'utf8'));
  const require = createRequire(realpathSync(installed));
  for (const name of Object.keys(optionalDependencies)) {
    // With --force, npm may also install the packages of other platforms.
    if (!name.endsWith(`-${IS_WINDOWS ? 'win' : process.platform}-${process.arch}`)) continue;
    try {
      return require.resolve(`${name}/bin/${FILE_NAME}`);
    } catch {
      // npm skips an optional package that it cannot download.
    }
  }
  return null;
}

function sizeOf(path) {
  return statSync(path, { throwIfNoEntry: false })?.size;
}

/** A symbolic link would not do, because Node reports the real path of its binary as its own. */
function placeBinary(binary, path) {
  clearPath(path);
  try {
    linkSync(binary, path);
  } catch {
    copyFileSync(binary, path);
  }
}

function clearPath(path) {
  mkdirSync(dirname(path), { recursive: true });
  // An older Node there may be running this script. Windows can then rename it, but not delete it.
  if (IS_WINDOWS && existsSync(path)) renameSync(path, `${path}.old`);
  rmSync(path, { force: true });
}
