/**
 * What the end of a log means: each case by hand, and the last batch cut and zeroed at every byte.
 */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { RaftLogStore } from '../../../src/store/replica/ports.ts';
import { encodeDurableMark } from '../../../src/store/storage/durable-mark.ts';
import { HARD_STATE_FILE_BYTES } from '../../../src/store/storage/hard-state.ts';
import {
  CrashableMemoryDisk,
  createSimFileSystemError,
} from '../../../src/store/storage/memory/memory-disk.ts';
import {
  findNextLogRecordHeader,
  LOG_RECORD_HEADER_BYTES,
  logRecordEnd,
  seededCrc32,
} from '../../../src/store/storage/wal/record.ts';
import {
  LOG_SEGMENT_HEADER_BYTES,
  logSegmentChecksumSeed,
} from '../../../src/store/storage/wal/segment.ts';
import { CLUSTER, NODE, openAmongOthers, openOn } from '../../support/log-world.ts';

const IDENTITY = { clusterId: CLUSTER, nodeId: NODE };
const LOG = '/data/wal/00000001.log';
const NEXT_LOG = '/data/wal/00000002.log';

function append(
  disk: CrashableMemoryDisk,
  store: RaftLogStore,
  from: number,
  texts: readonly string[],
  t = 1,
): void {
  const entries = texts.map((data, i) => ({
    index: asLogIndex(from + i),
    term: asTerm(t),
    time: asWallClockTime(9),
    kind: 'command' as const,
    data,
  }));

  store.append(
    {
      hardState: { term: asTerm(t), votedFor: null, repairFrom: null },
      entries,
      commit: asLogIndex(0),
    },
    () => {},
  );

  disk.run();
}

/**
 * Batches of these texts, then the process dies; `mark` is the durable batch that the mark tells.
 */
function logOf(
  batches: readonly (readonly string[])[],
  mark: number,
  terms: readonly number[] = [],
): CrashableMemoryDisk {
  const disk = new CrashableMemoryDisk();
  const { store } = openOn(disk);
  if (store === null) throw new Error('not opened');
  let next = 1;
  for (const [i, texts] of batches.entries()) {
    append(disk, store, next, texts, terms[i] ?? 1);
    next += texts.length;
  }
  const copy = disk.copy();
  copy.put('/data/mark', encodeDurableMark(mark, IDENTITY));
  return copy;
}

function recordsOf(bytes: Buffer): readonly { readonly at: number; readonly end: number }[] {
  const found: { at: number; end: number }[] = [];
  for (let at = LOG_SEGMENT_HEADER_BYTES; ;) {
    const next = findNextLogRecordHeader(bytes, at, logSegmentChecksumSeed(bytes));
    if (next === null) return found;
    at = logRecordEnd(next.at, next.header);
    found.push({ at: next.at, end: at });
  }
}

const textsIn = (disk: CrashableMemoryDisk): readonly string[] | string => {
  const { recovered, error } = openOn(disk);
  if (recovered !== null) return Array.from(recovered.entries, ({ data }) => data);
  return error !== null && 'kind' in error ? String(error.kind) : 'no StorageError';
};

