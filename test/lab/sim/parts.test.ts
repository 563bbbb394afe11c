import { describe, expect, it } from 'vitest';
import {
  asLogIndex,
  asMillis,
  asNodeId,
  asRevision,
  asTerm,
  asWallClockTime,
} from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { createSeededRandom, type RandomSource } from '../../../src/base/random.ts';
import { SIM_ALL_KEYS_QUERY } from '../../../src/lab/sim/clients/history.ts';
import { StoreModel } from '../../../src/lab/sim/clients/store-model.ts';
import { valueEquals } from '../../../src/lab/sim/clients/store-use.ts';
import { describeSimFault } from '../../../src/lab/sim/faults/faults.ts';
import { SimClock } from '../../../src/lab/sim/machine/clock.ts';
import { SimDisk } from '../../../src/lab/sim/machine/disk.ts';
import { DurabilityChecker } from '../../../src/lab/sim/machine/durability-checker.ts';
import { EventQueue } from '../../../src/lab/sim/machine/event-queue.ts';
import { SimFolder } from '../../../src/lab/sim/machine/sim-folder.ts';
import { SimTrace } from '../../../src/lab/sim/trace.ts';
import type { SessionRequestId } from '../../../src/protocol/calls/session-numbers.ts';
import type { LogEntry } from '../../../src/protocol/raft/log-entry.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand, TransactionOperation } from '../../../src/store/kv/commands.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createEmptyParts } from '../../../src/store/kv/machine-parts.ts';
import type { RaftPersistBatch } from '../../../src/store/raft/effects.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../../../src/store/raft/log/log.ts';
import type { RaftLogStore, RecoveredNodeState } from '../../../src/store/replica/ports.ts';

const entry = (index: number, inTerm = 1, data = ''): LogEntry => ({
  index: asLogIndex(index),
  term: asTerm(inTerm),
  time: asWallClockTime(0),
  kind: data === '' ? 'noop' : 'command',
  data,
});

describe('virtual time', () => {
  it('runs events by time, and those of one time in the order of scheduling', () => {
    const random = createSeededRandom(3);
    const queue = new EventQueue();
    const seen: (readonly [number, number])[] = [];
    for (let i = 0; i < 500; i += 1) {
      const at = random.integer(0, 50);
      queue.after(at, () => seen.push([at, i]));
    }
    while (queue.step(1_000));
    expect(seen).toHaveLength(500);
    expect(seen).toEqual(seen.toSorted(([a, i], [b, j]) => a - b || i - j));
    expect(queue.now).toBe(Math.max(...seen.map(([at]) => at)));
  });

  it('skips cancelled events, and stops at the given end', () => {
    const queue = new EventQueue();
    const seen: string[] = [];
    const cancel = queue.after(1, () => seen.push('cancelled'));
    queue.after(2, () => seen.push('kept'));
    queue.after(9, () => seen.push('late'));
    cancel();
    while (queue.step(5));
    expect(seen).toEqual(['kept']);
  });

  it('follows the clock rate of each machine', () => {
    const queue = new EventQueue();
    const clock = new SimClock(queue, 100);
    const pass = (ms: number): void => {
      queue.after(ms, () => {});
      while (queue.step(queue.now + ms));
    };

    const wall = clock.wallTime();
    pass(10);
    expect(clock.now()).toBe(110);
    clock.setRate(2);
    pass(10);
    expect(clock.now()).toBe(130);
    expect(clock.virtual(40)).toBe(20);
    clock.leap(500);
    expect(clock.now()).toBe(630);
    expect(clock.counted(5, 25)).toBe(5 + 2 * 10 + 500 + 2 * 5);
    expect(clock.counted(0, 10)).toBe(10);
    clock.jump(-3_600_000);
    expect(clock.wallTime()).toBe(wall + 530 - 3_600_000);
    expect(clock.now()).toBe(asMillis(630));
  });
});

