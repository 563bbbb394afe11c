/** Advises on nodes whose files were removed or replaced, and whose data are therefore only in memory. */
import { joinWithConjunction as list } from '../../../base/text/wording.ts';
import { hasDamagedLog } from '../../../store/replica/status.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { type LogMatch, matchLog } from './log-match.ts';
import {
  addressOf,
  backUp,
  canRecoverLive,
  isLocal,
  onMachines,
  reachAllMembers,
  recoverFromLostDisks,
  refillNodes,
  restoreLive,
} from './remedies.ts';
import { hasWholeMajority, isInOldCluster, isReporting, type ReportingNode } from './reports.ts';

type Advice = Pick<Finding, 'evidence' | 'remedy'>;

const AFTER_BACKUP = 'once that backup has succeeded';

/** A refill needs a leader, and a node that is down may turn out to have lost its data too. */
const AWAIT_LEADER: Advice = { evidence: [], remedy: [{ ...runCommand('doctor'), when: 'once the other nodes run' }] };

/** One finding for all such nodes, so that no step restarts one of them before the data are saved. */
export function findLostFiles(cluster: ClusterStatus, nodes: readonly ReportingNode[]): readonly Finding[] {
  const [best] = cluster.nodes.filter(isReporting).sort(byNewestData);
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
  const next = isSafe ? AWAIT_LEADER : adviseOnLostMajority(cluster, ids, best);
  return [
    {
      ...finding,
      evidence: [...evidence, `No running node has a newer revision than ${best.id}.`, ...next.evidence],
      remedy: [backUp(best.id), ...next.remedy],
    },
  ];
}

/**
 * A backup has only the applied entries, and a follower applies a write after its leader has acknowledged it. So a restore is
 * advised only if no usable log can continue the backup. Either way, the old data are kept.
 */
function adviseOnLostMajority(cluster: ClusterStatus, lost: readonly string[], saved: ReportingNode): Advice {
  const reporting = cluster.nodes.filter(isReporting);
  const ahead = reporting.filter((node) => mayContinueBackup(node, saved));
  const [source] = ahead.filter(hasUsableLog).sort(byNewestLog);
  const advice =
    source === undefined
      ? { evidence: warnOfRestore(saved, ahead, reporting), remedy: restoreFrom(cluster, lost, `${saved.id}.backup`) }
      : { evidence: describeRecovery(source, saved, reporting), remedy: recoverWithout(cluster, lost) };
  const silent = cluster.nodes.filter((node) => !isReporting(node) && !isInOldCluster(node)).map(({ id }) => id);
  return silent.length === 0 ? advice : awaitSilentNodes(silent, advice);
}

const byNewestData = ({ status: a }: ReportingNode, { status: b }: ReportingNode): number =>
  b.revision - a.revision || b.appliedIndex - a.appliedIndex;

const matchBackup = ({ status }: ReportingNode, saved: ReportingNode): LogMatch =>
  matchLog(status, saved.status, saved.status.appliedIndex);

/** The applied entries are committed, so no entry of a log that lacks one of them can be a later acknowledged write. */
const mayContinueBackup = (node: ReportingNode, saved: ReportingNode): boolean =>
  node.status.lastIndex > saved.status.appliedIndex && matchBackup(node, saved) !== 'lacks';

/** A log under repair counts, since it is intact up to its last entry. */
const hasUsableLog = ({ status }: ReportingNode): boolean => status.halted === undefined && status.divergence?.stopped !== true;

const byNewestLog = ({ status: a }: ReportingNode, { status: b }: ReportingNode): number =>
  b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex;

function describeRecovery(source: ReportingNode, saved: ReportingNode, reporting: readonly ReportingNode[]): readonly string[] {
  const unsaved = reporting.filter(
    (node) =>
      !hasUsableLog(node) &&
      mayContinueBackup(node, saved) &&
      matchLog(source.status, node.status, node.status.lastIndex) !== 'contains',
  );
  // `recover` may prefer a log whose last term is higher, even if that log is shorter.
  const hasRival = reporting.some((node) => hasUsableLog(node) && node.status.lastTerm > source.status.lastTerm);
  const isCertain = matchBackup(source, saved) === 'contains' && !hasRival;
  return [
    `The log of ${source.id} has entries that a backup would lack.`,
    ...warnOfEntries('That log', unsaved),
    ...(isCertain ? [] : [`It is unknown whether recover will find every write of ${saved.id}, so keep ${saved.id}.backup.`]),
  ];
}

function warnOfRestore(
  saved: ReportingNode,
  ahead: readonly ReportingNode[],
  reporting: readonly ReportingNode[],
): readonly string[] {
  const damaged = reporting.filter((node) => hasUsableLog(node) && hasDamagedLog(node.status));
  return [
    ...warnOfEntries(`A backup of ${saved.id}`, ahead),
    ...damaged.map(
      ({ id }) => `The damaged log of ${id} may have later entries, which recover can read. The restore keeps its files.`,
    ),
  ];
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
  // To `recover`, older copies look like an intact majority, and a start with them could overwrite the newer log.
  const setAside = byHand(`if the data folder of ${list(lost, 'or')} now holds an older copy, move it aside`);
  if (isLocal(cluster)) return [runCommand('stop'), setAside, runCommand('recover'), runCommand('start', '--detach')];
  // The log that such a node reports is no longer in its folder.
  const nodes = cluster.nodes.map((node) => (lost.includes(node.id) ? { ...node, status: null } : node));
  return recoverFromLostDisks({ ...cluster, nodes });
}

function restoreFrom(cluster: ClusterStatus, lost: readonly string[], file: string): readonly RemedyStep[] {
  const ids = cluster.nodes.map(({ id }) => id);
  if (isLocal(cluster))
    return [runCommand('stop'), runCommand('restore', file, String(ids.length), '--replace'), runCommand('start', '--detach')];
  if (canRecoverLive(cluster)) {
    const restore = lost.length === ids.length ? restoreLive(file) : runCommand('restore', file, '--live', '--replace');
    return onlyWhen(AFTER_BACKUP, [...refillNodes(cluster, lost), ...reachAllMembers(cluster), restore]);
  }
  const machines = ids.map((id) => `--node ${id}=${addressOf(cluster, id)}`).join(' ');
  return [
    byHand(`run raftkv-tui restore ${file} ${machines} --out restored`),
    onMachines(cluster, ids, 'stop each node, rename its folder, copy the one in restored there, and start it'),
    byHand('use --cluster ./restored from then on, and give its client.token and ca.crt to the clients'),
  ];
}
