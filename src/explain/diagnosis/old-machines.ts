/**
 * Reports former members that run with old data. halts.ts reports those whose address this program
 * was given.
 */
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type Finding } from '../finding.ts';
import { backUp } from './remedies.ts';

export function findOldMachines(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
): readonly Finding[] {
  const known = [...cluster.nodes, ...(audit?.replacedNodes ?? [])].map(({ id }) => id);
  const refusals = [...(audit?.checks ?? [])]
    .flatMap(([by, { oldMachines = [] }]) => oldMachines.map((machine) => ({ ...machine, by })))
    .filter(({ id }) => !known.includes(id));

  return [...Map.groupBy(refusals, ({ id }) => id)].map(([id, seen]) => ({
    kind: 'old-machine',
    severity: 'warn',
    nodes: [id],
    text: `${id} is not a member, but runs at ${seen[0]?.url} with data from before a restore or a recovery.`,
    evidence: [
      `It has halted, and its handshakes are refused by ${list(seen.map(({ by }) => by).sort())}.`,
    ],
    remedy: [
      { ...backUp(id), when: `if you need writes that only ${id} has` },
      byHand(`stop ${id} and disable its service`),
    ],
  }));
}