describe('a simulated disk', () => {
  const diskOf = (onCrashPoint: () => void = () => {}) => {
    const queue = new EventQueue();
    const disk = new SimDisk(
      {
        now: () => 0,
        queue,
        random: createSeededRandom(1),
        syncMs: [1, 1],
        enter: (run) => run(),
        onCrashPoint,
      },
      new SimFolder(asNodeId('n1')),
    );

    const settle = (): void => {
      while (queue.step(Number.POSITIVE_INFINITY));
    };

    return { queue, disk, settle };
  };
  const written = (env: ReturnType<typeof diskOf>): (string | null)[] => {
    const results: (string | null)[] = [];
    env.disk.port.create('/f', (_, file) => {
      file?.write(Buffer.from('abc'), 0, (error) => {
        results.push(error?.message ?? null);
        file.sync((failed) => results.push(failed?.message ?? null));
      });
    });
    env.settle();
    return results;
  };

  it('completes operations after a delay, and keeps synced data', () => {
    const env = diskOf();
    expect(written(env)).toEqual([null, null]);
    expect(env.queue.now).toBeGreaterThan(1);
  });

  it('delays operations while it hangs, and completes them afterwards', () => {
    const env = diskOf();
    env.disk.hang(true);
    const results = written(env);
    expect(results).toEqual([]);
    env.disk.hang(false);
    env.settle();
    expect(results).toEqual([null, null]);
  });

  it('refuses growth when full, and fails on request', () => {
    const full = diskOf();
    full.disk.fill(true);
    expect(written(full)[0]).toMatch(/ENOSPC/);
    expect(full.disk.failed).toBe(true);
    const broken = diskOf();
    broken.disk.failNext('sync');
    expect(written(broken)).toEqual([null, expect.stringMatching(/EIO/)]);
  });

  it('fails after the given number of operations of a kind', () => {
    const { disk, settle } = diskOf();
    disk.failNext('rename', 2);
    const results: (string | null)[] = [];
    for (const name of ['/a', '/b', '/c', '/d']) {
      disk.port.create(name, () => {});
      settle();
      disk.port.rename(name, `${name}.old`, (error) => results.push(error?.message ?? null));
      settle();
    }
    expect(results).toEqual([null, null, expect.stringMatching(/EIO/), null]);
  });

  it('ends the process before the step that was armed', () => {
    let reached = 0;
    const env = diskOf(() => {
      reached += 1;
    });
    env.disk.armCrash(/./, 1);
    expect(written(env)).toEqual([]);
    expect(reached).toBe(1);
  });
});

