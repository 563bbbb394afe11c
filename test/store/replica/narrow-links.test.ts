import { describe, expect, it } from 'vitest';
import type { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { Importer } from '../../../src/commands/transfer/importer.ts';

import {
  BYTES_PER_MS,
  keepWriting,
  lastIndexOf,
  onLinks,
  putSteadily,
  throughFollower,
  valueFor,
} from '../../support/narrow-links.ts';
import { searchCases } from '../../support/search-size.ts';

describe('while a large entry crosses a narrow link', () => {
  it('the leader stays, and a read waits for an answer that follows the entry', () =>
    onLinks(BYTES_PER_MS, async ({ kv, cluster, errors, pause }) => {
      const { elections, queue } = cluster;
      const sentAt = queue.now;
      const put = kv.put('large', valueFor(4_000));
      await pause(100);
      await kv.get('other');
      expect(queue.now - sentAt).toBeGreaterThan(4_000);
      await put;
      expect([cluster.elections, errors]).toEqual([elections, []]);
    }));

  it('a cut is noticed within the election timeout', () =>
    onLinks(BYTES_PER_MS, async ({ kv, cluster, followers, leader, pause }) => {
      kv.put('large', valueFor(4_000)).catch(() => {});
      await pause(1_500);
      const leaders = (): readonly unknown[] =>
        cluster.voters.map(({ replica }) => replica?.coreStatus().leader);
      expect(leaders()).toEqual([leader.id, leader.id, leader.id]);
      for (const { id } of followers) cluster.network.sever(leader.id, id);
      await pause(2 * LIMITS.electionMs);
      expect(leaders()).not.toContain(leader.id);
    }));

  it('a leader that steps down takes part in the next election without waiting for it', () =>
    onLinks(BYTES_PER_MS, async ({ kv, cluster, followers, leader, pause }) => {
      const { elections, network } = cluster;
      kv.put('large', valueFor(8_000)).catch(() => {});
      await pause(100);
      const [voter = expect.fail(), lost = expect.fail()] = followers;
      for (const { id } of [leader, voter]) network.sever(lost.id, id);
      const heal = network.sever(voter.id, leader.id);
      while (cluster.leader() === leader) await pause(10);
      heal();
      await pause(6 * LIMITS.electionMs);
      expect(cluster.elections).toBeGreaterThan(elections);
      expect(cluster.leader()).toBe(leader);
    }));

  it('a retry appends nothing if the next leader has inherited the first attempt', () =>
    onLinks(BYTES_PER_MS, async ({ kv, cluster, followers, leader, pause }) => {
      const [heir = expect.fail(), other = expect.fail()] = followers;
      const index = lastIndexOf(leader) + 1;
      cluster.network.sever(leader.id, other.id);
      const error = await kv
        .put('large', valueFor(240), { deadlineMs: 50 })
        .catch((thrown) => thrown);

      while (lastIndexOf(heir) < index) await pause(1);
      cluster.network.sever(heir.id, leader.id);
      cluster.network.sever(leader.id, heir.id);
      while (heir.replica?.coreStatus().role !== 'leader') await pause(1);
      cluster.network.reset('client', leader.id);
      expect(await error.retry()).toMatchObject({ revision: 1, index });
      expect(lastIndexOf(heir), 'only the no-op follows').toBe(index + 1);
    }));

  it.each([
    ['is on its way', 200],
    ['was applied', 2_000],
  ])('a retry appends nothing if the first attempt %s', (_, pauseMs) =>
    onLinks(BYTES_PER_MS, async ({ kv, leader, pause }) => {
      const error = await kv
        .put('large', valueFor(1_000), { deadlineMs: 100 })
        .catch((thrown) => thrown);
      const index = lastIndexOf(leader);
      await pause(pauseMs);
      expect(await error.retry()).toMatchObject({ revision: 1, index });
      expect(lastIndexOf(leader)).toBe(index);
    }),
  );
});

it('keeps narrow links busy under three times their load, and refuses most of the rest', () =>
  onLinks(BYTES_PER_MS, async ({ kv, errors, leader, pause }) => {
    const puts: Promise<string>[] = [];
    for (let count = 0; count < 150; count += 1) {
      puts.push(
        kv.put(`k${count}`, valueFor(150)).then(
          () => 'ok',
          ({ kind }: RpcError) => kind,
        ),
      );
      await pause(50);
    }

    const outcomes = await Promise.all(puts);
    const countOf = (kind: string): number => outcomes.filter((outcome) => outcome === kind).length;
    await pause(2_000);
    expect(countOf('ok')).toBeGreaterThan(150 / 3);

    // At the end, the idle leader admits retries whose time is nearly over.
    expect(countOf('UNKNOWN_OUTCOME')).toBeLessThan(countOf('OVERLOADED') / 4);
    expect(leader.replica?.machine.revision).toBeLessThanOrEqual(150 - countOf('OVERLOADED'));
    const refused = errors.filter((kind) => kind === 'OVERLOADED').length;
    expect(leader.parts?.status().overloads).toEqual({
      links: { refused, refusedLately: refused },
    });
  }));

it.each(searchCases([1, 2, 100], [1]))(
  "keeps narrow links busy under three times their load, through a follower whose link has %i times the leader's speed",
  (factor) =>
    onLinks(BYTES_PER_MS, async (world) => {
      const { cluster, pause } = world;
      const { elections } = cluster;
      cluster.network.frameBytesPerMs = factor * BYTES_PER_MS;
      const outcomes = await putSteadily(throughFollower(world)(), pause, {
        count: 300,
        everyMs: 50,
        value: valueFor(150),
      });
      // The links carry 100 of these writes while the load lasts.
      expect(outcomes.filter((outcome) => outcome === 'ok').length).toBeGreaterThan(90);
      expect(cluster.elections).toBe(elections);
    }),
);

describe('beside a client that fills the links and has a long deadline', () => {
  it.each([
    ['with sessions', {}],
    ['without sessions', { opensNoSession: true }],
  ])('new clients get their writes through, %s', (_, options) =>
    onLinks(BYTES_PER_MS, async ({ connect, pause }) => {
      keepWriting(connect(options), 'bulk', 100);
      await pause(3_000);
      for (const transferMs of [0, 0, 100, 500]) {
        const other = connect(options);
        await other.put('other', valueFor(transferMs));
        expect((await other.get('other')).kv?.value).toHaveLength(transferMs * BYTES_PER_MS);
      }
    }),
  );

  it('new clients get their writes through the same follower', () =>
    onLinks(BYTES_PER_MS, async ({ connect, followers, leader, machine, pause }) => {
      machine.blockedNode = leader.id;
      const endpoints = machine.endpoints.filter(({ id }) => id === followers[0]?.id);
      keepWriting(connect({ endpoints }), 'bulk', 100);
      await pause(3_000);
      for (const transferMs of [0, 20, 100, 200, 500]) {
        await expect(
          connect({ endpoints }).put('other', valueFor(transferMs), { deadlineMs: 10_000 }),
        ).resolves.toHaveProperty('revision');
      }
    }));

  it('a client with fewer writes in flight gets the same share', () =>
    onLinks(BYTES_PER_MS, async ({ kv, connect, pause }) => {
      const many = keepWriting(kv, 'many', 100);
      const few = keepWriting(connect(), 'few', 30);
      // The first client has a head start, since its session is open.
      await pause(8_000);
      const manyBefore = many();
      const fewBefore = few();
      await pause(22_000);
      expect(few() - fewBefore).toBeGreaterThan(0.85 * (many() - manyBefore));
      expect(few() + many()).toBeGreaterThan(250);
    }));
});

it.each([200, 400, 1_500])(
  'serves a small write beside many clients whose writes take %i ms each',
  (transferMs) =>
    onLinks(4 * BYTES_PER_MS, async ({ connect, pause }) => {
      for (let count = 0; count < 60; count += 1) {
        connect({ opensNoSession: true })
          .put('large', valueFor(4 * transferMs), { deadlineMs: 40_000 })
          .catch(() => {});
        await pause(transferMs / 10);
      }
      await expect(connect().put('small', '')).resolves.toHaveProperty('revision');
    }),
);

it('does not send a large write many times a second while the leader refuses it', () =>
  onLinks(4 * BYTES_PER_MS, async ({ connect, errors, pause }) => {
    const puts = Array.from({ length: 20 }, () =>
      connect().put('large', valueFor(8_000), { deadlineMs: 20_000 }),
    );

    void Promise.allSettled(puts);
    await pause(8_000);
    const before = errors.length;
    await pause(6_000);
    expect(errors.length - before).toBeGreaterThan(0);
    expect(
      errors.length - before,
      'fewer than one attempt a second for half of the writes',
    ).toBeLessThan(60);
  }));

// Two followers share an uplink of 1 Mbit/s. A new client needs two writes within its deadline,
// since it opens a session first.
it.each([
  { transactions: false, valueBytes: 1_000 },
  { transactions: false, valueBytes: 10_000 },
  { transactions: true, valueBytes: 1_000 },
  { transactions: true, valueBytes: 10_000 },
])('serves new clients from the start of an import: %o', ({ transactions, valueBytes }) =>
  onLinks(BYTES_PER_MS / 2, async ({ kv, cluster, connect, pause }) => {
    const { signal } = new AbortController();
    const importer = new Importer(kv, {
      inFlight: 4_096,
      hasPutAll: true,
      deadlineMs: 60_000,
      signal,
      transactions,
    });

    const feed = async (): Promise<void> => {
      for (let line = 1; line <= 5_000; line += 1) {
        await importer.put({
          type: 'record',
          key: `k${line}`,
          value: 'x'.repeat(valueBytes),
          line,
        });
      }
    };

    void feed();
    const countOther = keepWriting(connect(), 'other', 1);
    const startedAt = cluster.queue.now;
    const puts: Promise<string>[] = [];
    for (let count = 0; count < 30; count += 1) {
      await pause(700);
      puts.push(
        connect()
          .put('small', '')
          .then(
            () => 'ok',
            ({ kind }: RpcError) => kind,
          ),
      );
    }

    expect(new Set(await Promise.all(puts))).toEqual(new Set(['ok']));
    const writtenBytes = importer.imported * valueBytes + countOther() * valueFor(100).length;
    expect(writtenBytes / (cluster.queue.now - startedAt), 'the links stay busy').toBeGreaterThan(
      (0.75 * BYTES_PER_MS) / 2,
    );
  }),
);

it('reports an overload as such if it keeps a client from opening its session', () =>
  onLinks(BYTES_PER_MS, async ({ kv, connect, pause }) => {
    kv.put('large', valueFor(8_000), { deadlineMs: 20_000 }).catch(() => {});
    await pause(100);
    await expect(connect().put('small', '', { deadlineMs: 4_500 })).rejects.toMatchObject({
      kind: 'OVERLOADED',
    });
  }));

it('refuses nothing of a burst on fast links, although the disks are slow', () =>
  onLinks(null, async ({ kv, cluster, errors }) => {
    for (const { disk } of cluster.voters) disk.slow([60, 60]);
    await Promise.all(
      Array.from({ length: 100 }, (_, count) => kv.put(`k${count}`, 'x'.repeat(8_000))),
    );
    expect(errors).toEqual([]);
  }));

it('pipelines the writes to one key although the outcome of another write stays unknown', () =>
  onLinks(null, async ({ kv, cluster }) => {
    await expect(kv.put('forgotten', '', { deadlineMs: 5 })).rejects.toMatchObject({
      kind: 'UNKNOWN_OUTCOME',
    });
    const startedAt = cluster.queue.now;
    await Promise.all(Array.from({ length: 250 }, (_, count) => kv.put('k', `${count}`)));
    expect(cluster.queue.now - startedAt, 'fewer than ten round trips').toBeLessThan(200);
  }));
