/** The order of effects on the disk, group commit, and what an error does. */
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import type { LogEntry } from '../../../../src/protocol/raft/log-entry.ts';
import type { RaftPersistBatch } from '../../../../src/store/raft/effects.ts';
import type { RaftLogStore } from '../../../../src/store/replica/ports.ts';
import {
  CrashableMemoryDisk,
  createSimFileSystemError,
  type SimDiskOperationKind,
} from '../../../../src/store/storage/memory/memory-disk.ts';
import { DIR, openOn, SMALL } from '../../../support/log-world.ts';

const entry = (index: number, data = `e${index}`, t = 1): LogEntry => ({
  index: asLogIndex(index),
  term: asTerm(t),
  time: asWallClockTime(5),
  kind: 'command',
  data,
});
const batch = (from: number, count = 1, t = 1, commit = 0): RaftPersistBatch => ({
  hardState: null,
  entries: Array.from({ length: count }, (_, i) => entry(from + i, `e${from + i}@${t}`, t)),
  commit: asLogIndex(commit),
});
const TERM_1 = { term: asTerm(1), votedFor: asNodeId('n2'), repairFrom: null };

function begin(disk = new CrashableMemoryDisk()): {
  readonly disk: CrashableMemoryDisk;
  readonly store: RaftLogStore;
} {
  const { store } = openOn(disk);
  if (store === null) throw new Error('not opened');
  store.append({ hardState: TERM_1, entries: [], commit: asLogIndex(0) }, () => {});
  disk.run();
  disk.trace.length = 0;
  return { disk, store };
}

const recoveredFrom = (disk: CrashableMemoryDisk) => {
  const { recovered, error } = openOn(disk.afterProcessCrash());
  if (recovered === null) throw error;
  return recovered;
};

describe('the write-ahead log', () => {
  it('groups what arrives while the disk works, into one write and one sync, and answers in order', () => {
    const { disk, store } = begin();
    const answered: number[] = [];
    for (let i = 1; i <= 20; i += 1) {
      store.append(batch(i), (error) => answered.push(error === null ? i : -i));
    }

    expect(answered).toEqual([]);
    disk.run();
    expect(answered).toEqual(Array.from({ length: 20 }, (_, i) => i + 1));
    const onLog = disk.trace.filter((step) => step.endsWith('.log'));

    // The first alone, then the nineteen that waited; the zeros ahead of the log are a write of
    // their own.
    expect(onLog.filter((step) => step.startsWith('sync'))).toHaveLength(2);
    expect(store.syncTimes().count).toBe(4);
  });

  it('acknowledges nothing before its sync returned', () => {
    const { disk, store } = begin();
    let answered = false;
    store.append(batch(1), () => {
      answered = true;
    });
    while (!answered) {
      disk.crashAt = disk.steps + 1;
      disk.run();
    }
    expect(disk.trace.indexOf(`sync ${DIR}/wal/00000001.log`)).toBe(disk.trace.length - 1);
  });

  it('writes and syncs both copies of a vote, one after the other, before the entries of its batch', () => {
    const { disk, store } = begin();
    let answered = false;
    store.append(
      { ...batch(1, 1, 2), hardState: { term: asTerm(2), votedFor: null, repairFrom: null } },
      () => {
        answered = true;
      },
    );

    disk.run();
    const log = `${DIR}/wal/00000001.log`;
    const a = `${DIR}/meta-a`;
    const b = `${DIR}/meta-b`;
    expect(disk.trace.slice(0, 6)).toEqual([
      `write ${a}`,
      `sync ${a}`,
      `write ${b}`,
      `sync ${b}`,
      `write ${log}`,
      `sync ${log}`,
    ]);

    expect(answered).toBe(true);
  });

  it('does not write a hard state that is already there', () => {
    const { disk, store } = begin();
    let answered = false;
    store.append({ hardState: TERM_1, entries: [], commit: asLogIndex(0) }, () => {
      answered = true;
    });
    expect(answered).toBe(true);
    expect(disk.trace).toEqual([]);
  });

  it('replaces the tail from a lower index on, also within one group', () => {
    const { disk, store } = begin();
    store.append(batch(1, 5), () => {});
    store.append(
      { ...batch(3, 2, 2, 2), hardState: { term: asTerm(2), votedFor: null, repairFrom: null } },
      () => {},
    );

    store.append(batch(5, 1, 2, 3), () => {});
    disk.run();
    const { entries, commitHint } = recoveredFrom(disk);
    expect(Array.from(entries, ({ data }) => data)).toEqual([
      'e1@1',
      'e2@1',
      'e3@2',
      'e4@2',
      'e5@2',
    ]);

    expect(commitHint).toBe(3);
  });

  it('refuses a gap, a committed place and an older term as bugs of ours', () => {
    const { disk, store } = begin();
    store.append(batch(1, 3, 1, 2), () => {});
    disk.run();
    expect(() => store.append(batch(5), () => {})).toThrow('no gaps');
    expect(() => store.append(batch(2), () => {})).toThrow('never replaced');
    expect(() =>
      store.append({ ...batch(4), entries: [entry(4, 'a', 2), entry(5, 'b', 1)] }, () => {}),
    ).toThrow('never decrease');
  });

  it('keeps a bounded record of sync times', () => {
    const { disk, store } = begin();
    for (let i = 1; i <= 1_500; i += 1) {
      store.append(batch(i), () => {});
      disk.run();
    }
    const { count, p50Ms, p99Ms, maxMs } = store.syncTimes();
    expect(count).toBe(1_502);
    expect([p50Ms, p99Ms, maxMs].every((ms) => ms >= 1)).toBe(true);
  });

  it('finishes what was appended before it closes, and takes nothing after', () => {
    const { disk, store } = begin();
    const events: string[] = [];
    store.append(batch(1), () => events.push('appended'));
    store.close((error) => events.push(error === null ? 'closed' : error.message));
    store.append(batch(2), (error) => events.push(error?.name ?? 'accepted'));
    disk.run();
    expect(events).toEqual(['StorageError', 'appended', 'closed']);
    expect(disk.trace.filter((step) => step.startsWith('close'))).toHaveLength(4);
    expect(recoveredFrom(disk).entries).toHaveLength(1);
  });
});

