import { afterEach, describe, expect, it, vi } from 'vitest';
import { asLogIndex, asNodeId, asWallClockTime } from '../../../src/base/brand.ts';
import { realClock } from '../../../src/base/clock.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { isStale } from '../../../src/client/call.ts';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { NodeConnection, NodeDialOptions } from '../../../src/client/connection/connection.ts';
import type { WatchEvent, WatchOptions, WatchQuery } from '../../../src/client/kv-client.ts';
import type { WatchNotice } from '../../../src/client/watch/watch-router.ts';
import { parseRpcParams } from '../../../src/protocol/calls/check.ts';
import { connectError } from '../../../src/protocol/connection/connect.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { KvMachine } from '../../../src/store/kv/machine.ts';
import { WatchRegistry } from '../../../src/store/net/api/watch-registry.ts';
import { itInFakeTime } from '../../support/fake-time.ts';

/** A node that has applied a part of the common log, and the watches on it. */
class Node {
  readonly id: string;
  machine = new KvMachine();
  #applied = 0;
  readonly #log: readonly string[];
  readonly #listeners = new Set<() => void>();
  readonly #connections = new Set<{ close(): void }>();
  /** The node crashes after so many notifications, once. */
  noticesUntilCrash = Number.POSITIVE_INFINITY;
  isDown = false;
  dialProblem = 'ECONNREFUSED';
  hasLeader = true;
  /** As nodes of 0.2.0: 64 watches a connection, and no progress for a quiet watch. */
  isOld = false;
  refusal: RpcError | null = null;
  dialRefusal: RpcError | null = null;
  readonly watches = new WatchRegistry(
    {
      // As after a user's compaction, the node proves nothing, so the client depends on its own
      // means.
      peek: () => ({ droppedPuts: () => null }) as never,
      changes: () => this.machine.history,
      onChange: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      leader: () => (this.hasLeader ? { id: asNodeId('n1'), url: '' } : null),
      servingError: () => null,
      stuckError: () => null,
    },
    realClock,
  );

  constructor(id: string, log: readonly string[]) {
    this.id = id;
    this.#log = log;
  }

