/**
 * Measures in virtual time how a follower catches up, and what that costs the leader's clients. To
 * keep it quick, sizes and capacities are divided by SCALE inside, which leaves all times as they
 * are.
 */
import { assert } from '../../src/base/assert.ts';
import { sleep } from '../../src/base/clock.ts';
import { LIMITS } from '../../src/base/limits.ts';
import type { SimCluster } from '../../src/lab/sim/machine/cluster.ts';
import type { SimNode } from '../../src/lab/sim/machine/node.ts';
import type { RaftMessage } from '../../src/protocol/raft/messages.ts';
import type { RaftCoreLimits } from '../../src/store/raft/options.ts';
import { clientMachine, runTest, simCluster } from './sim-cluster.ts';

export const SCALE = 32;
const ENTRY_BYTES = 62_500;

export interface ReturnOptions {
  readonly from: 'snapshot' | 'log';
  readonly megabytes: number;
  readonly roundTripMs: number;
  /** The round trip to the follower that stays. Default: the same. */
  readonly otherRoundTripMs?: number;
  /** The capacity that all messages of the leader share. Default: unlimited. */
  readonly uplinkMbits?: number;
  readonly load?: { readonly writers: number; readonly valueBytes: number };
  /** Keeps the windows at their basic sizes. */
  readonly isFixed?: boolean;
  readonly limits?: Partial<RaftCoreLimits>;
}

export interface ReturnFigures {
  /** Until the follower has what it missed. */
  readonly ms: number;
  readonly meanWriteMs: number;
  readonly elections: number;
  /**
   * On an unlimited link, these are counted until the follower also has what was written in the
   * meantime.
   */
  readonly snapshots: number;
}

function payloadBytesOf(message: RaftMessage): number {
  if (message.type === 'install-snapshot') return message.data.length;
  return message.type === 'append-request'
    ? message.entries.reduce((sum, { data }) => sum + data.length, 0)
    : 0;
}

function shareUplink({ network, queue }: SimCluster, { id }: SimNode, mbits: number): void {
  const carry = network.carry.bind(network);
  let freeAt = 0;
  network.carry = (message, socket) => {
    if (message.from !== id) return carry(message, socket);
    freeAt = Math.max(freeAt, queue.now) + (150 + SCALE * payloadBytesOf(message)) / (125 * mbits);
    queue.after(freeAt - queue.now, () => carry(message, socket));
  };
}

function createCluster({ from, isFixed, limits, megabytes }: ReturnOptions): SimCluster {
  const sizes = [
    'snapshotPieceBytes',
    'catchUpBytes',
    'firstCatchUpBytes',
    'inflightCatchUpBytes',
    'inflightBytes',
  ] as const;

  const scaled = Object.fromEntries(sizes.map((name) => [name, LIMITS[name] / SCALE]));
  const fixed =
    from === 'log'
      ? { inflightBytes: LIMITS.inflightCatchUpBytes / SCALE }
      : { maxInflightPieces: 0 };

  return simCluster({
    valuesRepeat: true,
    replicaSettings: {
      limits: { ...scaled, uncommittedEntries: 32, ...(isFixed && fixed), ...limits },
    },
    ...(from === 'snapshot' && {
      snapshotPolicy: { tailEntries: 0, logBytes: (megabytes * 1e6) / SCALE / 4 },
    }),
  });
}

export async function measureReturn(options: ReturnOptions): Promise<ReturnFigures> {
  const {
    from,
    load,
    megabytes,
    roundTripMs,
    otherRoundTripMs = roundTripMs,
    uplinkMbits,
  } = options;

  const cluster = createCluster(options);
  const { network, queue } = cluster;
  const machine = clientMachine(cluster);
  const kv = machine.connect(undefined, { defaultDeadlineMs: 60_000 });
  const pause = (ms: number): Promise<void> => sleep(machine.runtime.clock, ms);
  const put = (key: string, bytes: number): Promise<unknown> =>
    kv.put(key, 'x'.repeat(bytes / SCALE));
  let writes = { count: 0, totalMs: 0 };
  const keepWriting = async (key: string, bytes: number): Promise<never> => {
    for (;;) {
      const startedAt = queue.now;
      await put(key, bytes);
      writes = { count: writes.count + 1, totalMs: writes.totalMs + queue.now - startedAt };
    }
  };

  const figures = Promise.withResolvers<ReturnFigures>();
  const run = async (): Promise<void> => {
    await put('first', 0);
    await pause(500);
    const leader = cluster.leader();
    const [node, other] = cluster.voters.filter((voter) => voter !== leader);
    const replica = leader?.replica;
    assert(
      leader !== null && replica != null && node !== undefined && other !== undefined,
      'three nodes run',
    );

    const reach = async (index: number): Promise<void> => {
      while ((node.replica?.appliedIndex ?? 0) < index) await pause(10);
    };

    node.crash();
    await pause(1_500);
    for (let key = 0; key < (megabytes * 1e6) / ENTRY_BYTES; key += 1) {
      await put(`key${key}`, ENTRY_BYTES);
    }

    const missedIndex = replica.appliedIndex;
    if (from === 'snapshot') replica.requestSnapshot();
    network.delay(leader.id, node.id, roundTripMs);
    network.delay(leader.id, other.id, otherRoundTripMs);
    if (uplinkMbits !== undefined) shareUplink(cluster, leader, uplinkMbits);
    for (let writer = 0; load !== undefined && writer < load.writers; writer += 1) {
      keepWriting(`writer${writer}`, load.valueBytes).catch(() => {});
    }

    await pause(1_500);
    const { elections } = cluster;
    node.start();
    while (node.replica?.coreStatus().leader == null) await pause(10);
    const startedAt = queue.now;
    writes = { count: 0, totalMs: 0 };
    await reach(missedIndex);
    const times = {
      ms: queue.now - startedAt,
      meanWriteMs: writes.totalMs / writes.count,
      elections: cluster.elections - elections,
    };

    if (uplinkMbits === undefined) await reach(replica.appliedIndex);
    figures.resolve({ ...times, snapshots: cluster.snapshots.installed });
  };

  await runTest(cluster, run, 300_000);
  return figures.promise;
}
