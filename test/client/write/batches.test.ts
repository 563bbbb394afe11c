import { describe, expect, it } from 'vitest';
import { asLogIndex } from '../../../src/base/brand.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import { WriteCounter } from '../../../src/cluster/checks/write-counter.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { parseRpcResult } from '../../../src/protocol/calls/check.ts';
import { formatRaftLogRow } from '../../../src/store/replica/log-row.ts';
import { inCluster } from '../../support/in-cluster.ts';

const putMany = (kv: ClusterClient, count: number, value = 'v') =>
  Promise.all(Array.from({ length: count }, (_, at) => kv.put(`k${at}`, value)));
const countEntries = (written: readonly { readonly index: number }[]): number =>
  new Set(written.map(({ index }) => index)).size;
const logOf = ({ replica }: SimNode) =>
  replica?.entries(asLogIndex(replica.coreStatus().compactedIndex + 1), 1_000) ?? [];
const put = (key: string, identity: object = {}) => ({
  method: 'kv.put',
  params: { key, value: 'v', ...identity },
});

describe('writes that leave a client together', () => {
  it('share a log entry, and keep their order, revisions, results and errors', () =>
    inCluster(async ({ kv, leader }) => {
      const outcomes = await Promise.allSettled([
        kv.put('a', '1'),
        kv.put('b', 'x', { lease: 999 }),
        kv.delete('missing'),
        kv.put('c', Uint8Array.of(0xff)),
        kv.put('a', '2'),
        kv.delete('a'),
      ]);

      expect(outcomes).toMatchObject([
        { value: { revision: 1, index: 4 } },
        { reason: { kind: 'LEASE_NOT_FOUND' } },
        { value: { revision: 1, deleted: false } },
        { value: { revision: 2, index: 4 } },
        { value: { revision: 3, index: 4 } },
        { value: { revision: 4, deleted: true } },
      ]);

      const seen: string[] = [];
      for await (const { type, revision } of kv.watch({ key: 'a', fromRevision: 1 })) {
        if (seen.push(`${type} ${revision}`) === 3) break;
      }

      expect(seen).toEqual(['put 1', 'put 3', 'delete 4']);
      expect(logOf(leader).map(formatRaftLogRow).slice(3)).toMatchObject([
        {
          text: expect.stringMatching(/^6 writes: put a "1", put b "x" with lease 999, /),
          sequences: [1, 2, 3, 4, 5, 6],
        },
      ]);
    }));

  it('are split at the limits of a batch', () =>
    inCluster(async ({ kv }) => {
      expect(countEntries(await putMany(kv, LIMITS.batchWrites + 2))).toBe(2);
      expect(countEntries(await putMany(kv, 6, 'x'.repeat(LIMITS.batchUnits / 2 - 10)))).toBe(3);
    }));

  it('need only one free place in the queue of the leader', () =>
    inCluster(
      async ({ kv }) => {
        expect(countEntries(await putMany(kv, 20))).toBe(1);
      },
      { replicaSettings: { queueLimits: { proposalQueue: 1, readQueue: 1 } } },
    ));

  it('are applied once by retry(), whether it sends them alone or together', () =>
    inCluster(async ({ kv, cluster, leader }) => {
      const heals = [...cluster.nodes.keys()].map((id) => cluster.network.sever(id, 'client'));
      const errors = await Promise.all(
        ['a', 'b', 'c'].map((key) => kv.put(key, 'v', { deadlineMs: 100 }).catch((error) => error)),
      );

      for (const heal of heals) heal();
      expect(await errors[1].retry()).toMatchObject({ revision: 2 });
      expect(await Promise.all([errors[2].retry(), errors[0].retry()])).toMatchObject([
        { revision: 3 },
        { revision: 1 },
      ]);

      expect(leader.replica?.machine.revision).toBe(3);
      const counts: number[] = [];
      const counter = new WriteCounter(({ writes }) => counts.push(writes));
      const log = logOf(leader);
      expect(log, 'the retries have no entries').toHaveLength(4);

      // Another leader may append a retry again.
      const repeated = log.slice(-1).map((entry) => ({ ...entry, index: asLogIndex(5) }));
      counter.rows([...log, ...repeated].map(formatRaftLogRow));
      counter.applied(3, 0);
      counter.applied(4, 3);
      counter.applied(5, 3);
      expect(counts, 'the writes that the console counts').toEqual([3, 0]);
    }));

  it('lose only the reply that the fault lose-reply selects', () =>
    inCluster(async ({ kv, leader }) => {
      const rule = {
        id: 'f',
        client: null,
        nodes: [leader.id],
        share: 1,
        count: null,
        until: null,
        prefix: 'b',
      };

      leader.setClientRules([{ ...rule, effect: 'lose-reply' }]);
      const outcomes = await Promise.allSettled(
        ['a', 'b', 'c'].map((key) => kv.put(key, 'v', { deadlineMs: 300 })),
      );

      expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
    }));

  it('are judged one by one at a full quota', () =>
    inCluster(
      async ({ kv }) => {
        await kv.put('large', 'x'.repeat(2_000));
        const outcomes = await Promise.allSettled([
          kv.put('a', 'v', { deadlineMs: 5 }),
          kv.delete('large'),
        ]);
        expect(outcomes).toMatchObject([
          { reason: { kind: 'STORAGE_FULL' } },
          { value: { deleted: true } },
        ]);
      },
      { quotaBytes: 1_000 },
    ));

  it('count one by one towards the next snapshot, which is never taken for a restored one', () =>
    inCluster(
      async ({ kv, cluster, leader, pause }) => {
        // The revision equals the index after these writes.
        await putMany(kv, 4);
        await pause(200);
        expect(logOf(leader).map(({ kind }) => kind)).toEqual([
          'noop',
          'command',
          'command',
          'command',
          'noop',
        ]);

        expect(
          [...cluster.nodes.values()].map(({ replica }) => replica?.coreStatus().snapshotIndex),
        ).toEqual([5, 5, 5]);
      },
      { snapshotPolicy: { entries: 7, share: 0, first: 1 } },
    ));
});

describe('kv.batch', () => {
  it('is forwarded by a follower, and answers an invalid or premature write with its own error', () =>
    inCluster(async ({ callAt, follower }) => {
      const identity = (sequence: number, after: number[] = []) => ({
        session: 3,
        sequence,
        after,
      });

      const writes = [
        put('a', identity(1)),
        put(''),
        put('b', identity(3, [2])),
        put('c', identity(4, [1])),
        put('a', identity(1)),
      ];

      expect(
        parseRpcResult('kv.batch', await callAt(follower, 'kv.batch', { writes })).responses,
      ).toMatchObject([
        { result: { revision: 1 } },
        { error: { data: { kind: 'INVALID_PARAMS' } } },
        { error: { data: { kind: 'OVERLOADED' } } },
        { result: { revision: 2 } },
        { result: { revision: 1 } },
      ]);

      await expect(callAt(follower, 'kv.batch', { writes, forward: false })).rejects.toMatchObject({
        kind: 'NOT_LEADER',
      });
    }));

  it('counts as one call for each write', () =>
    inCluster(async ({ callAt, kv, leader }) => {
      const counters = async () =>
        (await kv.call('node.clients', {}, { node: leader.id })).clients[0] ??
        expect.fail('no client');
      const before = await counters();
      await callAt(leader, 'kv.batch', { writes: [put('a'), put(''), put('b')] });
      // The question for the counters is a call too.
      expect(await counters()).toMatchObject({
        calls: before.calls + 3 + 1,
        errors: before.errors + 1,
      });
    }));
});
