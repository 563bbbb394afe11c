import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { HAS_PROC } from '../../../../src/base/platform.ts';
import { clusterFilePaths } from '../../../../src/hosting/local/folder/directory.ts';
import {
  findCrashReasonLine,
  readLastLogFileLines,
  readNodeExitReason,
  readNodeStartupProgress,
} from '../../../../src/hosting/local/processes/node-log-file.ts';
import {
  findNodeProcess,
  killNode,
  pauseNode,
  resumeNode,
  stopNode,
} from '../../../../src/hosting/local/processes/processes.ts';
import {
  inspectOsProcess,
  inspectOsProcessWithPs,
  isFromThisBoot,
  recordWorkingDirectory,
} from '../../../../src/hosting/system/process-table.ts';
import { acquireDirectoryLock } from '../../../../src/store/storage/lock.ts';
import { needs } from '../../../support/programs.ts';

let dir = '';
const children: ChildProcess[] = [];
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'raftkv-proc-'));
  await mkdir(clusterFilePaths.node(dir, 'n1'), { mode: 0o700 });
});
afterEach(async () => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
  await rm(dir, { recursive: true, force: true });
});

/**
 * A process that does what `script` says, in the place of a node; resolves when it has said that it
 * is ready.
 */
async function stand(
  script: string,
  folder = clusterFilePaths.node(dir, 'n1'),
): Promise<ChildProcess & { readonly pid: number }> {
  const child = spawn(
    process.execPath,
    ['-e', `${script}; setInterval(() => {}, 1000); console.log('ready')`, 'node', '--config'],
    {
      cwd: folder,
      stdio: ['pipe', 'pipe', 'inherit'],
    },
  );

  children.push(child);
  if (child.stdout !== null) await once(child.stdout, 'data');
  const { pid } = child;
  if (pid === undefined) expect.fail('no pid');
  return Object.assign(child, { pid });
}

async function record(
  pid: number,
  started?: string,
  folder = clusterFilePaths.node(dir, 'n1'),
): Promise<void> {
  const facts = await inspectOsProcess(pid);
  const text = JSON.stringify({
    pid,
    started: started ?? facts?.started ?? 'none',
    ...recordWorkingDirectory(folder),
  });
  await writeFile(clusterFilePaths.process(dir, 'n1'), text, { mode: 0o600 });
}

