import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, asWallClockTime } from '../../../../src/base/brand.ts';
import { createSeededRandom } from '../../../../src/base/random.ts';
import type { SnapshotMetadata } from '../../../../src/protocol/raft/log-entry.ts';
import { encodeKvCommand } from '../../../../src/store/kv/command-text.ts';
import { KvMachine } from '../../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource } from '../../../../src/store/kv/snapshot.ts';
import type { StoredSnapshot } from '../../../../src/store/raft/stored-state.ts';
import type { SnapshotReceiveResult } from '../../../../src/store/replica/ports.ts';
import { CrashableMemoryDisk } from '../../../../src/store/storage/memory/memory-disk.ts';
import {
  type LoadedSnapshot,
  readVerifiedSnapshotFile,
} from '../../../../src/store/storage/snapshots/snapshot-file.ts';
import {
  filterSnapshotFileNames,
  SnapshotFileStore,
} from '../../../../src/store/storage/snapshots/snapshot-file-store.ts';
import {
  encodeSnapshotFooter,
  encodeSnapshotFrame,
  encodeSnapshotHeader,
  SnapshotParser,
} from '../../../../src/store/storage/snapshots/snapshot-format.ts';
import { seededCrc32 } from '../../../../src/store/storage/wal/record.ts';
import { CLUSTER } from '../../../support/log-world.ts';

const DIR = '/data/snap';

function machineOf(count: number, label = 'v'): KvMachine {
  const machine = new KvMachine();
  machine.apply(asLogIndex(1), 'o');
  for (let i = 2; i <= count; i += 1) {
    const request = i % 3 === 0 ? { session: 1, sequence: i, acknowledged: i - 3 } : null;
    machine.apply(
      asLogIndex(i),
      encodeKvCommand({
        type: 'put',
        key: `k${i % 17}`,
        value: `${label}${i}`.repeat(i % 9),
        request,
      }),
    );
  }

  return machine;
}

const headAt = (index: number, inTerm = 2): SnapshotMetadata => ({
  last: { index: asLogIndex(index), term: asTerm(inTerm) },
  time: asWallClockTime(1_700_000_000_000),
  configuration: { voters: [asNodeId('n1'), asNodeId('n2')], outgoing: [], learners: [] },
});

function storeOn(disk: CrashableMemoryDisk): SnapshotFileStore {
  disk.makeDir(DIR, () => {});
  disk.run();
  return new SnapshotFileStore({
    marker: { raise: (_, done) => done(null) },
    disk,
    dir: DIR,
    clusterId: CLUSTER,
    names: filterSnapshotFileNames(namesIn(disk)),
    newest: null,
  });
}

const namesIn = (disk: CrashableMemoryDisk): string[] =>
  disk
    .paths()
    .filter((path) => path.startsWith(`${DIR}/`))
    .map((path) => path.slice(DIR.length + 1));

function take(
  store: SnapshotFileStore,
  disk: CrashableMemoryDisk,
  machine: KvMachine,
  index: number,
): StoredSnapshot | null {
  let taken: StoredSnapshot | null = null;
  using cut = createSnapshotChunkSource(machine, 100);

  // history-file.test.ts covers the history.
  const state = {
    counts: cut.counts,
    level: 6 as const,
    usesBinaryKeys: cut.usesBinaryKeys,
    history: null,
    next: () => cut.next(),
    [Symbol.dispose]: () => {},
  };

  store.write(headAt(index), state, (error, snapshot) => {
    if (error !== null) throw error;
    taken = snapshot;
  });

  disk.run();
  return taken;
}

function load(
  disk: CrashableMemoryDisk,
  path: string,
): { error: Error | null; loaded: LoadedSnapshot | null } {
  let result: { error: Error | null; loaded: LoadedSnapshot | null } = {
    error: new Error('no answer'),
    loaded: null,
  };
  readVerifiedSnapshotFile({ disk, path, clusterId: CLUSTER, restores: true }, (error, loaded) => {
    result = { error, loaded };
  });
  disk.run();
  return result;
}

function pathOf(disk: CrashableMemoryDisk): string {
  return `${DIR}/${filterSnapshotFileNames(namesIn(disk)).at(-1)}`;
}

/** The same snapshot with another version in its header and another hash of its state. */
function rewritten(bytes: Buffer, version: number): Buffer {
  const chunks: Buffer[] = [];
  const parser = new SnapshotParser(CLUSTER, (chunk) => chunks.push(Buffer.from(chunk)));
  parser.push(bytes);
  const footer = parser.end();
  const { bytes: header } = encodeSnapshotHeader(footer, CLUSTER);
  header.writeUInt32LE(version, 8);
  let chain = seededCrc32(header.subarray(8), 0);
  header.writeUInt32LE(chain, 4);
  const frames = chunks.map((chunk) => {
    const frame = encodeSnapshotFrame(chunk, chain);
    chain = frame.chain;
    return frame.bytes;
  });

  const whole = Buffer.concat([header, ...frames]);
  const hash = createHash('sha256').update(whole).digest('hex');
  const counts = { ...footer.counts, hash: 1 + footer.counts.hash };
  return Buffer.concat([whole, encodeSnapshotFooter({ ...footer, counts, hash }, chain).bytes]);
}

