/**
 * After a member change, a node with an empty disk waits to be filled. If all disks are empty, only
 * the operator can end that wait.
 */
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { type Finding, runCommand } from '../finding.ts';
import { isLocal, mountMissingVolumes, restoreLive, startNodes } from './remedies.ts';
import { isReporting, needsStart } from './reports.ts';

export function findEmptyMembers(cluster: ClusterStatus): Finding | null {
  const reporting = cluster.nodes.filter(isReporting);
  const silent = cluster.nodes.filter((node) => !isReporting(node));
  const areEmpty = reporting.every(
    ({ status }) => status.lastIndex === 0 && status.waitsFor !== undefined,
  );

  const waitsToJoin = reporting.some(({ id, status }) =>
    status.configuration.learners.includes(id),
  );

  const areKnown = silent.every((node) => needsStart(node) && node.unknown === undefined);
  if (
    isLocal(cluster) ||
    !areEmpty ||
    !waitsToJoin ||
    !areKnown ||
    silent.length >= reporting.length
  ) {
    return null;
  }

  const ids = reporting.map(({ id }) => id);
  const down = silent.map(({ id }) => id);
  const clause = `no running node has data (${ids.join(', ')})`;
  const beginAgain = [
    { ...restoreLive(), when: 'if the data are lost' },
    { ...runCommand('recover', '--live', '--empty'), when: 'if you want an empty store' },
  ];

  return {
    kind: 'no-leader',
    severity: 'error',
    nodes: ids,
    text: `Writes are stopped: ${clause}.`,
    clause,
    evidence: [
      'A cluster whose members have changed does not begin again from empty volumes by itself.',
      ...(down.length === 0
        ? []
        : [`There is no answer from ${list(down)}, which may have the data.`]),
    ],
    remedy: [
      ...mountMissingVolumes(cluster),
      ...(down.length === 0 ? beginAgain : [startNodes(cluster, down)]),
    ],
  };
}
