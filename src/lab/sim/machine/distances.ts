import { createSeededRandom } from '../../../base/random.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';

export interface Distances {
  /** The longest round trip between two regions. */
  readonly roundTripMs: number;
  /** The delay from each region to each other one. The two directions of a link differ. */
  readonly oneWayMs: readonly (readonly number[])[];
  /** The region of n1, n2 and so on. The list repeats for further nodes. */
  readonly regions: readonly number[];
  /** The capacity of each link between two regions; null if it is not limited. */
  readonly bytesPerMs: number | null;
}

const SHARE_OF_SEEDS = 0.15;
const ROUND_TRIPS_MS = [50, 150, 300] as const;
/** 1 and 8 Mbit/s. */
const CAPACITIES = [null, 125, 1_000] as const;
const REGIONS = [0, 1, 2] as const;
const ENVELOPE_BYTES = 150;

/**
 * `isDistant` overrides the draw. Uses its own random stream, so that the other draws of the seed
 * do not change.
 */
export function drawDistances(seed: number, isDistant: boolean | undefined): Distances | null {
  const random = createSeededRandom(seed).fork('distances');
  const isDrawn = random.next() < SHARE_OF_SEEDS;
  if (!(isDistant ?? isDrawn)) return null;

  const roundTripMs = ROUND_TRIPS_MS[random.integer(0, ROUND_TRIPS_MS.length)] ?? 0;
  const oneWayMs = REGIONS.map(() => REGIONS.map(() => 0));
  for (const [from, to] of [
    [0, 1],
    [0, 2],
    [1, 2],
  ] as const) {
    const totalMs = to === 1 ? roundTripMs : roundTripMs * (0.2 + 0.8 * random.next());
    const thereMs = totalMs * (0.3 + 0.4 * random.next());
    oneWayMs[from]?.splice(to, 1, thereMs);
    oneWayMs[to]?.splice(from, 1, totalMs - thereMs);
  }

  const regions = Array.from({ length: 9 }, (_, index) =>
    index < 2 ? index : random.integer(0, REGIONS.length),
  );

  return {
    roundTripMs,
    oneWayMs,
    regions,
    bytesPerMs: CAPACITIES[random.integer(0, CAPACITIES.length)] ?? null,
  };
}

/**
 * How long a frame travels between two machines. Only those of nodes, whose names begin with n1, n2
 * and so on, are distant.
 */
export function delayOf(distances: Distances | null, from: string, to: string): number {
  if (distances === null) return 0;
  const { oneWayMs, regions } = distances;
  const regionOf = (machine: string): number =>
    regions[(Number(/^n(\d+)/.exec(machine)?.[1]) - 1) % regions.length] ?? -1;
  return oneWayMs[regionOf(from)]?.[regionOf(to)] ?? 0;
}

/** How long a message occupies a link between two regions. */
export function sendTimeOf(distances: Distances | null, message: RaftMessage): number {
  return distances?.bytesPerMs == null ? 0 : sizeOf(message) / distances.bytesPerMs;
}

export function describeDistances(distances: Distances | null): string {
  if (distances === null) return 'none';
  const { bytesPerMs, roundTripMs } = distances;
  return `round trips of up to ${roundTripMs} ms${bytesPerMs === null ? '' : `, links of ${(bytesPerMs * 8) / 1_000} Mbit/s`}`;
}

function sizeOf(message: RaftMessage): number {
  if (message.type === 'install-snapshot') return ENVELOPE_BYTES + message.data.length;
  if (message.type !== 'append-request') return ENVELOPE_BYTES;
  return message.entries.reduce((bytes, { data }) => bytes + data.length, ENVELOPE_BYTES);
}
