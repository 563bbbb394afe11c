import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asLogIndex, asRevision, asWallClockTime } from '../../../src/base/brand.ts';
import { singleKeyRange } from '../../../src/protocol/keys/key-order.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { HistoryRestorer } from '../../../src/store/kv/history-records.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../../src/store/kv/snapshot.ts';
import { ALL_KEYS, AppliedStore } from '../../support/applied-store.ts';
import { searchSize } from '../../support/search-size.ts';

const KEYS = ['a', 'b', 'ä', '😀'];
const key = fc.constantFrom(...KEYS);
const value = fc.constantFrom('', 'x', 'ü', '\udc80\udcff', 'y'.repeat(3_000));
const command: fc.Arbitrary<KvCommand> = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(key, value).map(([key, value]) => put([key], value)) },
  {
    weight: 2,
    arbitrary: fc.tuple(fc.subarray(KEYS), value).map(([keys, value]) => put(keys, value)),
  },
  { weight: 2, arbitrary: key.map((key) => ({ type: 'delete', key, request: null }) as const) },
  {
    weight: 1,
    arbitrary: fc
      .nat({ max: 20 })
      .map((at) => ({ type: 'compact', revision: asRevision(at), request: null }) as const),
  },
);
const commands = fc.array(command, { maxLength: 30, size: 'max' });
const limits = fc.record({
  changes: fc.nat({ max: 60 }),
  units: fc.constantFrom(50, 10_000, 1e9),
});

function put(keys: readonly string[], value: string): KvCommand {
  const success = keys.map((key) => ({ type: 'put', key, value, lease: null }) as const);
  return { type: 'transaction', compares: [], success, failure: [], request: null };
}

function apply(machine: KvMachine, log: readonly KvCommand[], from: number, to: number): void {
  for (const [at, each] of [...log.entries()].slice(from, to)) {
    machine.apply(asLogIndex(at + 1), encodeKvCommand(each), asWallClockTime(10 * at));
  }
}

/** All that a client can learn of the history. Values become text. */
function visible(machine: KvMachine): unknown {
  const { compactedBelow, history, revision } = machine;
  const revisions = Array.from({ length: revision - compactedBelow + 1 }, (_, at) =>
    asRevision(compactedBelow + at),
  );

  const changes = revisions.map((at) =>
    history.changesOf(at).map((change) => ({ ...change, deletedAt: null })),
  );

  const ranges = revisions.toReversed().map((at) => machine.rangeAt(ALL_KEYS, at));
  const versions = KEYS.map((key) => machine.keyHistory({ key, limit: 0, before: null }));
  const dropped = Array.from({ length: history.compactedBelow }, (_, at) =>
    KEYS.map((key) => machine.droppedPuts(singleKeyRange(key), at + 1)),
  );

  return JSON.parse(JSON.stringify({ compactedBelow, dropped, changes, ranges, versions }));
}

