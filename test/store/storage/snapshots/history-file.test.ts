import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import { createSeededRandom } from '../../../../src/base/random.ts';
import type { SentSnapshot } from '../../../../src/protocol/raft/log-entry.ts';
import { createSnapshotChunkSource } from '../../../../src/store/kv/snapshot.ts';
import { inspectDataDirectory } from '../../../../src/store/offline/inspection.ts';
import type {
  SnapshotReceiveResult,
  SnapshotWithHistory,
} from '../../../../src/store/replica/ports.ts';
import type { Disk } from '../../../../src/store/storage/disk.ts';
import { CrashableMemoryDisk } from '../../../../src/store/storage/memory/memory-disk.ts';
import {
  type OpenedRaftLogStore,
  openRaftLogStore,
} from '../../../../src/store/storage/open-log-store.ts';
import { AppliedStore } from '../../../support/applied-store.ts';
import { CLUSTER, DIR, NODE, SMALL } from '../../../support/log-world.ts';

const REVISION = 8;

/** A data directory on a disk in memory. */
class Folder {
  readonly disk: CrashableMemoryDisk;
  readonly opened: OpenedRaftLogStore;

  constructor(disk = new CrashableMemoryDisk()) {
    this.disk = disk;
    const options = {
      disk,
      dir: DIR,
      clusterId: CLUSTER,
      nodeId: NODE,
      limits: SMALL,
      alone: false,
    };

    this.opened =
      this.#wait<OpenedRaftLogStore>((done) => openRaftLogStore(options, done)) ??
      expect.unreachable();

    const hardState = { term: asTerm(1), votedFor: null, repairFrom: null };
    this.opened.store.append({ hardState, entries: [], commit: asLogIndex(0) }, () => {});
    disk.run();
  }

  get files(): readonly string[] {
    return this.disk.paths().filter((path) => path.startsWith(`${DIR}/snap/`));
  }

  get historyPath(): string {
    return this.files.find((path) => path.endsWith('.history')) ?? expect.unreachable();
  }

  /** Where the history begins after a restart; undefined without a snapshot. */
  get historyStart(): number | undefined {
    return new Folder(this.disk.copy()).opened.recovered.snapshot?.machine.compactedBelow;
  }

  take(
    index = REVISION,
    optional: { minFreeBytes: number } | null = null,
  ): SnapshotWithHistory | null {
    const store = new AppliedStore();
    while (store.index < index) store.put(['a', `k${store.index}`], 'value');
    const configuration = { voters: [NODE], outgoing: [], learners: [] };
    const head = {
      last: { index: asLogIndex(index), term: asTerm(1) },
      time: asWallClockTime(0),
      configuration,
    };

    using source = createSnapshotChunkSource(store.machine, 500);
    return this.#wait<SnapshotWithHistory | null>((done) =>
      this.opened.snapshots.write(head, source, done, optional),
    );
  }

  read(snapshot: SentSnapshot, offset: number, count: number): Buffer | null {
    return this.#wait<Buffer>((done) => this.opened.snapshots.read(snapshot, offset, count, done));
  }

  /** Receives pieces until the snapshot is complete, or `end` bytes have arrived. */
  receive(
    leader: Folder,
    snapshot: SentSnapshot,
    pieceBytes = 300,
    end = snapshot.sizeBytes,
  ): SnapshotReceiveResult['loaded'] {
    for (let offset = 0; offset < end; offset += pieceBytes) {
      const data =
        leader.read(snapshot, offset, Math.min(pieceBytes, end - offset)) ?? expect.unreachable();
      const result = this.#wait<SnapshotReceiveResult>((done) =>
        this.opened.snapshots.receive({ from: NODE, snapshot, offset, data }, done),
      );
      if (result?.next !== offset + data.length) return result?.loaded ?? null;
    }
    return null;
  }

  /** Returns null after an error or a crash. */
  #wait<T>(start: (done: (error: Error | null, value: T | null) => void) => void): T | null {
    let result: T | null = null;
    start((_, value) => {
      result = value;
    });
    this.disk.run();
    return result;
  }
}

const leader = new Folder();
const taken = leader.take() ?? expect.unreachable();
const whole = leader.opened.snapshots.offer(taken);
const { historyBytes = 0, ...withoutHistory } = whole;
const alone: SentSnapshot = { ...withoutHistory, sizeBytes: whole.sizeBytes - historyBytes };
const WAYS = [
  ['takes', (folder: Folder) => folder.take()],
  ['receives', (folder: Folder) => folder.receive(leader, whole)?.snapshot ?? null],
] as const;