describe('an error of the disk', () => {
  const failing = (operation: SimDiskOperationKind, code: string) => {
    const { disk, store } = begin();
    const answers: string[] = [];
    const note = (error: Error | null): void =>
      void answers.push(error !== null && 'kind' in error ? String(error.kind) : 'ok');
    store.append(batch(1), note);
    disk.run();
    let failures = 0;
    disk.fault = (done, path) => {
      if (done !== operation || !path.endsWith('.log') || failures > 0) return null;
      failures += 1;
      return createSimFileSystemError(code);
    };

    store.append(batch(2), note);
    store.append(batch(3), note);
    store.append(batch(4), note);
    disk.run();
    store.append(batch(5), note);
    let closed = '';
    store.close((error) => {
      closed = error?.name ?? 'clean';
    });

    disk.run();
    return { disk, answers, closed };
  };

  it('in a sync is final: nothing waiting or later is acknowledged, and the sync is not tried again', () => {
    const { disk, answers, closed } = failing('sync', 'EIO');
    expect(answers).toEqual(['ok', 'io', 'io', 'io', 'io']);
    expect(closed).toBe('StorageError');
    expect(disk.trace.filter((step) => step === `sync ${DIR}/wal/00000001.log`)).toHaveLength(2);
  });

  it('in a write is as final', () => {
    expect(failing('write', 'EIO').answers).toEqual(['ok', 'io', 'io', 'io', 'io']);
  });

  it('for want of space has its own name, and what was acknowledged comes back', () => {
    const { disk, answers } = failing('write', 'ENOSPC');
    expect(answers).toEqual(['ok', 'full', 'full', 'full', 'full']);
    const { entries, tornBytes } = recoveredFrom(disk);
    expect(Array.from(entries, ({ data }) => data)).toEqual(['e1@1']);
    expect(tornBytes).toBeGreaterThan(0);
  });

  it('while opening is told, whichever step it meets', () => {
    const { disk } = begin();
    const whole = disk.afterProcessCrash();
    openOn(whole);
    for (let step = 0; step < whole.trace.length; step += 1) {
      const next = disk.afterProcessCrash();
      let count = 0;
      next.fault = () => (count++ === step ? createSimFileSystemError('EIO') : null);
      const { error, store } = openOn(next);
      // The mark's first write and the zeros ahead come after the opening.
      if (store !== null) expect(whole.trace[step]).toMatch(/^write .*(mark|log)$/);
      else expect(error).toMatchObject({ name: 'StorageError', kind: 'io' });
    }
  });
});