describe('the durability check of a disk', () => {
  const batch = (entries: readonly LogEntry[], inTerm: number | null = null): RaftPersistBatch => ({
    hardState:
      inTerm === null ? null : { term: asTerm(inTerm), votedFor: asNodeId('n1'), repairFrom: null },
    entries,
    commit: asLogIndex(0),
  });
  const recovered = (entries: readonly LogEntry[], inTerm: number): RecoveredNodeState => ({
    hardState: {
      term: asTerm(inTerm),
      votedFor: inTerm === 0 ? null : asNodeId('n1'),
      repairFrom: null,
    },
    snapshot: null,
    offset: BEFORE_FIRST_LOG_ENTRY,
    entries,
    commitHint: asLogIndex(0),
    tornBytes: 0,
    damage: null,
  });
  /** Acknowledges the first `acknowledged` batches. */
  const checkerAfter = (
    batches: readonly RaftPersistBatch[],
    acknowledged: number,
  ): DurabilityChecker => {
    const checker = new DurabilityChecker('n1');
    let left = acknowledged;
    const store: RaftLogStore = {
      append: (_, done) => {
        left -= 1;
        if (left >= 0) done(null);
      },
      isFull: false,
      compact: (_, done) => done(null),
      syncTimes: () => ({ p50Ms: 0, p99Ms: 0, maxMs: 0, count: 0 }),
      close: () => {},
    };

    const watched = checker.watch(store);
    for (const each of batches) watched.append(each, () => {});
    return checker;
  };
  const history = [batch([entry(1), entry(2)], 1), batch([entry(2, 2)], 2), batch([entry(3, 2)])];

  it('accepts what was acknowledged, and what came later up to the end of any batch', () => {
    for (const entries of [
      [entry(1), entry(2)],
      [entry(1), entry(2, 2)],
      [entry(1), entry(2, 2), entry(3, 2)],
    ]) {
      expect(() =>
        checkerAfter(history, 1).checkRecovered(recovered(entries, 1), false),
      ).not.toThrow();
    }
  });

  it('detects a missing entry, replacement or vote', () => {
    expect(() => checkerAfter(history, 1).checkRecovered(recovered([entry(1)], 1), false)).toThrow(
      /what the disk acknowledged/,
    );
    expect(() =>
      checkerAfter(history, 2).checkRecovered(recovered([entry(1), entry(2)], 2), false),
    ).toThrow(/what the disk acknowledged/);
    expect(() =>
      checkerAfter(history, 2).checkRecovered(recovered([entry(1), entry(2, 2)], 1), false),
    ).toThrow(/term and vote/);
  });

  it('accepts a lost end of the log only after bit rot, and only in a new term', () => {
    const damage = { file: 'x', offset: 0, detail: 'x', firstLost: asLogIndex(2), quarantined: [] };
    const repairing = (entries: readonly LogEntry[], inTerm: number): RecoveredNodeState => ({
      ...recovered(entries, inTerm),
      hardState: { term: asTerm(inTerm), votedFor: null, repairFrom: asTerm(inTerm) },
      damage,
    });

    const check = (found: RecoveredNodeState, isCorrupted = true) =>
      checkerAfter(history, 3).checkRecovered(found, isCorrupted);
    for (const entries of [[], [entry(1)], [entry(1), entry(2)], [entry(1), entry(2, 2)]]) {
      expect(() => check(repairing(entries, 3))).not.toThrow();
    }

    expect(() => check(repairing([entry(1)], 3), false)).toThrow(/only rot damages a log/);
    expect(() => check(repairing([entry(1)], 2))).toThrow(/a repair begins in a new term/);
    expect(() => check({ ...recovered([entry(1)], 3), damage })).toThrow(
      /a repair begins in a new term/,
    );

    expect(() => check(repairing([entry(1, 2)], 3))).toThrow(/what remains of a damaged log/);
    // What was replaced stands in the file still: a second damage, before its replacement, brings
    // it back.
    const twice = checkerAfter(history, 3);
    twice.checkRecovered(repairing([entry(1), entry(2, 2)], 3), true);
    expect(() =>
      twice.checkRecovered(repairing([entry(1), entry(2, 2), entry(3, 2)], 4), true),
    ).toThrow(/what remains of a damaged log/);

    expect(() => twice.checkRecovered(repairing([entry(1), entry(2)], 4), true)).not.toThrow();
    expect(() => twice.checkRecovered(repairing([entry(1), entry(2, 2)], 5), true)).toThrow(
      /what remains of a damaged log/,
    );
  });
});

interface ExtendedCommandDraw {
  readonly random: RandomSource;
  readonly index: number;
  readonly key: string;
  readonly current: string | null;
  readonly request: SessionRequestId | null;
}