describe.each(WAYS)('a node that %s a snapshot', (_, store) => {
  it('has its history too, at whatever step the power fails', () => {
    const starts = new Set<number | undefined>();
    for (let steps = 1, isDone = false; !isDone; steps += 1) {
      const folder = new Folder();
      folder.disk.crashAt = folder.disk.steps + steps;
      isDone = store(folder) !== null;
      for (let seed = 0; seed < 8; seed += 1) {
        const restarted = new Folder(folder.disk.afterPowerLoss(createSeededRandom(seed)));
        starts.add(restarted.opened.recovered.snapshot?.machine.compactedBelow);
        expect([0, 2]).toContain(restarted.files.length);
      }
    }

    expect(starts).toEqual(new Set([undefined, 0]));
  });

  it('keeps it without a history that the disk has no room for', () => {
    const folder = new Folder();
    const error = new Error('ENOSPC');
    folder.disk.fault = (operation, path) =>
      operation === 'write' && path.includes('history') ? error : null;
    expect(store(folder)).toMatchObject({ sizeBytes: alone.sizeBytes, historyError: error });
    expect([folder.files.length, folder.historyStart]).toEqual([1, REVISION]);
  });

  it('reports a lost history before the snapshot becomes valid, so that a crash cannot hide the loss', () => {
    const folder = new Folder();
    const error = new Error('ENOSPC');
    const reports: unknown[] = [];
    folder.disk.fault = (operation, path) =>
      operation === 'write' && path.includes('history') ? error : null;
    folder.opened.snapshots.onHistoryLost = (cause) => reports.push([cause, folder.historyStart]);
    store(folder);
    expect(reports).toEqual([[error, undefined]]);
  });
});

it.each(['write', 'rename'])(
  'an optional snapshot is given up if the %s of its history fails',
  (failing) => {
    const folder = new Folder();
    folder.disk.fault = (operation, path) =>
      operation === failing && path.includes('history') ? new Error('ENOSPC') : null;
    expect(folder.take(REVISION, { minFreeBytes: 0 })).toBeNull();
    expect([folder.files, folder.historyStart]).toEqual([[], undefined]);
  },
);

describe('a history file', () => {
  it('is sent after the snapshot, in pieces of any size, or left out', () => {
    for (const pieceBytes of [7, alone.sizeBytes, 1e6]) {
      const follower = new Folder();
      expect(follower.receive(leader, whole, pieceBytes)).toMatchObject({
        snapshot: taken,
        machine: { compactedBelow: 0 },
      });
      expect(follower.historyStart).toBe(0);
    }

    const older = new Folder();
    expect(older.receive(leader, alone)?.machine.compactedBelow).toBe(REVISION);
    expect(older.files.map((path) => older.disk.peek(path))).toEqual([
      leader.disk.peek(older.files[0] ?? ''),
    ]);
  });

  it("is not continued from another member's, which can differ although it has the same size", () => {
    const offsetsAfter = (end: number) => {
      const folder = new Folder();
      folder.receive(leader, whole, 300, end);
      const offsets: unknown[] = [];
      const piece = {
        from: asNodeId('other'),
        snapshot: whole,
        offset: end,
        data: Buffer.alloc(1),
      };

      folder.opened.snapshots.receive(piece, (_, result) => offsets.push(result?.next));
      folder.disk.run();
      return offsets;
    };

    expect([offsetsAfter(300), offsetsAfter(alone.sizeBytes + 300)]).toEqual([[301], [0]]);
  });

  it('can be left out after a part of it was sent', () => {
    const follower = new Folder();
    expect(follower.receive(leader, whole, 300, whole.sizeBytes - 1)).toBeNull();
    expect(follower.receive(leader, alone)?.snapshot.sizeBytes).toBe(alone.sizeBytes);
    expect(follower.files).toHaveLength(1);
  });

  it('that is damaged stops neither a start nor a refill', () => {
    const damaged = new Folder(leader.disk.copy());
    damaged.disk.flip(damaged.historyPath, 1_000, 0);
    const expected = {
      snapshot: { historyError: { kind: 'corrupt' } },
      machine: { compactedBelow: REVISION },
    };
    expect(new Folder(damaged.disk.copy()).opened.recovered.snapshot).toMatchObject(expected);
    expect(new Folder().receive(damaged, whole)).toMatchObject(expected);
  });

  it('that is damaged is named by an inspection', () => {
    const { disk, historyPath: file } = new Folder(leader.disk.copy());
    disk.flip(file, 1_000, 0);
    const found: unknown[] = [];

    // An inspection copies the properties of its disk.
    const methods = {
      list: disk.list.bind(disk),
      open: disk.open.bind(disk),
      read: disk.read.bind(disk),
      syncDir: disk.syncDir.bind(disk),
    };

    inspectDataDirectory(methods as Disk, DIR, (_, inspection) => found.push(inspection));
    disk.run();
    expect(found).toMatchObject([
      { damage: [{ file }], isWhole: true, snapshots: [{ sizeBytes: alone.sizeBytes }] },
    ]);
  });

  it('that was deleted is not offered again', () => {
    const folder = new Folder(leader.disk.copy());
    expect(folder.opened.snapshots.offer(taken)).toEqual(whole);
    folder.disk.unlink(folder.historyPath, () => {});
    folder.disk.run();
    expect(folder.read(whole, alone.sizeBytes - 1, 2)).toBeNull();
    expect(folder.opened.snapshots.offer(taken)).toEqual(alone);
  });

  it('is deleted with its snapshot', () => {
    const folder = new Folder();
    for (const index of [1, 2, 3]) folder.take(index);
    folder.opened.snapshots.retire(() => {});
    folder.disk.run();
    expect(folder.files.map((path) => path.replace(/.*0(\d)-\d+/, '$1')).sort()).toEqual([
      '2.history',
      '2.snap',
      '3.history',
      '3.snap',
    ]);
  });
});
