/**
 * Reads a range of keys at an older revision. Its keys are among those that exist and those that
 * were deleted since. Its count follows from the ranks of its bounds, so a page does not visit the
 * changes of other keys.
 */
import type { Revision } from '../../base/brand.ts';
import { bisect } from '../../base/numbers.ts';
import { compareKeys, rankIn, smallestKeyAfter } from '../../protocol/keys/key-order.ts';
import { resolveKeyRange } from '../../protocol/keys/key-range.ts';
import type { RangeQuery } from '../../protocol/keys/key-value.ts';
import type { StoredKeyValue, StoredRange } from './commands.ts';
import type { ReadonlyRevisionHistory } from './history.ts';
import { maxRangeRows, type RangeLimits, toRangeResult } from './range.ts';
import type { VersionedKeyStore } from './versions.ts';

/**
 * After this many keys in a row that did not exist at the revision, the scan searches for the end
 * of the gap.
 */
const MAX_MISSES = 64;
/** Newer keys that the scan passes by their links, which is cheaper than that search. */
const MAX_PASSED = 1_024;

/** Sorted keys, of which the ranks [from, to) are not scanned yet. */
interface Run {
  readonly keyAt: (rank: number) => string;
  readonly rank: (key: string) => number;
  /** How many keys from `rank` on need no visit, up to `limit`. */
  readonly skips?: (rank: number, limit: number) => number;
  from: number;
  to: number;
}

/** `at` must not be below `history.compactedBelow`. */
export function readRangeAtRevision(
  versions: VersionedKeyStore,
  history: ReadonlyRevisionHistory,
  query: RangeQuery,
  limits: RangeLimits,
  at: Revision,
): StoredRange {
  const list = versions.newest;
  const { start, end } = resolveKeyRange(query);
  const { created, deleted } = history.lifetimes.keysSince(at);
  const listRank = (key: string | null): number => (key === null ? list.size : list.rank(key));
  const pastRank = (key: string | null): number =>
    listRank(key) - rankInAll(created, key) + rankInAll(deleted, key);
  const count = Math.max(0, pastRank(end) - pastRank(start));
  const runOf = (keyAt: Run['keyAt'], rank: (key: string | null) => number): Run => ({
    keyAt,
    rank,
    from: rank(start),
    to: rank(end),
  });

  const scan = new MergedScan(
    {
      ...runOf((rank) => list.keyAt(list.placeOf(rank)), listRank),
      // If a newer key existed before, it is also among the deleted ones.
      skips: (rank, limit) => versions.countNewer(at, rank, limit, query.reverse),
    },
    deleted.map((keys) =>
      runOf(
        (rank) => keys[rank] ?? '',
        (key) => rankIn(keys, key),
      ),
    ),
    query.reverse,
  );

  const maxRows = maxRangeRows(count, query, limits);
  const readPast = history.versions.readerAt(at, query.keysOnly);
  const rows: StoredKeyValue[] = [];
  for (let misses = 0; rows.length < maxRows;) {
    const found = scan.next();
    if (found === null) break;
    const { key, wasDeleted } = found;
    const isNewer = !wasDeleted && (versions.get(key, true)?.createRevision ?? 0) > at;
    const kv = isNewer ? null : readPast(key, versions.get(key, query.keysOnly));
    if (kv !== null) rows.push(kv);
    misses = kv === null ? misses + 1 : 0;
    if (isNewer || (misses > 0 && misses % MAX_MISSES === 0)) scan.skipGap(pastRank);
  }

  return toRangeResult(rows, count, query, limits, at);
}

function rankInAll(runs: readonly (readonly string[])[], key: string | null): number {
  return runs.reduce((sum, keys) => sum + rankIn(keys, key), 0);
}

/** Returns the keys of several runs in order, each once. */
class MergedScan {
  readonly #existing: Run;
  readonly #isReverse: boolean;
  /** The runs that have keys left, in the order of their next keys. */
  readonly #heads: { readonly key: string; readonly run: Run }[] = [];

  constructor(existing: Run, deleted: readonly Run[], isReverse: boolean) {
    this.#existing = existing;
    this.#isReverse = isReverse;
    for (const run of [existing, ...deleted]) this.#enter(run);
  }

  next(): { readonly key: string; readonly wasDeleted: boolean } | null {
    const key = this.#heads[0]?.key;
    if (key === undefined) return null;
    let wasDeleted = false;
    for (let head = this.#heads[0]; head?.key === key; head = this.#heads[0]) {
      this.#heads.shift();
      wasDeleted ||= head.run !== this.#existing;
      if (this.#isReverse) head.run.to -= 1;
      else head.run.from += 1;
      this.#enter(head.run);
    }
    return { key, wasDeleted };
  }

  /** Skips keys for as long as `pastRank` stays the same: none of them existed. */
  skipGap(pastRank: (key: string) => number): void {
    const [head] = this.#heads;
    if (head === undefined) return;
    const { keyAt, from, to } = head.run;
    const rank = pastRank(this.#isReverse ? smallestKeyAfter(head.key) : head.key);
    const last = this.#isReverse
      ? bisect(from, to, (each) => pastRank(keyAt(each)) < rank)
      : bisect(from, to, (each) => pastRank(keyAt(each)) <= rank) - 1;
    if (last < to) this.#moveTo(keyAt(last));
  }

  /** Leaves the keys from `bound` on, or in reverse those before it. */
  #moveTo(bound: string): void {
    const passed = bisect(0, this.#heads.length, (at) => this.#precedes(at, bound));
    for (const { run } of this.#heads.splice(0, passed)) {
      run[this.#isReverse ? 'to' : 'from'] = run.rank(bound);
      this.#enter(run);
    }
  }

  #enter(run: Run): void {
    const skipped =
      run.skips?.(
        this.#isReverse ? run.to - 1 : run.from,
        Math.min(MAX_PASSED, run.to - run.from),
      ) ?? 0;
    if (this.#isReverse) run.to -= skipped;
    else run.from += skipped;
    if (run.from >= run.to) return;
    const key = run.keyAt(this.#isReverse ? run.to - 1 : run.from);
    const position = bisect(0, this.#heads.length, (at) => this.#precedes(at, key));
    this.#heads.splice(position, 0, { key, run });
  }

  #precedes(at: number, bound: string): boolean {
    const order = compareKeys(this.#heads[at]?.key ?? '', bound);
    return this.#isReverse ? order >= 0 : order < 0;
  }
}