describe('a snapshot on the disk', () => {
  it('is refused when its state has another hash, or when it is of another version', () => {
    const disk = new CrashableMemoryDisk();
    const machine = machineOf(200);
    take(storeOn(disk), disk, machine, 200);
    const path = pathOf(disk);
    const bytes = disk.peek(path);
    disk.put(path, rewritten(bytes, 2));
    expect(load(disk, path).error?.message).toContain('the state does not match the snapshot');
    for (const version of [1, 3]) {
      disk.put(path, rewritten(bytes, version));
      expect(load(disk, path).error?.message).toContain(`the format version ${version} is unknown`);
    }
  });

  it('is restored unchanged', () => {
    const disk = new CrashableMemoryDisk();
    const store = storeOn(disk);
    const machine = machineOf(200);
    const snapshot = take(store, disk, machine, 200);
    expect(store.newest).toEqual(snapshot);
    const { loaded } = load(disk, pathOf(disk));
    expect(loaded?.snapshot).toEqual(snapshot);
    expect(loaded?.machine?.hash()).toBe(machine.hash());
    expect(disk.peek(pathOf(disk))).toHaveLength(snapshot?.sizeBytes ?? 0);
  });

  it('is refused when a byte is changed, missing or added', () => {
    const disk = new CrashableMemoryDisk();
    take(storeOn(disk), disk, machineOf(30), 30);
    const path = pathOf(disk);
    const whole = disk.peek(path);
    const random = createSeededRandom(1);
    const refused = (bytes: Buffer, what: string): void => {
      disk.put(path, bytes);
      const { error, loaded } = load(disk, path);
      expect(loaded, what).toBeNull();
      expect(error, what).toMatchObject({ kind: 'corrupt' });
    };

    for (let at = 0; at < whole.length; at += 1) {
      // Eight bytes of the header mean nothing, and are covered all the same.
      const bytes = Buffer.from(whole);
      bytes[at] = (bytes[at] ?? 0) ^ (1 << random.integer(0, 8));
      refused(bytes, `byte ${at}`);
      if (at % 7 === 0) refused(whole.subarray(0, at), `${at} bytes`);
    }

    refused(Buffer.concat([whole, Buffer.from([0])]), 'one byte more');
  });

  it('can be read in portions of any size', () => {
    const disk = new CrashableMemoryDisk();
    take(storeOn(disk), disk, machineOf(120), 120);
    const bytes = disk.peek(pathOf(disk));
    const chunksOf = (portions: () => number): Buffer[] => {
      const chunks: Buffer[] = [];
      const parser = new SnapshotParser(CLUSTER, (chunk) => chunks.push(Buffer.from(chunk)));
      for (let at = 0; at < bytes.length;) {
        const end = Math.min(bytes.length, at + portions());
        const portion = Buffer.from(bytes.subarray(at, end));
        parser.push(portion);
        portion.fill(0xff);
        at = end;
      }
      expect(parser.end().last.index).toBe(120);
      return chunks;
    };

    const whole = chunksOf(() => bytes.length);
    expect(whole.length).toBeGreaterThan(5);
    for (const size of [1, 3, 8, 63, 64, 65, 110, 1_000]) {
      expect(chunksOf(() => size)).toEqual(whole);
    }

    const random = createSeededRandom(2);
    for (let round = 0; round < 50; round += 1) {
      expect(chunksOf(() => random.integer(1, 300))).toEqual(whole);
    }
  });

  it('is restored from many portions, and damage in any of them is reported only after all reads have ended', () => {
    const disk = new CrashableMemoryDisk();
    const machine = new KvMachine();
    const value = 'x'.repeat(5_000);
    for (let i = 1; i <= 150; i += 1) {
      const command = encodeKvCommand({
        type: 'put',
        key: `ä${i % 3 === 0 ? i : `${i}k`}`,
        value: `${value}${i}`,
        request: null,
      });
      machine.apply(asLogIndex(i), command);
    }

    take(storeOn(disk), disk, machine, 150);
    const path = pathOf(disk);
    const copy = load(disk, path).loaded?.machine;
    expect(copy?.hash()).toBe(machine.hash());
    expect(copy?.recomputedHash()).toBe(machine.hash());
    const whole = disk.peek(path);
    for (const at of [100, 200_000, 300_000, 600_000, whole.length - 10]) {
      const bytes = Buffer.from(whole);
      bytes[at] = (bytes[at] ?? 0) ^ 4;
      disk.put(path, bytes);
      disk.trace.length = 0;
      expect(load(disk, path).error, `byte ${at}`).toMatchObject({ kind: 'corrupt' });
      expect(disk.trace.filter((step) => step.startsWith('close'))).toHaveLength(1);
      expect(disk.trace.at(-1), `byte ${at}`).toContain('close');
    }
  });

  it('does not replace the previous one if it is damaged when it is read back', () => {
    const disk = new CrashableMemoryDisk();
    const store = storeOn(disk);
    const previous = take(store, disk, machineOf(10), 10);
    const names = namesIn(disk);
    disk.fault = (operation, path) => {
      if (operation === 'open') disk.flip(path, 200, 0);
      return null;
    };
    expect(() => take(store, disk, machineOf(20), 20)).toThrow('a frame is damaged');
    expect([store.newest, namesIn(disk)]).toEqual([previous, names]);
  });

  it('is refused by another cluster', () => {
    const disk = new CrashableMemoryDisk();
    take(storeOn(disk), disk, machineOf(5), 5);
    let refusal: Error | null = null;
    readVerifiedSnapshotFile(
      { disk, path: pathOf(disk), clusterId: 'f'.repeat(32), restores: false },
      (error, _loaded) => {
        refusal = error;
      },
    );

    disk.run();
    expect(refusal).toMatchObject({
      message: expect.stringContaining(`belongs to cluster ${CLUSTER}`),
    });
  });

  it('is either complete or absent after a crash or a power loss at any step', () => {
    const steps = new CrashableMemoryDisk();
    take(storeOn(steps), steps, machineOf(60), 60);
    let whole = 0;
    for (let crashAt = 1; crashAt <= steps.steps; crashAt += 1) {
      for (const power of [false, true]) {
        const disk = new CrashableMemoryDisk();
        const store = storeOn(disk);
        disk.crashAt = crashAt;
        const named = take(store, disk, machineOf(60), 60);
        const random = createSeededRandom(crashAt);
        const next = power ? disk.afterPowerLoss(random) : disk.afterProcessCrash(random);
        const names = filterSnapshotFileNames(namesIn(next));
        for (const name of names) {
          expect(load(next, `${DIR}/${name}`).error, `step ${crashAt}`).toBeNull();
        }
        if (named !== null) expect(names).toHaveLength(1);
        whole += names.length;
      }
    }

    expect(whole).toBeGreaterThan(0);
  });

  it('stops at once when it is cancelled, and leaves no file', () => {
    const disk = new CrashableMemoryDisk();
    const store = storeOn(disk);
    let answers = 0;
    using cut = createSnapshotChunkSource(machineOf(100), 50);
    const cancel = store.write(headAt(100), cut, (_, snapshot) => {
      expect(snapshot).toBeNull();
      answers += 1;
    });

    cancel();
    disk.run();
    expect(answers).toBe(1);
    expect(namesIn(disk)).toEqual([]);
  });

  it('is removed once two newer ones exist, unless it is being read', () => {
    const disk = new CrashableMemoryDisk();
    const store = storeOn(disk);
    const retired: number[] = [];
    const retire = (): void => {
      store.retire((_, upTo) => retired.push(upTo ?? -1));
      disk.run();
    };

    const first = take(store, disk, machineOf(10), 10);
    retire();
    take(store, disk, machineOf(20), 20);
    retire();
    store.read(first ?? expect.unreachable(), 0, 10, () => {});
    disk.run();
    take(store, disk, machineOf(30), 30);
    retire();
    expect(retired).toEqual([0, 10, 20]);
    expect(filterSnapshotFileNames(namesIn(disk)).map((name) => Number(name.slice(0, 16)))).toEqual(
      [10, 20, 30],
    );

    disk.steps += 100_000;
    retire();
    expect(filterSnapshotFileNames(namesIn(disk)).map((name) => Number(name.slice(0, 16)))).toEqual(
      [20, 30],
    );
  });
});

