/**
 * The one ranked list of what is wrong with a cluster. Every surface reads it. Findings come from
 * what the nodes report; the injected faults only name the cause of a finding, and shorten its
 * remedy to `heal`.
 */

import { addAwaitedLevel } from './awaited-level.ts';
import { findEtcdDatabaseProblems } from './database-troubles.ts';
import { findDisplacedNodes } from './diagnosis/answers.ts';
import { findOutage } from './diagnosis/availability.ts';
import { findClientFaults } from './diagnosis/client-faults.ts';
import { findClientLimits } from './diagnosis/client-limits.ts';
import { findCredentialProblems } from './diagnosis/credentials.ts';
import { findDrift } from './diagnosis/drift.ts';
import { findEmptyMembers } from './diagnosis/empty-members.ts';
import { findBlockedEtcdPorts } from './diagnosis/etcd-ports.ts';
import { findHalts } from './diagnosis/halts.ts';
import { findOtherLives } from './diagnosis/lives.ts';
import { findMachineProblems } from './diagnosis/machines.ts';
import { addAddresses, findLostNames } from './diagnosis/names.ts';
import { addStartProblems } from './diagnosis/next-start.ts';
import { findOldMachines } from './diagnosis/old-machines.ts';
import { findOverloads } from './diagnosis/overloads.ts';
import { findPacketLoss } from './diagnosis/packet-loss.ts';
import { findReportedByPeers } from './diagnosis/peer-reports.ts';
import { findPoorLinks } from './diagnosis/poor-links.ts';
import { describeCuts, findUnreachableNodes } from './diagnosis/reachability.ts';
import { isInOldCluster } from './diagnosis/reports.ts';
import { findRestartLoops } from './diagnosis/restarts.ts';
import { findSlowCommits, joinSlowDisks } from './diagnosis/slow-commits.ts';
import { findStorageProblems, findUnreadyFollowers } from './diagnosis/storage.ts';
import { type DiagnosisContext, findUpkeep } from './diagnosis/upkeep.ts';
import { type Finding, rankFindings } from './finding.ts';
import { attributeToFaults } from './recent-faults.ts';

export type { DiagnosisContext };

export function listFindings(context: DiagnosisContext): readonly Finding[] {
  const { audit, status } = context;
  // With two stores, all other findings would be symptoms, and some of their remedies would discard
  // the right one.
  const lives = findOtherLives(status);
  if (lives.length > 0) return lives;

  // Nodes that all wait to join also refuse each other, which is only a symptom.
  const empty = findEmptyMembers(status);
  if (empty !== null) return [empty];

  const credentials = findCredentialProblems(status, audit, context.wall);
  const refused = credentials.flatMap(({ nodes }) => nodes);
  const known = [...findHalts(status, audit), ...findReportedByPeers(status)];

  // A member that is down beside its copy, or was refilled long ago, still needs its own finding.
  const isExplained = (id: string): boolean =>
    known.some(({ kind, nodes }) => kind !== 'old-disk' && nodes.includes(id)) &&
    status.nodes.some((node) => node.id === id && (node.state === 'up' || isInOldCluster(node)));

  const displaced = findDisplacedNodes(status);
  const unreachable = findUnreachableNodes(context, [
    ...refused,
    ...displaced.flatMap(({ nodes }) => nodes),
    ...status.nodes.map(({ id }) => id).filter(isExplained),
  ]);

  const observed = [
    ...credentials,
    ...known,
    ...displaced,
    ...findRestartLoops(status),
    ...findPacketLoss(status),
    ...findPoorLinks(status),
    ...findLostNames(status, audit),
    ...findMachineProblems(status),
    ...unreachable,
    ...findDrift(status, audit, refused),
    ...findStorageProblems(status),
    // Only doctor has an audit. The console would show this for a moment after many healed faults.
    ...(audit === undefined ? [] : findUnreadyFollowers(status)),
    ...findSlowCommits(status),
    ...findClientLimits(status),
    ...findOverloads(status),
    ...findOldMachines(status, audit),
    ...findBlockedEtcdPorts(audit),
    ...findClientFaults(status),
    ...findEtcdDatabaseProblems(status),
    ...findUpkeep(context),
  ];

  const examined = addStartProblems(status, audit, observed).map((finding) =>
    addAwaitedLevel(status, addAddresses(status, audit, finding)),
  );

  const attributed = examined.map((finding) => attributeToFaults(finding, context));
  const causes = rankFindings(joinSlowDisks(status, attributed));
  const outage = findOutage(status, causes, audit);
  return outage === null ? causes : rankFindings([outage, ...causes]);
}

/**
 * The findings for a user who watches the cluster: passing states are no problems, and one fault's
 * cuts are one problem.
 */
export function listLiveFindings(context: DiagnosisContext): readonly Finding[] {
  const all = listFindings(context).map(
    (finding): Finding =>
      finding.isPassing && !finding.faults?.length ? { ...finding, severity: 'info' } : finding,
  );
  const causeOf = (finding: Finding): unknown =>
    finding.cut !== undefined && finding.faults?.length === 1 ? finding.faults[0] : finding;
  return rankFindings([...Map.groupBy(all, causeOf).values()].flatMap(joinCuts));
}

function joinCuts(group: readonly Finding[]): readonly Finding[] {
  const [first, second] = group;
  if (first === undefined || second === undefined) return group;
  const nodes = [...new Set(group.flatMap((each) => each.nodes))];
  const text = describeCuts(group.flatMap(({ cut }) => cut ?? []));
  return [{ ...first, nodes, text, evidence: group.flatMap(({ evidence }) => evidence) }];
}