describe('the last batch', () => {
  const BATCHES = [['first'], ['a', 'b'.repeat(700), 'c']];
  const UNPROMISED = logOf(BATCHES, 1);
  const PROMISED = logOf(BATCHES, 2);

  it('zeroed from any eighth byte on is cut if it was not acknowledged, and refused if it was', () => {
    const records = recordsOf(UNPROMISED.peek(LOG));
    const from = records[1]?.at ?? 0;
    const to = records[3]?.end ?? 0;
    for (let at = from; at < to; at += 8) {
      const unpromised = UNPROMISED.copy();
      unpromised.peek(LOG).fill(0, at);
      expect([at, textsIn(unpromised)]).toEqual([at, ['first']]);
      const promised = PROMISED.copy();
      promised.peek(LOG).fill(0, at);
      expect([at, textsIn(promised)]).toEqual([at, 'corrupt']);
    }
  });

  // The bug: after a write that had stopped within the last bytes of a record's header, the node
  // refused to start. No client had been promised that write, so the tail is cut.
  it('zeroed from any byte of a header on is the same: a write may stop anywhere', () => {
    for (const record of recordsOf(UNPROMISED.peek(LOG)).slice(1)) {
      for (let at = record.at; at <= record.at + LOG_RECORD_HEADER_BYTES; at += 1) {
        const unpromised = UNPROMISED.copy();
        unpromised.peek(LOG).fill(0, at);
        expect([at, textsIn(unpromised)]).toEqual([at, ['first']]);
        const promised = PROMISED.copy();
        promised.peek(LOG).fill(0, at);
        expect([at, textsIn(promised)]).toEqual([at, 'corrupt']);
      }
    }
  });

  it('in a file cut at any byte is the same', () => {
    const records = recordsOf(UNPROMISED.peek(LOG));
    const from = records[1]?.at ?? 0;
    const to = records[3]?.end ?? 0;
    for (let size = from; size < to; size += 1) {
      for (const [image, expected] of [
        [UNPROMISED, ['first']],
        [PROMISED, 'corrupt'],
      ] as const) {
        const disk = image.copy();
        disk.put(LOG, Buffer.from(disk.peek(LOG).subarray(0, size)));
        expect([size, textsIn(disk)]).toEqual([size, expected]);
      }
    }
  });

  it('with any byte changed is refused, acknowledged or not', () => {
    const records = recordsOf(UNPROMISED.peek(LOG));
    const from = records[1]?.at ?? 0;
    const to = records[3]?.end ?? 0;
    for (let at = from; at < to; at += 1) {
      for (const [image, expected] of [
        [UNPROMISED, 'suspect'],
        [PROMISED, 'corrupt'],
      ] as const) {
        const disk = image.copy();
        const bytes = disk.peek(LOG);
        bytes[at] = (bytes[at] ?? 0) ^ 0x10;
        expect([at, textsIn(disk)]).toEqual([at, expected]);
      }
    }
  });

  it('is not cut when the mark is damaged, since it may have been acknowledged', () => {
    const disk = logOf(BATCHES, 1);
    disk.put('/data/mark', Buffer.alloc(64, 1));
    const last = recordsOf(disk.peek(LOG))[3];
    disk.peek(LOG).fill(0, last?.at ?? 0);
    expect(textsIn(disk)).toBe('suspect');
  });

  it('a damaged mark alone is rewritten', () => {
    const disk = logOf(BATCHES, 2);
    disk.put('/data/mark', Buffer.alloc(64, 1));
    expect(textsIn(disk)).toHaveLength(4);
    expect(disk.peek('/data/mark').equals(encodeDurableMark(2, IDENTITY))).toBe(true);
  });
});

describe('an earlier batch', () => {
  it('whose sector is gone is refused even if the mark is older, because a later batch was written', () => {
    const disk = logOf([['first'], ['x'.repeat(900)], ['third']], 0);
    const bytes = disk.peek(LOG);
    bytes.fill(0, 512, 1_024);
    expect(textsIn(disk)).toBe('corrupt');
  });

  it('at the end of a segment is missed by the next segment, even an empty one', () => {
    const disk = logOf([['first'], ['x'.repeat(2_000)], ['y'.repeat(2_000)]], 0);
    const [, second] = recordsOf(disk.peek(LOG));
    disk.peek(LOG).fill(0, second?.at ?? 0);
    disk.peek(NEXT_LOG).fill(0, LOG_SEGMENT_HEADER_BYTES);
    expect(textsIn(disk)).toBe('corrupt');
  });
});

