/** Finds nodes that have lately refused many calls with OVERLOADED. */
import { OVERLOAD_CAUSES, OVERLOADS, type OverloadCause } from '../../base/overloads.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type Finding } from '../finding.ts';
import { isReporting, type ReportingNode } from './reports.ts';

/** Clients repeat a refused call, so a few refusals are normal in a burst. */
const MIN_REFUSALS = 100;
/**
 * The first two have findings of their own. The others follow from another refusal or from a change
 * of the leader.
 */
const UNREPORTED: readonly OverloadCause[] = ['connections', 'watches', 'order', 'transfer'];

export function findOverloads(cluster: ClusterStatus): readonly Finding[] {
  return cluster.nodes.filter(isReporting).flatMap((node) => findOverload(node) ?? []);
}

function findOverload({ id, status }: ReportingNode): Finding | null {
  const causes = OVERLOAD_CAUSES.filter((cause) => !UNREPORTED.includes(cause))
    .map((cause) => ({ cause, count: status.overloads?.[cause]?.refusedLately ?? 0 }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count);

  const total = causes.reduce((sum, { count }) => sum + count, 0);
  const [main] = causes;
  if (main === undefined || total < MIN_REFUSALS) return null;

  return {
    kind: 'overloaded',
    severity: 'warn',
    nodes: [id],
    text: `${id} has refused ${formatWithCommas(total)} calls with OVERLOADED in the last minute.`,
    evidence: causes.map(
      ({ cause, count }) =>
        `It refused ${formatWithCommas(count)} because ${OVERLOADS[cause].when} (${cause}).`,
    ),
    remedy: [byHand(`${OVERLOADS[main.cause].remedy}; the command clients shows who calls`)],
  };
}
