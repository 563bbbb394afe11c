/**
 * What is built runs without the packages that it was made of, and loads nothing that it does not
 * use.
 */
import { execFile } from 'node:child_process';
import {
  mkdtemp,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  truncate,
  utimes,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { writeNodeConfigs } from '../../src/hosting/local/folder/directory.ts';
import { completeEtcdApi } from '../../src/hosting/local/folder/etcd-api.ts';
import { createClusterFolder } from '../../src/hosting/local/launch/lifecycle.ts';
import { needsBuild } from '../support/needs-build.ts';
import { until } from './in-home.ts';

needsBuild();

const ROOT = join(import.meta.dirname, '../..');
const run = promisify(execFile);

interface Loaded {
  readonly files: readonly string[];
  readonly builtins: readonly string[];
}

/** Starts the program. `loaded` resolves at its exit with all that it has loaded. */
function startProgram(argv: readonly string[], env: NodeJS.ProcessEnv = process.env) {
  const script = `
    process.on('exit', () => {
      const [files, builtins] = [[], [...process.moduleLoadList]];
      // The debugger lists every script, also those that the program has compiled without Node's loader.
      const session = new (process.getBuiltinModule('node:inspector').Session)();
      session.connect();
      session.on('Debugger.scriptParsed', ({ params }) => /^file:.*js$/.test(params.url) && files.push(params.url));
      session.post('Debugger.enable');
      console.error(JSON.stringify({ files, builtins }));
    });
    process.argv.splice(1, 0, 'raftkv-tui');
    await import('./bin/raftkv-tui.js');
  `;

  const running = run(process.execPath, ['--input-type=module', '-e', script, ...argv], {
    cwd: ROOT,
    env,
  });

  onTestFinished(() => void running.child.kill('SIGKILL'));
  const loaded = running.then(
    ({ stderr }) => JSON.parse(stderr.trim().split('\n').at(-1) ?? '') as Loaded,
  );

  return { child: running.child, loaded };
}

it('runs a command without a file of a package, and without Ink or gRPC', async () => {
  const scripts = join(ROOT, 'dist/program');
  const lazy: string[] = [];
  for (const name of await readdir(scripts)) {
    if (/grpc\.keepalive_time_ms/.test(await readFile(join(scripts, name), 'utf8'))) {
      lazy.push(name);
    }
  }

  expect(lazy).not.toEqual([]);
  const { files, builtins } = await startProgram(['ls', '--home', '/nonexistent']).loaded;
  expect(
    files.filter((url) => url.includes('/node_modules/') || lazy.includes(basename(url))),
  ).toEqual([]);

  const modules = files.filter((url) => !url.includes('/dist/program/'));
  expect(modules.map((url) => basename(url)).toSorted()).toEqual(['main.js', 'raftkv-tui.js']);
  expect(builtins.filter((name) => name.includes('undici'))).toEqual([]);
});

it('runs a one-shot command without the whole program, and without the modules of Node that it does not use', async () => {
  const { files, builtins } = await startProgram(['get', '--help']).loaded;
  const modules = files.filter((url) => !url.includes('/dist/one-shot/'));
  expect(modules.map((url) => basename(url)).toSorted()).toEqual(['main.js', 'raftkv-tui.js']);
  expect(
    builtins.filter((name) => /^NativeModule (?:child_process|https|tls|zlib)$/.test(name)),
  ).toEqual([]);
});

it('keeps the compiled code of a one-shot command, and does without it if it is damaged or cannot be written', async () => {
  const cache = await mkdtemp(join(tmpdir(), 'raftkv-cache-'));
  onTestFinished(() => rm(cache, { recursive: true, force: true }));
  const help = async (XDG_CACHE_HOME: string): Promise<void> => {
    const env = { ...process.env, XDG_CACHE_HOME };
    expect(
      (await run(process.execPath, ['bin/raftkv-tui.js', 'get', '--help'], { cwd: ROOT, env }))
        .stdout,
    ).toContain('Usage:');
  };

  await help(cache);
  const folder = join(cache, 'raftkv-tui/compiled');
  const file = join(folder, (await readdir(folder))[0] ?? '');
  const { ino, size } = await stat(file);
  await help(cache);
  expect((await stat(file)).ino).toBe(ino);
  await writeFile(file, (await readFile(file)).fill(0, size >> 2, size >> 1));
  await help(cache);
  expect((await stat(file)).ino).not.toBe(ino);
  await truncate(file, 1_000);
  await help(cache);
  expect((await stat(file)).size).toBeGreaterThan(size / 2);
  await help(file);
});

it('creates its cache, and removes the unused code of another installation from it', async () => {
  const parent = await mkdtemp(join(tmpdir(), 'raftkv-cache-'));
  onTestFinished(() => rm(parent, { recursive: true, force: true }));
  const env = { ...process.env, XDG_CACHE_HOME: join(parent, 'missing') };
  const start = () => run(process.execPath, ['bin/raftkv-tui.js', '--version'], { cwd: ROOT, env });
  const folder = join(env.XDG_CACHE_HOME, 'raftkv-tui/compiled');

  await start();
  const names = await readdir(folder);
  expect(names).toContainEqual(expect.stringMatching(/-main-js$/));
  for (const name of names) {
    const moved = join(folder, name.replace('-dist-', '-removed-dist-'));
    await rename(join(folder, name), moved);
    await utimes(moved, 0, 0);
  }

  await start();
  expect(await readdir(folder)).toEqual(names);
});

it('keeps the compiled code of a command with a process of its own', async () => {
  const cache = await mkdtemp(join(tmpdir(), 'raftkv-cache-'));
  onTestFinished(() => rm(cache, { recursive: true, force: true }));
  const env = { ...process.env, XDG_CACHE_HOME: cache };
  await run(process.execPath, ['bin/raftkv-tui.js', 'ls', '--home', '/nonexistent'], {
    cwd: ROOT,
    env,
  });
  expect(await readdir(join(cache, 'raftkv-tui/compiled'))).toContainEqual(
    expect.stringMatching(/^program-.*-ls-js$/),
  );
});

it('passes a command with a process of its own to the whole program, also after a global flag', async () => {
  const { stdout } = await run(
    process.execPath,
    ['bin/raftkv-tui.js', '--home', '/nonexistent', 'ls', '--json'],
    { cwd: ROOT },
  );
  expect(JSON.parse(stdout)).toBeTypeOf('object');
});

it("loads the code of etcd's API only in a node that serves it, and keeps the compiled code of a node that has stopped", async () => {
  const home = await mkdtemp(join(tmpdir(), 'raftkv-bundles-'));
  onTestFinished(() => rm(home, { recursive: true, force: true }));
  const hasGrpc = async (name: string, options: object, env = process.env): Promise<boolean> => {
    const { dir, file } = await createClusterFolder({ home, name, count: 1, ...options });
    await writeNodeConfigs(dir, await completeEtcdApi(dir, file, true), ['n1']);
    const { child, loaded } = startProgram(
      ['node', '--config', join(dir, 'n1/node.json'), '--new-cluster'],
      env,
    );

    const readyz = `http://127.0.0.1:${file.nodes[0]?.port}/readyz`;
    await Promise.race([
      loaded,
      until(
        async () => child.exitCode !== null || (await fetch(readyz).catch(() => null))?.ok,
        100,
      ),
    ]);

    child.kill('SIGTERM');
    const { files } = await loaded;
    const texts = await Promise.all(files.map((url) => readFile(new URL(url), 'utf8')));
    return texts.some((text) => /etcdserverpb|performServerHandshake/.test(text));
  };

  expect(await hasGrpc('on', { etcdApi: { noLogin: true } })).toBe(true);
  expect(await hasGrpc('off', {}, { ...process.env, XDG_CACHE_HOME: home })).toBe(false);
  expect(await readdir(join(home, 'raftkv-tui/compiled'))).toContainEqual(
    expect.stringMatching(/^node-.*-main-js$/),
  );
});
