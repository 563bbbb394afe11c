/** A seeded source of randomness: same seed, same draws, on every machine. */
export interface RandomSource {
  /** Returns a random number, uniform in [0, 1). */
  next(): number;
  /** Returns a random integer, uniform in [from, to); `from` and `to` are integers. */
  integer(from: number, to: number): number;
  /**
   * Returns an independent source of random numbers: drawing from it does not change the numbers of
   * this one.
   */
  fork(label: string): RandomSource;
}

/**
 * Creates a deterministic source of random numbers. `seed` may be any integer; only its low 32 bits
 * count.
 */
export function createSeededRandom(seed: number): RandomSource {
  let state = seed >>> 0;
  // Mulberry32, a random number generator with small state and full period over 2^32: good enough
  // for election timeouts, skip-list levels and simulated schedules.
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  };

  return {
    next,
    integer: (from, to) => from + Math.floor(next() * (to - from)),
    fork: (label) => createSeededRandom(fnv1aHash32(label, seed)),
  };
}

/** Hashes a label with FNV-1a over its UTF-16 code units, starting from `seed`. */
function fnv1aHash32(label: string, seed = 0): number {
  let hash = (0x811c9dc5 ^ seed) >>> 0;
  for (let i = 0; i < label.length; i += 1) {
    hash = Math.imul(hash ^ label.charCodeAt(i), 0x01000193) >>> 0;
  }
  return hash;
}
