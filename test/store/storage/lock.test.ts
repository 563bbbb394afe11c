/** One process per directory: the kernel gives the lock back however its holder ends. */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { cp, lstat, mkdir, mkdtemp, readdir, rename, rm, symlink } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { LOCK_KIND } from '../../../src/base/platform.ts';
import {
  acquireDirectoryLock,
  assertDirectoryUnlocked,
  DirectoryLockHeldError,
} from '../../../src/store/storage/lock.ts';
import { needs, needsRoot } from '../../support/programs.ts';

const LOCK_FILE = resolve(import.meta.dirname, '../../../src/store/storage/lock.ts');
/** Without the cache, stripping the types takes most of a child's time. */
const COMPILE_CACHE = resolve(import.meta.dirname, '../../../node_modules/.cache/compiled');

let dir = '';
const children: ChildProcess[] = [];
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'raftkv-lock-'));
});
afterEach(async () => {
  for (const child of children.splice(0)) await end(child);
  await rm(dir, { recursive: true });
});

/** Takes the lock and keeps it, or says why not; `before` is a command that runs this one. */
function launch(
  path: string,
  before: readonly string[] = [],
): { child: ChildProcess; said: Promise<string> } {
  const program = `import { flushCompileCache } from 'node:module';
    import { acquireDirectoryLock } from ${JSON.stringify(LOCK_FILE)};
    flushCompileCache();
    try {
      const { coversContainers } = await acquireDirectoryLock(${JSON.stringify(path)}, 'node');
      console.log('held', coversContainers);
      setInterval(() => {}, 1000);
    } catch (error) { console.log(error.name, error.pid, error.message); }`;

  const [command = '', ...words] = [
    ...before,
    process.execPath,
    '--input-type=module',
    '--eval',
    program,
  ];

  const child = spawn(command, words, {
    env: { ...process.env, NODE_COMPILE_CACHE: COMPILE_CACHE },
    stdio: ['ignore', 'pipe', 'inherit'],
  });

  children.push(child);
  return { child, said: once(child.stdout ?? child, 'data').then(String) };
}

/** A process that has the lock. */
async function holder(path: string, before?: readonly string[]): Promise<ChildProcess> {
  const { child, said } = launch(path, before);
  expect(await said).toBe('held true\n');
  return child;
}