function extendedCommand({ random, index, key, current, request }: ExtendedCommandDraw): KvCommand {
  const kind = random.next();
  // Leases are few, so that puts often find one.
  const lease = random.next() < 0.5 ? null : random.integer(1, index);
  if (kind < 0.2) return { type: 'grant-lease', ttlMs: random.integer(1, 9), request };
  if (kind < 0.3) return { type: 'revoke-lease', lease: lease ?? index, request };
  if (kind < 0.35) {
    return { type: 'compact', revision: asRevision(random.integer(0, index >> 1)), request };
  }

  const operations = (list: number): TransactionOperation[] =>
    Array.from({ length: random.integer(0, 4) }, (_, place): TransactionOperation => {
      const start = `k${random.integer(0, 5)}`;
      const end = random.next() < 0.2 ? null : `k${random.integer(0, 5)}~`;
      if (random.next() < 0.2) return { type: 'delete', start, end };

      const query = {
        ...SIM_ALL_KEYS_QUERY,
        start,
        end,
        limit: random.integer(0, 3),
        reverse: random.next() < 0.3,
      };
      if (random.next() < 0.3) return { type: 'range', query };

      return {
        type: 'put',
        key: `k${random.integer(0, 5)}`,
        value: `v${index}.${list}.${place}`,
        lease,
      };
    });

  const compares = [valueEquals(key, current)].slice(random.integer(0, 2));
  return { type: 'transaction', compares, success: operations(0), failure: operations(1), request };
}

describe('the model of the store', () => {
  it.each([LIMITS, { sessions: 2, sessionReplies: 3, sessionReplyUnits: 9 }])(
    'answers as the real one does, with $sessions sessions',
    (limits) => {
      const random = createSeededRandom(11);
      const model = new StoreModel(false, limits);
      const machine = new KvMachine(createEmptyParts(limits));
      const replies = new Set<string | undefined>();
      for (let index = 1; index <= 3_000; index += 1) {
        const key = `k${random.integer(0, 5)}`;
        const request =
          random.next() < 0.3
            ? null
            : {
                session: random.integer(1, 20),
                sequence: random.integer(1, 40),
                acknowledged: random.integer(0, 20),
              };
        const kind = random.integer(0, 12);
        const value = `v${index}`;
        const current =
          random.next() < 0.6 ? (machine.get(key)?.value.toString() ?? null) : 'other';
        let data: string;
        if (kind === 0) {
          data = encodeKvCommand({ type: 'open-session' });
        } else if (kind < 4) {
          data = encodeKvCommand({ type: 'put', key, value, request });
        } else if (kind < 6) {
          data = encodeKvCommand({ type: 'cas', key, expect: current, value, request });
        } else if (kind < 8) {
          data = encodeKvCommand({ type: 'delete', key, request });
        } else {
          data = encodeKvCommand(extendedCommand({ random, index, key, current, request }));
        }
        model.apply(entry(index, 1, data));
        expect(model.replyAt(index)).toEqual(machine.apply(asLogIndex(index), data).reply);
        expect(model.at(key, model.revision)).toEqual(machine.get(key));
        expect([...model.leases.keys()]).toEqual([...machine.leases.keys()]);
        replies.add(model.replyAt(index)?.type);
      }

      expect(replies.size).toBe(10);
      expect(model.revision).toBe(machine.revision);
      expect(model.revision).toBeGreaterThan(400);
    },
  );
});

describe('the trace', () => {
  it('has a different hash for a different history, and keeps the last lines', () => {
    const traced = (words: readonly string[]): SimTrace => {
      const trace = new SimTrace(() => 1, null);
      for (const word of words) trace.note('n1', word);
      return trace;
    };

    const many = Array.from({ length: 200 }, (_, i) => `line ${i}`);
    expect(traced(many).hash()).toBe(traced(many).hash());
    expect(traced(many).hash()).not.toBe(
      traced([...many.slice(0, 100), 'another', ...many.slice(101)]).hash(),
    );

    expect(
      traced(many)
        .last(3)
        .map(({ what }) => what),
    ).toEqual(['line 197', 'line 198', 'line 199']);

    expect(traced(['one']).last(3)).toHaveLength(1);
  });

  it('names a fault on one line', () => {
    const words = describeSimFault({
      kind: 'partition',
      groups: [[asNodeId('n1')], [asNodeId('n2'), asNodeId('n3')]],
      forMs: 500,
      atMs: 1_250,
    });
    expect(words).toBe('1.250 s  partition  groups n1 / n2,n3  forMs 500');
  });
});
