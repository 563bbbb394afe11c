/**
 * Finds where the last keys of a range in etcd begin. It only counts keys, so it never reads a
 * large range as a whole.
 */

export interface EtcdKeyCountWithFirstKey {
  readonly count: number;
  readonly first: Buffer | null;
}

export interface EtcdLastKeysSearchOptions {
  readonly start: Buffer;
  /**
   * Keys wanted from the end of the range. The result covers at least this many, and not many more.
   */
  readonly wanted: number;
  /** Counts the etcd keys from `from` to the end of the range, and returns the first of them. */
  readonly keysFrom: (from: Buffer) => Promise<EtcdKeyCountWithFirstKey>;
}

/**
 * The search for the last etcd keys may end when it covers up to this many times the wanted number
 * of keys.
 */
const EXCESS_FACTOR = 4;
/** Each round determines one more byte of the first key, with about 12 count requests. */
const MAX_ROUNDS = 12;

export async function findStartOfLastEtcdKeys({
  keysFrom,
  start,
  wanted,
}: EtcdLastKeysSearchOptions): Promise<Buffer> {
  const isEnough = ({ count }: EtcdKeyCountWithFirstKey): boolean =>
    count >= wanted && count <= wanted * EXCESS_FACTOR;
  let found = await keysFrom(start);
  let low = start;
  for (
    let round = 0;
    round < MAX_ROUNDS && found.first !== null && found.count > wanted * EXCESS_FACTOR;
    round += 1
  ) {
    low = found.first;
    const points = listEtcdKeySearchPrefixes(low);
    // The search for the last etcd keys goes from the end of the list in growing steps: counting is
    // cheaper the fewer keys are left.
    let yes = -1;
    let no = points.length;
    for (let step = 1; no > 0 && yes < 0; step *= 2) {
      const index = Math.max(0, no - step);
      const next = await keysFrom(points[index] ?? low);
      if (next.count < wanted) {
        no = index;
      } else {
        yes = index;
        found = next;
      }
    }
    if (yes < 0) break;
    while (no - yes > 1 && !isEnough(found)) {
      const middle = Math.floor((yes + no) / 2);
      const next = await keysFrom(points[middle] ?? low);
      if (next.count < wanted) {
        no = middle;
      } else {
        yes = middle;
        found = next;
      }
    }
    low = points[yes] ?? low;
  }

  return low;
}

/**
 * Returns prefixes with which etcd keys after `key` can begin. Those that share the most bytes with
 * `key` come first.
 */
function listEtcdKeySearchPrefixes(key: Buffer): readonly Buffer[] {
  const branches: Buffer[] = [];
  for (let shared = key.length; shared >= 0; shared -= 1) {
    const min = shared === key.length ? 0 : (key[shared] ?? 0) + 1;
    for (let byte = min; byte <= 0xff; byte += 1) {
      branches.push(Buffer.concat([key.subarray(0, shared), Buffer.from([byte])]));
    }
  }
  return branches;
}