describe('the process of a node', () => {
  it('is seen up, paused, up again and down', async () => {
    expect(await findNodeProcess(dir, 'n1')).toMatchObject({ state: 'down', pid: null });
    const { pid } = await stand('');
    await record(pid);
    expect(await findNodeProcess(dir, 'n1')).toEqual({ state: 'up', pid });
    expect(await pauseNode(dir, 'n1')).toBe(pid);
    expect(await findNodeProcess(dir, 'n1')).toEqual({ state: 'paused', pid });
    expect(await resumeNode(dir, 'n1')).toBe(pid);
    expect(await findNodeProcess(dir, 'n1')).toEqual({ state: 'up', pid });
    expect(await killNode(dir, 'n1')).toBe(pid);
    expect(await findNodeProcess(dir, 'n1')).toMatchObject({ state: 'down', pid: null });
    expect(await killNode(dir, 'n1')).toBeNull();
  });

  it('is never a stranger that got the same pid', async () => {
    const stranger = await stand('');
    await record(stranger.pid, 'another boot/1');
    expect(await findNodeProcess(dir, 'n1')).toMatchObject({ state: 'down', pid: null });
    for (const signal of [killNode, pauseNode, resumeNode]) {
      expect(await signal(dir, 'n1')).toBeNull();
    }
    expect(await stopNode(dir, 'n1')).toBe(false);
    expect((await inspectOsProcess(stranger.pid))?.state).toBe('running');
  });

  // `ps` tells whole seconds.
  it.runIf(HAS_PROC)('differs from every other process by when it started', async () => {
    const one = await stand('');
    const other = await stand('');
    const [first, second] = await Promise.all([
      inspectOsProcess(one.pid),
      inspectOsProcess(other.pid),
    ]);
    expect(first?.started).not.toBe(second?.started);
    expect((await inspectOsProcess(one.pid))?.started).toBe(first?.started);
  });

  it('is of this boot, also when another time zone was set at its start', async () => {
    vi.stubEnv('TZ', 'XXX-9');
    const before = await inspectOsProcess(process.pid).finally(() => vi.unstubAllEnvs());
    expect((await inspectOsProcess(process.pid))?.started).toBe(before?.started);
    expect(
      [before?.started ?? '', 'another boot/1', 'Mon Jan 1 00:00:00 2001'].map(isFromThisBoot),
    ).toEqual([true, false, false]);
  });

  it('is asked to stop, also while it is paused', async () => {
    const child = await stand("process.on('SIGTERM', () => process.exit(7))");
    await record(child.pid);
    await pauseNode(dir, 'n1');
    const exit = once(child, 'exit');
    expect(await stopNode(dir, 'n1')).toBe(true);
    expect((await exit)[0]).toBe(7);
    expect(await stopNode(dir, 'n1')).toBe(false);
  });

  it('is killed when it does not stop', async () => {
    const child = await stand("process.on('SIGTERM', () => {})");
    await record(child.pid);
    const exit = once(child, 'exit');
    expect(await stopNode(dir, 'n1')).toBe(true);
    expect((await exit)[1]).toBe('SIGKILL');
  });

  it('is not the one that serves the folder from which this one was copied', async () => {
    const { pid } = await stand('', dir);
    await record(pid, undefined, dir);
    expect(await findNodeProcess(dir, 'n1')).toMatchObject({ state: 'down', pid: null });
    for (const signal of [killNode, pauseNode, resumeNode]) {
      expect(await signal(dir, 'n1')).toBeNull();
    }
    expect(await stopNode(dir, 'n1')).toBe(false);
    expect((await inspectOsProcess(pid))?.state).toBe('running');
  });

  it('is the same after its folder was moved', async () => {
    const { pid } = await stand('');
    await record(pid);
    const moved = `${dir}-moved`;
    await rename(dir, moved);
    try {
      expect(await findNodeProcess(moved, 'n1')).toEqual({ state: 'up', pid });
      await symlink(moved, dir);
      expect(await findNodeProcess(dir, 'n1')).toEqual({ state: 'up', pid });
      await rm(dir);
    } finally {
      await rename(moved, dir);
    }
  });
});

describe('the process of a node without a record', () => {
  const LOCK = pathToFileURL(
    resolve(import.meta.dirname, '../../../../src/store/storage/lock.ts'),
  ).href;
  const data = () => clusterFilePaths.data(dir, 'n1');
  /** Serves the data, as a node does: holds the lock and has its files open. */
  const serving = () => `
    const { acquireDirectoryLock } = await import(${JSON.stringify(LOCK)});
    await acquireDirectoryLock(${JSON.stringify(data())}, 'node');
    require('node:fs').openSync(${JSON.stringify(join(data(), 'meta-a'))}, 'r')`;

  beforeEach(async () => {
    await mkdir(data(), { mode: 0o700 });
    await writeFile(join(data(), 'meta-a'), '');
  });

  it.each([
    ['missing', null],
    ['empty', ''],
    ['torn', '{"pid":12'],
    ['of no process', '{"pid":1,"started":"x"}'],
    ['of a process that has ended', '{"pid":999999999,"started":"x"}'],
  ])('is told by the lock of the data when the record is %s', async (_what, text) => {
    if (text !== null) await writeFile(clusterFilePaths.process(dir, 'n1'), text, { mode: 0o600 });
    expect(await findNodeProcess(dir, 'n1')).toMatchObject({ state: 'down', pid: null });
    const { pid } = await stand(`(async () => {${serving()}; console.log('serves')})()`, tmpdir());
    await expect.poll(() => findNodeProcess(dir, 'n1')).toEqual({ state: 'up', pid });
    expect(await stopNode(dir, 'n1')).toBe(true);
    expect(await findNodeProcess(dir, 'n1')).toMatchObject({ state: 'down', pid: null });
  });

  // The bug: the time ran out during a stall of the asking process, which then reported the node as
  // up without another check.
  it('is never another command that asks at the same time, even after a stall', async () => {
    const lock = await acquireDirectoryLock(data(), 'node');
    const asked = findNodeProcess(dir, 'n1');
    const stall = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
    setTimeout(() => void lock.release().then(stall), 50);
    expect(await asked).toMatchObject({ state: 'down', pid: null });
    const answers = await Promise.all(Array.from({ length: 20 }, () => findNodeProcess(dir, 'n1')));
    expect(answers.every(({ state }) => state === 'down')).toBe(true);
  });

  // A file lock names its holder also then.
  it.runIf(HAS_PROC)('cannot be stopped when it cannot be seen', async () => {
    const { pid } = await stand(
      `(async () => {${serving()}; process.kill(process.pid, 'SIGSTOP')})()`,
      tmpdir(),
    );
    await expect.poll(async () => (await inspectOsProcess(pid))?.state).toBe('stopped');
    expect(await findNodeProcess(dir, 'n1')).toEqual({ state: 'up', pid: null });
    await expect(stopNode(dir, 'n1')).rejects.toThrow(/cannot be seen from here/);
  });
});

