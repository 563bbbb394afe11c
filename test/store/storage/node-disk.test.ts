/** The log on a real file system. */
import fs from 'node:fs';
import { mkdtemp, readdir, readFile, rename, rm, stat, symlink } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import type { LogEntry } from '../../../src/protocol/raft/log-entry.ts';
import type { RaftPersistBatch } from '../../../src/store/raft/effects.ts';
import type { ErrorFirstCallback, RaftLogStore } from '../../../src/store/replica/ports.ts';
import type { DiskFile } from '../../../src/store/storage/disk.ts';
import { nodeFsDisk } from '../../../src/store/storage/node-disk.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
} from '../../../src/store/storage/open-log-store.ts';

const CLUSTER = '0123456789abcdef0123456789abcdef';

let dir = '';
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'raftkv-disk-'));
});
afterEach(() => rm(dir, { recursive: true }));

const open = (path = dir): Promise<OpenedRaftLogStore> =>
  new Promise((resolve, reject) => {
    const options = {
      disk: nodeFsDisk,
      dir: path,
      clusterId: CLUSTER,
      nodeId: asNodeId('n1'),
      limits: { segmentBytes: 16_384 },
    };
    openRaftLogStore(options, (error, value) => (error === null ? resolve(value) : reject(error)));
  });
const append = (store: RaftLogStore, batch: RaftPersistBatch): Promise<void> =>
  new Promise((resolve, reject) =>
    store.append(batch, (error) => (error === null ? resolve() : reject(error))),
  );
const close = (store: RaftLogStore): Promise<void> =>
  new Promise((resolve, reject) =>
    store.close((error) => (error === null ? resolve() : reject(error))),
  );

const entry = (index: number): LogEntry => ({
  index: asLogIndex(index),
  term: asTerm(1),
  time: asWallClockTime(1_700_000_000_000 + index),
  kind: 'command',
  data: `{"key":"k${index}","value":"${'é'.repeat(index % 90)}"}`,
});
const HARD_STATE = { term: asTerm(1), votedFor: asNodeId('n2'), repairFrom: null };

describe('the log on a real disk', () => {
  it('gives back after a restart what it made durable, over several segments', async () => {
    const first = await open();
    const entries = Array.from({ length: 300 }, (_, i) => entry(i + 1));
    await Promise.all(
      entries.map((each, i) =>
        append(first.store, {
          hardState: i === 0 ? HARD_STATE : null,
          entries: [each],
          commit: asLogIndex(i),
        }),
      ),
    );
    for (let i = 301; i <= 320; i += 1) {
      await append(first.store, {
        hardState: null,
        entries: [entry(i)],
        commit: asLogIndex(i - 1),
      });
    }
    await close(first.store);
    expect((await readdir(join(dir, 'wal'))).length).toBeGreaterThan(2);

    const second = await open();
    expect([...second.recovered.entries]).toEqual(
      Array.from({ length: 320 }, (_, i) => entry(i + 1)),
    );
    expect(second.recovered).toMatchObject({
      hardState: HARD_STATE,
      commitHint: 319,
      tornBytes: 0,
    });
    expect(first.store.syncTimes().count).toBeGreaterThan(20);
    await close(second.store);
  });

  it('writes durably into a file that has another name by now, and closes all that it opened', async () => {
    const before = join(dir, 'before');
    const after = join(dir, 'after');
    const descriptors = async (): Promise<number> => (await readdir('/dev/fd')).length;
    const atFirst = await descriptors();
    const file = await new Promise<DiskFile>((resolve, reject) =>
      nodeFsDisk.create(before, (error, created) =>
        error === null ? resolve(created) : reject(error),
      ),
    );

    await rename(before, after);
    const step = (run: (done: ErrorFirstCallback) => void): Promise<void> =>
      new Promise((resolve, reject) =>
        run((error) => (error === null ? resolve() : reject(error))),
      );

    await step((done) => file.writeDurably(Buffer.from('one'), 0, done));
    await step((done) => file.write(Buffer.from('three'), 3, done));
    await step((done) => file.writeDurably(Buffer.from('two'), 3, done));
    await step((done) => file.close(done));
    expect(await readFile(after, 'utf8')).toBe('onetwoee');
    await expect(readFile(before)).rejects.toThrow('ENOENT');
    expect(await descriptors()).toBe(atFirst);
  });

  it('syncs a durable write itself if no descriptor is left to open the file again', async () => {
    const file =
      (await new Promise<DiskFile | null>((resolve) =>
        nodeFsDisk.create(join(dir, 'file'), (_, created) => resolve(created)),
      )) ?? expect.unreachable();

    const refuse = (_path: string, _flags: number, done: ErrorFirstCallback): void =>
      done(new Error('EMFILE'));
    const reopen = vi.spyOn(fs, 'open').mockImplementation(refuse as never);
    syncBuiltinESMExports();
    onTestFinished(async () => {
      reopen.mockRestore();
      syncBuiltinESMExports();
      await new Promise((resolve) => file.close(resolve));
    });

    const sync = vi.spyOn(file, 'sync');
    expect(
      await new Promise((resolve) => file.writeDurably(Buffer.from('one'), 0, resolve)),
    ).toBeNull();

    expect(sync).toHaveBeenCalledOnce();
    expect(await readFile(file.path, 'utf8')).toBe('one');
  });

  it('keeps its files for the owner alone', async () => {
    const path = join(dir, 'deep', 'data');
    const { store } = await open(path);
    await append(store, { hardState: HARD_STATE, entries: [entry(1)], commit: asLogIndex(0) });
    await close(store);
    const modes = await Promise.all(
      ['..', '.', 'wal', 'meta-a', 'meta-b', 'mark', 'wal/00000001.log'].map(
        async (name) => (await stat(join(path, name))).mode & 0o777,
      ),
    );
    expect(modes).toEqual([0o700, 0o700, 0o700, 0o600, 0o600, 0o600, 0o600]);
  });

  it('follows no symbolic link', async () => {
    const { store } = await open();
    await close(store);
    await rename(join(dir, 'wal/00000001.log'), join(dir, 'elsewhere'));
    await symlink(join(dir, 'elsewhere'), join(dir, 'wal/00000001.log'));
    await expect(open()).rejects.toMatchObject({
      name: 'StorageError',
      kind: 'io',
      message: expect.stringContaining('symbolic link'),
    });
  });
});