describe('a directory', () => {
  it('without any segment is refused when it has voted, and is begun again when it has not', () => {
    const voted = logOf([['first']], 0);
    voted.put(LOG, null);
    expect(textsIn(voted)).toBe('corrupt');
    const fresh = logOf([], 0);
    fresh.put(LOG, null);
    fresh.put('/data/meta-b', null);
    expect(textsIn(fresh)).toEqual([]);
  });

  it('with a term older than its log’s is refused: a vote has been forgotten', () => {
    const disk = logOf([['first'], ['second']], 2, [1, 2]);
    const older = logOf([['first']], 1);
    for (const name of ['meta-a', 'meta-b']) {
      disk.put(`/data/${name}`, Buffer.from(older.peek(`/data/${name}`)));
    }
    expect(textsIn(disk)).toBe('vote');
  });

  it('with one bad copy of the vote uses the other and rewrites both', () => {
    for (const name of ['meta-a', 'meta-b']) {
      const disk = logOf([['first']], 1);
      const path = `/data/${name}`;
      const whole = Buffer.from(disk.peek(path));
      disk.peek(path).fill(7);
      expect(textsIn(disk)).toEqual(['first']);
      expect(disk.peek(path).equals(whole)).toBe(true);
    }
  });

  it('with two bad copies of the vote is refused in plain words', () => {
    const disk = logOf([['first']], 1);
    for (const name of ['meta-a', 'meta-b']) disk.peek(`/data/${name}`).fill(7);
    expect(openOn(disk).error?.message).toContain('could vote twice');
  });

  it('that ends with fewer batches than its vote saw is refused', () => {
    const disk = logOf([['first'], ['second'], ['third']], 0, [1, 1, 2]);
    const [, second] = recordsOf(disk.peek(LOG));
    disk.peek(LOG).fill(0, second?.at ?? 0);
    expect(textsIn(disk)).toBe('corrupt');
  });
});

describe('after a failed sync', () => {
  it('what the next process reads back is synced again before it counts', () => {
    const disk = new CrashableMemoryDisk();
    const { store } = openOn(disk);
    if (store === null) throw new Error('not opened');
    append(disk, store, 1, ['first']);
    disk.fault = (operation, path) =>
      operation === 'sync' && path === LOG ? createSimFileSystemError('EIO') : null;
    append(disk, store, 2, ['second']);
    // The page cache still has the batch, though the disk does not.
    const next = disk.afterProcessCrash();
    expect(textsIn(next)).toEqual(['first', 'second']);
    expect(textsIn(next.afterPowerLoss(createSeededRandom(1), 0))).toEqual(['first', 'second']);
  });

  it('a vote that the next process reads back is synced again too', () => {
    const disk = new CrashableMemoryDisk();
    const { store } = openOn(disk);
    if (store === null) throw new Error('not opened');

    disk.fault = (operation, path) =>
      operation === 'sync' && path === '/data/meta-a' ? createSimFileSystemError('EIO') : null;
    const vote = { term: asTerm(3), votedFor: asNodeId('n2'), repairFrom: null };
    store.append({ hardState: vote, entries: [], commit: asLogIndex(0) }, () => {});
    disk.run();
    const next = disk.afterProcessCrash();
    expect(openOn(next).recovered?.hardState).toEqual(vote);
    expect(openOn(next.afterPowerLoss(createSeededRandom(1), 0)).recovered?.hardState).toEqual(
      vote,
    );
  });
});

