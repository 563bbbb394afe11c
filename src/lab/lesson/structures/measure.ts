/** Measures the mean time of each operation on a data structure, for the table in a lesson. */
import { createSeededRandom } from '../../../base/random.ts';
import type { StructureAdapter } from './structure.ts';

export interface MeanTimes {
  readonly insertNs: number;
  readonly findNs: number;
  readonly deleteNs: number;
  /**
   * Mean time to read 100 keys in order, in nanoseconds; null if the data structure has no order.
   */
  readonly rangeNs: number | null;
}

/**
 * Keys of 16 characters. `present` and `sorted` are those in the structure, `others` are not in it.
 */
export interface SampleKeys {
  readonly present: readonly string[];
  readonly sorted: readonly string[];
  readonly others: readonly string[];
}

const MAX_SAMPLES = 20_000;
const BATCH_KEYS = 100;
const RANGE_ROWS = 100;

export function sampleKeys(keys: number): SampleKeys {
  const random = createSeededRandom(keys);
  const present = Array.from({ length: keys }, () =>
    createFlatKeyString(random.next(), random.next()),
  );
  const others = Array.from({ length: Math.min(keys, MAX_SAMPLES) }, () =>
    createFlatKeyString(random.next(), random.next()),
  );
  return { present, sorted: present.toSorted(), others };
}

/**
 * Creates a key for the measurement by parsing JSON, so that V8 stores it as one flat string, like
 * the keys in a node.
 */
function createFlatKeyString(high: number, low: number): string {
  const hex = (fraction: number): string =>
    Math.floor(fraction * 0x1_0000_0000)
      .toString(16)
      .padStart(8, '0');
  return JSON.parse(`"${hex(high)}${hex(low)}"`);
}

export type MillisecondClock = () => number;
const wallTime: MillisecondClock = () => performance.now();

/**
 * Repeats each operation until its time budget is used. Yields after each, so that the event loop
 * can run.
 */
export function* measureStructure(
  made: StructureAdapter,
  { present, others }: SampleKeys,
  budgetMs: number,
  watch: MillisecondClock = wallTime,
): Generator<void, MeanTimes> {
  const lookups = present.slice(0, MAX_SAMPLES);
  const { range } = made;
  const findNs = measureNs(lookups, (key) => made.find(key), budgetMs, watch);
  yield;
  const rangeNs =
    range === null ? null : measureNs(lookups, (key) => range(key, RANGE_ROWS), budgetMs, watch);
  yield;
  return { findNs, rangeNs, ...measureChanges(made, others, budgetMs, watch) };
}

function measureNs(
  keys: readonly string[],
  run: (key: string) => unknown,
  budgetMs: number,
  watch: MillisecondClock,
): number {
  const startedAt = watch();
  let calls = 0;
  do {
    for (let i = 0; i < 64; i += 1) run(keys[(calls + i) % keys.length] ?? '');
    calls += 64;
  } while (watch() - startedAt < budgetMs);
  return ((watch() - startedAt) / calls) * 1e6;
}

/**
 * Inserts and deletes in turns of at most `BATCH_KEYS` keys, so that the size stays about the same.
 */
function measureChanges(
  made: StructureAdapter,
  keys: readonly string[],
  budgetMs: number,
  watch: MillisecondClock,
): { readonly insertNs: number; readonly deleteNs: number } {
  let insertMs = 0;
  let deleteMs = 0;
  let calls = 0;
  for (let from = 0; insertMs + deleteMs < 2 * budgetMs; from = (from + BATCH_KEYS) % keys.length) {
    const turn = keys.slice(from, from + BATCH_KEYS);
    const startedAt = watch();
    for (const key of turn) made.insert(key);
    const insertedAt = watch();
    for (const key of turn) made.delete(key);
    insertMs += insertedAt - startedAt;
    deleteMs += watch() - insertedAt;
    calls += turn.length;
  }

  return { insertNs: (insertMs / calls) * 1e6, deleteNs: (deleteMs / calls) * 1e6 };
}
