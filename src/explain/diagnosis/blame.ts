/** Finds the few nodes that explain many broken connections. */

export interface Blamed {
  readonly nodes: readonly string[];
  /** The other ends of their broken connections; empty if they are all among `nodes`. */
  readonly peers: readonly string[];
}

/**
 * Covers all pairs with few nodes: repeatedly blames the one with the most broken connections,
 * `trusted` last. Nodes with the same peers form one group. If all connections between `all` nodes
 * are broken, none stands out, and all are blamed.
 */
export function blameNodes(
  pairs: readonly (readonly [string, string])[],
  all: readonly string[],
  trusted: readonly (string | null)[],
): readonly Blamed[] {
  const peersOf = (id: string, links: typeof pairs): readonly string[] =>
    all.filter((other) =>
      links.some(([a, b]) => (a === id && b === other) || (a === other && b === id)),
    );
  if (all.length > 1 && all.every((id) => peersOf(id, pairs).length === all.length - 1)) {
    return [{ nodes: all, peers: [] }];
  }

  const groups = new Map<string, Blamed>();
  for (let left = pairs; ;) {
    const weight = (id: string): number =>
      peersOf(id, left).length - (trusted.includes(id) ? 0.5 : 0);
    const [worst] = all
      .filter((id) => peersOf(id, left).length > 0)
      .sort((a, b) => weight(b) - weight(a));
    if (worst === undefined) return [...groups.values()];
    const peers = peersOf(worst, left);
    groups.set(peers.join(), { nodes: [...(groups.get(peers.join())?.nodes ?? []), worst], peers });
    left = left.filter((pair) => !pair.includes(worst));
  }
}