// The bug: a start cut the log and its sync failed. The next start read the cut log from the
// kernel's cache and did not cut it again, so a power loss brought the old tail back behind newer,
// acknowledged entries.
describe('a cut that never reached the disk', () => {
  const LONG = [['first'], ['a'.repeat(2_000)]];

  /** The next start finds that file's syncs failing; then the process dies. */
  function afterFailedStart(disk: CrashableMemoryDisk): CrashableMemoryDisk {
    disk.fault = (operation, path) =>
      operation === 'sync' && path.startsWith(LOG) ? createSimFileSystemError('EIO') : null;
    expect(openAmongOthers(disk).error?.message).toContain('EIO');
    return disk.afterProcessCrash();
  }

  it('is repeated, so that torn bytes do not follow later acknowledged entries', () => {
    const torn = logOf(LONG, 1);
    const last = recordsOf(torn.peek(LOG))[1];
    torn.put(LOG, Buffer.from(torn.peek(LOG).fill(0, (last?.end ?? 0) - 8)));
    const next = afterFailedStart(torn);
    const { store } = openAmongOthers(next);
    if (store === null) throw new Error('not opened');
    append(next, store, 2, ['second']);
    expect(textsIn(next.afterPowerLoss(createSeededRandom(1), 0))).toEqual(['first', 'second']);
  });

  it('is repeated, so that repaired damage does not return', () => {
    const damaged = logOf([...LONG, ['third']], 3);
    damaged.flip(LOG, (recordsOf(damaged.peek(LOG))[1]?.end ?? 0) - 9, 1);
    const next = afterFailedStart(damaged);
    expect(openAmongOthers(next).recovered?.damage).not.toBeNull();
    expect(
      openAmongOthers(next.afterPowerLoss(createSeededRandom(1), 0)).recovered?.damage,
    ).toBeNull();
  });
});

describe('the name of a file', () => {
  it('given just before a crash is made durable by the next process', () => {
    const whole = new CrashableMemoryDisk();
    openOn(whole);
    for (const [step, what] of whole.trace.entries()) {
      if (!what.startsWith('rename')) continue;
      const disk = new CrashableMemoryDisk();
      disk.crashAt = step + 1;
      openOn(disk);
      const next = disk.afterProcessCrash();
      const { store } = openOn(next);
      if (store === null) throw new Error('not opened');
      append(next, store, 1, ['first']);
      expect([what, textsIn(next.afterPowerLoss(createSeededRandom(1), 0))]).toEqual([
        what,
        ['first'],
      ]);
    }
  });
});

describe('zeros ahead of the log', () => {
  it('never land on records, in whatever order the disk works', () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const disk = new CrashableMemoryDisk(createSeededRandom(seed));
      const { store } = openOn(disk);
      if (store === null) throw new Error('not opened');
      const texts = ['x'.repeat(700), 'y'.repeat(500), 'z'.repeat(400)];
      for (const [i, data] of texts.entries()) {
        const entry = {
          index: asLogIndex(i + 1),
          term: asTerm(1),
          time: asWallClockTime(9),
          kind: 'command' as const,
          data,
        };
        store.append(
          {
            hardState: { term: asTerm(1), votedFor: null, repairFrom: null },
            entries: [entry],
            commit: asLogIndex(0),
          },
          () => {},
        );
      }
      disk.run();
      expect(textsIn(disk.afterProcessCrash())).toEqual(texts);
    }
  });
});

describe('an intact file that this node must not use', () => {
  function expectUntouchedRefusal(disk: CrashableMemoryDisk, kind: string): void {
    const files = () => disk.paths().map((path) => [path, disk.peek(path).toString('hex')]);
    const before = files();
    expect(openAmongOthers(disk).error).toMatchObject({ kind });
    expect(files()).toEqual(before);
  }

  it("is neither read nor repaired if it is another member's segment", () => {
    const other = new CrashableMemoryDisk();
    append(other, openOn(other, asNodeId('n2')).store ?? expect.unreachable(), 1, ['theirs']);
    const disk = logOf([['ours']], 1);
    disk.put(LOG, other.peek(LOG));
    expectUntouchedRefusal(disk, 'foreign');
  });

  it.each([
    [LOG, LOG_SEGMENT_HEADER_BYTES],
    ['/data/meta-a', HARD_STATE_FILE_BYTES],
  ])('is neither read nor repaired if it has a newer format: %s', (path, checkedBytes) => {
    const disk = logOf([['ours']], 1);
    const bytes = Buffer.from(disk.peek(path));
    bytes.writeUInt32LE(bytes.readUInt32LE(8) + 1, 8);
    bytes.writeUInt32LE(seededCrc32(bytes.subarray(8, checkedBytes), 0), 4);
    disk.put(path, bytes);
    expectUntouchedRefusal(disk, 'version');
  });
});
