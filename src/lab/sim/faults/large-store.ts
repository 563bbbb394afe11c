/**
 * Draws the faults for two states of a large store, which a small one passes at once: a voter that
 * replays its log while the leader hands over, and a snapshot that the log outruns.
 */
import { LIMITS } from '../../../base/limits.ts';
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import type { SimOptions } from '../options.ts';
import type { ScheduledSimFault, SimFaultAction } from './faults.ts';

const SLOW_REPLAY_SHARE = 0.25;
/** Other faults often leave the cluster without a leader until a replay has ended. */
const SLOW_REPLAYS = 3;
const OUTRUN_SHARE = 0.5;

/** Whether the seed paces its small snapshots as strictly as a large one. */
export const canOutrunSnapshots = ({ aimsFaults, seed }: SimOptions): boolean =>
  aimsFaults && createSeededRandom(seed).fork('outrun snapshots').next() < OUTRUN_SHARE;

export function drawLargeStoreFaults(
  options: SimOptions,
  endMs: number,
  random: RandomSource,
): readonly ScheduledSimFault[] {
  if (!options.aimsFaults) return [];
  return [
    ...drawSlowReplay(options, endMs, random.fork('replay')),
    ...drawOutrunSnapshot(options, random.fork('snapshot')),
  ];
}

function drawSlowReplay(
  { memberChanges, nodes }: SimOptions,
  endMs: number,
  random: RandomSource,
): readonly ScheduledSimFault[] {
  if (nodes < 2 || random.next() >= SLOW_REPLAY_SHARE) return [];
  const downMs = random.integer(20, 300);
  const handOver: SimFaultAction =
    memberChanges > 0 && random.next() < 0.3
      ? { kind: 'remove-member', node: 'leader' }
      : { kind: 'stop', node: 'trigger', killMs: LIMITS.stopMs, downMs };

  const replays = Array.from(
    { length: SLOW_REPLAYS },
    (): ScheduledSimFault => ({
      kind: 'slow-replay',
      entryMs: random.integer(20, 80),
      downMs,
      atMs: random.integer(0, endMs),
    }),
  );

  return [...replays, { ...handOver, when: 'replaying-voter', atMs: 0 }];
}

function drawOutrunSnapshot(
  options: SimOptions,
  random: RandomSource,
): readonly ScheduledSimFault[] {
  if (!canOutrunSnapshots(options)) return [];
  return [
    {
      kind: 'crash-point',
      node: 'trigger',
      file: 'snapshot',
      steps: random.integer(0, 15),
      power: random.next() < 0.5,
      downMs: random.integer(20, 500),
      when: 'outrun-snapshot',
      atMs: 0,
    },
  ];
}
