/** Parses the question given to the `why` command, and selects the explanation that answers it. */

import { UsageError } from '../../base/usage-error.ts';
import { withShortFaultLabels } from '../../cluster/faults/all-nodes.ts';
import { isAdvice } from '../../explain/diagnosis/summary.ts';
import type { ExplanationContext } from '../../explain/explanation-context.ts';
import { describeFinding, type Finding, isOutage } from '../../explain/finding.ts';
import { listLiveFindings } from '../../explain/findings.ts';
import { explainTerm, suggestTerm } from '../../explain/glossary.ts';
import { findLessonFaqEntries, type LessonFaqEntry } from '../../explain/lesson-topics.ts';
import { recentReadsOf } from '../../explain/reads.ts';
import { applyRecentFaults } from '../../explain/recent-faults.ts';
import { explainLogEntry } from '../../explain/why-entry.ts';
import { describeReads, explainFaultCost } from '../../explain/why-faults.ts';
import { explainLeadership } from '../../explain/why-leader.ts';
import { explainNodeState } from '../../explain/why-node.ts';
import { explainRefusedRequest } from '../../explain/why-refused.ts';
import type { AdviceTarget } from '../advised-command.ts';
import type { CommandContext } from '../command.ts';
import { NODE_SELECTOR_KEYWORDS, parseSingleNodeId } from '../node-set.ts';
import { formatRemedy } from '../remedy.ts';

const MAX_LESSONS = 2;
/** Maximum age in milliseconds of a failed command that `why` without a question explains. */
const RECENT_MS = 60_000;

/**
 * `about` is `leader`, `refused`, a node or a log index; null explains the most serious current
 * problem.
 */
export function answerWhyQuestion(
  observed: ExplanationContext,
  about: string | null,
  scope: Pick<CommandContext, 'marked' | 'cursor'>,
  target: AdviceTarget | null = null,
): readonly string[] {
  const shown =
    target?.surface === 'console' ? withShortFaultLabels(observed.status) : observed.status;
  const context = { ...observed, status: applyRecentFaults(shown, observed.wall) };
  const findings = listLiveFindings({ ...context, now: context.wall });
  const problems = findings.filter((finding) => finding.severity !== 'info' && !isAdvice(finding));
  const linesFor = (isWanted: (finding: Finding) => boolean): readonly string[] =>
    findingLines(problems.filter(isWanted), target);
  const alarms = linesFor(
    ({ kind, severity }) =>
      severity === 'error' || kind === 'slow-heartbeat' || problems.some(isOutage),
  );
  if (about === null) return [...linesFor(() => true), ...explainPresent(context, problems)];
  if (about === 'leader' || about === 'election') return [...explainLeadership(context), ...alarms];
  if (about === 'refused' || about === 'request') {
    return [...explainRefusedRequest(context), ...alarms];
  }
  if (/^\d+$/.test(about)) {
    const index = Number(about);
    if (index < 1 || !Number.isSafeInteger(index)) {
      throw new UsageError('entries count from 1', { next: 'write why 1286' });
    }
    return explainLogEntry(context, index);
  }

  const term = context.status.nodes.some(({ id }) => id === about) ? null : explainTerm(about);
  if (term !== null) return term;

  const lessons = isNodeName(about, context) ? [] : findLessonFaqEntries(about);
  if (lessons.length > 0) return lessons.slice(0, MAX_LESSONS).flatMap(lessonLines);
  if (!isNodeName(about, context) && !/^n\d+$|[,!]/.test(about)) {
    throw new UsageError(`there is no node or term "${about}"`, { next: suggestTerm(about) });
  }

  const id = parseSingleNodeId(about, { status: context.status, ...scope, random: () => 0 });
  const own = problems.filter(({ nodes }) => nodes.includes(id));

  // The explanation begins with the node's state.
  const repeated = own
    .filter(({ kind }) => kind === 'node-down' || kind === 'unknown')
    .map(describeFinding);

  return [
    ...explainNodeState(context, id),
    ...findingLines(own, target).filter((line) => !repeated.includes(line)),
  ];
}

/** The findings, and the first remedy that is more than asking `why` again. */
function findingLines(
  findings: readonly Finding[],
  target: AdviceTarget | null,
): readonly string[] {
  const remedy = findings.find((each) =>
    each.remedy.some((step) => step.type !== 'command' || step.name !== 'why'),
  )?.remedy;
  return [
    ...findings.map(describeFinding),
    ...(remedy === undefined || target === null ? [] : [`Next: ${formatRemedy(remedy, target)}`]),
  ];
}

/**
 * Whether the question of `why` selects nodes, by id or keyword. All other texts are matched with
 * the questions of lessons.
 */
function isNodeName(about: string, { status }: ExplanationContext): boolean {
  const name = about.toLowerCase();
  return (
    NODE_SELECTOR_KEYWORDS.has(name) ||
    name === 'marked' ||
    status.nodes.some(({ id }) => id === about || id === `n${about}`)
  );
}

const lessonLines = ({ lesson, question }: LessonFaqEntry): readonly string[] => [
  `The lesson ${lesson} answers: ${question.en}`,
  `To start it: :lesson ${lesson} in the console, or raftkv-tui learn ${lesson}`,
];

/**
 * What follows the problems. Active faults and failing reads count as trouble too, so the last
 * election is told only without any of these.
 */
function explainPresent(
  context: ExplanationContext,
  problems: readonly Finding[],
): readonly string[] {
  const { failure, wall, status: cluster } = context;
  const costs = [...explainFaultCost(cluster, problems), ...describeReads(cluster)];
  if (failure !== null && wall - failure.time < RECENT_MS) {
    return [...explainRefusedRequest(context), ...costs];
  }

  const unsettled = cluster.nodes.filter(
    ({ state, status }) =>
      state !== 'up' || status?.role === 'candidate' || status?.role === 'pre-candidate',
  );

  // The explanation of a node begins with its state, which a problem may have named.
  const named = problems.map(describeFinding);
  const nodes = (cluster.leader === null ? [] : unsettled)
    .flatMap(({ id }) => explainNodeState(context, id))
    .filter((line) => !named.includes(line));

  const doReadsFail = (recentReadsOf(cluster)?.failedPerSecond ?? 0) > 0;
  return problems.length > 0 || cluster.faults.length > 0 || doReadsFail
    ? [...costs, ...explainLeadership(context, 'present'), ...nodes]
    : [...explainLeadership(context), ...nodes, ...costs];
}
