import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createSeededRandom, type RandomSource } from '../../../../src/base/random.ts';
import {
  type DiskOperation,
  type DiskOperationRecord,
  decodeDiskOperations,
  encodeDiskOperation,
} from '../../../../src/store/node/faults/operation-records.ts';
import {
  type DiskOperationSink,
  RecordedDisk,
} from '../../../../src/store/node/faults/recorded-disk.ts';
import { replayDiskOperations } from '../../../../src/store/offline/faults/operation-replay.ts';
import type { RaftLogStore } from '../../../../src/store/replica/ports.ts';
import { CrashableMemoryDisk } from '../../../../src/store/storage/memory/memory-disk.ts';
import { openRaftLogStore } from '../../../../src/store/storage/open-log-store.ts';
import { CLUSTER, DIR, LogWorld, NODE, openOn, SMALL } from '../../../support/log-world.ts';

const records = (
  ...operations: (DiskOperation | [DiskOperation, string])[]
): readonly DiskOperationRecord[] =>
  operations.map((each) =>
    Array.isArray(each)
      ? { operation: each[0], bytes: Buffer.from(each[1]) }
      : { operation: each, bytes: Buffer.alloc(0) },
  );

const write = (at: number, text: string): [DiskOperation, string] => [
  { op: 'write', file: 1, at, size: text.length },
  text,
];

const CREATED = [
  { op: 'start' },
  { op: 'create', path: 'log', file: 1 },
  { op: 'syncDir', path: '', id: 1 },
  { op: 'synced', id: 1 },
] as const;

describe('the replay of a power loss', () => {
  it('keeps synced data, whatever happens to the rest', async () => {
    const disk = await replayDiskOperations(
      records(
        ...CREATED,
        write(0, 'kept'),
        { op: 'sync', file: 1, id: 2 },
        { op: 'synced', id: 2 },
        write(4, 'lost'),
      ),
    );

    const kept = (share: number): string =>
      disk.afterPowerLoss(createSeededRandom(1), share).peek('/log').toString().slice(0, 8);
    expect(kept(0).slice(0, 4)).toBe('kept');
    expect(kept(0)).not.toContain('lost');
    expect(kept(1)).toBe('keptlost');
  });

  it('does not count an unfinished sync, nor writes that came after a sync began', async () => {
    const begun = await replayDiskOperations(
      records(...CREATED, write(0, 'lost'), { op: 'sync', file: 1, id: 2 }),
    );

    expect(begun.afterPowerLoss(createSeededRandom(2), 0).peek('/log').toString()).not.toContain(
      'lost',
    );

    const overtaken = await replayDiskOperations(
      records(...CREATED, { op: 'sync', file: 1, id: 2 }, write(0, 'lost'), {
        op: 'synced',
        id: 2,
      }),
    );

    expect(
      overtaken.afterPowerLoss(createSeededRandom(2), 0).peek('/log').toString(),
    ).not.toContain('lost');
  });

  it('does not confuse syncs of different processes that have the same id', async () => {
    const replayed = await replayDiskOperations(
      records(
        ...CREATED,
        write(0, 'lost'),
        { op: 'sync', file: 1, id: 2 },
        { op: 'start' },
        { op: 'open', path: 'log', file: 1 },
        { op: 'sync', file: 1, id: 1 },
        { op: 'synced', id: 2 },
      ),
    );

    expect(replayed.afterPowerLoss(createSeededRandom(2), 0).peek('/log').toString()).not.toContain(
      'lost',
    );
  });

  it('loses a name that was never synced, and keeps the initial files', async () => {
    const disk = await replayDiskOperations(
      records(
        [{ op: 'found', path: 'meta', size: 6 }, 'meta'],
        { op: 'start' },
        { op: 'create', path: 'log', file: 1 },
        write(0, 'x'),
        { op: 'sync', file: 1, id: 1 },
        { op: 'synced', id: 1 },
      ),
    );

    expect(disk.afterPowerLoss(createSeededRandom(1), 0).paths()).toEqual(['/meta']);
    expect(disk.peek('/meta').toString()).toBe('meta\0\0');
  });

  it('refuses a log that leaves its directory', async () => {
    await expect(replayDiskOperations(records({ op: 'makeDir', path: '../..' }))).rejects.toThrow(
      /stays in its directory/,
    );
  });
});

/** Notes in memory what a node would write to a file. */
class MemoryLog implements DiskOperationSink {
  readonly parts: Buffer[] = [];
  #last = 0;

  note(operation: DiskOperation, bytes?: Buffer): void {
    this.parts.push(...encodeDiskOperation(operation, bytes).map((part) => Buffer.from(part)));
  }

  nextFile(): number {
    this.#last += 1;
    return this.#last;
  }

  nextSync(): number {
    return this.nextFile();
  }

  get records(): readonly DiskOperationRecord[] {
    return decodeDiskOperations(Buffer.concat(this.parts)).records;
  }
}

/** A process that works until it is killed, after so many steps of its disk. */
function live(
  disk: CrashableMemoryDisk,
  log: MemoryLog,
  world: LogWorld,
  random: RandomSource,
): void {
  log.note({ op: 'start' });
  const recorded = new RecordedDisk(disk, log, DIR);
  let store: RaftLogStore | null = null;
  openRaftLogStore(
    { disk: recorded, dir: DIR, clusterId: CLUSTER, nodeId: NODE, limits: SMALL },
    (error, opened) => {
      if (error !== null) throw error;
      store = opened.store;
    },
  );

  disk.run();
  for (let batch = 0; batch < 16 && store !== null && !disk.crashed; batch += 1) {
    world.append(store, world.randomBatch(random));
    if (random.next() < 0.6) disk.run();
  }

  disk.run();
}

describe('a log of entries', () => {
  it('has all that was acknowledged after a replayed power loss, whenever the process was killed', async () => {
    let cut = 0;
    await fc.assert(
      fc.property(fc.integer(), fc.integer({ min: 20, max: 150 }), async (seed, steps) => {
        const random = createSeededRandom(seed);
        const disk = new CrashableMemoryDisk(random.fork('order'));
        const log = new MemoryLog();
        const world = new LogWorld();
        disk.crashAt = steps;
        live(disk, log, world, random);
        const after = (await replayDiskOperations(log.records)).afterPowerLoss(random);
        const moved = new CrashableMemoryDisk();
        for (const path of after.paths()) moved.put(`${DIR}${path}`, after.peek(path));
        const { error, recovered } = openOn(moved);
        if (recovered === null) throw error;

        if (world.acknowledged < world.states.length - 1) cut += 1;
        expect(world.objection(recovered)).toBeNull();
      }),
      { numRuns: 400, seed: 1 },
    );

    // Else nothing was ever at stake.
    expect(cut).toBeGreaterThan(50);
  });
});
