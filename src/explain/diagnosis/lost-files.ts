/**
 * Advises on nodes whose files were removed or replaced, and whose data are therefore only in
 * memory.
 */
import type { NodeId } from '../../base/brand.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { hasLostFiles } from '../../protocol/status/halt.ts';
import { hasHarmfulDamage } from '../../protocol/status/status.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { backUp, canRecoverLive, isLocal, recoverFromLostDisks, refillNodes } from './remedies.ts';
import { hasWholeMajority, type ReportingNode } from './reports.ts';

/** A refill needs a leader, and a node that is down may turn out to have lost its data too. */
const AWAIT_LEADER: RemedyStep = { ...runCommand('doctor'), when: 'once the other nodes run' };

const servesFromIntactFiles = (cluster: ClusterStatus): boolean =>
  hasWholeMajority(cluster) && cluster.leader !== null;

/** The nodes whose memory may have acknowledged writes that no disk has. */
export function listLastCopies(cluster: ClusterStatus): readonly NodeId[] {
  if (servesFromIntactFiles(cluster)) return [];

  return cluster.nodes
    .filter(({ state }) => state !== 'down')
    .filter(({ status }) => hasLostFiles(status?.halted ?? null) || hasHarmfulDamage(status))
    .map(({ id }) => id);
}

/**
 * One finding for all such nodes, so that no step restarts one of them while its memory is needed.
 */
export function findLostFiles(
  cluster: ClusterStatus,
  nodes: readonly ReportingNode[],
  moved: readonly NodeId[] = [],
): readonly Finding[] {
  if (nodes.length === 0) return [];

  const ids = nodes.map(({ id }) => id);
  if (ids.every((id) => moved.includes(id))) return [describeMove(ids)];

  const verbOf = ({ status }: ReportingNode): string =>
    status.halted?.cause === 'files-removed' ? 'removed' : 'replaced';
  const text = `Data files of ${list(ids)} were ${list([...new Set(nodes.map(verbOf))], 'or')}: ${ids.length === 1 ? 'it does' : 'they do'} not serve.`;
  const evidence = nodes.map(
    (node) =>
      `${node.status.halted?.file} was ${verbOf(node)}. ${node.id} has revision ${node.status.revision} in memory.`,
  );
  const finding = { kind: 'halted', severity: 'error', nodes: ids, text } as const;

  if (servesFromIntactFiles(cluster)) {
    const remedy = refillNodes(cluster, ids);
    return [
      {
        ...finding,
        evidence: [...evidence, 'The other nodes have all acknowledged writes.'],
        remedy,
      },
    ];
  }

  const caution = `That memory may be the last copy, so do not kill or restart ${list(ids, 'or')}.`;
  const remedy = hasWholeMajority(cluster) ? [AWAIT_LEADER] : recoverWithMemory(cluster, ids);
  return [{ ...finding, evidence: [...evidence, caution], remedy }];
}

/** The stop saves the memory and reads the logs, in case the move has not kept them whole. */
const describeMove = (ids: readonly NodeId[]): Finding => ({
  kind: 'halted',
  severity: 'error',
  nodes: ids,
  text: `The cluster's folder was moved while ${list(ids)} ran: ${ids.length === 1 ? 'it does' : 'they do'} not serve.`,
  evidence: ['A node uses the new place from its next start.'],
  remedy: [
    runCommand('stop'),
    { ...runCommand('start', '--detach'), when: 'unless stop advises a recovery' },
  ],
});

/** `recover` chooses between the logs and the memory. */
function recoverWithMemory(cluster: ClusterStatus, ids: readonly string[]): readonly RemedyStep[] {
  if (isLocal(cluster) || canRecoverLive(cluster)) return recoverFromLostDisks(cluster);
  return [
    ...ids.map(backUp),
    byHand(
      'restore the newest of those backups, unless another node has a newer log to recover from',
    ),
  ];
}
