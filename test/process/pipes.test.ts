/** Data through pipes, devices and links, as shells and backup scripts hand it over. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  lstatSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import { searchSample } from '../support/search-size.ts';
import { type EmbeddedCluster, sharedEmbeddedCluster } from './embedded-cluster.ts';
import { until } from './in-home.ts';
import { runCommand } from './run-command.ts';

const healedCluster = sharedEmbeddedCluster({ nodes: 1 });
const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');

/** Where the commands of one test run. */
let folder = '';
let cluster: EmbeddedCluster;
let client: ClusterClient;
beforeEach(async () => {
  cluster = await healedCluster();
  client = await cluster.client();
  for (const { key } of (await client.range({})).kvs) await client.delete(key);
  folder = mkdtempSync(join(tmpdir(), 'raftkv-pipes-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
});

interface Run {
  readonly exit: number | null;
  readonly out: string;
  readonly err: string;
}

/** A line of the system's shell, where `$RAFTKV` is the program. */
function shell(line: string): { readonly child: ChildProcess; readonly ended: Promise<Run> } {
  const env = {
    ...process.env,
    RAFTKV: `${process.execPath} ${PROGRAM}`,
    RAFTKV_HOME: cluster.home,
    XDG_STATE_HOME: join(cluster.home, '.state'),
  };

  const child = spawn('bash', ['-c', line], {
    env,
    cwd: folder,
    stdio: ['ignore', 'pipe', 'pipe'],
  });

  onTestFinished(() => void child.kill('SIGKILL'));
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { child, ended: ended.then(([out, err, [exit]]) => ({ exit, out, err })) };
}

/** True once the program itself listens for signals: Node alone does not catch SIGHUP. */
function catchesSignals({ pid }: ChildProcess): boolean {
  const caught = /^SigCgt:\s*(\w+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? '0';
  return (
    readlinkSync(`/proc/${pid}/exe`) === realpathSync(process.execPath) &&
    (BigInt(`0x${caught}`) & 1n) === 1n
  );
}

const run = (line: string): Promise<Run> => shell(line).ended;
/** For commands that do not depend on the descriptors or the arguments of their process. */
const runHere = (...args: readonly string[]): Promise<Run> =>
  runCommand(args, { RAFTKV_HOME: cluster.home, XDG_STATE_HOME: join(cluster.home, '.state') });
const RECORDS = '{"key":"a","value":"1"}\n{"key":"b","value":"2"}\n';

describe.skipIf(process.platform === 'win32')('pipes, devices and links', () => {
  it('are written to by export, and not replaced', async () => {
    await client.put('a', '1');
    const inFolder = (name: string): string => join(folder, name);
    execFileSync('mkfifo', [inFolder('pipe')]);
    writeFileSync(inFolder('real.ndjson'), RECORDS, { mode: 0o640 });
    symlinkSync('real.ndjson', inFolder('latest.ndjson'));
    symlinkSync('new.ndjson', inFolder('next.ndjson'));

    const reader = run('cat pipe > read');
    expect(await runHere('export', inFolder('pipe'), '--quiet')).toMatchObject({
      exit: 0,
      err: '',
    });
    await reader;
    expect(readFileSync(inFolder('read'), 'utf8')).toBe('{"key":"a","value":"1"}\n');
    expect(lstatSync(inFolder('pipe')).isFIFO()).toBe(true);

    for (const link of ['latest.ndjson', 'next.ndjson']) {
      expect(await runHere('export', inFolder(link))).toMatchObject({ exit: 0, err: '' });
    }
    expect(
      ['latest.ndjson', 'next.ndjson'].map((name) => lstatSync(inFolder(name)).isSymbolicLink()),
    ).toEqual([true, true]);
    expect(
      ['real.ndjson', 'new.ndjson'].map((name) => readFileSync(inFolder(name), 'utf8')),
    ).toEqual(['{"key":"a","value":"1"}\n', '{"key":"a","value":"1"}\n']);
    expect(lstatSync(inFolder('real.ndjson')).mode & 0o777).toBe(0o640);

    expect(await run('$RAFTKV export /dev/fd/3 --format tsv 3>&1 >/dev/null | cat')).toMatchObject({
      exit: 0,
      out: 'a\t1\n',
    });
  });

  it('are read once, from the beginning to the end', async () => {
    writeFileSync(join(folder, 'd.ndjson'), RECORDS);
    execFileSync('mkfifo', [join(folder, 'pipe')]);
    const writer = run('cat d.ndjson > pipe');
    const imported = { exit: 0, err: '', out: expect.stringContaining('imported 2 records') };
    expect(await runHere('import', join(folder, 'pipe'))).toMatchObject(imported);
    await writer;
    for (const line of ['$RAFTKV import <(cat d.ndjson)', '$RAFTKV import /dev/stdin < d.ndjson']) {
      expect(await run(line), line).toMatchObject(imported);
    }
    expect((await runHere('range')).out).toBe('a\t1\nb\t2\n');
  });

  it
    .runIf(process.platform === 'linux')
    .each(searchSample(['import pipe', 'import - <> pipe', 'export pipe', 'sh <> pipe'], 2))(
    'let %s end on SIGTERM while nothing comes from the other end',
    async (command) => {
      execFileSync('mkfifo', [join(folder, 'pipe')]);
      const { child, ended } = shell(`exec $RAFTKV ${command}`);
      await until(() => (catchesSignals(child) ? true : null));
      child.kill('SIGTERM');
      expect((await ended).exit).toBe(1);
    },
  );

  it.runIf(process.platform === 'linux')(
    'make a command fail with ENOSPC when they are full',
    async () => {
      await client.put('a', '1');
      for (const line of ['$RAFTKV range > /dev/full', '$RAFTKV export - > /dev/full']) {
        const { exit, err } = await run(line);
        expect({ exit, err }, line).toEqual({ exit: 1, err: expect.stringContaining('ENOSPC') });
      }
      expect(await runHere('export', '/dev/full')).toMatchObject({
        exit: 1,
        err: expect.stringContaining('ENOSPC'),
      });
    },
  );
});

describe.runIf(process.platform === 'linux')('arguments that are not UTF-8', () => {
  it('are refused instead of being stored with replacement characters', async () => {
    const refused = await run("$RAFTKV put $'caf\\xe9' first");
    expect(refused).toMatchObject({
      exit: 2,
      err: expect.stringContaining('the argument "caf\\xe9" is not UTF-8'),
    });
    expect(refused.err).toContain(`sh -c 'get "id/\\u{dcff}"'`);
    expect(await run("$RAFTKV put $'\\xef\\xbf\\xbd' x")).toMatchObject({ exit: 0, out: 'OK\n' });
    expect(await runHere('range', '--count')).toMatchObject({ exit: 0, out: '1\n' });
  });
});