describe('a snapshot that is received', () => {
  /** A sender's bytes, and a receiver. */
  function pair() {
    const from = new CrashableMemoryDisk();
    const machine = machineOf(150);
    const snapshot = take(storeOn(from), from, machine, 150) ?? expect.unreachable();
    const bytes = from.peek(pathOf(from));
    const to = new CrashableMemoryDisk();
    const store = storeOn(to);
    const send = (
      offset: number,
      count: number,
      name = snapshot,
    ): SnapshotReceiveResult | Error => {
      let answer: SnapshotReceiveResult | Error = new Error('no answer');
      store.receive(
        {
          from: asNodeId('n2'),
          snapshot: name,
          offset,
          data: Buffer.from(bytes.subarray(offset, offset + count)),
        },
        (error, received) => {
          answer = error ?? received ?? new Error('nothing');
        },
      );

      to.run();
      return answer;
    };

    return { machine, snapshot, bytes, to, store, send };
  }

  it('results in the same file, and returns its state at once', () => {
    const { machine, snapshot, bytes, to, store, send } = pair();
    let next = 0;
    for (let turn = 0; turn < 1_000; turn += 1) {
      const answer = send(next, 997);
      if (answer instanceof Error) throw answer;
      next = answer.next;
      if (answer.loaded === null) continue;
      expect(answer.loaded.snapshot).toEqual(snapshot);
      expect(answer.loaded.machine.hash()).toBe(machine.hash());
      expect(to.peek(pathOf(to)).equals(bytes)).toBe(true);
      expect(store.newest).toEqual(snapshot);
      return;
    }

    expect.unreachable();
  });

  it('accepts pieces only in order, and reports the offset that it expects', () => {
    const { snapshot, send } = pair();
    expect(send(500, 500)).toEqual({ next: 0, loaded: null });
    expect(send(0, 500)).toEqual({ next: 500, loaded: null });
    expect(send(0, 500)).toEqual({ next: 500, loaded: null });
    expect(send(1_000, 500)).toEqual({ next: 500, loaded: null });
    expect(send(500, 500)).toEqual({ next: 1_000, loaded: null });

    // Another snapshot begins anew.
    const other = { ...snapshot, hash: '0'.repeat(64) };
    expect(send(1_000, 500, other)).toEqual({ next: 0, loaded: null });
    expect(send(0, 500, other)).toEqual({ next: 500, loaded: null });
    expect(
      send(500, snapshot.sizeBytes, { ...snapshot, sizeBytes: snapshot.sizeBytes - 1 }),
    ).toEqual({ next: 0, loaded: null });
  });

  it('is refused and starts again if it is not the snapshot that was announced', () => {
    const { snapshot, bytes, to, send } = pair();
    expect(send(0, bytes.length, { ...snapshot, hash: '0'.repeat(64) })).toMatchObject({
      kind: 'corrupt',
    });
    bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
    expect(send(0, bytes.length)).toMatchObject({ kind: 'corrupt' });
    expect(namesIn(to)).toEqual([]);
    bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
    expect(send(0, bytes.length)).toMatchObject({ next: 0, loaded: { snapshot } });
  });

  it('is not installed if its sync fails, although it can be read back', () => {
    const { bytes, to, store, send } = pair();
    const failure = new Error('EIO');
    to.fault = (operation) => (operation === 'sync' ? failure : null);
    expect(send(0, bytes.length)).toBe(failure);
    expect([store.newest, namesIn(to)]).toEqual([null, []]);
  });

  it('leaves no file on a full disk, so that the next attempt can succeed', () => {
    const { bytes, to, send } = pair();
    send(0, 500);
    to.fault = (operation) => (operation === 'write' ? new Error('ENOSPC') : null);
    expect(send(500, 500)).toBeInstanceOf(Error);
    to.fault = () => null;
    expect(namesIn(to)).toEqual([]);
    expect(send(500, 500)).toEqual({ next: 0, loaded: null });
    expect(send(0, bytes.length)).toMatchObject({ next: 0, loaded: {} });
  });
});

