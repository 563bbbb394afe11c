import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { clusterFilePaths } from '../../../../src/hosting/local/folder/directory.ts';
import {
  findEtcdFatalError,
  hasNodeStoppedInOrder,
  readNodeExit,
  readNodeStartupProgress,
} from '../../../../src/hosting/local/processes/node-log-file.ts';
import {
  exitCauseOf,
  StorageError,
  toStorageError,
} from '../../../../src/store/storage/storage-error.ts';

const line = (second: number, message: string, level = 'info'): string =>
  JSON.stringify({
    time: new Date(second * 1_000).toISOString(),
    level,
    message,
    ...(message === 'stopping' && { signal: 'SIGTERM' }),
  });

it.each([
  ['was told to stop', [line(11, 'stopping'), line(12, 'closed')], true],
  [
    'was killed after an earlier process had stopped',
    [line(9, 'stopping'), line(11, 'listening')],
    false,
  ],
  ['failed while it stopped', [line(11, 'stopping'), line(12, 'fatal', 'error')], false],
])('tells an orderly stop from the log of a node that %s', async (_, lines, isOrderly) => {
  expect(await hasNodeStoppedInOrder(await writeLog(...lines), 'n1', 10_000)).toBe(isOrderly);
});

const damage = { file: 'wal/1.log', offset: null, detail: 'damaged' };
const eio = Object.assign(new Error('EIO: i/o error, write'), { code: 'EIO' });

it.each([
  ['a damaged log', new StorageError({ kind: 'corrupt', ...damage }), 'refused-data'],
  ['a lost vote', new StorageError({ kind: 'vote', ...damage }), 'refused-data'],
  ['other advice', new StorageError({ kind: 'corrupt', ...damage, nextStep: 'Wait.' }), undefined],
  ['a full disk', new StorageError({ kind: 'full', ...damage }), undefined],
  ['a failed write', toStorageError(eio, 'wal'), 'disk-error'],
])('finds the cause of an exit with %s, also in a log of 0.14.0', async (_, error, cause) => {
  const causeIn = async (detail: object): Promise<string | undefined> => {
    const dir = await writeLog(JSON.stringify({ level: 'error', message: 'fatal', ...detail }));
    return (await readNodeExit(dir, 'n1')).cause;
  };

  expect(await causeIn({ error: 'reworded', cause: exitCauseOf(error) })).toBe(cause);
  expect(await causeIn({ error: error.message })).toBe(cause);
});

it.each([
  { message: 'reworded', progress: 'reading the log' },
  { message: 'starting: reading the log' },
])('finds the step of a start in %o', async (fields) => {
  const dir = await writeLog(JSON.stringify({ level: 'info', ...fields }));
  expect(await readNodeStartupProgress(dir, 'n1')).toBe('reading the log');
});

it('knows the error of a member of etcd that has lost its data', async () => {
  const error = 'member 8e9e05c52164694d has already been bootstrapped';
  const dir = await writeLog(JSON.stringify({ level: 'fatal', msg: 'discovery failed', error }));
  expect(await findEtcdFatalError(dir, 'n1')).toEqual({ reason: error, cause: 'etcd-data-lost' });
});

/** Returns the folder of a cluster whose node n1 has logged these lines. */
async function writeLog(...lines: readonly string[]): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'raftkv-log-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const file = clusterFilePaths.log(dir, 'n1');
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, lines.join('\n'));
  return dir;
}
