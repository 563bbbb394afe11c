/**
 * Finds nodes whose disks belong to another life of the cluster: one that began from empty disks.
 */
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type Finding } from '../finding.ts';
import {
  backUp,
  canRecoverLive,
  describeRemount,
  onPlatform,
  refillNodes,
  restoreLive,
} from './remedies.ts';
import { isReporting, type ReportingNode } from './reports.ts';

export function findOtherLives(cluster: ClusterStatus): readonly Finding[] {
  const nodes = cluster.nodes.filter(isReporting).filter(({ status }) => status.life !== undefined);
  const lives = Map.groupBy(nodes, ({ status }) => status.life);
  const { expectedLife, operatorDir } = cluster;
  const finding = {
    kind: 'other-life',
    severity: 'error',
    evidence: [...lives.values()].map(describeLife),
  } as const;

  const remount = describeRemount(cluster);
  if (expectedLife === undefined) {
    if (lives.size < 2) return [];
    const ids = nodes.map(({ id }) => id);
    const text = `The disks hold ${lives.size} different stores, since the cluster has started from empty disks more than once.`;
    const remedy = [
      byHand(`for each node with the wrong store: ${remount}`),
      {
        ...byHand('stop the node, move its data folder aside, and start it again'),
        when: 'if it has no other volume',
      },
    ];
    return [{ ...finding, nodes: ids, text, remedy }];
  }

  const ids = nodes.filter(({ status }) => status.life !== expectedLife).map(({ id }) => id);
  if (ids.length === 0) return [];

  const text = `The data of ${list(ids)} began from empty disks, and are not the store that ${operatorDir} has used.`;
  const refill = refillNodes(cluster, ids).map((step) => ({
    ...step,
    when: 'if it has no such volume',
  }));

  const accept = {
    ...byHand(`delete ${operatorDir}/life.json`),
    when: 'if the new store is intended',
  };

  const restore = canRecoverLive(cluster)
    ? [{ ...restoreLive(), when: 'if the volumes are lost, and the new store has no keys' }]
    : [];

  const [newest] = nodes
    .filter(({ id }) => ids.includes(id))
    .toSorted((a, b) => b.status.revision - a.status.revision);

  const rescue = newest?.status.keys
    ? [{ ...backUp(newest.id), when: 'if you need what was written to the empty store' }]
    : [];

  const remedy = [
    ...rescue,
    onPlatform(cluster, ids, remount),
    ...(lives.has(expectedLife) ? refill : restore),
    accept,
  ];

  return [{ ...finding, nodes: ids, text, remedy }];
}

function describeLife(nodes: readonly ReportingNode[]): string {
  const [newest] = nodes.map(({ status }) => status).toSorted((a, b) => b.revision - a.revision);
  const contents = `${formatCountWithNoun(newest?.keys ?? 0, 'key')} at revision ${newest?.revision}`;
  return `${list(nodes.map(({ id }) => id))} ${nodes.length === 1 ? 'has' : 'have'} ${contents}, in the life ${newest?.life}.`;
}
