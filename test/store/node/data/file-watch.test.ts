/** A real log with several segments and snapshots, and what people and programs do to its files. */

import {
  chmodSync,
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import { KvMachine } from '../../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource } from '../../../../src/store/kv/snapshot.ts';
import { realFiles } from '../../../../src/store/node/data/file-reader.ts';
import { FileWatch } from '../../../../src/store/node/data/file-watch.ts';
import { nodeFsDisk } from '../../../../src/store/storage/node-disk.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
} from '../../../../src/store/storage/open-log-store.ts';

const term = asTerm(1);
const time = asWallClockTime(1);

async function open() {
  const root = mkdtempSync(join(tmpdir(), 'raftkv-watch-'));
  const dir = join(root, 'data');
  const limits = { segmentBytes: 4_096, aheadBytes: 1_024 };
  const options = {
    disk: nodeFsDisk,
    dir,
    clusterId: 'a'.repeat(32),
    nodeId: asNodeId('n1'),
    limits,
  };

  const { store, snapshots, neededFiles } = await new Promise<OpenedRaftLogStore>(
    (resolve, reject) =>
      openRaftLogStore(options, (...[error, value]) =>
        error === null ? resolve(value) : reject(error),
      ),
  );

  onTestFinished(async () => {
    await new Promise((resolve) => store.close(resolve));
    rmSync(root, { recursive: true });
  });

  let last = 0;
  const append = async (count: number, text?: string): Promise<void> => {
    for (const end = last + count; last < end;) {
      const entries = [
        {
          index: asLogIndex(++last),
          term,
          time,
          kind: 'command' as const,
          data: text ?? `${last}`.repeat(200).slice(0, 200),
        },
      ];
      await new Promise((resolve) =>
        store.append(
          { hardState: { term, votedFor: null, repairFrom: null }, entries, commit: asLogIndex(0) },
          resolve,
        ),
      );
    }
  };

  const snapshot = async (): Promise<void> => {
    const head = {
      last: { index: asLogIndex(last), term },
      time,
      configuration: { voters: [options.nodeId], outgoing: [], learners: [] },
    };
    using cut = createSnapshotChunkSource(new KvMachine(), 1_024);
    await new Promise((resolve) => snapshots.write(head, cut, (...result) => resolve(result)));
    const upTo = await new Promise<number>((resolve) =>
      snapshots.retire((_, index) => resolve(index ?? 0)),
    );
    await promisify(store.compact.bind(store))(asLogIndex(upTo));
  };

  const file = (folder: string, at: number): string =>
    join(dir, folder, readdirSync(join(dir, folder)).toSorted().at(at) ?? '');
  return { dir, append, snapshot, file, watch: new FileWatch(realFiles, neededFiles) };
}

type Log = Awaited<ReturnType<typeof open>>;

async function grown(): Promise<Log> {
  const log = await open();
  for (const _round of [1, 2]) {
    await log.append(30);
    await log.snapshot();
  }
  await log.append(40);
  expect(await log.watch.check()).toBeNull();
  return log;
}

function replace(path: string): void {
  renameSync(path, `${path}.old`);
  cpSync(`${path}.old`, path, { recursive: true });
}

it.each<[string, (log: Log) => void, string | null]>([
  ['the folder is deleted', ({ dir }) => rmSync(dir, { recursive: true }), 'files-removed'],
  ['the vote is deleted', ({ dir }) => rmSync(join(dir, 'meta-b')), 'files-removed'],
  ['the newest snapshot is deleted', ({ file }) => rmSync(file('snap', -1)), 'files-removed'],
  ['a segment after it is deleted', ({ file }) => rmSync(file('wal', -2)), 'files-removed'],
  ['the folder is replaced by a copy', ({ dir }) => replace(dir), 'files-replaced'],
  ['the vote is replaced by a copy', ({ dir }) => replace(join(dir, 'meta-a')), 'files-replaced'],
  ['the snapshot is emptied', ({ file }) => truncateSync(file('snap', -1)), 'files-replaced'],
  ['a segment is emptied', ({ file }) => truncateSync(file('wal', -2)), 'files-replaced'],
  ['the older snapshot is deleted', ({ file }) => rmSync(file('snap', 0)), null],
  ['a segment that the snapshot covers is deleted', ({ file }) => rmSync(file('wal', 0)), null],
  ['a closed file is replaced by a copy', ({ file }) => replace(file('snap', -1)), null],
  ['a time changes', ({ file }) => utimesSync(file('wal', -1), 1, 1), null],
  ['the rights change', ({ file }) => chmodSync(file('wal', -1), 0), null],
])('checks the files after %s', async (_, spoil, cause) => {
  const log = await grown();
  spoil(log);
  expect((await log.watch.check())?.cause ?? null).toBe(cause);
});

it('notices an older log that is copied over the open one, although writes continue', async () => {
  const { append, file, watch } = await open();
  const old = readFileSync(file('wal', -1));
  await append(1);
  expect(await watch.check()).toBeNull();
  writeFileSync(file('wal', -1), old);
  await append(1);
  expect(await watch.check()).toEqual({ cause: 'files-replaced', file: file('wal', -1) });
});

it('notices an older log that lacks only the writes since the last check', async () => {
  const { append, file, watch } = await open();
  await append(1);
  expect(await watch.check()).toBeNull();
  const old = readFileSync(file('wal', -1));
  await append(1);
  writeFileSync(file('wal', -1), old);
  expect(await watch.check()).toEqual({ cause: 'files-replaced', file: file('wal', -1) });
});

it('takes neither an empty segment nor an entry of NUL characters for an older log', async () => {
  const { append, watch } = await open();
  expect(await watch.check()).toBeNull();
  await append(1, '\0'.repeat(200));
  expect(await watch.check()).toBeNull();
});

it("takes none of the node's own rotations, snapshots and compactions for a loss", async () => {
  const { append, snapshot, watch } = await open();
  let isWriting = true;
  const found: unknown[] = [];
  const checking = (async () => {
    while (isWriting) found.push(await watch.check());
  })();

  for (let round = 0; round < 10; round += 1) {
    await append(20);
    await snapshot();
  }

  isWriting = false;
  await checking;
  expect(new Set(found)).toEqual(new Set([null]));
});
