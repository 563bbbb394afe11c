/** Sums the findings up in one line, for the console's status line and for screen readers. */
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import {
  describeFinding,
  type Finding,
  type FindingKind,
  type FindingSeverity,
  type RemedyStep,
} from '../finding.ts';
import { findLeaderNode } from '../log-cells.ts';
import { countTolerated, hasBlockedDisk, listCriticalNodes, observeMargin } from './margin.ts';
import { findNamedLeader } from './reports.ts';
import { describeSecondHand } from './second-hand.ts';

export interface HealthSummary {
  readonly severity: FindingSeverity;
  /** The same in several lengths, the longest first. */
  readonly texts: readonly [string, ...string[]];
}

/**
 * Warnings that do not change what works now. They would hold the line for minutes or weeks, so it
 * only counts them.
 */
const ADVICE: readonly FindingKind[] = [
  'uncompared',
  'slow-disk',
  'busy-node',
  'overloaded',
  'poor-link',
  'leader-flaps',
  'fragmented',
  'clock',
  'old-disk',
  'settings',
  'versions',
  'even-voters',
  'etcd-client',
  'faults',
];

/** With these, a node that counts for the quorum now may fail at any moment. */
const RISKS: readonly FindingKind[] = ['restarts', 'packet-loss', 'memory'];

export const isAdvice = ({ kind, severity }: Finding): boolean =>
  severity !== 'error' && ADVICE.includes(kind);

type RemedyFormat = (steps: readonly RemedyStep[]) => string;

/** The remedy without its alternatives. */
export function describeNextStep({ remedy }: Finding, formatRemedy: RemedyFormat): string {
  return `Next: ${formatRemedy(remedy.filter(({ when }) => when === undefined))}`;
}

/**
 * Without `formatRemedy`, the line gives no advice. `isStopped`: the caller knows of an outage that
 * may have no finding yet.
 */
export function summarizeHealth(
  cluster: ClusterStatus,
  findings: readonly Finding[],
  formatRemedy?: RemedyFormat,
  isStopped = false,
): HealthSummary {
  if (cluster.nodes.length === 0) return { severity: 'warn', texts: ['No node is known yet.'] };
  const problems = findings.filter((finding) => !isAdvice(finding));
  const [first, second] =
    isStopped && problems.length === 0
      ? findings.filter(({ kind }) => kind === 'faults')
      : problems;
  if (first?.severity === 'error') {
    if (formatRemedy === undefined || first.remedy.length === 0) {
      return { severity: 'error', texts: [describeFinding(first), first.text] };
    }
    const next = describeNextStep(first, formatRemedy);
    return {
      severity: 'error',
      texts: [
        `${describeFinding(first)} ${next}`,
        `${first.text} ${next}`,
        describeFinding(first),
        first.text,
      ],
    };
  }

  const isAtRisk = findings.some(({ kind }) => RISKS.includes(kind));
  const margin = isAtRisk || isStopped ? { text: '', short: '' } : describeWrites(cluster, first);
  if (first === undefined) {
    const text =
      cluster.nodes.length === 1 ? margin.text : `${describeLeadership(cluster)} ${margin.text}`;
    const routes = describeSecondHand(cluster).join(' ');
    return {
      severity: 'info',
      texts:
        routes === ''
          ? [text]
          : [`${text} ${routes}`, `${describeLeadership(cluster)} ${routes}`, text],
    };
  }

  const line = (...parts: readonly string[]): string =>
    parts.filter((part) => part !== '').join(' ');
  const one = describeFinding(first);
  const other = second?.severity === 'warn' ? describeFinding(second) : '';
  return {
    severity: first.severity,
    texts: [
      line(one, other, margin.text),
      line(one, margin.text),
      line(first.text, margin.text),
      line(first.text, margin.short),
    ],
  };
}

/** A node can lose its leader for moments that are too short for a finding. */
function describeLeadership(cluster: ClusterStatus): string {
  const leader = findNamedLeader(cluster);
  const leaderless = cluster.nodes
    .filter(({ status }) => status?.leader === null)
    .map(({ id }) => id);
  if (leaderless.length === 0) return `All nodes follow ${leader}.`;
  return `${leader} leads; ${list(leaderless)} ${leaderless.length === 1 ? 'has' : 'have'} no leader.`;
}

const SPARE = new WeakMap<ClusterStatus, number>();

/**
 * How many more nodes may fail; negative without a quorum. Null if that depends on nodes whose
 * state is unknown.
 */
export function countSpareNodes(cluster: ClusterStatus): number | null {
  const spare = SPARE.get(cluster) ?? countTolerated(observeMargin(cluster));
  SPARE.set(cluster, spare);
  if (spare >= 0) return spare;
  // A node that only its peers hear, or whose disk is full, still votes.
  const isHeard = (node: ObservedNode): boolean =>
    node.state === 'up' && node.silence !== undefined;
  if (cluster.nodes.some((node) => node.unknown !== undefined || isHeard(node))) return null;
  return cluster.leader !== null && cluster.nodes.some(hasBlockedDisk) ? 0 : spare;
}

const STILL_WORKS = 'Writes work.';
const NO_WRITES = 'No recent writes.';

/** It would mislead to say that writes work while a fault of clients keeps them all away. */
function describeWrites(
  cluster: ClusterStatus,
  problem: Finding | undefined,
): { readonly text: string; readonly short: string } {
  const isIdle = findLeaderNode(cluster)?.status?.commitTimeMs === null;
  return problem?.kind === 'client-fault' && isIdle
    ? { text: NO_WRITES, short: NO_WRITES }
    : describeMargin(cluster, problem !== undefined);
}

function describeMargin(
  cluster: ClusterStatus,
  hasProblem: boolean,
): { readonly text: string; readonly short: string } {
  const both = (text: string) => ({ text, short: text });
  if (cluster.nodes.length === 1) {
    return both(
      hasProblem ? '' : 'A single node: while it is down, there are no reads and no writes.',
    );
  }

  const spare = countSpareNodes(cluster);
  if (spare === null || spare < 0) return both('');

  const hasUnknown = cluster.nodes.some(({ unknown }) => unknown !== undefined);
  if (spare > 0) {
    const least = hasUnknown ? 'at least ' : '';
    return {
      text: `Writes survive ${least}${formatCountWithNoun(spare, 'more failure')}.`,
      short: STILL_WORKS,
    };
  }
  if (hasUnknown) return both('One more failure may stop writes.');

  const critical = listCriticalNodes(observeMargin(cluster));
  if (critical.length === 0) return { text: 'Writes survive 1 more failure.', short: STILL_WORKS };

  const text = `If ${critical.length === cluster.nodes.length ? 'any node' : list(critical, 'or')} fails, writes stop.`;
  return { text, short: hasProblem ? STILL_WORKS : text };
}