describe('the log of a node', () => {
  it('is quoted from its end', async () => {
    expect(await readLastLogFileLines(dir, 'n1', 3)).toEqual([]);
    const lines = Array.from({ length: 5_000 }, (_, i) => `line ${i}`);
    await writeFile(clusterFilePaths.log(dir, 'n1'), `${lines.join('\n')}\n`);
    expect(await readLastLogFileLines(dir, 'n1', 2)).toEqual(['line 4998', 'line 4999']);
  });
});

describe('the reason why a node ended', () => {
  const line = (level: string, message: string, error?: string) =>
    JSON.stringify({ time: 'T', node: 'n1', level, message, error });

  it.each([
    [
      'its own error',
      [line('info', 'serving'), line('error', 'cannot start', 'the port is taken')],
      'the port is taken',
    ],
    [
      'a crash',
      [
        line('info', 'serving'),
        'TypeError: no such thing',
        '    at run (/x:3:1)',
        'Node.js v24.21.0',
      ],
      'TypeError: no such thing',
    ],
    [
      'nothing',
      [line('error', 'cannot start', 'long ago'), line('info', 'serving')],
      /n1\/node\.log does not say why/,
    ],
    ['no log', [], 'its log is empty'],
  ])('is %s', async (_what, lines, reason) => {
    await writeFile(clusterFilePaths.log(dir, 'n1'), lines.map((each) => `${each}\n`).join(''));
    expect(await readNodeExitReason(dir, 'n1')).toMatch(reason);
  });
});

describe('the line that tells why a node ended', () => {
  it('is the sentence of an exception, not its stack or the version of Node', () => {
    const trace = [
      'started',
      '/x/main.js:3',
      '    throw new Error(',
      'TypeError [ERR_X]: no such thing',
      '    at run (/x:3:1)',
      'Node.js v24.21.0',
    ];

    expect(findCrashReasonLine(trace)).toBe('TypeError [ERR_X]: no such thing');
    expect(findCrashReasonLine(['started', 'ready'])).toBe('ready');
    expect(findCrashReasonLine(['started', 'what was thrown', 'Node.js v24.21.0'])).toBe(
      'what was thrown',
    );

    expect(findCrashReasonLine([])).toBeUndefined();
  });
});

it(
  'finds processes with ps as well, with an argument for each column as the BSDs want it',
  needs('ps'),
  async () => {
    const first = await inspectOsProcessWithPs(process.pid);
    const second = await inspectOsProcessWithPs(process.pid);
    expect(first).toMatchObject({
      state: 'running',
      started: expect.stringMatching(/^\w{3} \w{3} +\d+ \d\d:\d\d:\d\d \d{4}$/),
    });
    expect(second?.started).toBe(first?.started);
    expect(await inspectOsProcessWithPs(2 ** 22 + 1)).toBeNull();
  },
);

// The bug: `start` gave up after 15 s although a node was still reading a large store.
describe('the progress of a node that starts', () => {
  const line = (message: string): string =>
    `${JSON.stringify({ time: '2026-01-01T00:00:00.000Z', node: 'n1', level: 'info', message })}\n`;

  it.each([
    ['nothing without a log', '', null],
    [
      'the newest line',
      line('starting: loading snapshot 40 %') + line('starting: loading snapshot 80 %'),
      'loading snapshot 80 %',
    ],
    ['nothing once it serves', line('starting: reading the log') + line('serving'), null],
    ['nothing that is no line of the log', 'starting: no JSON\n', null],
  ])('is %s', async (_what, log, progress) => {
    if (log !== '') await writeFile(clusterFilePaths.log(dir, 'n1'), log);
    expect(await readNodeStartupProgress(dir, 'n1')).toBe(progress);
  });
});
