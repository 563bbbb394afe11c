import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { asLogIndex, asNodeId, asWallClockTime } from '../../../../src/base/brand.ts';
import { realClock } from '../../../../src/base/clock.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import type { RpcMethodParams } from '../../../../src/protocol/calls/methods.ts';
import { getChangedKey, type KeyChange } from '../../../../src/store/kv/change.ts';
import { encodeKvCommand } from '../../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../../src/store/kv/commands.ts';
import type { ReadonlyRevisionHistory } from '../../../../src/store/kv/history.ts';
import { KvHistory } from '../../../../src/store/kv/history.ts';
import { KvMachine } from '../../../../src/store/kv/machine.ts';
import { WatchRegistry } from '../../../../src/store/net/api/watch-registry.ts';
import { byBytes, fewKeys } from '../../kv/text-arbitraries.ts';

type Notice = RpcMethodParams<'kv.event'>;

/** A store that applies at once, and its watches. */
class World {
  machine = new KvMachine();
  readonly made: KeyChange[] = [];
  readonly listeners = new Set<() => void>();
  leads: { readonly id: ReturnType<typeof asNodeId>; readonly url: string } | null = {
    id: asNodeId('n1'),
    url: '',
  };
  unfit: RpcError | null = null;
  #index = 0;

  constructor(changes = 1_000) {
    this.machine.limitHistory({ changes, units: 1e9 });
  }

  changes(): ReadonlyRevisionHistory {
    return this.machine.history;
  }

  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  peek(): KvMachine {
    return this.machine;
  }

  leader() {
    return this.leads;
  }

  stuckError(): RpcError | null {
    return null;
  }

  servingError(): RpcError | null {
    return this.unfit;
  }

  apply(command: KvCommand): void {
    this.#index += 1;
    this.made.push(
      ...this.machine.apply(asLogIndex(this.#index), encodeKvCommand(command), asWallClockTime(0))
        .changes,
    );
  }

  put(key: string, value = ''): void {
    this.apply({ type: 'put', key, value, request: null });
  }

  turn(): void {
    for (const listener of this.listeners) listener();
  }
}

class Connection {
  readonly notices: Notice[] = [];
  bufferedBytes = 0;
  takes = true;
  sharesNotices = false;
  #onClose: (() => void)[] = [];

  notify(_method: string, params: object): boolean {
    if (this.takes) this.notices.push(structuredClone(params) as Notice);
    return this.takes;
  }

  whenClosed(listener: () => void): void {
    this.#onClose.push(listener);
  }

  close(): void {
    for (const listener of this.#onClose) listener();
  }

  events(watch: number): Notice['events'] {
    return this.notices
      .filter((notice) => notice.watch === watch || notice.also?.includes(watch))
      .flatMap(({ events }) => events);
  }
}

const request = null;
const transaction = (keys: readonly string[]): KvCommand => {
  const success = keys.map((key) => ({ type: 'put' as const, key, value: key, lease: null }));
  return { type: 'transaction', compares: [], success, failure: [], request };
};
const write: fc.Arbitrary<KvCommand> = fc.oneof(
  fc.record({
    type: fc.constant('put' as const),
    key: fewKeys,
    value: fc.constantFrom('', 'x', '\0'),
    request: fc.constant(request),
  }),
  fc.record({ type: fc.constant('delete' as const), key: fewKeys, request: fc.constant(request) }),
  fc.uniqueArray(fewKeys, { maxLength: 4 }).map((keys) => transaction(keys)),
);
type Step =
  | { readonly type: 'write'; readonly command: KvCommand }
  | { readonly type: 'turn' | 'tick' | 'resume' }
  | { readonly type: 'buffer'; readonly full: boolean; readonly takes: boolean };
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 8, arbitrary: write.map((command): Step => ({ type: 'write', command })) },
  { weight: 4, arbitrary: fc.constantFrom<Step>({ type: 'turn' }, { type: 'tick' }) },
  { weight: 1, arbitrary: fc.constant<Step>({ type: 'resume' }) },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('buffer' as const),
      full: fc.boolean(),
      takes: fc.boolean(),
    }),
  },
);
const wanted = fc.oneof(
  fewKeys.map((key) => ({ key })),
  fc.record({ prefix: fc.constantFrom('', 'a', '😀') }),
  fc.record({ start: fewKeys, end: fewKeys }),
);

