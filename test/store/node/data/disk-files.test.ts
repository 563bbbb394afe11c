import { describe, expect, it } from 'vitest';
import { asLogIndex, asTerm } from '../../../../src/base/brand.ts';
import {
  beginRun,
  type DataPlace,
  type OwnDisk,
} from '../../../../src/store/node/data/disk-files.ts';
import { realFiles } from '../../../../src/store/node/data/file-reader.ts';
import type { RecoveredNodeState } from '../../../../src/store/replica/ports.ts';
import {
  CrashableMemoryDisk,
  createSimFileSystemError,
  type SimDiskOperationKind,
} from '../../../../src/store/storage/memory/memory-disk.ts';

const RECOVERED: RecoveredNodeState = {
  hardState: { term: asTerm(2), votedFor: null, repairFrom: null },
  snapshot: null,
  offset: { index: asLogIndex(0), term: asTerm(0) },
  entries: [],
  commitHint: asLogIndex(0),
  tornBytes: 0,
  damage: null,
};

/** Starts a node twice. In the second start, the disk has no room for `operation`. */
async function startAgainWithout(
  operation: SimDiskOperationKind,
  recovered = RECOVERED,
): Promise<OwnDisk> {
  const disk = new CrashableMemoryDisk();
  disk.onStep = (step) => disk.carryOut(step);
  let ids = 0;
  const host = {
    files: { ...realFiles, read: (path: string) => disk.peek(path) },
    randomHex: () => String(++ids),
  };
  const place: DataPlace = { host, dataDir: '/data', clusterId: 'c' };
  await beginRun(disk, place, recovered, () => {});
  disk.fault = (asked) => (asked === operation ? createSimFileSystemError('ENOSPC') : null);
  return beginRun(disk, place, recovered, () => {});
}

describe('a start that cannot store its run', () => {
  it('continues the last run if disk.json is unchanged', async () => {
    expect((await startAgainWithout('write')).history.runs.map(({ number }) => number)).toEqual([
      1,
    ]);
  });

  it('fails on an empty disk if the next start would find the id of an earlier one', async () => {
    const empty = { ...RECOVERED, hardState: { ...RECOVERED.hardState, term: asTerm(0) } };
    await expect(startAgainWithout('write', empty)).rejects.toMatchObject({
      name: 'StorageError',
      kind: 'full',
    });
  });

  // The peers saw the old run go beyond the position at which the file ends it, and later refused
  // the intact disk as older.
  it('fails if disk.json already names the new run', async () => {
    await expect(startAgainWithout('syncDir')).rejects.toMatchObject({
      name: 'StorageError',
      kind: 'full',
    });
  });
});
