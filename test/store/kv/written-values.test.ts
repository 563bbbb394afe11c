/**
 * Applies the same logs to the state machine and to the simulator's reference model, and compares
 * every reply, every revision of the past, and what a watch gets.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { asLogIndex, asRevision, asTerm, asWallClockTime } from '../../../src/base/brand.ts';
import { StoreModel } from '../../../src/lab/sim/clients/store-model.ts';
import type { RevisionHistoryLimits } from '../../../src/protocol/keys/history.ts';
import { getChangedKey } from '../../../src/store/kv/change.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { HistoryRestorer } from '../../../src/store/kv/history-records.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { createSnapshotChunkSource, SnapshotRestorer } from '../../../src/store/kv/snapshot.ts';
import { ALL_KEYS } from '../../support/applied-store.ts';
import { searchSize } from '../../support/search-size.ts';

const KEYS = [...'abcdefghijkl'];
const key = fc.constantFrom(...KEYS);
/** Each write adds its own number, so that a value of another version is noticed. */
const filler = fc.constantFrom('', 'x', '漢', '\udcff', 'y'.repeat(2_040), '漢'.repeat(700));

const step = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      type: fc.constant('put'),
      keys: fc.subarray(KEYS, { minLength: 1 }),
      filler,
    }),
  },
  { weight: 8, arbitrary: fc.record({ type: fc.constant('put'), keys: fc.tuple(key), filler }) },
  {
    weight: 3,
    arbitrary: fc.record({
      type: fc.constant('put-all'),
      keys: fc.array(key, { minLength: 1 }),
      filler,
      perRevision: fc.integer({ min: 1, max: 10 }),
    }),
  },
  {
    weight: 6,
    arbitrary: fc.record({ type: fc.constant('delete'), start: key, end: fc.option(key) }),
  },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('compact'), back: fc.nat(4) }) },
  {
    weight: 3,
    arbitrary: fc.record({ type: fc.constant('watch'), back: fc.nat(30), count: fc.nat(5) }),
  },
  {
    weight: 3,
    arbitrary: fc.record({ type: fc.constantFrom('continue', 'read', 'snapshot', 'raise-level') }),
  },
);
type Step = typeof step extends fc.Arbitrary<infer Drawn> ? Drawn : never;

const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

class Pair {
  machine = new KvMachine();
  readonly model = new StoreModel(true);
  readonly #limits: RevisionHistoryLimits;
  /** The last revision that the watch has read. */
  #watched = 0;

  constructor(limits: RevisionHistoryLimits) {
    this.#limits = limits;
    this.machine.limitHistory(limits);
  }

  run(drawn: Step): void {
    const request = null;
    const valueAt = (filler: string, at: number) => `${filler}${this.model.index}.${at}`;
    const transact = (success: Extract<KvCommand, { type: 'transaction' }>['success']) =>
      this.#apply({ type: 'transaction', compares: [], success, failure: [], request });

    if (drawn.type === 'put') {
      transact(
        drawn.keys.map((key, at) => ({
          type: 'put',
          key,
          value: valueAt(drawn.filler, at),
          lease: null,
        })),
      );
    } else if (drawn.type === 'put-all' && this.machine.level === 7) {
      const puts = drawn.keys.map((key, at) => ({ key, value: valueAt(drawn.filler, at) }));
      this.#apply({ type: 'put-all', puts, perRevision: drawn.perRevision, lease: null, request });
    } else if (drawn.type === 'delete') {
      transact([{ type: 'delete', start: drawn.start, end: drawn.end }]);
    } else if (drawn.type === 'compact') {
      const revision = asRevision(Math.max(1, this.model.revision - drawn.back));
      this.#apply({ type: 'compact', revision, request });
    } else if (drawn.type === 'watch') {
      this.watch(drawn.back, drawn.count);
    } else if (drawn.type === 'raise-level') {
      this.#apply({ type: 'raise-level', level: 7, request });
    } else if (drawn.type === 'continue') {
      this.machine.continueRevision(2);
    } else if (drawn.type === 'snapshot') {
      this.#restart();
    } else {
      this.readPast();
    }
  }

  /** Leaves a revision of several keys unfinished, after its first keys. */
  #apply(command: KvCommand): void {
    const index = asLogIndex(this.model.index + 1);
    const data = encodeKvCommand(command);
    const time = asWallClockTime(index);
    const replies = this.machine.beginEntry(index, data, time, 1);
    this.machine.continueRevision(1);
    this.model.apply({ index, term: asTerm(1), time, kind: 'command', data });
    expect(plain(replies)).toEqual(plain(this.model.repliesAt(index)));
  }

  /** Reads some revisions as a watch does, which may also go back, and holds the later ones. */
  watch(back: number, count: number): void {
    const { history } = this.machine;
    const from = Math.max(
      history.heldAfter,
      back % 3 === 0 ? history.newest - back : this.#watched,
    );
    this.#watched = Math.min(history.newest, from + count);
    for (let at = from + 1; at <= this.#watched; at += 1) {
      const changes = history.changesOf(at);
      expect(changes.length).toBe(this.model.changesAt(at));
      for (const change of changes) {
        const changed = getChangedKey(change);
        expect(plain([change.type === 'put' ? change.kv : null, change.previous])).toEqual(
          plain([this.model.at(changed, at), this.model.at(changed, at - 1)]),
        );
      }
    }
    history.hold(this.#watched);
  }

  readPast(): void {
    const { machine, model } = this;
    machine.finishRevision();
    for (let at: number = machine.compactedBelow; at <= machine.revision; at += 1) {
      expect(plain(machine.rangeAt(ALL_KEYS, asRevision(at)).kvs)).toEqual(plain(model.allAt(at)));
    }
    for (const key of KEYS) {
      const { versions } = machine.keyHistory({ key, limit: 0, before: null });
      expect(plain(versions.map((each) => [each.revision, 'kv' in each ? each.kv : null]))).toEqual(
        plain(
          model
            .versionsOf(key)
            .slice(0, versions.length)
            .map(({ since, kv }) => [since, kv]),
        ),
      );
    }
  }

  /** Below level 7, the history file has the form of the last release. */
  #restart(): void {
    using source = createSnapshotChunkSource(this.machine, 500);
    const state = new SnapshotRestorer();
    for (let chunk = source.next(); chunk !== null; chunk = source.next()) state.add(chunk);
    const history = new HistoryRestorer();
    for (let chunk = source.history?.next(); chunk != null; chunk = source.history?.next()) {
      history.add(chunk);
    }

    this.machine = state.finish(source.counts);
    if (source.history !== null) history.finish(this.machine);
    this.machine.limitHistory(this.#limits);
  }
}

it('gives the answers of the reference model to reads and watches', () => {
  const limits = fc.record({
    changes: fc.constantFrom(3, 40, 1_000),
    units: fc.constantFrom(5_000, 1e9),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), limits, (steps, limited) => {
      const pair = new Pair(limited);
      for (const drawn of steps) pair.run(drawn);
      pair.watch(999, 999);
      pair.readPast();
    }),
    { numRuns: searchSize(1_500) },
  );
});