// The bug: a node with a full disk ended, and stayed down when there was room again. No client was
// told STORAGE_FULL.
describe('a full disk', () => {
  /** Full from the first batch on; `again` is what waits for the end of its pause. */
  const begun = (limits = SMALL) => {
    const paused: (() => void)[] = [];
    const disk = new CrashableMemoryDisk();
    const { store } = openOn(disk, undefined, undefined, {
      limits,
      pause: (again) => paused.push(again),
    });
    if (store === null) throw new Error('not opened');

    store.append({ hardState: TERM_1, entries: [], commit: asLogIndex(0) }, () => {});
    disk.run();
    disk.trace.length = 0;
    disk.fault = (operation, path) =>
      operation === 'write' && /log(\.tmp)?$/.test(path)
        ? createSimFileSystemError('ENOSPC')
        : null;

    const again = (): void => {
      paused.shift()?.();
      disk.run();
    };

    return { disk, store, paused, again };
  };

  it('refuses entries, stores term and vote, and leaves a log that goes on where it ended', () => {
    const { disk, store, again } = begun();
    const answers: string[] = [];
    const note =
      (name: string) =>
      (error: Error | null, lacksRoom = false): void => {
        answers.push(`${name} ${error?.message ?? (lacksRoom ? 'no room' : 'ok')}`);
      };

    const TERM_2 = { term: asTerm(2), votedFor: asNodeId('n3'), repairFrom: null };
    store.append(batch(1), note('1'));

    // These wait meanwhile: the entry would leave a gap, the vote would not.
    store.append({ ...batch(2), hardState: TERM_2 }, note('2'));
    store.append(
      { hardState: { ...TERM_2, term: asTerm(3) }, entries: [], commit: asLogIndex(0) },
      note('vote'),
    );

    disk.run();
    expect([answers, store.isFull]).toEqual([['1 no room', '2 no room', 'vote ok'], true]);
    expect(recoveredFrom(disk)).toMatchObject({
      entries: { length: 0 },
      tornBytes: 0,
      hardState: { term: 3, votedFor: 'n3' },
    });

    again();
    expect(store.isFull).toBe(true);
    disk.fault = () => null;
    again();
    expect(store.isFull).toBe(false);
    store.append(batch(1, 3, 2), note('again'));
    disk.run();
    expect(answers.at(-1)).toBe('again ok');
    expect(Array.from(recoveredFrom(disk).entries, ({ data }) => data)).toEqual([
      'e1@2',
      'e2@2',
      'e3@2',
    ]);
  });

  // The bug: the commit index of entries that found no room counted for those that they were to
  // replace.
  it('takes what it refused once more, in the place of entries that were never committed', () => {
    const { disk, store, again } = begun();
    const found: boolean[] = [];
    const note = (_: Error | null, lacksRoom = false): void => void found.push(lacksRoom);
    disk.fault = () => null;
    store.append(batch(1, 4, 1, 0), note);
    disk.run();
    disk.fault = (operation, path) =>
      operation === 'write' && path.endsWith('.log') ? createSimFileSystemError('ENOSPC') : null;
    store.append({ ...batch(2, 5, 2, 5), hardState: { ...TERM_1, term: asTerm(2) } }, note);
    disk.run();
    disk.fault = () => null;
    again();
    expect(recoveredFrom(disk)).toMatchObject({ entries: { length: 4 }, commitHint: 0 });
    store.append(batch(2, 5, 2, 5), note);
    disk.run();
    expect(found).toEqual([false, true, false]);
    expect(recoveredFrom(disk)).toMatchObject({ entries: { length: 6 }, commitHint: 1 });
  });

  it('loses nothing that was acknowledged when the process ends while it is full', () => {
    const { disk, store } = begun();
    disk.fault = () => null;
    store.append(batch(1), () => {});
    disk.run();
    disk.fault = (operation) => (operation === 'write' ? createSimFileSystemError('ENOSPC') : null);
    store.append(batch(2), () => {});
    disk.run();
    const { entries } = recoveredFrom(disk);
    expect(Array.from(entries, ({ data }) => data)).toEqual(['e1@1']);
  });

  it('takes small entries into the zeros ahead, where a file system writes in place', () => {
    const { disk, store } = begun();
    disk.fault = (operation, _path, grows) =>
      operation === 'write' && grows ? createSimFileSystemError('ENOSPC') : null;
    const found: boolean[] = [];
    const note = (_: Error | null, lacksRoom = false): void => void found.push(lacksRoom);
    store.append(
      { hardState: null, entries: [entry(1, 'x'.repeat(900))], commit: asLogIndex(0) },
      note,
    );

    disk.run();
    expect([found, store.isFull]).toEqual([[true], true]);

    // The entry with which a leader begins.
    store.append(
      { hardState: null, entries: [{ ...entry(1, ''), kind: 'noop' }], commit: asLogIndex(0) },
      note,
    );

    disk.run();
    expect(found).toEqual([true, false]);
    expect(recoveredFrom(disk).entries).toHaveLength(1);
  });

  it.each([
    ['succeeds', Number.POSITIVE_INFINITY],
    ['fails', 1],
  ])(
    'keeps a small entry that extends the file while an attempt to write zeros ahead %s',
    (_, writesWithRoom) => {
      const { disk, store, again } = begun({ segmentBytes: 20_000, aheadBytes: 2_048 });
      let room = 0;
      disk.fault = (operation, _path, grows) =>
        operation === 'write' && grows && room-- <= 0 ? createSimFileSystemError('ENOSPC') : null;
      let stored = 0;
      let isRefused = false;
      const append = (): void =>
        store.append(
          { hardState: null, entries: [entry(stored + 1, '')], commit: asLogIndex(0) },
          (_, lacksRoom = false) => {
            isRefused = lacksRoom;
            if (!lacksRoom) stored += 1;
          },
        );

      for (let tries = 0; tries < 1_000 && !isRefused; tries += 1) {
        append();
        disk.run();
      }

      expect(isRefused).toBe(true);
      room = writesWithRoom;
      append();
      again();
      expect(isRefused).toBe(false);
      expect(recoveredFrom(disk)).toMatchObject({ damage: null, entries: { length: stored } });
      room = Number.POSITIVE_INFINITY;
      again();
      expect(store.isFull).toBe(false);
    },
  );

  it('refuses what would need a new segment too', () => {
    const { disk, store, again } = begun();
    disk.fault = () => null;
    let stored = 0;
    const append = (index: number): void => {
      store.append(
        { hardState: null, entries: [entry(index, 'x'.repeat(400))], commit: asLogIndex(0) },
        (_, lacksRoom) => {
          if (lacksRoom !== true) stored += 1;
        },
      );
      disk.run();
    };

    append(1);
    disk.fault = (operation, path) =>
      operation === 'write' && path.endsWith('.tmp') ? createSimFileSystemError('ENOSPC') : null;
    while (!store.isFull) append(stored + 1);
    const before = stored;
    expect(disk.paths().filter((path) => path.endsWith('.tmp'))).toEqual([]);
    disk.fault = () => null;
    again();
    append(before + 1);
    expect([store.isFull, stored]).toEqual([false, before + 1]);
    expect(recoveredFrom(disk).entries).toHaveLength(stored);
  });

  it('keeps a vote waiting only where the vote itself needs room, and does not keep a log from closing', () => {
    const { disk, store, again } = begun();
    disk.fault = (operation, path) =>
      operation === 'write' && path.includes('meta') ? createSimFileSystemError('ENOSPC') : null;
    const events: string[] = [];
    const TERM_2 = { term: asTerm(2), votedFor: null, repairFrom: null };
    store.append({ hardState: TERM_2, entries: [], commit: asLogIndex(0) }, (error) =>
      events.push(error?.name ?? 'ok'),
    );

    disk.run();
    again();
    expect([events, store.isFull]).toEqual([[], true]);
    store.close((error) => events.push(`closed ${error?.name ?? ''}`));
    again();
    expect(events).toEqual(['StorageError', 'closed StorageError']);
  });
});

it.each(['failed', 'closed'])('deletes no segment of a log that has %s', (state) => {
  const { disk, store } = begin();
  for (let index = 1; index <= 40; index += 1) {
    store.append(
      { ...batch(index, 1, 1, index), entries: [entry(index, 'x'.repeat(1_000))] },
      () => {},
    );
    disk.run();
  }

  disk.fault = (operation) =>
    state === 'failed' && operation === 'write' ? createSimFileSystemError('EIO') : null;
  if (state === 'failed') store.append(batch(41), () => {});
  else store.close(() => {});
  disk.run();
  const paths = disk.paths();
  expect(paths.filter((path) => path.endsWith('.log')).length).toBeGreaterThan(2);
  store.compact(asLogIndex(40), () => {});
  disk.run();
  expect(disk.paths()).toEqual(paths);
});
