/**
 * A small Linux system under bubblewrap, for a host or a container. It has this computer's
 * programs, and none of its settings.
 */
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { needsRoot, type Requirements } from '../support/programs.ts';

export const SYSTEM_PATH = '/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin';
/** Where `npm install --global` puts the package. */
export const PACKAGE_DIR = '/usr/local/lib/node_modules/raftkv-tui';

/** Whether this process may create sandboxes and network namespaces, and become other users. */
const CAN_SANDBOX =
  process.getuid?.() === 0 &&
  spawnSync('unshare', [
    '--net',
    'bwrap',
    '--ro-bind',
    '/',
    '/',
    '--unshare-pid',
    '--proc',
    '/proc',
    'ip',
    'link',
  ]).status === 0;

/**
 * Options that skip a test or a suite if it cannot have sandboxes, or lacks one of these further
 * programs.
 */
export const needsSandbox = (...programs: readonly string[]): Requirements =>
  needsRoot(['unshare', 'bwrap', 'ip', ...programs], CAN_SANDBOX);

/**
 * Creates the root folder of a system in `dir`, and returns the command that runs a program in it.
 * More mounts may be added. `hosts` are the lines of its /etc/hosts.
 */
export function createSystem(dir: string, hosts: readonly string[]): readonly string[] {
  const local = join(dir, 'usr/local');
  for (const folder of ['etc', 'home', 'run', 'var/lib', 'usr/local/bin']) {
    mkdirSync(join(dir, folder), { recursive: true });
  }

  const files = {
    hosts: ['127.0.0.1 localhost', ...hosts].join('\n'),
    'nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files',
    passwd: 'root:x:0:0::/root:/bin/sh',
    group: 'root:x:0:',
  };

  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(dir, 'etc', name), `${text}\n`);
  }

  symlinkSync(`${PACKAGE_DIR}/bin/raftkv-tui.js`, join(local, 'bin/raftkv-tui'));
  const programs = ['/bin', '/sbin', '/lib', '/lib64', '/etc/alternatives']
    .filter((path) => existsSync(path))
    .map((path) =>
      lstatSync(path).isSymbolicLink()
        ? ['--symlink', readlinkSync(path), path]
        : ['--ro-bind', path, path],
    );

  return [
    ['bwrap', '--die-with-parent', '--bind', dir, '/', '--ro-bind', '/usr', '/usr'],
    ...programs,
    ['--bind', local, '/usr/local', '--ro-bind', process.execPath, '/usr/local/bin/node'],
    ['--dev', '/dev', '--proc', '/proc'],
  ].flat();
}
