import { expect } from 'vitest';
import { sleep } from '../../src/base/clock.ts';
import { RpcError } from '../../src/base/errors.ts';
import type { ClientOptions, ClusterClient } from '../../src/client/cluster-client.ts';
import type { ClientMachine } from '../../src/lab/sim/clients/client-machine.ts';
import type { SimCluster } from '../../src/lab/sim/machine/cluster.ts';
import { SIM_TOKENS } from '../../src/lab/sim/machine/host.ts';
import type { SimNode } from '../../src/lab/sim/machine/node.ts';
import { simUrlOf } from '../../src/lab/sim/machine/node-settings.ts';
import { clientMachine, runTest, simCluster } from './sim-cluster.ts';

export interface World {
  readonly kv: ClusterClient;
  readonly connect: (options?: Partial<ClientOptions>) => ClusterClient;
  readonly machine: ClientMachine;
  readonly cluster: SimCluster;
  readonly leader: SimNode;
  readonly followers: readonly SimNode[];
  readonly pause: (ms: number) => Promise<void>;
  /** The kinds of the errors with which attempts have ended. */
  readonly errors: readonly string[];
}

/** 1 Mbit/s. */
export const BYTES_PER_MS = 125;
const REGIONS = [0, 1, 2];
export const valueFor = (transferMs: number): string => 'x'.repeat(transferMs * BYTES_PER_MS);
export const lastIndexOf = ({ replica }: SimNode): number => replica?.coreStatus().lastIndex ?? 0;

/**
 * Runs `test` in virtual time, by default on three nodes with round trips of 20 ms. The client's
 * own links are fast.
 */
export async function onLinks(
  bytesPerMs: number | null,
  test: (world: World) => Promise<void>,
  { nodes = 3, roundTripMs = 20 } = {},
): Promise<void> {
  const distances = {
    roundTripMs,
    oneWayMs: REGIONS.map(() => REGIONS.map(() => roundTripMs / 2)),
    regions: REGIONS,
    bytesPerMs,
  };

  const cluster = simCluster({ nodes, distances, valuesRepeat: true });
  cluster.network.frameBytesPerMs = bytesPerMs;
  const machine = clientMachine(cluster);
  const errors: string[] = [];
  const noteError = (error: unknown): never => {
    if (error instanceof RpcError) errors.push(error.kind);
    throw error;
  };

  const connect: World['connect'] = (options) =>
    machine.connect(
      (_node, send) => (method, params, timeoutMs) =>
        send(method, params, timeoutMs).catch(noteError),
      options,
    );

  const kv = connect();
  const pause = (ms: number): Promise<void> => sleep(machine.runtime.clock, ms);
  const run = async (): Promise<void> => {
    await kv.openSession({});
    await pause(200);
    errors.length = 0;
    const leader = cluster.leader() ?? expect.fail('there is no leader');
    const followers = cluster.voters.filter((node) => node !== leader);
    await test({ kv, connect, machine, cluster, leader, followers, pause, errors });
  };

  await runTest(cluster, run, 60_000);
}

/** Returns a function that connects a client which can reach only this follower. */
export function throughFollower({ connect, followers, leader, machine }: World): World['connect'] {
  machine.blockedNode = leader.id;
  const endpoints = machine.endpoints.filter(({ id }) => id === followers[0]?.id);
  return (options) => connect({ ...options, endpoints });
}

/** Starts a put at each interval. Resolves with their outcomes: `ok` or the kind of the error. */
export async function putSteadily(
  kv: ClusterClient,
  pause: World['pause'],
  { count = 0, everyMs = 0, value = '' },
): Promise<readonly string[]> {
  const puts: Promise<string>[] = [];
  for (let at = 0; at < count; at += 1) {
    puts.push(
      kv.put(`k${at}`, value).then(
        () => 'ok',
        ({ kind }: RpcError) => kind,
      ),
    );
    await pause(everyMs);
  }
  return Promise.all(puts);
}

/**
 * Sends the puts at once to one node, and repeats none. Resolves with the number that were stored.
 */
export async function putBurst(
  { machine }: World,
  { id }: SimNode,
  count: number,
  valueBytes: number,
): Promise<number> {
  const connection = await machine.dial({
    url: simUrlOf(id),
    token: SIM_TOKENS.client,
    ca: null,
    timeoutMs: 1_000,
    onNotification: () => {},
    onClose: () => {},
  });

  const value = 'x'.repeat(valueBytes);
  const puts = Array.from({ length: count }, (_, at) =>
    connection.request('kv.put', { key: `k${at}`, value }, 6_000),
  );

  return (await Promise.allSettled(puts)).filter(({ status }) => status === 'fulfilled').length;
}

/**
 * Keeps `inFlight` puts of 100 ms each on their way. Returns a function that counts the completed
 * ones.
 */
export function keepWriting(kv: ClusterClient, name: string, inFlight: number): () => number {
  let count = 0;
  const write = async (key: string): Promise<void> => {
    for (;;) {
      await kv.put(key, valueFor(100), { deadlineMs: 60_000 });
      count += 1;
    }
  };
  for (let writer = 0; writer < inFlight; writer += 1) write(`${name}${writer}`).catch(() => {});
  return () => count;
}