/** As containers are made: a network and processes of their own. */
const CONTAINER = ['unshare', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
const hasContainers = spawnSync(CONTAINER[0] ?? '', [...CONTAINER.slice(1), 'true']).status === 0;
const NEEDS_CONTAINERS = needsRoot(['unshare'], hasContainers);

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

describe('the lock of a directory', () => {
  it('is held by one caller, whatever path names the directory, and is free after its release', async () => {
    await mkdir(join(dir, 'data'));
    await symlink(join(dir, 'data'), join(dir, 'alias'));
    const lock = await acquireDirectoryLock(join(dir, 'data'), 'node');
    await expect(acquireDirectoryLock(join(dir, 'data'), 'node')).rejects.toBeInstanceOf(
      DirectoryLockHeldError,
    );

    await expect(acquireDirectoryLock(join(dir, 'alias'), 'node')).rejects.toMatchObject({
      pid: process.pid,
      directory: join(dir, 'alias'),
    });

    await Promise.all([lock.release(), lock.release()]);
    await (await acquireDirectoryLock(join(dir, 'data'), 'node')).release();
  });

  it('is separate for each purpose and each directory', async () => {
    await mkdir(join(dir, 'data'));
    const locks = await Promise.all([
      acquireDirectoryLock(dir, 'node'),
      acquireDirectoryLock(dir, 'control'),
      acquireDirectoryLock(join(dir, 'data'), 'node'),
    ]);
    await Promise.all(locks.map((lock) => lock.release()));
  });

  it('tells whose process has it, and SIGKILL frees it at once', async () => {
    const child = await holder(dir);
    const refusal = await acquireDirectoryLock(dir, 'node').catch((error: unknown) => error);
    expect(refusal).toMatchObject({
      name: 'DirectoryLockHeldError',
      kind: 'locked',
      pid: child.pid,
    });
    expect(String(refusal)).toContain(`process ${child.pid}`);
    await end(child);
    await (await acquireDirectoryLock(dir, 'node')).release();
  });

  it('stays held while its holder is paused', needs('ps'), async () => {
    const child = await holder(dir);
    child.kill('SIGSTOP');
    await expect
      .poll(() => String(spawnSync('ps', ['-o', 'state=', '-p', String(child.pid)]).stdout), {
        timeout: 10_000,
      })
      .toMatch(/T/);

    // A paused process does not answer on its socket.
    const pid = LOCK_KIND === 'file' ? child.pid : null;
    await expect(acquireDirectoryLock(dir, 'node')).rejects.toMatchObject({
      name: 'DirectoryLockHeldError',
      pid,
    });
  });

  it('can be checked without a change in the directory', async () => {
    await assertDirectoryUnlocked(dir, 'node');
    expect(await readdir(dir)).toEqual([]);
    const child = await holder(dir);
    await expect(assertDirectoryUnlocked(dir, 'node')).rejects.toMatchObject({ pid: child.pid });
    await end(child);
    await assertDirectoryUnlocked(dir, 'node');
    await (await acquireDirectoryLock(dir, 'node')).release();
    await assertDirectoryUnlocked(dir, 'node');
  });

  it('goes to exactly one of many concurrent callers', async () => {
    const all = await Promise.allSettled(
      Array.from({ length: 20 }, () => acquireDirectoryLock(dir, 'node')),
    );
    const won = all.filter((each) => each.status === 'fulfilled');
    expect(won).toHaveLength(1);
    expect(
      all.every(
        (each) => each.status === 'fulfilled' || each.reason instanceof DirectoryLockHeldError,
      ),
    ).toBe(true);
    await Promise.all(won.map((each) => each.value.release()));
  });

  it('needs a directory', async () => {
    await expect(acquireDirectoryLock(join(dir, 'none'), 'node')).rejects.toMatchObject({
      code: 'ENOENT',
    });
  });

  it('leaves nothing special behind, and nothing that a copy of the folder would inherit', async () => {
    const lock = await acquireDirectoryLock(dir, 'node');
    const copy = `${dir}-copy`;

    // A live socket comes out as a dead one.
    spawnSync('cp', ['-a', dir, copy]);
    await (await acquireDirectoryLock(copy, 'node')).release();
    await lock.release();
    for (const name of await readdir(dir)) {
      expect((await lstat(join(dir, name))).isFile()).toBe(true);
    }

    await rm(copy, { recursive: true });
    await cp(dir, copy, { recursive: true });
    await (await acquireDirectoryLock(copy, 'node')).release();
    await rm(copy, { recursive: true });
  });

  it('holds a folder with a long name, also while it gets another', async () => {
    const long = join(dir, 'long'.repeat(40));
    await mkdir(long);
    const lock = await acquireDirectoryLock(long, 'node');
    await rename(long, join(dir, 'moved'));
    await expect(acquireDirectoryLock(join(dir, 'moved'), 'node')).rejects.toMatchObject({
      pid: process.pid,
    });
    await lock.release();
    await (await acquireDirectoryLock(join(dir, 'moved'), 'node')).release();
  });

  it('goes to exactly one of many processes that find a dead one, again and again', async () => {
    for (let round = 0; round < 2; round += 1) {
      const all = Array.from({ length: 4 }, () => launch(dir));
      const said = await Promise.all(all.map((each) => each.said));
      expect(said.filter((text) => text === 'held true\n')).toHaveLength(1);
      expect(said.filter((text) => text.startsWith('DirectoryLockHeldError'))).toHaveLength(3);
      for (const { child } of all) await end(child);
    }
  }, 30_000);
});

describe.runIf(process.platform === 'linux')('the lock of a directory on Linux', () => {
  it('is refused while a process of a release holds it that has only the name in the abstract namespace', async () => {
    const { dev, ino } = statSync(dir, { bigint: true });
    const hash = createHash('sha256').update(`${dev}:${ino}:node`).digest('hex');
    const older = createServer((socket) => socket.end('4711\n'));
    older.listen(`\0raftkv-tui/${hash}`);
    await once(older, 'listening');
    await expect(acquireDirectoryLock(dir, 'node')).rejects.toMatchObject({
      name: 'DirectoryLockHeldError',
      pid: 4_711,
    });

    older.close();
    await once(older, 'close');
    await (await acquireDirectoryLock(dir, 'node')).release();
  });

  it('holds for containers that share the folder and nothing else', {
    ...NEEDS_CONTAINERS,
    timeout: 30_000,
  }, async () => {
    const inside = await holder(dir, CONTAINER);
    const refusal = await acquireDirectoryLock(dir, 'node').catch((error: unknown) => error);

    // Its process id belongs to another process here.
    expect(refusal).toMatchObject({ name: 'DirectoryLockHeldError', pid: null });
    expect(String(refusal)).toContain('of another container');
    expect(await launch(dir, CONTAINER).said).toMatch(
      /^DirectoryLockHeldError null .* of another container/,
    );

    await end(inside);
    const outside = await holder(dir);
    outside.kill('SIGSTOP');
    expect(await launch(dir, CONTAINER).said).toMatch(
      /^DirectoryLockHeldError null .* does not answer/,
    );
  });

  it(
    'says when the file system cannot hold a socket, and then holds for one network',
    NEEDS_CONTAINERS,
    async () => {
      const script = 'mount -t tmpfs -o ro tmpfs "$0" && exec "$@"';
      const { said } = launch(dir, ['unshare', '--mount', 'sh', '-c', script, dir]);
      expect(await said).toBe('held false\n');
    },
  );
});
