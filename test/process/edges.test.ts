/** Whatever a node accepts, the cluster can carry. EDGE_SEEDS=2,3 runs other seeds. */

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { errorKindFromRpcCode, RpcError } from '../../src/base/errors.ts';
import { LIMITS } from '../../src/base/limits.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { BATCHED_METHODS } from '../../src/protocol/calls/batch-methods.ts';
import { RPC_METHODS, type RpcMethodName } from '../../src/protocol/calls/methods.ts';
import { deadlineOf } from '../../src/protocol/keys/deadline.ts';
import type { KeyValue } from '../../src/protocol/keys/key-value.ts';
import { EdgeValues } from '../support/edge-values.ts';
import { RawCluster } from '../support/raw-cluster.ts';
import { searchSample } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { restartAll } from './embedded-nodes.ts';
import { runCommand } from './run-command.ts';

const SEEDS = (process.env['EDGE_SEEDS'] ?? '1').split(',').map(Number);
/** A batch has no fields of its own. Some of the writes travel in one. */
const METHODS = (Object.keys(RPC_METHODS) as RpcMethodName[]).filter(
  (method) => RPC_METHODS[method].role === 'client' && method !== 'kv.batch',
);
/** Errors that follow from the state of the store. */
const REFUSALS = ['INVALID_PARAMS', 'COMPACTED', 'LEASE_NOT_FOUND', 'SESSION_EXPIRED'];

/** The write of its session that an ordered write usually follows. */
const EARLIER_SEQUENCE = 2;

type Params = Record<string, unknown>;

function isExpected(
  error: unknown,
  method: string,
  { after, deadlineMs, forward }: Params,
): boolean {
  if (!(error instanceof RpcError)) return false;
  if (error.kind === 'TOO_LARGE') return ['kv.txn', 'kv.cas', 'etcd.call'].includes(method);
  // At an edge of `after` or `session`, the write that this one must follow was never sent.
  if (error.kind === 'OVERLOADED') return Array.isArray(after) && after.length > 0;
  if (error.kind === 'NOT_LEADER') return forward === false;
  return (
    REFUSALS.includes(error.kind) ||
    (deadlineMs === 1 && ['NO_QUORUM', 'UNKNOWN_OUTCOME'].includes(error.kind))
  );
}

/**
 * Sends the write as the first of a batch that is as long as allowed. Its error must not affect the
 * others.
 */
async function callInBatch(
  cluster: RawCluster,
  method: string,
  params: Params,
  node: number,
): Promise<null> {
  const others = Array.from({ length: LIMITS.batchWrites - 1 }, () => ({
    method: 'kv.delete',
    params: { key: 'absent' },
  }));

  const { responses } = await cluster.call(
    'kv.batch',
    { writes: [{ method, params }, ...others], forward: true },
    node,
  );

  const [first, ...rest] = responses;
  expect(rest.map(({ result }) => result)).toMatchObject(others.map(() => ({ deleted: false })));
  if (first?.error !== undefined) {
    throw new RpcError(errorKindFromRpcCode(first.error.code) ?? 'INTERNAL');
  }

  return null;
}

async function open(home: string): Promise<RawCluster> {
  const { dir, file } = await findCluster({ home });
  return RawCluster.open(dir, file.nodes);
}

async function expectState(
  cluster: RawCluster,
  kvs: ReadonlyMap<string, KeyValue>,
): Promise<number | undefined> {
  const statuses = await cluster.settle();
  const hashes = statuses.map(({ checkpoints }) => checkpoints.at(-1)?.hash);
  expect(hashes).toEqual([expect.any(Number), hashes[0], hashes[0]]);
  for (const [node, { keys }] of statuses.entries()) {
    expect(keys).toBe(kvs.size);
    for (const [key, kv] of kvs) {
      expect((await cluster.call('kv.get', { key, consistency: 'stale' }, node)).kv).toEqual(kv);
    }
  }
  return hashes[0];
}

