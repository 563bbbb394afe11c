/**
 * Removes items from a list as long as it still fails: halves first, then single items. It asks at
 * most `maxRuns` times.
 */
export async function shrinkList<T>(
  failing: readonly T[],
  stillFails: (candidate: readonly T[]) => Promise<boolean>,
  maxRuns: number,
): Promise<{ readonly items: readonly T[]; readonly runs: number }> {
  let items = failing;
  let runs = 0;

  // Shortening repeats until a round removes nothing: after a removal, other items may have become
  // unnecessary too.
  for (let before = Number.POSITIVE_INFINITY; items.length < before && runs < maxRuns;) {
    before = items.length;
    for (
      let size = Math.ceil(before / 2);
      size >= 1 && runs < maxRuns;
      size = size === 1 ? 0 : Math.ceil(size / 2)
    ) {
      for (let from = 0; from < items.length && runs < maxRuns;) {
        const candidate = [...items.slice(0, from), ...items.slice(from + size)];
        runs += 1;
        // After a successful removal, the next part of the list begins at the same index.
        if (await stillFails(candidate)) items = candidate;
        else from += size;
      }
    }
  }

  return { items, runs };
}
