/** The admin methods at the edges of their schemas; edges.test.ts has those of clients. */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, it } from 'vitest';
import { RpcError } from '../../src/base/errors.ts';
import { LIMITS } from '../../src/base/limits.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { RPC_METHODS, type RpcMethodName } from '../../src/protocol/calls/methods.ts';
import { EdgeValues } from '../support/edge-values.ts';
import { RawCluster } from '../support/raw-cluster.ts';
import { searchSample } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { restartAll } from './embedded-nodes.ts';

const SEEDS = (process.env['EDGE_SEEDS'] ?? '1').split(',').map(Number);
const METHODS = (Object.keys(RPC_METHODS) as RpcMethodName[]).filter(
  (method) => RPC_METHODS[method].role === 'admin',
);

interface Params {
  readonly id?: string;
  readonly deadlineMs?: number;
  readonly plan?: { readonly disks?: { node: string }[] };
}

async function isAccepted(
  cluster: RawCluster,
  method: RpcMethodName,
  params: Params,
): Promise<boolean> {
  const expected = [
    'INVALID_PARAMS',
    'MEMBERSHIP_REFUSED',
    'NOT_LEADER',
    ...(params.deadlineMs === 1 ? ['NO_QUORUM', 'UNKNOWN_OUTCOME'] : []),
  ];

  try {
    await cluster.call(method, params);
    return true;
  } catch (error) {
    if (error instanceof RpcError && expected.includes(error.kind)) return false;
    throw new Error(`${method} ${JSON.stringify(params).slice(0, 300)}`, { cause: error });
  }
}

async function remove(cluster: RawCluster, id: string): Promise<void> {
  const members = async (): Promise<string[]> => {
    await isAccepted(cluster, 'cluster.removeMember', {
      id,
      deadlineMs: LIMITS.maxRequestDeadlineMs,
    });
    return (await cluster.settle()).flatMap(({ configuration: { voters, outgoing, learners } }) => [
      ...voters,
      ...outgoing,
      ...learners,
    ]);
  };

  await expect.poll(members, { timeout: 60_000 }).not.toContain(id);
}

async function stateOf(cluster: RawCluster): Promise<object[]> {
  return (await cluster.settle()).map(({ configuration, checkpoints }) => ({
    configuration,
    hash: checkpoints.at(-1)?.hash,
  }));
}

it.each(SEEDS)(
  'restarts with the same state after the edge values of every field of the admin methods (seed %i)',
  async (seed) => {
    await using deadMember = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(deadMember, 'listening');
    const url = `ws://127.0.0.1:${(deadMember.address() as AddressInfo).port}`;
    const nodes = await embeddedCluster({ snapshotEntries: 20 });
    const { dir, file } = await findCluster({ home: nodes.home });
    using cluster = await RawCluster.open(dir, file.nodes);
    const edges = new EdgeValues(createSeededRandom(seed), {
      url: () => url,
      until: () => null,
      attempt: () => 'f'.repeat(32),
      replaces: () => file.clusterId,
      deadlineMs: () => LIMITS.maxRequestDeadlineMs,
    });
    const calls = METHODS.flatMap((method) =>
      searchSample(edges.of(RPC_METHODS[method].params), 4).map((params) => ({
        method,
        params: params as Params,
      })),
    );
    // Link faults may delay messages for a minute, so they come last.
    calls.sort((a, b) => Number(a.method === 'fault.set') - Number(b.method === 'fault.set'));

    const accepted = new Set<string>();
    for (const [at, { method, params }] of calls.entries()) {
      // The id of a removed member cannot be used again, and a node whose disk fails stops by
      // design.
      const id = params.id && `${at}`.padEnd(params.id.length, 'x');
      for (const rule of params.plan?.disks ?? []) if (rule.node === '*') rule.node = 'absent';
      if (id && method !== 'cluster.addMember') {
        await cluster.call('cluster.addMember', {
          id,
          url: `${url}/before`,
          learner: true,
          force: true,
        });
      }
      if (await isAccepted(cluster, method, id ? { ...params, id } : params)) accepted.add(method);
      await cluster.call('fault.clear', {});
      await (id ? remove(cluster, id) : cluster.settle());
    }
    expect([...accepted]).toEqual(
      expect.arrayContaining([
        'fault.set',
        'fault.stall',
        'cluster.addMember',
        'cluster.updateMember',
        'cluster.removeMember',
      ]),
    );

    await cluster.snapshot();
    const [state] = await stateOf(cluster);
    await restartAll(nodes);
    using restarted = await RawCluster.open(dir, file.nodes);
    expect(await stateOf(restarted)).toEqual([state, state, state]);
  },
  300_000,
);