it.each(SEEDS)(
  'replicates, watches, backs up and reloads the edge values of every field (seed %i)',
  async (seed) => {
    const random = createSeededRandom(seed);
    const nodes = await embeddedCluster({ snapshotEntries: 50 });
    using cluster = await open(nodes.home);
    const watched = new Map<string, KeyValue>();
    let progress: object = {};
    const watcher = await cluster.connect(
      (cluster.leader + 1) % 3,
      ({ events, revision, ended }) => {
        for (const event of events) {
          if (event.type === 'put') watched.set(event.kv.key, event.kv);
          else watched.delete(event.key);
        }
        progress = { revision, ended };
      },
    );
    await watcher.request('kv.watch', { prefix: '', prevKv: true });
    const { lease } = await cluster.call('lease.grant', { ttlMs: LIMITS.maxLeaseTtlMs });
    const newSession = 7_777;
    const edges = new EdgeValues(random, {
      lease: () => lease,
      session: () => newSession,
      sequence: () => (random.next() < 0.5 ? 1 : Number.MAX_SAFE_INTEGER),
      after: () => EARLIER_SEQUENCE,
      deadlineMs: () => LIMITS.maxRequestDeadlineMs,
      forward: () => true,
    });
    const calls = METHODS.flatMap((method) =>
      // Revocations come late, so that most writes find the lease.
      searchSample(edges.of(RPC_METHODS[method].params), 25).map((params) => ({
        method,
        params: params as Params,
        order: method === 'lease.revoke' ? 0.9 : random.next(),
      })),
    ).sort((a, b) => a.order - b.order);

    let accepted = 0;
    for (const { method, params } of calls) {
      const drawn = random.integer(0, 3);
      // This call is what a follower sends to the leader, so no node forwards it again.
      const node = method === 'etcd.call' ? cluster.leader : drawn;
      if (params['session'] === newSession) {
        const { session } = await cluster.call('session.open', {});
        params['session'] = session;
        if (params['after']) {
          await cluster.call('kv.delete', { key: 'absent', session, sequence: EARLIER_SEQUENCE });
        }
      }
      const isBatched = BATCHED_METHODS.some((each) => each === method) && random.next() < 0.3;
      try {
        const result: Params | null = await (isBatched
          ? callInBatch(cluster, method, params, node)
          : cluster.call(method, params, node));
        if (method === 'kv.watch') {
          await cluster.call('kv.unwatch', { watch: result?.['watch'] }, node);
        }
        accepted += 1;
      } catch (error) {
        if (!isExpected(error, method, params)) {
          throw new Error(`${method} ${JSON.stringify(params).slice(0, 300)}`, { cause: error });
        }
      }
    }
    expect(accepted / calls.length).toBeGreaterThan(0.6);

    // Deletes may have left few keys, and a lease or a key that expires would change the hash.
    for (const [at, value] of edges.of(RPC_METHODS['kv.put'].params.shape.base64).entries()) {
      await cluster.call('kv.put', { key: `last${at}`, base64: value });
    }
    for (const { lease, ttlMs } of (await cluster.call('lease.list', {})).leases) {
      if (ttlMs < 2 ** 32) await cluster.call('lease.revoke', { lease });
    }
    const written = await cluster.call('kv.range', { countOnly: true });
    await expect
      .poll(() => progress, { timeout: 30_000 })
      .toHaveProperty(
        'revision',
        expect.toSatisfy((at) => at >= written.revision),
      );
    for (const [key, { lease }] of [...watched]) {
      if (deadlineOf(lease) !== null) await cluster.call('kv.delete', { key });
    }
    const { revision } = await cluster.call('kv.range', { countOnly: true });
    await expect.poll(() => progress, { timeout: 30_000 }).toEqual({ revision });
    const hash = await expectState(cluster, watched);
    await cluster.snapshot();
    expect(
      await runCommand(['backup', join(nodes.home, 'backup')], { RAFTKV_HOME: nodes.home }),
    ).toMatchObject({ exit: 0 });
    await restartAll(nodes);
    using restarted = await open(nodes.home);
    expect(await expectState(restarted, watched)).toBe(hash);
  },
  300_000,
);
