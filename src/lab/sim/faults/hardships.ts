/**
 * Conditions of the disks that last longer than any fault. A healed cluster goes through one of
 * them in some seeds, and must continue to serve: faults that end after two seconds would hide a
 * cluster that only waits for their end.
 */
import { majority } from '../../../base/majority.ts';
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import { encodeKvCommand } from '../../../store/kv/command-text.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../machine/node.ts';
import { DUE_SNAPSHOT, isWorkingOnSnapshot } from '../snapshot-monitor.ts';

export const HARDSHIPS = ['slow-disks', 'full-disks', 'rot-in-use', 'steady-writer'] as const;
export type Hardship = (typeof HARDSHIPS)[number];

const SHARE_OF_EACH = 0.06;
/** As on a throttled cloud volume. */
const SLOW_MS = [100, 200] as const;
const MAX_FULL_MS = 12_000;
/** Much shorter than an operation of a slow disk. */
const WRITE_EVERY_MS = 25;
const STEADY_MS = 500;
const RESTART_MS = 500;
const FILES_OF_SNAPSHOTS = /^\/data\/snap\//;

export interface HardshipContext {
  readonly cluster: SimCluster;
  readonly random: RandomSource;
  readonly note: (who: string, what: string) => void;
  readonly wait: (ms: number) => Promise<void>;
  /** Fails the run with this invariant unless `done` comes true in time. */
  readonly expect: (invariant: string, done: () => boolean) => Promise<void>;
  /** The same for a success of every client, and a write. */
  readonly expectProgress: (invariant: string) => Promise<void>;
}

/** Uses its own random stream, so that the other draws of the seed do not change. */
export function chooseHardship(seed: number): Hardship | null {
  return (
    HARDSHIPS[Math.floor(createSeededRandom(seed).fork('hardship').next() / SHARE_OF_EACH)] ?? null
  );
}

/** All disks are slow, and the leader dies. Call it when the load is over. */
export async function slowAllDisks({
  cluster,
  expect,
  note,
  random,
}: HardshipContext): Promise<void> {
  const { referee, voters } = cluster;
  const leader = cluster.leader();
  if (leader === null || !hasSpareVoter(cluster)) return;

  const ms = random.integer(...SLOW_MS);
  note('sim', `all disks take ${ms} ms`);
  for (const { disk } of voters) disk.slow([ms, ms]);
  const { term = 0 } = leader.replica?.coreStatus() ?? {};
  leader.disable('killed while all disks are slow');
  await expect('nodes with slow disks elect a leader', () => {
    const status = cluster.leader()?.replica?.coreStatus();
    return (
      status !== undefined &&
      status.term > term &&
      referee.isCommitted({ index: status.commitIndex, term: status.term })
    );
  });

  for (const { disk } of voters) disk.slow(null);
  leader.enable();
  await expect('healed nodes become equal', () => cluster.hasConverged());
}

/** All disks fill up, and later a bare majority gets room. */
export async function fillAllDisks({
  cluster,
  expectProgress,
  note,
  random,
  wait,
}: HardshipContext): Promise<void> {
  const { voters } = cluster;
  if (!hasSpareVoter(cluster)) return;
  note('sim', 'all disks are full');
  for (const { disk } of voters) disk.fill(true);
  await wait(random.integer(0, MAX_FULL_MS));
  const leader = cluster.leader();
  const freed = voters.filter((voter) => voter !== leader).slice(0, majority(voters.length));
  note('sim', `${freed.map(({ id }) => id).join(', ')} have room`);
  for (const { disk } of freed) disk.fill(false);
  await expectProgress('a majority with room accepts writes');
  for (const { disk } of voters) disk.fill(false);
}

/**
 * A bit flips among the snapshots of the running leader, and a follower loses its disk. Call it
 * when the load is over.
 */
export async function rotInUse({ cluster, expect, note, random }: HardshipContext): Promise<void> {
  const leader = cluster.leader();
  const follower = cluster.voters.find((voter) => voter !== leader);
  if (leader === null || follower === undefined || !hasSpareVoter(cluster)) return;
  note(
    leader.id,
    `rot ${cluster.flipBit(leader, FILES_OF_SNAPSHOTS, random.next(), random.integer(0, 8))}`,
  );
  cluster.replaceDisk(follower);
  cluster.queue.after(RESTART_MS, () => follower.start());
  await expect('a leader with a damaged file fills a new disk', () => cluster.hasConverged());
}

/**
 * One disk never catches up with a steady writer, and a snapshot becomes due there. Call it when
 * the load is over.
 */
export async function writeSteadily({
  cluster,
  expect,
  note,
  random,
}: HardshipContext): Promise<void> {
  const slow = cluster.voters[random.integer(0, cluster.voters.length)];
  if (slow === undefined || !hasSpareVoter(cluster)) return;

  note(slow.id, 'has a slow disk under a steady writer');
  slow.disk.slow([SLOW_MS[0], SLOW_MS[0]]);
  const command = encodeKvCommand({ type: 'delete', key: 'Absent', request: null });
  let isWriting = true;
  const write = (): void => {
    if (!isWriting) return;
    const leader = cluster.leader();
    leader?.replica?.propose(command, simDeadlineFromNow(leader.clock, STEADY_MS), () => {});
    cluster.queue.after(WRITE_EVERY_MS, write);
  };

  write();
  await cluster.pass(STEADY_MS);
  slow.replica?.requestSnapshot();
  await expect(DUE_SNAPSHOT, () => isWorkingOnSnapshot(slow));
  isWriting = false;
  slow.disk.slow(null);
  await expect('healed nodes become equal', () => cluster.hasConverged());
}

function hasSpareVoter({ isSettled, voters }: SimCluster): boolean {
  return (
    isSettled &&
    voters.length >= 3 &&
    voters.every(({ keepsVote, state }: SimNode) => keepsVote && state === 'up')
  );
}