  applyUpTo(end: number): void {
    for (; this.#applied < end; this.#applied += 1) {
      this.machine.apply(
        asLogIndex(this.#applied + 1),
        this.#log[this.#applied] ?? '',
        asWallClockTime(0),
      );
    }
    for (const listener of this.#listeners) listener();
  }

  forget(): void {
    this.machine.limitHistory({ changes: 0, units: 0 });
    this.machine.limitHistory({ changes: 1_000_000, units: 1e9 });
  }

  get connections(): number {
    return this.#connections.size;
  }

  kill(): void {
    this.isDown = true;
    this.crash();
  }

  crash(): void {
    for (const connection of [...this.#connections]) connection.close();
  }

  async dial({ onNotification, onClose }: NodeDialOptions): Promise<NodeConnection> {
    if (this.isDown) {
      throw connectError(
        'ws://node/',
        Object.assign(new Error('failed'), { code: this.dialProblem }),
      );
    }
    if (this.dialRefusal !== null) throw this.dialRefusal;

    let watches = 0;
    const closers: (() => void)[] = [];
    const connection = {
      open: true,
      close: () => {
        if (!connection.open) return;
        connection.open = false;
        this.#connections.delete(connection);
        for (const closer of closers) closer();
        onClose();
      },
      request: async (method: string, params: object) => {
        // As over a socket, the node does not get a request while it is still sending the
        // notification that caused it.
        await Promise.resolve();
        if (method === 'kv.watch' && this.refusal !== null) throw this.refusal;
        if (method === 'kv.watch') watches += 1;
        if (method === 'kv.unwatch') watches -= 1;
        if (method === 'kv.watch' && this.isOld && watches > 64) throw new RpcError('OVERLOADED');
        return this.#answer(socket, method, params);
      },
    };

    const socket = {
      bufferedBytes: 0,
      sharesNotices: true,
      notify: (method: string, params: object) => {
        const { events, ended } = params as WatchNotice;
        if (this.isOld && events.length === 0 && ended === undefined) return true;
        if (connection.open) onNotification(method, structuredClone(params));
        this.noticesUntilCrash -= 1;
        if (this.noticesUntilCrash === 0) this.crash();
        return connection.open;
      },
      whenClosed: (closer: () => void) => closers.push(closer),
    };

    this.#connections.add(connection);
    return connection;
  }

  #answer(socket: Parameters<WatchRegistry['open']>[0], method: string, params: object): unknown {
    if (method === 'kv.watch') return this.watches.open(socket, parseRpcParams('kv.watch', params));
    if (method === 'kv.unwatch') {
      return { ended: this.watches.close(socket, parseRpcParams('kv.unwatch', params).watch) };
    }
    if (method === 'node.role') {
      return { id: this.id, role: this.id === 'n1' ? 'leader' : 'follower', term: 1 };
    }
    if (this.id !== 'n1' && !isStale(params)) {
      throw new RpcError('NOT_LEADER', { leader: 'n1', url: 'ws://127.0.0.1/n1' });
    }
    if (method === 'kv.get') {
      return {
        kv: this.machine.get(parseRpcParams(method, params).key),
        revision: this.machine.revision,
      };
    }

    return { kvs: [], count: 0, more: false, revision: this.machine.revision };
  }
}

class World {
  readonly log: string[] = [];
  readonly nodes = ['n1', 'n2', 'n3'].map((id) => new Node(id, this.log));
  readonly client = new ClusterClient({
    endpoints: this.nodes.map(({ id }) => ({ id, url: `ws://127.0.0.1/${id}` })),
    token: 'secret',
    dial: (request) => this.node(request.url.slice(-2)).dial(request),
  });

  node(id: string): Node {
    return this.nodes.find((node) => node.id === id) ?? expect.fail(`no node ${id}`);
  }

  /** Committed, and applied where it is said. */
  put(key: string, value = '', on: readonly Node[] = this.nodes): void {
    this.log.push(encodeKvCommand({ type: 'put', key, value, request: null }));
    for (const node of on) node.applyUpTo(this.log.length);
  }

  get watches(): number {
    return this.nodes.reduce((sum, { watches }) => sum + watches.count, 0);
  }
}

const worlds: World[] = [];
const fresh = (): World => {
  const world = new World();
  worlds.push(world);
  return world;
};
afterEach(() => {
  for (const { client } of worlds.splice(0)) client.close();
});

/** The next `count` events of an iteration that goes on. */
async function take(
  iterator: AsyncIterator<WatchEvent>,
  count: number,
): Promise<readonly WatchEvent[]> {
  const events: WatchEvent[] = [];
  while (events.length < count) {
    const { value, done } = await iterator.next();
    if (done === true) break;
    events.push(value);
  }
  return events;
}

const upTo = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

describe('watching with a client', () => {
  it('goes on at another node when one is lost, with nothing missing and nothing twice', async () => {
    const world = fresh();
    const starts: string[] = [];
    const iterator = world.client
      .watch({ prefix: 'k', fromRevision: 1 }, { onStart: (node) => starts.push(node) })
      [Symbol.asyncIterator]();

    const heard: number[] = [];
    const visited = new Set<string>();
    for (let round = 0; round < 12; round += 1) {
      // One node after the other is behind.
      const behind = world.nodes[round % 3];
      for (let i = 0; i < 5; i += 1) world.put(`k${i}`, '', []);
      for (const node of world.nodes) node.applyUpTo(world.log.length - (node === behind ? 2 : 0));
      heard.push(...(await take(iterator, 3)).map(({ revision }) => revision));
      const at = starts.at(-1) ?? expect.fail('no node has agreed');
      visited.add(at);
      world.node(at).crash();
    }

    for (const node of world.nodes) node.applyUpTo(world.log.length);
    heard.push(...(await take(iterator, 60 - heard.length)).map(({ revision }) => revision));
    expect(heard).toEqual(upTo(1, 60));
    expect(visited.size).toBeGreaterThan(1);
    await iterator.return?.();
    expect(world.watches).toBe(0);
  });

  it.each(['n1', 'n2', 'n3'])(
    'names the limit of watches, not that of connections on other nodes, from %s',
    async (firstNode) => {
      const world = fresh();
      const full = (detail: string): RpcError =>
        new RpcError('OVERLOADED', { detail, reason: 'client-limit' });
      world.node('n1').refusal = full('maxWatches');
      for (const id of ['n2', 'n3']) world.node(id).dialRefusal = full('maxConnections');
      const iterator = world.client
        .watch({ key: 'k', fromRevision: 1 }, { firstNode })
        [Symbol.asyncIterator]();
      await expect(iterator.next()).rejects.toThrow('maxWatches');
    },
  );

  it('ends when the nodes come back with certificates of another authority', async () => {
    const world = fresh();
    const iterator = world.client.watch({ prefix: 'k', fromRevision: 1 })[Symbol.asyncIterator]();
    world.put('k');
    await take(iterator, 1);
    for (const node of world.nodes) {
      node.dialProblem = 'UNABLE_TO_VERIFY_LEAF_SIGNATURE';
      node.kill();
    }

    await expect(iterator.next()).rejects.toMatchObject({
      kind: 'FORBIDDEN',
      message: expect.stringContaining('restored'),
    });
  });

  itInFakeTime(
    'tells all changes of one revision once, though nodes are lost in the middle of it',
    async () => {
      const world = fresh();
      const keys = Array.from(
        { length: 4 * LIMITS.watchEvents },
        (_, i) => `k${String(i).padStart(4, '0')}`,
      );

      const success = keys.map((key) => ({ type: 'put' as const, key, value: '', lease: null }));
      world.put('k');
      world.log.push(
        encodeKvCommand({ type: 'transaction', compares: [], success, failure: [], request: null }),
      );

      for (const node of world.nodes) {
        node.noticesUntilCrash = 2;
        node.applyUpTo(world.log.length);
      }

      world.put('k', 'last');
      const iterator = world.client.watch({ prefix: 'k', fromRevision: 1 })[Symbol.asyncIterator]();
      const told = await take(iterator, keys.length + 2);
      expect(told.map(({ key, revision }) => [key, revision])).toEqual([
        ['k', 1],
        ...keys.map((key) => [key, 2]),
        ['k', 3],
      ]);

      expect(
        Math.max(...world.nodes.map(({ noticesUntilCrash }) => noticesUntilCrash)),
      ).toBeLessThanOrEqual(0);

      await iterator.return?.();
    },
  );

  it('begins after what is acknowledged, though it listens to a node that is behind', async () => {
    const world = fresh();
    for (let i = 0; i < 5; i += 1) world.put('k', String(i), [world.node('n1')]);
    const started = Promise.withResolvers<void>();
    const iterator = world.client
      .watch({ key: 'k' }, { onStart: () => started.resolve() })
      [Symbol.asyncIterator]();
    const next = take(iterator, 1);
    await started.promise;
    world.put('k', 'new');
    expect((await next).map(({ kv, revision }) => [kv?.value, revision])).toEqual([['new', 6]]);
    await iterator.return?.();
  });

  it('stops listening while whoever iterates is slow, and is told all the same', async () => {
    const world = fresh();
    const iterator = world.client.watch({ key: 'k', fromRevision: 1 })[Symbol.asyncIterator]();
    world.put('k');
    const [first] = await take(iterator, 1);
    const total = LIMITS.watchBacklog + 3_000;
    for (let i = 1; i < total; i += 1) {
      world.log.push(encodeKvCommand({ type: 'put', key: 'k', value: '', request: null }));
    }

    for (const node of world.nodes) node.applyUpTo(total);
    while (world.watches > 0) await new Promise((resolve) => setImmediate(resolve));
    const rest = await take(iterator, total - 1);
    expect([first, ...rest].map((event) => event?.revision)).toEqual(upTo(1, total));
    await iterator.return?.();
  });

  it('asks others when a node has forgotten what comes next, and ends when all have', async () => {
    const world = fresh();
    for (let i = 0; i < 4; i += 1) world.put('k', String(i));
    world.node('n1').forget();
    world.node('n2').forget();
    const iterator = world.client.watch({ key: 'k', fromRevision: 2 })[Symbol.asyncIterator]();
    expect((await take(iterator, 3)).map(({ revision }) => revision)).toEqual([2, 3, 4]);
    await iterator.return?.();
    world.node('n3').forget();
    const late = world.client.watch({ key: 'k', fromRevision: 2 })[Symbol.asyncIterator]();
    await expect(late.next()).rejects.toMatchObject({
      kind: 'COMPACTED',
      data: { compactedBelow: 4 },
    });
  });

  it('tells what was replaced when that is asked for, and deletions', async () => {
    const world = fresh();
    world.put('k', 'old');
    world.log.push(encodeKvCommand({ type: 'delete', key: 'k', request: null }));
    for (const node of world.nodes) node.applyUpTo(2);
    const iterator = world.client
      .watch({ key: 'k', fromRevision: 1, previous: true })
      [Symbol.asyncIterator]();

    expect(await take(iterator, 2)).toMatchObject([
      { type: 'put', key: 'k', revision: 1, kv: { value: 'old' }, previous: null },
      { type: 'delete', key: 'k', revision: 2, kv: null, previous: { value: 'old' } },
    ]);

    await iterator.return?.();
  });

  it('ends when it is cancelled, and leaves no watch behind', async () => {
    const world = fresh();
    const controller = new AbortController();
    const iterator = world.client
      .watch({ key: 'k', fromRevision: 1 }, { signal: controller.signal })
      [Symbol.asyncIterator]();
    world.put('k');
    await take(iterator, 1);
    const next = iterator.next();
    controller.abort();
    expect(await next).toEqual({ done: true, value: undefined });
    while (world.watches > 0) await new Promise((resolve) => setImmediate(resolve));
  });

  it('refuses at once what no node would take', () => {
    const world = fresh();
    expect(() => world.client.watch({ key: '' })).toThrow(RpcError);
    expect(() => world.client.watch({ key: 'a', prefix: 'a' })).toThrow(RpcError);
  });
});

describe('a watch that lives long', () => {
  /** Watches that have started on n3 and were not read yet. */
  async function startOnN3(
    world: World,
    queries: readonly WatchQuery[],
    options: WatchOptions = {},
  ) {
    for (const id of ['n1', 'n2']) world.node(id).refusal = new RpcError('NO_QUORUM');
    const start = (query: WatchQuery) =>
      new Promise<AsyncIterator<WatchEvent>>((resolve) => {
        const watch = world.client.watch(query, {
          ...options,
          onStart: () => resolve(watch[Symbol.asyncIterator]()),
        });
      });
    const watches = await Promise.all(queries.map(start));
    for (const node of world.nodes) node.refusal = null;
    return watches;
  }
  const outcomes = (watches: readonly AsyncIterator<WatchEvent>[]) =>
    Promise.all(
      watches.map((watch) =>
        watch.next().then(
          ({ value }) => value.kv.value,
          (error: RpcError) => error.kind,
        ),
      ),
    );

  itInFakeTime(
    'after a compaction and the loss of an old node, continues only if it can have missed nothing',
    async () => {
      const world = fresh();
      world.node('n3').isOld = true;
      for (const key of ['same', 'changed']) world.put(key);
      const [same, ...others] = await startOnN3(world, [
        { key: 'same' },
        { key: 'changed' },
        { prefix: 'same' },
      ]);

      world.put('changed', 'missed', world.nodes.slice(0, 2));
      for (const node of world.nodes) node.forget();
      world.node('n3').kill();
      expect(await outcomes(others)).toEqual(['COMPACTED', 'COMPACTED']);
      await expect.poll(() => world.watches).toBe(1);
      world.put('same', 'new');
      expect((await same?.next())?.value.kv.value).toBe('new');
    },
  );

  itInFakeTime('continues from the progress that it shared with other idle watches', async () => {
    const world = fresh();
    const watches = await startOnN3(world, [{ prefix: 'a' }, { prefix: 'ab' }, { prefix: 'abc' }]);
    world.node('n3').noticesUntilCrash = 1;
    world.node('n3').isDown = true;
    world.put('other');
    for (const node of world.nodes.slice(0, 2)) node.forget();
    await expect.poll(() => world.node('n3').connections).toBe(0);
    world.put('abc', 'new');
    expect(await outcomes(watches)).toEqual(['new', 'new', 'new']);
  });

  itInFakeTime(
    'does not depend on the limit of a connection, and closes the connections that it added',
    async () => {
      const world = fresh();
      for (const node of world.nodes) node.isOld = true;
      const watches = await startOnN3(world, Array(200).fill({ key: 'k' }));
      world.node('n3').kill();
      world.put('k', 'new');
      expect(await outcomes(watches)).toEqual(Array(200).fill('new'));
      for (const watch of watches) await watch.return?.();
      expect([world.watches, ...world.nodes.map(({ connections }) => connections)]).toEqual([
        0, 1, 1, 0,
      ]);
    },
  );

  itInFakeTime('leaves a node that stays connected and applies nothing', async () => {
    const world = fresh();
    const watches = await startOnN3(world, [{ key: 'k' }]);
    world.put('k', 'new', world.nodes.slice(0, 2));
    expect(await outcomes(watches)).toEqual(['new']);
  });

  itInFakeTime(
    'continues although one address refuses its token, and ends when all that answer do',
    async () => {
      const world = fresh();
      const watches = await startOnN3(world, [{ key: 'k' }]);
      world.node('n1').refusal = new RpcError('UNAUTHENTICATED');
      world.node('n3').kill();
      world.put('k', 'new');
      expect(await outcomes(watches)).toEqual(['new']);
      world.node('n2').kill();
      expect(await outcomes(watches)).toEqual(['UNAUTHENTICATED']);
    },
  );

  it('ends after the outage that its caller allows', async () => {
    const world = fresh();
    const watches = await startOnN3(world, [{ key: 'k' }], { maxOutageMs: 50 });
    for (const node of world.nodes) node.kill();
    expect(await outcomes(watches)).toEqual(['NO_QUORUM']);
  });

  describe('in a long outage', () => {
    afterEach(() => vi.useRealTimers());
    async function startWatches(options: WatchOptions) {
      vi.useFakeTimers();
      const world = fresh();
      const starting = startOnN3(world, [{ key: 'k' }, { key: 'k' }], options);
      await vi.advanceTimersByTimeAsync(1_000);
      return { world, ended: outcomes(await starting) };
    }

    it('is not kept waiting by a node that accepts it without a leader', async () => {
      const { world, ended } = await startWatches({ maxOutageMs: 10_000 });
      for (const node of world.nodes) node.hasLeader = false;
      await vi.advanceTimersByTimeAsync(20_000);
      expect(await Promise.race([ended, 'waiting'])).toEqual(['NO_QUORUM', 'NO_QUORUM']);
    });

    it.each([
      [{}, 1],
      [{ onTrouble: () => {} }, 0],
      [{ maxOutageMs: Number.POSITIVE_INFINITY }, 0],
    ])('with %o, causes %i warnings for all watches and continues', async (options, count) => {
      using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
      const { world, ended } = await startWatches(options);
      for (const node of world.nodes) node.kill();
      await vi.advanceTimersByTimeAsync(25_000);
      expect(warn).not.toHaveBeenCalled();
      await vi.advanceTimersByTimeAsync(25_000);
      expect(warn).toHaveBeenCalledTimes(count);

      // A mirror gets the same warning, and refuses that option.
      expect(JSON.stringify(warn.mock.calls)).not.toContain('maxOutageMs');
      for (const node of world.nodes) node.isDown = false;
      world.put('k', 'new');
      await vi.advanceTimersByTimeAsync(1_000);
      expect(await ended).toEqual(['new', 'new']);
    });
  });

  it('ends with the error of its callback', async () => {
    const watch = fresh().client.watch({ key: 'k' }, { onStart: () => expect.fail('in onStart') });
    await expect(watch[Symbol.asyncIterator]().next()).rejects.toThrow('in onStart');
  });
});