describe('a history that is restored', () => {
  it('is that of a machine which never restarted, also if writes continue while it is saved', async () => {
    const chunkBytes = fc.constantFrom(1, 300, 65_536);
    await fc.assert(
      fc.property(
        commands,
        commands,
        limits,
        chunkBytes,
        fc.nat({ max: 3 }),
        (before, after, limit, bytes, writesPerChunk) => {
          const log = [...before, ...after];
          const machine = new KvMachine();
          machine.limitHistory(limit);
          apply(machine, log, 0, before.length);
          using source = createSnapshotChunkSource(machine, bytes);
          const state = new SnapshotRestorer();
          const history = new HistoryRestorer();
          for (let chunk = source.next(); chunk !== null; chunk = source.next()) state.add(chunk);
          const copy = state.finish(source.counts);
          let applied = before.length;
          for (let chunk = source.history?.next(); chunk != null; chunk = source.history?.next()) {
            history.add(chunk);
            chunk.fill(0);
            apply(machine, log, applied, applied + writesPerChunk);
            applied += writesPerChunk;
          }

          if (source.history !== null) history.finish(copy);
          copy.limitHistory(limit);
          apply(machine, log, applied, log.length);
          apply(copy, log, before.length, log.length);
          expect(visible(copy)).toEqual(visible(machine));
          expect(copy.hash()).toBe(machine.hash());
        },
      ),
      { numRuns: searchSize(300) },
    );
  });

  it('is cut to the limits of the node that loads it', () => {
    const store = new AppliedStore();
    for (let at = 0; at < 10; at += 1) store.put(['a', 'b'], 'x');
    store.restart();
    const after = [20, 5, 1].map((changes) => {
      store.machine.limitHistory({ changes, units: 1e9 });
      return store.machine.compactedBelow;
    });
    store.machine.limitHistory({ changes: 1, units: 1 });
    expect([...after, store.machine.compactedBelow]).toEqual([0, 8, 9, 10]);
  });

  it('keeps the empty first revision, and the chosen ids of leases whose keys are gone', () => {
    const store = new AppliedStore();
    store.apply({
      type: 'etcd-transaction',
      compares: [],
      success: [],
      failure: [],
      request: null,
    });

    const leases = ['-7', '8000'].map((alias) => {
      store.apply({ type: 'grant-lease', ttlMs: 1_000, alias, request: null });
      const lease = store.index;
      store.put(['a'], alias, lease);
      return lease;
    });

    store.put(['a'], 'without a lease');
    for (const lease of leases) {
      store.apply({ type: 'revoke-lease', lease, request: null });
      store.restart();
    }

    const { compactedBelow, history, leaseIds } = store.machine;
    expect([compactedBelow, history.countOf(1), history.countOf(2)]).toEqual([0, 0, 1]);
    expect(leases.map((lease) => leaseIds.publicIdOf(lease))).toEqual(['-7', '8000']);
  });

  it('is read from the bytes of format 4, and must end at the revision of its snapshot', () => {
    const store = new AppliedStore();
    store.apply({ type: 'grant-lease', ttlMs: 1_000, alias: '9', request: null });
    store.put(['a', 'b'], 'x', 1);
    store.put(['a'], '\udcff');
    store.apply({ type: 'revoke-lease', lease: 1, request: null });
    using source = createSnapshotChunkSource(store.machine, 65_536);
    const chunk = source.history?.next() ?? expect.unreachable();
    expect(chunk.toString('base64')).toMatchInlineSnapshot(
      `"AQAAAAAAAAAAABJrAAAAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAPC/AAAAAAAA8L8AAAAAAADwPwAAAAAAAPA/AAAAAAAA8L8AAAAAAAAAAAAAAAAAAAAAAgAAAAQAAAAEAAAAAAAAAAVheAAAAAAAAPA/AAAAAAAAAAACawAAAAAAAAAAAABAAAAAAAAAAAAAAAAAAADwvwAAAAAAAPC/AAAAAAAA8D8AAAAAAADwPwAAAAAAAPC/AAAAAAAAAAAAAAAAAAAAAAIAAAAEAAAABAAAAAAAAAAFYngAAAAAAADwPwAAAAAAAAAAImoAAAAAAAAAAAAIQAAAAAAAAAAAAAAAAAAA8L8AAAAAAADwvwAAAAAAAPA/AAAAAAAAAEAAAAAAAADwPwAAAAAAAPA/AAAAAAAA8D8EAAAABAAAAAAAAAAAAAAABWEAAAAAAAAAAAAAAAAAAPA/AQAAAP8BAAAAeAJrAAAAAAAAAAAAEEAAAAAAAAAAAAAAAAAAAPC/AAAAAAAA8L8AAAAAAAAAAAAAAAAAAAAAAAAAAAAA8D8AAAAAAADwPwAAAAAAAPA/AgAAAAQAAAAAAAAABAAAAAZieAAAAAAAAAAAAAAAAAAA8D8DAAAAAAAA8D8AAAAAAAAIQAkAAAAAAAAA"`,
    );

    const restorer = new HistoryRestorer();
    restorer.add(chunk);
    expect(() => restorer.finish(new KvMachine())).toThrow('does not end at the revision');
    expect(() => new HistoryRestorer().add(chunk.subarray(0, 30))).toThrow('ends beyond its chunk');
    expect(() => new HistoryRestorer().add(chunk.subarray(10))).toThrow('unexpected record');
  });
});
