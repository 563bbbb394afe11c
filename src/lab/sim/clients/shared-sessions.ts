/** Lets several callers share one client, which then has many concurrent writes in its session. */
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import type { MillisecondRange } from '../machine/disk.ts';

export interface SimSessionSharingOptions {
  readonly clients: number;
  readonly clientsPerSession: number;
  readonly burstMs?: number;
  readonly thinkMs: MillisecondRange;
}

const SHARE_OF_SEEDS = 0.15;
/**
 * The longest pause per client, so that many clients cause about the same load as the few of other
 * seeds.
 */
const PAUSE_MS = 40;
const BURST_MS = 20;
const BURST_SHARE = 0.8;

/** Applies to some seeds. Uses its own random stream, so that the other draws do not change. */
export function randomizeSimSessionSharing<T extends SimSessionSharingOptions>(
  options: T,
  seed: number,
): T {
  const random = createSeededRandom(seed).fork('shared sessions');
  if (random.next() >= SHARE_OF_SEEDS) return options;
  const clientsPerSession = [4, 16, 64][random.integer(0, 3)] ?? 4;
  const clients = clientsPerSession * random.integer(1, 3);
  const thinkMs = drawPause(clients * PAUSE_MS, random);
  const bursts = random.next() < BURST_SHARE && {
    burstMs: random.integer(BURST_MS, 10 * BURST_MS),
  };
  return { ...options, clients, clientsPerSession, thinkMs, ...bursts };
}

/**
 * In half of the seeds the operations are spread over time, in the others they begin nearly
 * together.
 */
function drawPause(ms: number, random: RandomSource): MillisecondRange {
  return random.next() < 0.5 ? [ms / 4, ms] : [ms / 2, ms / 2 + BURST_MS];
}
