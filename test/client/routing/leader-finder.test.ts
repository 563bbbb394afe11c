import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { NodeConnection } from '../../../src/client/connection/connection.ts';
import { ConnectionPool } from '../../../src/client/connection/connection-pool.ts';
import { isSafeTokenDestination, LeaderFinder } from '../../../src/client/routing/leader-finder.ts';
import { ClientDeadline } from '../../../src/client/waiting/deadline.ts';
import { itInFakeTime } from '../../support/fake-time.ts';

const urlOf = (id: string): string => `ws://127.0.0.1:700${id.slice(1)}/`;
const members = ['n1', 'n2', 'n3', 'n4'].map((id) => ({ id, url: urlOf(id) }));

describe('LeaderFinder', () => {
  // The bug: a survey waited for the answer of a node that it had not asked, since it was learned
  // of meanwhile.
  itInFakeTime(
    'finds a leader that is elected after the first survey has taught it another member',
    async () => {
      let isElected = false;
      const connectionTo = (self: string): NodeConnection => ({
        open: true,
        close: () => {},
        request: async (method) => {
          if (method === 'cluster.members') return { self, members };
          // Too late for a survey to be content with the answers of some.
          await new Promise((resolve) => setTimeout(resolve, 600));
          return {
            id: self,
            role: isElected && self === 'n2' ? 'leader' : 'follower',
            term: 1,
            leader: null,
          };
        },
      });

      const pool: ConnectionPool = new ConnectionPool({
        dial: async ({ url }) => {
          const self = members.find((member) => member.url === url)?.id;
          if (self === undefined || self === 'n4') {
            throw new RpcError('NO_QUORUM', { detail: `cannot reach ${url}` });
          }
          return connectionTo(self);
        },
        token: 'token',
        ca: null,
        dialTimeoutMs: 1_000,
        onNotification: () => {},
        onOpen: (endpoint, connection) => {
          void finder.learnMembers(endpoint, connection);
          setTimeout(() => {
            isElected = true;
          }, 650);
        },
        onClose: () => {},
      });

      const endpoints = ['n1', 'n2', 'n3'].map((id) => ({ url: urlOf(id), id: null }));
      const finder: LeaderFinder = new LeaderFinder(pool, endpoints);
      onTestFinished(() => finder.close());
      if (finder.target !== null) finder.lost(finder.target);
      const leader = await finder.locate(new ClientDeadline(5_000));
      expect(leader?.url).toBe(urlOf('n2'));
    },
  );
});

describe('a node with 10,000 connections', () => {
  /**
   * Counts the requests of a client that searches for a leader for a minute, after the node has
   * reported `pollMs`.
   */
  async function countRequests(pollMs: number): Promise<Readonly<Record<string, number>>> {
    const counts: Record<string, number> = {};
    const request = async (method: string) => {
      counts[method] = (counts[method] ?? 0) + 1;
      return {
        self: 'n1',
        members: members.slice(0, 1),
        pollMs,
        id: 'n1',
        role: 'follower',
        term: 1,
      };
    };

    const pool: ConnectionPool = new ConnectionPool({
      dial: async () => ({ open: true, close: () => {}, request }),
      token: 'token',
      ca: null,
      dialTimeoutMs: 1_000,
      onNotification: () => {},
      onOpen: (endpoint, connection) => void finder.learnMembers(endpoint, connection),
      onClose: () => {},
    });

    const endpoint = { url: urlOf('n1'), id: null };
    const finder: LeaderFinder = new LeaderFinder(pool, [endpoint]);
    finder.lost(endpoint);
    const search = finder.locate(new ClientDeadline(60_000));
    await vi.advanceTimersByTimeAsync(60_000);
    pool.close();
    finder.close();
    await vi.advanceTimersByTimeAsync(10_000);
    await search;
    return counts;
  }

  it('is polled and searched far less often by each client', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const quiet = await countRequests(0);
    const crowded = await countRequests(10_000 * LIMITS.pollPerConnectionMs);
    expect([quiet['cluster.members'], crowded['cluster.members']]).toEqual([13, 1]);
    expect(quiet['node.role']).toBeGreaterThan(90);
    expect(quiet['node.role']).toBeLessThan(150);
    expect(crowded['node.role']).toBeLessThan(40);
  });
});

