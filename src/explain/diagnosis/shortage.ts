/** Finds nodes that are near their quota or their memory limit, and says what takes the room. */

import { formatByteSize } from '../../base/text/byte-size.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type Finding, type RemedyStep, runCommand } from '../finding.ts';
import { shortageKind } from '../node-facts.ts';
import { describePlannedRestart, onMachines } from './remedies.ts';
import type { ReportingNode } from './reports.ts';

/** Freeing a part that takes less than this share of a node's memory would not end a shortage. */
const NOTABLE_SHARE = 0.1;

/**
 * All nodes hold the same data, so they reach a limit together. The leader's limit decides about
 * writes.
 */
export function findShortage(
  cluster: ClusterStatus,
  nodes: readonly ReportingNode[],
): readonly Finding[] {
  const short = nodes.flatMap(({ id, status: { shortage } }) =>
    shortage === undefined ? [] : [{ id, ...shortage }],
  );

  const refusing = short.filter(({ refusesWrites }) => refusesWrites);
  const first = refusing.find(({ id }) => id === cluster.leader) ?? refusing[0] ?? short[0];
  if (first === undefined) return [];

  const ids = (refusing.length > 0 ? refusing : short).map(({ id }) => id);
  const isQuota = shortageKind(first) === 'quota';
  const limit = isQuota ? 'quota' : 'memory limit';
  const reached =
    first.id === cluster.leader
      ? `Writes are refused: the ${limit} is reached.`
      : `${list(ids)} reached the ${limit}, and as leader would refuse writes.`;

  const affected = nodes.filter(({ id }) => ids.includes(id));
  const subject = isQuota
    ? `The data of ${list(ids)} are`
    : `${list(ids)} ${ids.length === 1 ? 'is' : 'are'}`;

  return [
    {
      kind: 'shortage',
      severity: first.refusesWrites ? 'error' : 'warn',
      nodes: ids,
      text: first.refusesWrites
        ? reached
        : `${subject} near the ${limit}, at which writes are refused.`,
      evidence: [
        ...short.map(({ detail }) => `${detail}.`),
        ...(isQuota
          ? []
          : [
              ...affected.flatMap(describeHolders),
              ...affected.flatMap(describeViews),
              ...affected.flatMap(describeGroup),
            ]),
      ],
      remedy: isQuota
        ? deleteKeysOr(changeSetting(cluster, 'raise quotaBytes in'))
        : freeMemory(cluster, affected),
    },
  ];
}

function deleteKeysOr(raise: RemedyStep): readonly RemedyStep[] {
  return [
    runCommand('usage'),
    byHand('delete keys under the prefixes that the command usage shows'),
    { ...raise, when: 'if all keys are needed' },
  ];
}

/** A node shortens its history and its log by itself, unless a setting fixes their size. */
function freeMemory(
  cluster: ClusterStatus,
  nodes: readonly ReportingNode[],
): readonly RemedyStep[] {
  const ids = nodes.map(({ id }) => id);
  const raise = onMachines(cluster, ids, `give ${list(ids)} more memory`);
  // Only the data count toward the size of a file.
  if (nodes.some(isNearFileSizeLimit)) {
    return deleteKeysOr(onMachines(cluster, ids, 'raise ulimit -f'));
  }

  if (nodes.some((node) => describeViews(node).length > 0)) {
    return [
      byHand('let that backup or export finish, or end it'),
      { ...raise, when: 'if it must run for so long' },
    ];
  }

  const isHeldBy = (
    setting: 'historyChanges' | 'snapshotEntries',
    part: 'historyBytes' | 'logBytes',
  ): boolean =>
    nodes.some(
      ({ status }) =>
        status.settings?.[setting] !== undefined &&
        (status.shortage?.[part] ?? 0) >= NOTABLE_SHARE * status.memoryBytes,
    );

  const settings = [
    ...(isHeldBy('historyChanges', 'historyBytes') ? ['historyChanges'] : []),
    ...(isHeldBy('snapshotEntries', 'logBytes') ? ['snapshotEntries'] : []),
  ];
  if (settings.length > 0) {
    return [
      changeSetting(cluster, `remove ${list(settings)} from`),
      { ...raise, when: 'if the settings must stay' },
    ];
  }

  const hasFewKeys = nodes.every(
    ({ status }) => (status.dataBytes ?? status.memoryBytes) < NOTABLE_SHARE * status.memoryBytes,
  );

  return hasFewKeys ? [raise] : deleteKeysOr(raise);
}

function isNearFileSizeLimit({ status: { shortage } }: ReportingNode): boolean {
  return shortage !== undefined && shortageKind(shortage) === 'file-size';
}

function describeHolders({
  id,
  status: { dataBytes = 0, shortage },
}: ReportingNode): readonly string[] {
  if (shortage?.historyBytes === undefined) return [];
  const [data, history, log] = [dataBytes, shortage.historyBytes, shortage.logBytes ?? 0].map(
    (bytes) => formatByteSize(bytes),
  );
  return [`${id} holds ${data} of keys and values, about ${history} of history and ${log} of log.`];
}

function describeViews({
  id,
  status: { memoryBytes, shortage },
}: ReportingNode): readonly string[] {
  return (shortage?.views ?? [])
    .filter(({ heldBytes }) => heldBytes >= NOTABLE_SHARE * memoryBytes)
    .map(({ client, heldBytes, revision }) => {
      const owner = client === null ? '' : `client "${client}", `;
      return `A backup or an export (${owner}revision ${revision}) holds about ${formatByteSize(heldBytes)} of old values on ${id}.`;
    });
}

function describeGroup({ id, status: { groupMemory } }: ReportingNode): readonly string[] {
  return groupMemory === undefined
    ? []
    : [
        `The cgroup ${groupMemory.group} limits the memory of ${id} to ${formatByteSize(groupMemory.limitBytes)}.`,
      ];
}

/** Each node.json is written from the file that the step names. */
function changeSetting(cluster: ClusterStatus, change: string): RemedyStep {
  const { dir, nodes, operatorDir = "the operator's folder" } = cluster;
  if (dir !== null) return byHand(`${change} ${dir}/cluster.json, then stop and start the cluster`);
  const restart = describePlannedRestart(
    cluster,
    nodes.map(({ id }) => id),
  );
  return byHand(
    `${change} access.json of ${operatorDir}, run sync, copy each node.json, and ${restart}`,
  );
}
