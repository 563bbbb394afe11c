/** Says what this program knows only through other nodes. */
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';

const are = (nodes: readonly ObservedNode[]): string =>
  `${list(nodes.map(({ id }) => id))} ${nodes.length === 1 ? 'is' : 'are'}`;

/** Returns whole sentences; none if every node is asked directly. */
export function describeSecondHand({ nodes }: ClusterStatus): readonly string[] {
  const relayed = nodes.filter(({ route }) => route !== undefined);
  return [...Map.groupBy(relayed, ({ route }) => route?.via)].map(
    ([via, group]) => `${are(group)} asked through ${via}.`,
  );
}