describe('members that have changed', () => {
  itInFakeTime('are learned from any removed node that knows them', async () => {
    const pool: ConnectionPool = new ConnectionPool({
      dial: async ({ url }) => {
        const id = members.find((member) => member.url === url)?.id;
        const known = id === 'n1' ? members.slice(0, 2) : members.slice(3);
        const response = {
          self: id,
          members: known,
          id,
          role: id === 'n4' ? 'leader' : 'learner',
          term: 1,
        };
        return { open: true, close: () => {}, request: async () => response };
      },
      token: 'token',
      ca: null,
      dialTimeoutMs: 1_000,
      onNotification: () => {},
      onOpen: (endpoint, connection) => void finder.learnMembers(endpoint, connection),
      onClose: () => {},
    });

    const finder: LeaderFinder = new LeaderFinder(pool, structuredClone(members.slice(0, 2)));
    for (const endpoint of finder.endpoints) finder.lost(endpoint);
    const leader = await finder.locate(new ClientDeadline(8_000));
    pool.close();
    finder.close();
    expect(leader?.id).toBe('n4');
  });

  it('are learned while the old ones still answer, so that a client survives them all', async () => {
    let present = ['n1', 'n2', 'n3'];
    const pool: ConnectionPool = new ConnectionPool({
      dial: async ({ url }) => {
        const self = present.find((id) => urlOf(id) === url);
        if (self === undefined) throw new RpcError('NO_QUORUM', { detail: `cannot reach ${url}` });

        return {
          open: true,
          close: () => {},
          request: async (method) =>
            method === 'cluster.members'
              ? { self, members: present.map((id) => ({ id, url: urlOf(id) })) }
              : {
                  id: self,
                  role: self === present.at(-1) ? 'leader' : 'follower',
                  term: 1,
                  leader: present.at(-1),
                },
        };
      },
      token: 'token',
      ca: null,
      dialTimeoutMs: 1_000,
      onNotification: () => {},
      onClose: () => {},
      onOpen: (endpoint, connection) => void finder.learnMembers(endpoint, connection),
    });

    const finder: LeaderFinder = new LeaderFinder(
      pool,
      present.map((id) => ({ url: urlOf(id), id: null })),
    );

    onTestFinished(() => finder.close());
    const clock = vi.spyOn(performance, 'now');
    if (finder.target !== null) finder.lost(finder.target);
    expect((await finder.locate(new ClientDeadline(5_000)))?.id).toBe('n3');
    present = ['n3', 'n4', 'n5'];
    clock.mockReturnValue(performance.now() + 6_000);
    const leader = finder.target;
    await vi.waitFor(() => expect(finder.endpoints.map(({ id }) => id)).toContain('n5'));
    clock.mockRestore();
    present = ['n4', 'n5'];
    if (leader !== null) finder.lost(leader);
    expect((await finder.locate(new ClientDeadline(5_000)))?.id).toBe('n5');
  });
});

describe('members that have moved', () => {
  const movedUrl = (id: string): string => `ws://127.0.0.1:800${id.slice(1)}/`;

  /** A client of n1 to n3 that has heard from the leader n1 that the followers will move. */
  async function announceMoves(
    announce: (finder: LeaderFinder) => unknown = (finder) => finder.refreshMembers(),
  ) {
    const ids = ['n1', 'n2', 'n3'];
    const world = {
      leader: 'n1',
      listening: new Set(ids.map(urlOf)),
      announced: ids.map(urlOf),
      dialled: new Set<string>(),
    };

    const pool: ConnectionPool = new ConnectionPool({
      dial: async ({ url }) => {
        world.dialled.add(url);
        if (!world.listening.has(url)) {
          throw new RpcError('NO_QUORUM', { detail: `cannot reach ${url}` });
        }

        const self = `n${url.at(-2)}`;
        return {
          get open() {
            return world.listening.has(url);
          },
          close: () => {},
          request: async (method) => {
            if (method === 'cluster.members') {
              return { self, members: ids.map((id, at) => ({ id, url: world.announced[at] })) };
            }
            const isLeftover = world.listening.has(movedUrl(self)) && url !== movedUrl(self);
            return {
              id: self,
              role: self === world.leader && !isLeftover ? 'leader' : 'follower',
              term: 1,
              leader: null,
            };
          },
        };
      },
      token: 'token',
      ca: null,
      dialTimeoutMs: 1_000,
      onNotification: () => {},
      onClose: () => {},
      onOpen: (endpoint, connection) => void finder.learnMembers(endpoint, connection),
    });

    const finder: LeaderFinder = new LeaderFinder(
      pool,
      ids.map((id) => ({ url: urlOf(id), id: null })),
    );

    onTestFinished(() => finder.close());
    const locate = async (): Promise<string | undefined> => {
      if (finder.target !== null) finder.lost(finder.target);
      return (await finder.locate(new ClientDeadline(1_000)))?.url;
    };

    expect(await locate()).toBe(urlOf('n1'));
    world.announced = [urlOf('n1'), movedUrl('n2'), movedUrl('n3')];
    await announce(finder);
    await new Promise(setImmediate);
    return { world, finder, locate };
  }

  it.each([
    ['are switched off', []],
    ['still answer', [urlOf('n2'), urlOf('n3')]],
  ])('are found after the leader has stopped, when their old machines %s', async (_, leftovers) => {
    const { world, locate } = await announceMoves();
    Object.assign(world, {
      leader: 'n2',
      listening: new Set([movedUrl('n2'), movedUrl('n3'), ...leftovers]),
    });
    expect(await locate()).toBe(movedUrl('n2'));
  });

  it('are found by a client that made no call during the move', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const { world, locate } = await announceMoves(() => vi.advanceTimersByTimeAsync(6_000)).finally(
      () => vi.useRealTimers(),
    );
    Object.assign(world, { leader: 'n2', listening: new Set([movedUrl('n2'), movedUrl('n3')]) });
    expect(await locate()).toBe(movedUrl('n2'));
  });

  it('are not dialled at the announced address while the known one works', async () => {
    const { world, locate } = await announceMoves();
    expect(await locate()).toBe(urlOf('n1'));
    expect([...world.dialled].sort()).toEqual(['n1', 'n2', 'n3'].map(urlOf));
  });

  it('are called by name at each of their addresses in turn', async () => {
    const { finder } = await announceMoves();
    const urls: string[] = [];
    for (let attempt = 0; attempt < 4; attempt++) {
      const endpoint = await finder.byId('n2', new ClientDeadline(1_000));
      if (endpoint === null) break;
      urls.push(endpoint.url);
      finder.dialFailed(endpoint);
    }
    expect(urls).toEqual([urlOf('n2'), movedUrl('n2'), urlOf('n2'), movedUrl('n2')]);
  });
});

it.each([
  ['wss', 'ws', false],
  ['wss', 'wss', true],
  ['ws', 'wss', true],
])('lets the token follow an announced address from %s to %s: %s', (from, to, isSafe) => {
  expect(isSafeTokenDestination(`${to}://127.0.0.1:7002/`, `${from}://127.0.0.1:7001/`)).toBe(
    isSafe,
  );
});
