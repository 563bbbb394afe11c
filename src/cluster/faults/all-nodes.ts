/** Shows a set of all nodes as `all`. Stored commands and recorded events list its nodes. */
import type { ActiveFault, ClusterStatus } from '../driver.ts';

const toSortedSet = (ids: readonly string[]): string => ids.toSorted().join(',');

/** The nodes of a cluster as one text, which can be compared: `n1,n2,n3`. */
export const formatNodeSet = ({ nodes }: Pick<ClusterStatus, 'nodes'>): string =>
  toSortedSet(nodes.map(({ id }) => id));

/** `allNodes` comes from `formatNodeSet`. The name of a single node stays. */
export function abbreviateAllNodes(text: string, allNodes: string): string {
  return text.replace(/[\w.-]+(?:,[\w.-]+)+/g, (set) =>
    toSortedSet(set.split(',')) === allNodes ? 'all' : set,
  );
}

/** A list stays the same object for as long as the nodes do, since readers compare by identity. */
const ABBREVIATED = new WeakMap<
  readonly ActiveFault[],
  { readonly allNodes: string; readonly faults: readonly ActiveFault[] }
>();

function abbreviateLabels<Fault extends ActiveFault>(
  faults: readonly Fault[],
  allNodes: string,
): readonly Fault[] {
  const known = ABBREVIATED.get(faults);
  if (known?.allNodes === allNodes) return known.faults as readonly Fault[];

  const labelled = faults.map((fault) => ({
    ...fault,
    label: abbreviateAllNodes(fault.label, allNodes),
  }));
  const isSame = labelled.every(({ label }, at) => label === faults[at]?.label);
  ABBREVIATED.set(faults, { allNodes, faults: isSame ? faults : labelled });
  return isSame ? faults : labelled;
}

export function withShortFaultLabels(cluster: ClusterStatus): ClusterStatus {
  const allNodes = formatNodeSet(cluster);
  const faults = abbreviateLabels(cluster.faults, allNodes);
  const endedFaults = cluster.endedFaults && abbreviateLabels(cluster.endedFaults, allNodes);
  return faults === cluster.faults && endedFaults === cluster.endedFaults
    ? cluster
    : { ...cluster, faults, ...(endedFaults && { endedFaults }) };
}
