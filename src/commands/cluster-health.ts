/** How a cluster is, as one row of `ls`. The console's list of clusters has the same rows. */

import type { ClusterDriver } from '../cluster/driver.ts';
import { isServing } from '../explain/connectivity.ts';
import { findNamedLeader, isReporting } from '../explain/diagnosis/reports.ts';
import { isAdvice } from '../explain/diagnosis/summary.ts';
import { describeFinding, type Finding, isOutage } from '../explain/finding.ts';
import type { ClusterHealth, ListedCluster } from './other-clusters.ts';
import { listProblems, readDiagnosisContext } from './remedy.ts';
import { isStopped } from './status-report.ts';

/** The words for each state. Capitals mark those that need attention at once. */
const HEALTH_WORDS: Readonly<Record<ClusterHealth['state'], string>> = {
  ok: 'ok',
  stopped: 'stopped',
  warning: 'warning',
  error: 'ERROR',
  unavailable: 'UNAVAILABLE',
  unreachable: 'UNREACHABLE',
  damaged: 'damaged',
};

/** Judges the status that the driver has. */
export function judgeHealth(driver: ClusterDriver): ClusterHealth {
  const status = driver.status();
  const figures = {
    up: status.nodes.filter((node) => isReporting(node) && isServing(node)).length,
    leader: findNamedLeader(status),
    nodes: status.nodes.map(({ id, url, pid, state }) => ({ id, url, pid, state })),
  };
  if (isStopped(status)) return { ...figures, state: 'stopped', detail: null };

  const worst = listProblems(readDiagnosisContext(driver)).find((each) => !isAdvice(each));
  if (worst !== undefined) {
    return { ...figures, state: stateOf(worst), detail: describeFinding(worst) };
  }

  // A node that has neither answered nor failed yet has no finding.
  const silent = status.nodes.find((node) => !isReporting(node));
  if (silent === undefined) return { ...figures, state: 'ok', detail: null };
  const state = figures.up === 0 ? 'unreachable' : 'warning';
  return { ...figures, state, detail: `${silent.id} has not answered in time.` };
}

function stateOf(finding: Finding): ClusterHealth['state'] {
  if (finding.kind === 'no-contact') return 'unreachable';
  if (isOutage(finding)) return 'unavailable';
  return finding.severity === 'error' ? 'error' : 'warning';
}

/** The cells for the name, the nodes, the leader and the state. */
export function formatHealthCells({
  name,
  up,
  nodes,
  leader,
  state,
}: ListedCluster): readonly string[] {
  const hasCount = nodes.length > 0;
  return [name, hasCount ? `${up}/${nodes.length} up` : '-', leader ?? '-', HEALTH_WORDS[state]];
}