it('finds a flipped bit, and keeps the older snapshot as the fallback in place of the damaged one', () => {
  const disk = new CrashableMemoryDisk();
  const store = storeOn(disk);
  const [intact, damaged] = [10, 20].map(
    (index) => take(store, disk, machineOf(index), index) ?? expect.unreachable(),
  );

  disk.flip(`${DIR}/${filterSnapshotFileNames(namesIn(disk))[1]}`, 200, 0);
  const errors: unknown[] = [];
  for (const snapshot of [intact, damaged]) {
    store.verify(snapshot ?? expect.unreachable(), (error) => errors.push(error));
    disk.run();
  }

  expect(errors).toMatchObject([null, { kind: 'corrupt' }]);
  take(store, disk, machineOf(30), 30);
  store.retire(() => {});
  disk.run();
  expect(filterSnapshotFileNames(namesIn(disk)).map((name) => Number(name.slice(0, 16)))).toEqual([
    10, 30,
  ]);
});

it('deletes an old snapshot once, and releases no log if the directory cannot be synced', () => {
  const disk = new CrashableMemoryDisk();
  const store = storeOn(disk);
  for (const index of [10, 20, 30]) take(store, disk, machineOf(index), index);
  const answers: unknown[] = [];
  for (const failing of ['syncDir', 'unlink']) {
    disk.fault = (operation) => (operation === failing ? new Error('EIO') : null);
    store.retire((_, upTo) => answers.push(upTo));
    disk.run();
  }
  expect(answers).toEqual([null, 20]);
});
