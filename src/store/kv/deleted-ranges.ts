/**
 * Where keys were deleted in the revisions that the history has dropped
 * (docs/decisions/0021-quiet-watches.md). A put leaves its revision in the key, but a deletion
 * leaves nothing, so only this record can show that a range had none.
 *
 * Each deletion begins as a range of one key. To bound the memory, neighbours are joined, and keep
 * the later revision. The record may then report a deletion where there was none, but it never
 * misses one.
 */
import { bytesToText, textToBytes } from '../../base/byte-text.ts';
import { compareKeys, minBound, prefixRangeEnd } from '../../protocol/keys/key-order.ts';
import type { KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import { firstDifference } from './key-code.ts';

export interface DeletedRange extends KeyRangeBounds {
  /** The revision of the last deletion. */
  readonly revision: number;
}

export const MAX_RANGES = 2_048;
/** Longer bounds are cut, so the ranges take about 1 MiB at most. */
const MAX_BOUND_BYTES = 256;

export class DeletedRanges {
  readonly #maxRanges: number;
  /** In any order. They may overlap. */
  #ranges: DeletedRange[] = [];
  #knownAfter: number;

  constructor(knownAfter: number, maxRanges: number = MAX_RANGES) {
    this.#knownAfter = knownAfter;
    this.#maxRanges = maxRanges;
  }

  /** Nothing is known about this revision and earlier ones. */
  get knownAfter(): number {
    return this.#knownAfter;
  }

  add({ start, end }: KeyRangeBounds, revision: number): void {
    if (revision <= this.#knownAfter) return;
    const cutEnd = end === null ? null : cut(end);
    this.#ranges.push({
      start: cut(start) ?? start,
      end: cutEnd === null ? end : prefixRangeEnd(cutEnd),
      revision,
    });
    if (this.#ranges.length > this.#maxRanges) this.#shrink();
  }

  /** Drops what is known up to `revision`. */
  compact(revision: number): void {
    this.#knownAfter = Math.max(this.#knownAfter, revision);
    this.#ranges = this.after(revision);
  }

  after(revision: number): DeletedRange[] {
    return this.#ranges.filter((range) => range.revision > revision);
  }

  /** Whether a key of the range may have been deleted at revision `from` or later. */
  mayHaveDeletion({ start, end }: KeyRangeBounds, from: number): boolean {
    return (
      from <= this.#knownAfter ||
      this.#ranges.some(
        (it) => it.revision >= from && isBefore(it.start, end) && isBefore(start, it.end),
      )
    );
  }

  #shrink(): void {
    const sorted = this.#ranges.sort((a, b) => compareKeys(a.start, b.start));
    const apart = joinNeighbours(sorted, (last, next) => isBefore(next.start, last.end));
    const shares = sharesOfGaps(apart);
    const best = [...shares.keys()]
      .sort((a, b) => (shares[b] ?? 0) - (shares[a] ?? 0))
      .slice(0, this.#maxRanges / 2);
    const afterKeptGap = new Set(best.map((gap) => apart[gap + 1]));
    this.#ranges = joinNeighbours(apart, (_, next) => !afterKeptGap.has(next));
  }
}

const isBefore = (key: string, end: string | null): boolean =>
  end === null || compareKeys(key, end) < 0;

/** The beginning of a bound that is too long; null for any other. */
function cut(bound: string): string | null {
  if (3 * bound.length <= MAX_BOUND_BYTES) return null;
  const bytes = textToBytes(bound);
  return bytes.length <= MAX_BOUND_BYTES ? null : bytesToText(bytes.subarray(0, MAX_BOUND_BYTES));
}

function joinNeighbours(
  sorted: readonly DeletedRange[],
  joins: (last: DeletedRange, next: DeletedRange) => boolean,
): DeletedRange[] {
  const joined: DeletedRange[] = [];
  for (const next of sorted) {
    const last = joined.at(-1);
    if (last === undefined || !joins(last, next)) {
      joined.push(next);
    } else {
      const end = minBound(last.end, next.end) === last.end ? next.end : last.end;
      joined[joined.length - 1] = {
        start: last.start,
        end,
        revision: Math.max(last.revision, next.revision),
      };
    }
  }

  return joined;
}

/**
 * Rates the gap after each range but the last. The ranges form a tree of prefixes, in which each
 * node divides its share equally among its branches. So the gaps between the many keys of a busy
 * prefix count less than those around it, however long it is.
 */
function sharesOfGaps(ranges: readonly DeletedRange[]): readonly number[] {
  const depths = ranges
    .slice(1)
    .map(({ start }, gap) => firstDifference(ranges[gap]?.end ?? '', start, 0));

  const shares = depths.map(() => 0);
  const divide = (from: number, to: number, whole: number): void => {
    if (from === to) return;
    const depth = Math.min(...depths.slice(from, to));
    const gaps: number[] = [];
    for (let gap = from; gap < to; gap += 1) if (depths[gap] === depth) gaps.push(gap);
    const share = whole / (gaps.length + 1);
    let branch = from;
    for (const gap of gaps) {
      shares[gap] = share;
      divide(branch, gap, share);
      branch = gap + 1;
    }

    divide(branch, to, share);
  };

  divide(0, depths.length, 1);
  return shares;
}
