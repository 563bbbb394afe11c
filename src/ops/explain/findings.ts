/**
 * The one ranked list of what is wrong with a cluster. Every surface reads it. Findings come from what the nodes report; the
 * injected faults only name the cause of a finding, and shorten its remedy to `heal`.
 */

import { joinWithConjunction } from '../../base/text/wording.ts';
import { MAX_SILENT_MS } from '../../store/replica/status.ts';
import type { ActiveFault, ClusterStatus } from '../cluster/driver.ts';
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
import { findUnreachableNodes } from './diagnosis/reachability.ts';
import { isInOldCluster } from './diagnosis/reports.ts';
import { findRestartLoops } from './diagnosis/restarts.ts';
import { findStorageProblems } from './diagnosis/storage.ts';
import { type DiagnosisContext, findUpkeep } from './diagnosis/upkeep.ts';
import { isHealEvent } from './explanation-context.ts';
import { type Finding, type FindingKind, rankFindings, runCommand } from './finding.ts';

export type { DiagnosisContext };

/** The kinds of faults on a node that can cause a kind of finding about it. */
const CAUSED_BY: Partial<Record<FindingKind, readonly ActiveFault['kind'][]>> = {
  'node-down': ['kill', 'pause', 'power-loss', 'disk'],
  restarts: ['disk'],
  'disk-full': ['disk'],
  'disk-stalled': ['disk'],
  'slow-disk': ['disk'],
  snapshot: ['disk'],
  stuck: ['disk', 'link', 'isolate', 'partition'],
  lag: ['disk', 'link', 'isolate', 'partition'],
};

export function listFindings(context: DiagnosisContext): readonly Finding[] {
  const { audit, status } = context;
  // With two stores, all other findings would be symptoms, and some of their remedies would discard the right one.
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
  const unreachable = findUnreachableNodes(status, [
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
    ...unreachable.map((finding) => excuseAfterHeal(finding, context)),
    ...findDrift(status, audit, refused),
    ...findStorageProblems(status),
    ...findClientLimits(status),
    ...findOverloads(status),
    ...findOldMachines(status, audit),
    ...findBlockedEtcdPorts(audit),
    ...findClientFaults(status),
    ...findEtcdDatabaseProblems(status),
    ...findUpkeep(context),
  ];
  const examined = addStartProblems(status, audit, observed).map((finding) => addAddresses(status, audit, finding));
  const causes = rankFindings(examined.map((finding) => attributeToFaults(finding, status)));
  const outage = findOutage(status, causes);
  return outage === null ? causes : rankFindings([outage, ...causes]);
}

/** After a heal, nodes report the silence of the fault until their next pings arrive. That is no evidence about the network. */
function excuseAfterHeal(finding: Finding, { events, wall }: DiagnosisContext): Finding {
  if ((finding.kind !== 'cut-off' && finding.kind !== 'link') || finding.faults?.length) return finding;
  const heal = events.findLast(isHealEvent);
  if (heal === undefined || wall - heal.time > MAX_SILENT_MS) return finding;
  const text = `The links of ${joinWithConjunction(finding.nodes)} are recovering from a fault.`;
  return { ...finding, severity: 'info', text, remedy: [] };
}

function attributeToFaults(finding: Finding, { faults: active }: ClusterStatus): Finding {
  const faults =
    finding.faults ??
    active.filter(({ kind, nodes }) => CAUSED_BY[finding.kind]?.includes(kind) && nodes.some((id) => finding.nodes.includes(id)));
  return faults.length === 0 ? finding : { ...finding, faults, remedy: faults.map(({ id }) => runCommand('heal', String(id))) };
}