function isWanted(
  what: {
    readonly key?: string;
    readonly prefix?: string;
    readonly start?: string;
    readonly end?: string;
  },
  key: string,
): boolean {
  if (what.key !== undefined) return key === what.key;
  return (
    key.startsWith(what.prefix ?? '') &&
    byBytes(key, what.start ?? '') >= 0 &&
    (what.end === undefined || byBytes(key, what.end) < 0)
  );
}

afterEach(() => {
  vi.useRealTimers();
});

describe('a watch', () => {
  it('tells every change that is wanted once, in order, however it is interrupted and resumed', async () => {
    vi.useFakeTimers();
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 80 }),
        wanted,
        fc.boolean(),
        fc.nat({ max: 10 }),
        (steps, what, prevKv, before) => {
          const world = new World();
          for (let i = 0; i < before; i += 1) world.put('a', String(i));
          const watches = new WatchRegistry(world, realClock);
          let connection = new Connection();
          const heard: Notice['events'] = [];
          let upTo = Math.floor(before / 2);
          const open = (): number => {
            const params = { ...what, prevKv, fromRevision: upTo + 1 };
            connection.sharesNotices = before % 2 === 1;
            if (connection.sharesNotices) watches.open(connection, params);
            return watches.open(connection, params).watch;
          };

          let id = open();
          const collect = (): void => {
            heard.push(...connection.events(id));
            for (const notice of connection.notices) {
              for (const event of notice.events) {
                expect(event.revision).toBeLessThanOrEqual(notice.revision);
              }
            }
            upTo = connection.notices.at(-1)?.revision ?? upTo;
            connection.close();
          };

          for (const each of steps) {
            switch (each.type) {
              case 'write':
                world.apply(each.command);
                break;
              case 'turn':
                world.turn();
                break;
              case 'tick':
                vi.advanceTimersByTime(60);
                break;
              case 'buffer':
                connection.bufferedBytes = each.full ? 2 ** 21 : 0;
                connection.takes = each.takes;
                break;
              case 'resume':
                collect();
                connection = new Connection();
                id = open();
            }
          }

          connection.bufferedBytes = 0;
          connection.takes = true;
          vi.advanceTimersByTime(200);
          collect();
          const expected = world.made.filter(
            (change) =>
              change.revision > Math.floor(before / 2) && isWanted(what, getChangedKey(change)),
          );

          expect(heard).toEqual(
            expected.map((change) => ({
              ...(change.type === 'put'
                ? { type: 'put', kv: change.kv }
                : { type: 'delete', key: change.key }),
              revision: change.revision,
              ...(prevKv ? { prevKv: change.previous } : {}),
            })),
          );

          expect([watches.count, world.listeners.size, vi.getTimerCount()]).toEqual([0, 0, 0]);
        },
      ),
      { numRuns: 300 },
    );
  });

  it('ends with COMPACTED when the history has gone past what its watcher reads', () => {
    vi.useFakeTimers();
    const world = new World(10);
    const watches = new WatchRegistry(world, realClock);
    const connection = new Connection();
    watches.open(connection, { key: 'a' });
    connection.bufferedBytes = 2 ** 21;
    for (let i = 0; i < 20; i += 1) world.put('a');
    world.turn();
    expect(connection.notices).toEqual([]);
    vi.advanceTimersByTime(10_100);
    expect(world.changes().heldAfter).toBe(10);
    expect(connection.notices).toMatchObject([
      { watch: 1, events: [], revision: 0, ended: { kind: 'COMPACTED', compactedBelow: 10 } },
    ]);

    expect(watches.count).toBe(0);
  });

  it('is refused from a revision that is forgotten, and waits for one that is yet to come', () => {
    vi.useFakeTimers();
    const world = new World(10);
    for (let i = 0; i < 20; i += 1) world.put('a');
    const watches = new WatchRegistry(world, realClock);
    const connection = new Connection();
    const open = (fromRevision: number) => () =>
      watches.open(connection, { key: 'a', fromRevision });
    expect(open(10)).toThrow(
      expect.objectContaining({
        kind: 'COMPACTED',
        data: expect.objectContaining({ compactedBelow: 10 }),
      }),
    );

    expect(open(11)()).toEqual({ watch: 1, revision: 20 });
    expect(open(23)()).toEqual({ watch: 2, revision: 20 });
    vi.advanceTimersByTime(1);
    for (let i = 0; i < 4; i += 1) world.put('a');
    world.turn();
    expect(connection.events(1).map((event) => event.revision)).toEqual([
      11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24,
    ]);

    expect(connection.events(2).map((event) => event.revision)).toEqual([23, 24]);
  });

  it('sends many changes in notifications of a bounded size, and goes on by itself', () => {
    vi.useFakeTimers();
    const world = new World(10_000);
    for (let i = 0; i < 6_000; i += 1) world.put(`k${i % 3}`, 'v'.repeat(300));
    const connection = new Connection();
    new WatchRegistry(world, realClock).open(connection, { prefix: '', fromRevision: 1 });
    vi.advanceTimersByTime(200);
    expect(connection.events(1).map((event) => event.revision)).toEqual(
      Array.from({ length: 6_000 }, (_, i) => i + 1),
    );

    expect(Math.max(...connection.notices.map(({ events }) => events.length))).toBe(
      LIMITS.watchEvents,
    );

    expect(
      Math.max(...connection.notices.map((notice) => JSON.stringify(notice).length)),
    ).toBeLessThan(1.2 * LIMITS.rangeBytes);
  });

  it('sends the changes of one revision together, and in parts only if they do not fit', () => {
    vi.useFakeTimers();
    const world = new World(10_000);
    const keysOf = (count: number): string[] =>
      Array.from({ length: count }, (_, i) => `k${String(i).padStart(4, '0')}`);
    world.apply(transaction(keysOf(200)));
    world.apply(transaction(keysOf(100)));
    world.apply(transaction(keysOf(LIMITS.watchEvents)));
    world.apply(transaction(keysOf(2 * LIMITS.watchEvents + 1)));
    world.put('k');
    const connection = new Connection();
    new WatchRegistry(world, realClock).open(connection, { prefix: 'k', fromRevision: 1 });
    vi.advanceTimersByTime(200);
    const { watchEvents: most } = LIMITS;
    const told = connection.notices.map(({ events, revision }) => [
      events.length,
      events[0]?.revision,
      revision,
    ]);

    expect(told).toEqual([
      [200, 1, 1],
      [100, 2, 2],
      [most, 3, 3],
      [most, 4, 3],
      [most, 4, 3],
      [2, 4, 5],
    ]);

    expect(connection.events(1)).toHaveLength(world.made.length);
  });

  it('sends the large values of one revision together too', () => {
    vi.useFakeTimers();
    const world = new World();
    const success = ['a', 'b', 'c', 'd'].map((key) => ({
      type: 'put' as const,
      key,
      value: 'v'.repeat(LIMITS.rangeBytes / 2),
      lease: null,
    }));

    world.apply({ type: 'transaction', compares: [], success, failure: [], request });
    world.put('a');
    const connection = new Connection();
    new WatchRegistry(world, realClock).open(connection, { prefix: '', fromRevision: 1 });
    vi.advanceTimersByTime(1);
    expect(connection.notices.map(({ events }) => events.length)).toEqual([4, 1]);
  });

  it('sends every change of a transaction to a plain client', () => {
    vi.useFakeTimers();
    const world = new World();
    world.apply(transaction(['a', 'b']));
    const watches = new WatchRegistry(world, realClock);
    const connection = new Connection();
    watches.open(connection, { watch: 1, prefix: '', fromRevision: 1 });
    vi.advanceTimersByTime(1);
    expect(connection.events(1).map(({ revision }) => revision)).toEqual([1, 1]);
    expect(watches.count).toBe(1);
  });

  it('ends before anything is told by a node whose data are found to be wrong, and none begins there', () => {
    const world = new World();
    const connection = new Connection();
    const watches = new WatchRegistry(world, realClock);
    watches.open(connection, { prefix: '' });
    world.unfit = new RpcError('NO_QUORUM', { detail: 'n1 does not serve' });
    world.put('a', 'wrong');
    world.turn();
    expect(connection.notices).toEqual([
      {
        watch: 1,
        events: [],
        revision: 0,
        ended: { kind: 'NO_QUORUM', detail: 'n1 does not serve' },
      },
    ]);

    expect(() => watches.open(connection, { prefix: '' })).toThrow('n1 does not serve');
    expect(watches.count).toBe(0);
  });

  it('leaves out what was replaced where both do not fit into a frame', () => {
    vi.useFakeTimers();
    const world = new World();
    const huge = '\0'.repeat(LIMITS.valueBytes);
    world.put('a', huge);
    world.put('a', huge);
    const connection = new Connection();
    new WatchRegistry(world, realClock).open(connection, {
      key: 'a',
      fromRevision: 1,
      prevKv: true,
    });

    vi.advanceTimersByTime(1);
    expect(connection.events(1).map((event) => 'prevKv' in event)).toEqual([true, false]);
    expect(
      Math.max(...connection.notices.map((notice) => JSON.stringify(notice).length)),
    ).toBeLessThan(LIMITS.replyFrameBytes);
  });

  it('is sent its progress each second and after a compaction, though nothing concerns it', () => {
    vi.useFakeTimers();
    const world = new World();
    const connection = new Connection();
    new WatchRegistry(world, realClock).open(connection, { key: 'quiet' });
    for (let i = 0; i < 25; i += 1) {
      world.put('noisy');
      world.turn();
      vi.advanceTimersByTime(100);
    }

    world.apply({ type: 'compact', revision: world.machine.revision, request });
    vi.advanceTimersByTime(50);
    expect(connection.notices).toEqual(
      [10, 20, 25].map((revision) => ({ watch: 1, events: [], revision })),
    );

    connection.close();
  });

  it('is told at once where the history of its range ends, though the range has no changes', () => {
    vi.useFakeTimers();
    const world = new World();
    for (let i = 0; i < 5; i += 1) world.put('noisy');
    const connection = new Connection();
    new WatchRegistry(world, realClock).open(connection, { prefix: 'quiet/', fromRevision: 1 });
    world.turn();
    vi.advanceTimersByTime(1);
    expect(connection.notices).toEqual([{ watch: 1, events: [], revision: 5 }]);
    connection.close();
  });

  it('gets its progress in turns with thousands of other connections', () => {
    vi.useFakeTimers();
    const world = new World();
    const watches = new WatchRegistry(world, realClock);
    const connections = Array.from({ length: 1_000 }, () => new Connection());
    for (const connection of connections) watches.open(connection, { key: 'quiet' });
    for (let i = 0; i < 3; i += 1) world.put('noisy');
    world.turn();
    const countServed = (): number =>
      connections.filter(({ notices }) => notices.length === 1).length;
    vi.advanceTimersByTime(1_000);
    expect(countServed()).toBe(32);
    world.apply({ type: 'compact', revision: world.machine.revision, request });
    vi.advanceTimersByTime(100);
    expect(countServed()).toBe(1_000);
    for (const connection of connections) connection.close();
  });

  it('shares its progress with the other idle watches of a client that accepts it', () => {
    vi.useFakeTimers();
    const world = new World();
    const watches = new WatchRegistry(world, realClock);
    const ours = new Connection();
    const older = new Connection();
    const full = new Connection();
    ours.sharesNotices = full.sharesNotices = true;
    full.bufferedBytes = LIMITS.fullConnectionBytes + 1;
    for (const connection of [ours, older, full]) {
      for (const key of ['quiet', 'noisy', 'calm', 'still']) watches.open(connection, { key });
    }

    world.put('noisy');
    world.turn();
    vi.advanceTimersByTime(950);

    // The watch of `noisy` still has to report its event, so it may not be passed over.
    full.bufferedBytes = 0;
    vi.advanceTimersByTime(1_000);
    const seen = ({ notices }: Connection) =>
      notices.map(({ watch, also = [], events }) => `${[watch, ...also]}: ${events.length}`);
    expect(seen(ours)).toEqual(['2: 1', '1,3,4: 0']);
    expect(seen(older)).toEqual(['2: 1', '1: 0', '3: 0', '4: 0']);
    expect(seen(full)).toEqual(['1,3,4: 0', '2: 1']);
    for (const connection of [ours, older, full]) connection.close();
  });

  it('shares its events with the watches of its connection that have the same range, options and position', () => {
    vi.useFakeTimers();
    const world = new World();
    const watches = new WatchRegistry(world, realClock);
    const ours = new Connection();
    const older = new Connection();
    ours.sharesNotices = true;
    world.put('k');
    const same = { key: 'k' };
    for (const connection of [ours, older]) {
      for (const params of [
        same,
        { key: 'k', prevKv: true },
        { prefix: 'k' },
        { key: 'k', fromRevision: 1 },
        same,
      ]) {
        watches.open(connection, params);
      }
    }

    for (const value of ['a', 'b']) {
      world.put('k', value);
      world.turn();
    }

    const ids = [1, 2, 3, 4, 5];
    expect(ids.map((id) => ours.events(id))).toEqual(ids.map((id) => older.events(id)));
    const receivers = ours.notices.map(({ watch, also = [] }) => `${[watch, ...also].sort()}`);
    expect(receivers.sort()).toEqual(['1,4,5', '1,5', '2', '2', '3', '3', '4']);
    expect(older.notices).toHaveLength(10);
    for (const connection of [ours, older]) connection.close();
  });

  it('gets a revision that is larger than the history, and costs nothing if it is for other keys', () => {
    vi.useFakeTimers();
    const world = new World();
    world.machine.limitHistory({ changes: 10, units: 100 });
    const watches = new WatchRegistry(world, realClock);
    const connection = new Connection();
    watches.open(connection, { prefix: 'k' });
    for (let i = 0; i < 50; i += 1) {
      watches.open(connection, i % 2 === 0 ? { key: `idle${i}` } : { prefix: `idle${i}` });
    }

    vi.advanceTimersByTime(1);
    using select = vi.spyOn(world.changes(), 'select');
    world.put('k');
    world.apply(transaction(Array.from({ length: 200 }, (_, i) => `k${i}`)));
    world.put('k');
    world.turn();
    expect([watches.count, connection.events(1).length, select.mock.calls.length]).toEqual([
      51, 202, 3,
    ]);

    expect([world.changes().compactedBelow, world.changes().heldAfter]).toEqual([2, 2]);
  });

  it('misses nothing of thousands of revisions during which its connection was full', () => {
    vi.useFakeTimers();
    const world = new World(10_000);
    const connection = new Connection();
    new WatchRegistry(world, realClock).open(connection, { key: 'a' });
    connection.bufferedBytes = 2 ** 21;
    for (let i = 0; i < 5_000; i += 1) world.put(i % 2 === 0 ? 'b' : 'a');
    world.turn();
    connection.bufferedBytes = 0;
    vi.advanceTimersByTime(50);
    expect(connection.events(1).map(({ revision }) => revision)).toEqual(
      Array.from({ length: 2_500 }, (_, i) => 2 * i + 2),
    );
  });

  it.each([
    [
      'it would hold too much',
      (world: World) => {
        for (let i = 0; i < 40; i += 1) world.put('a', 'x'.repeat(LIMITS.valueBytes));
      },
    ],
    [
      'a snapshot comes without its history',
      (world: World) => {
        world.put('a');
        world.machine.restoreHistory(new KvHistory(world.machine.revision), []);
      },
    ],
  ])('ends at once when %s', (_, happen) => {
    vi.useFakeTimers();
    const world = new World(2);
    const connection = new Connection();
    new WatchRegistry(world, realClock).open(connection, { key: 'a' });
    happen(world);
    world.turn();
    expect(connection.notices).toMatchObject([
      { events: [], revision: 0, ended: { kind: 'COMPACTED' } },
    ]);
  });

  it('continues after a snapshot that has skipped revisions, if they have not changed its range', () => {
    vi.useFakeTimers();
    const behind = new World(2);
    const leader = new World(2);
    const connection = new Connection();
    const watches = new WatchRegistry(behind, realClock);
    for (const prefix of ['quiet', 'brief']) watches.open(connection, { prefix });
    leader.put('brief');
    leader.apply({ type: 'delete', key: 'brief', request });
    for (const key of ['busy', 'busy', 'quiet']) leader.put(key);
    behind.machine = leader.machine;
    behind.turn();
    expect(connection.notices).toMatchObject([
      { watch: 2, ended: { kind: 'COMPACTED' } },
      { watch: 1, events: [{ revision: 5 }] },
    ]);
  });

  it('ends when its node has heard no leader for long', () => {
    vi.useFakeTimers();
    const world = new World();
    const watches = new WatchRegistry(world, realClock);
    const connection = new Connection();
    watches.open(connection, { key: 'a' });
    world.leads = null;
    vi.advanceTimersByTime(2_900);
    expect(watches.count).toBe(1);
    world.leads = { id: asNodeId('n2'), url: '' };
    vi.advanceTimersByTime(1_000);
    world.leads = null;
    vi.advanceTimersByTime(2_900);
    expect(watches.count).toBe(1);
    vi.advanceTimersByTime(200);
    expect([watches.count, connection.notices.at(-1)?.ended?.kind]).toEqual([0, 'NO_QUORUM']);
  });

  it('has a number of its own, and there are only so many', () => {
    const watches = new WatchRegistry(new World(), realClock);
    const connection = new Connection();
    expect(watches.open(connection, { key: 'a', watch: 2 }).watch).toBe(2);
    expect(() => watches.open(connection, { key: 'a', watch: 2 })).toThrow(RpcError);
    for (let i = 1; i < LIMITS.watchesPerConnection; i += 1) {
      expect(watches.open(connection, { key: 'a' }).watch).not.toBe(2);
    }

    expect(() => watches.open(connection, { key: 'a' })).toThrow(
      expect.objectContaining({ kind: 'OVERLOADED' }),
    );

    expect(watches.close(connection, 2)).toBe(true);
    expect(watches.close(connection, 2)).toBe(false);
    expect(watches.open(connection, { key: 'a' }).watch).toBe(2);
    connection.close();
    expect(watches.count).toBe(0);
  });

  it('gets a large revision from the turn after the one that applied it', async () => {
    const world = new World(10_000);
    for (let at = 0; at < 2_000; at += 1) world.put(`${at}`);
    const watches = new WatchRegistry(world, realClock);
    const connection = new Connection();
    const { watch } = watches.open(connection, { key: '7' });
    await new Promise(setImmediate);
    world.apply({
      type: 'transaction',
      compares: [],
      success: [{ type: 'delete', start: '', end: null }],
      failure: [],
      request,
    });

    world.turn();
    expect(connection.events(watch)).toEqual([]);
    await vi.waitFor(() =>
      expect(connection.events(watch)).toMatchObject([{ type: 'delete', key: '7' }]),
    );

    connection.close();
  });

  it('that was ended hears nothing more', () => {
    const world = new World();
    const watches = new WatchRegistry(world, realClock);
    const connection = new Connection();
    const { watch } = watches.open(connection, { key: 'a' });
    watches.close(connection, watch);
    world.put('a');
    world.turn();
    expect([connection.notices, world.listeners.size]).toEqual([[], 0]);
  });
});
