/** Advises on nodes whose files were removed or replaced, and whose data are therefore only in memory. */
import { joinWithConjunction as list } from '../../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { listVoters } from '../connectivity.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import {
  addressOf,
  backUp,
  canRecoverLive,
  isLocal,
  onMachines,
  recoverFromLostDisks,
  refillNodes,
  restoreLive,
} from './remedies.ts';
import { hasWholeMajority, isInOldCluster, isReporting, type ReportingNode } from './reports.ts';

type Advice = Pick<Finding, 'evidence' | 'remedy'>;

const AFTER_BACKUP = 'once that backup has succeeded';

/** One finding for all such nodes, so that no step restarts one of them before the data are saved. */
export function findLostFiles(cluster: ClusterStatus, nodes: readonly ReportingNode[]): readonly Finding[] {
  const [best] = cluster.nodes.filter(isReporting).sort((a, b) => b.status.revision - a.status.revision);
  if (nodes.length === 0 || best === undefined) return [];
  const ids = nodes.map(({ id }) => id);
  const verbOf = ({ status }: ReportingNode): string => (status.halted?.cause === 'files-removed' ? 'removed' : 'replaced');
  const text = `Data files of ${list(ids)} were ${list([...new Set(nodes.map(verbOf))], 'or')}: ${ids.length === 1 ? 'it does' : 'they do'} not serve.`;
  const evidence = nodes.map(
    (node) => `${node.status.halted?.file} was ${verbOf(node)}. ${node.id} has revision ${node.status.revision} in memory.`,
  );
  const finding = { kind: 'halted', severity: 'error', nodes: ids, text } as const;
  const isSafe = hasWholeMajority(cluster);
  if (isSafe && cluster.leader !== null)
    return [
      { ...finding, evidence: [...evidence, 'The other nodes have all acknowledged writes.'], remedy: refillNodes(cluster, ids) },
    ];
  const next = isSafe ? { evidence: [], remedy: refillNodes(cluster, ids) } : adviseOnLostMajority(cluster, ids, best);
  return [
    {
      ...finding,
      evidence: [...evidence, `No running node has a newer revision than ${best.id}.`, ...next.evidence],
      remedy: [backUp(best.id), ...next.remedy],
    },
  ];
}

/**
 * A backup has only the applied entries, and a follower applies a write after its leader has acknowledged it. A restore replaces
 * every disk, so it is not advised while an intact one may have more.
 */
function adviseOnLostMajority(cluster: ClusterStatus, lost: readonly string[], saved: ReportingNode): Advice {
  const restore = restoreFrom(cluster, `${saved.id}.backup`);
  const voters = listVoters(cluster);
  const silent = cluster.nodes.filter((node) => voters.includes(node.id) && !isReporting(node) && !isInOldCluster(node));
  const ahead = cluster.nodes.filter(isReporting).filter(({ status }) => status.lastIndex > saved.status.appliedIndex);
  const intact = ahead.find((node) => canReplaceBackup(node, saved));
  const remedy = intact === undefined ? restore : recoverWithout(cluster, lost);
  const evidence = intact === undefined ? warnOfEntries(`A backup of ${saved.id}`, ahead) : describeIntactLog(intact, ahead);
  return silent.length === 0
    ? { evidence, remedy }
    : awaitSilentNodes(
        silent.map(({ id }) => id),
        { evidence, remedy },
      );
}

/** A longer log from an earlier term may lack entries that the saved node has applied. */
function canReplaceBackup({ status }: ReportingNode, saved: ReportingNode): boolean {
  return status.halted === undefined && !status.repairing && status.lastTerm >= saved.status.lastTerm;
}

function describeIntactLog({ id, status }: ReportingNode, others: readonly ReportingNode[]): readonly string[] {
  const longer = others.filter((other) => other.status.halted !== undefined && other.status.lastIndex > status.lastIndex);
  return [`The intact log of ${id} has entries that a backup would lack.`, ...warnOfEntries('That log', longer)];
}

function warnOfEntries(source: string, nodes: readonly ReportingNode[]): readonly string[] {
  if (nodes.length === 0) return [];
  return [`${source} lacks the last log entries of ${list(nodes.map(({ id }) => id))}, which may hold acknowledged writes.`];
}

/** Each silent node has a finding of its own, whose remedy brings it back. */
function awaitSilentNodes(ids: readonly string[], otherwise: Advice): Advice {
  const names = list(ids);
  return {
    evidence: [...otherwise.evidence, `${names} cannot be asked, and may have newer data.`],
    remedy: [
      ...onlyWhen(`once ${names} ${ids.length === 1 ? 'answers' : 'answer'}`, [runCommand('doctor')]),
      ...onlyWhen(`instead, if the data of ${names} are lost for good and that backup has succeeded`, otherwise.remedy),
    ],
  };
}

const onlyWhen = (when: string, steps: readonly RemedyStep[]): readonly RemedyStep[] => steps.map((step) => ({ ...step, when }));

function recoverWithout(cluster: ClusterStatus, lost: readonly string[]): readonly RemedyStep[] {
  if (canRecoverLive(cluster)) return onlyWhen(AFTER_BACKUP, [...refillNodes(cluster, lost), ...recoverFromLostDisks(cluster)]);
  // The log that such a node reports is no longer in its folder.
  const nodes = cluster.nodes.map((node) => (lost.includes(node.id) ? { ...node, status: null } : node));
  return recoverFromLostDisks({ ...cluster, nodes });
}

function restoreFrom(cluster: ClusterStatus, file: string): readonly RemedyStep[] {
  const ids = cluster.nodes.map(({ id }) => id);
  if (isLocal(cluster))
    return [runCommand('stop'), runCommand('restore', file, String(ids.length), '--yes'), runCommand('start', '--detach')];
  if (canRecoverLive(cluster)) {
    return onlyWhen(AFTER_BACKUP, [...refillNodes(cluster, ids), restoreLive(file)]);
  }
  const machines = ids.map((id) => `--node ${id}=${addressOf(cluster, id)}`).join(' ');
  return [
    byHand(`run raftkv-tui restore ${file} ${machines} --out restored`),
    onMachines(cluster, ids, 'stop each node, replace its folder with the one in restored, and start it'),
    byHand('use --cluster ./restored from then on, and give its client.token and ca.crt to the clients'),
  ];
}
