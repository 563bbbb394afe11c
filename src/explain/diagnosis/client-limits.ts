/** Finds nodes that have reached their limit of connections or watches, or are near it. */
import { OVERLOADS } from '../../base/overloads.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import {
  describeLimit,
  LIMIT_SETTINGS,
  type LimitName,
} from '../../protocol/status/client-limits.ts';
import { byHand, type Finding, runCommand } from '../finding.ts';
import { describePlannedRestart, isLocal, onMachines } from './remedies.ts';
import { isReporting, type ReportingNode } from './reports.ts';

const NEAR_SHARE = 0.9;

export function findClientLimits(cluster: ClusterStatus): readonly Finding[] {
  return cluster.nodes
    .filter(isReporting)
    .flatMap((node) =>
      [
        findLimit(cluster, node, 'connections') ?? [],
        findLimit(cluster, node, 'watches') ?? [],
      ].flat(),
    );
}

function findLimit(
  cluster: ClusterStatus,
  { id, status }: ReportingNode,
  name: LimitName,
): Finding | null {
  const usage = status[name];
  if (usage === undefined) return null;

  const { hasRefusedLately, limit, refused, source, used } = usage;
  if (!hasRefusedLately && used < NEAR_SHARE * limit) return null;

  const isReached = used >= limit;
  const belowLimit = hasRefusedLately ? 'was recently at' : 'is near';
  const state = isReached ? 'has reached' : belowLimit;
  const copy =
    cluster.operatorDir === undefined
      ? ''
      : ` (and in your copy, ${cluster.operatorDir}/${id}/node.json)`;

  const file = isLocal(cluster)
    ? `${cluster.dir}/${id}/node.json`
    : `the node.json of ${id}${copy}`;

  const raise = {
    setting: `raise ${LIMIT_SETTINGS[name]} in ${file}`,
    files: `raise the limit of open files of ${id} (LimitNOFILE, ulimit -n)`,
    memory: `give ${id} more memory, or set ${LIMIT_SETTINGS[name]} in ${file}`,
  };

  return {
    kind: name,
    severity: isReached && hasRefusedLately ? 'error' : 'warn',
    nodes: [id],
    text: `${id} ${state} ${describeLimit(name, usage)}.`,
    evidence: [
      `Open ${name}: ${formatWithCommas(used)}${name === 'connections' ? ', including those of admins and of this program' : ''}. Refused since the node started: ${formatWithCommas(refused)}.`,
    ],
    remedy: [
      ...(isLocal(cluster)
        ? [byHand(raise[source]), runCommand('restart', id)]
        : [
            onMachines(
              cluster,
              [id],
              `${raise[source]}, then ${describePlannedRestart(cluster, [id])}`,
            ),
          ]),
      { ...byHand(OVERLOADS[name].remedy), when: 'if some are not needed' },
    ],
  };
}
