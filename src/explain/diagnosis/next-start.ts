/**
 * Adds the results of the nodes' own checks to the findings: as the evidence of one that they
 * explain, or as a new one.
 */

import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import type { StartProblem } from '../../protocol/status/status.ts';
import type { Finding, FindingKind } from '../finding.ts';
import { describeCheck, onMachines, onPlatform } from './remedies.ts';
import { isReporting } from './reports.ts';

const EXPLAINS: Readonly<Record<StartProblem['topic'], readonly FindingKind[]>> = {
  configuration: ['reload'],
  certificate: ['certificate', 'reload'],
  address: ['other-program', 'moving', 'cut-off', 'link', 'unknown'],
  data: ['halted', 'damaged', 'snapshot'],
  room: ['disk-full', 'disk-low', 'inodes'],
};
/** The remedies of these findings only say where to look, so that of the check comes first. */
const ABSENT: readonly FindingKind[] = ['node-down', 'unknown'];

const isError = ({ level }: StartProblem): boolean => level === 'fatal' || level === 'error';
const isNote = ({ level }: StartProblem): boolean => level === 'note';

/** The problems of one node that belong to the same finding. */
interface ProblemGroup {
  readonly id: ObservedNode['id'];
  readonly problems: readonly StartProblem[];
  /** The known finding that they explain, if there is one. */
  readonly explains: Finding | undefined;
  /** The node runs, but would not work after a restart. */
  readonly isRestartUnsafe: boolean;
}

export function addStartProblems(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
  known: readonly Finding[],
): readonly Finding[] {
  const groups = cluster.nodes.flatMap((node) =>
    groupProblems(node, audit?.checks?.get(node.id)?.problems ?? [], known),
  );

  const explained = known.map((finding) =>
    groups
      .filter(({ explains }) => explains === finding)
      .reduce((sum, group) => addEvidence(cluster, sum, group), finding),
  );

  const unrelated = groups.filter(
    ({ explains, problems }) => explains === undefined && !problems.every(isNote),
  );

  return [...explained, ...unrelated.map((group) => createFinding(cluster, group))];
}

function groupProblems(
  node: ObservedNode,
  all: readonly StartProblem[],
  known: readonly Finding[],
): readonly ProblemGroup[] {
  return [...Map.groupBy(all, (problem) => findExplained(node, problem, known))].map(
    ([explains, problems]) => ({
      id: node.id,
      problems,
      explains,
      isRestartUnsafe: isReporting(node) && problems.some(isError),
    }),
  );
}

function findExplained(
  node: ObservedNode,
  problem: StartProblem,
  known: readonly Finding[],
): Finding | undefined {
  // The kind of a file system says nothing about why a node fails.
  if (problem.topic === 'data' && !isError(problem)) return undefined;
  const kinds = [...EXPLAINS[problem.topic], ...(isReporting(node) ? [] : ABSENT)];
  return known.find(({ kind, nodes }) => nodes.includes(node.id) && kinds.includes(kind));
}

function addEvidence(cluster: ClusterStatus, finding: Finding, group: ProblemGroup): Finding {
  const { id, isRestartUnsafe, problems } = group;
  const relevant = problems.some(isError) ? withoutNotes(problems) : problems;
  const unsaid = relevant.filter(({ text }) => !finding.evidence.includes(text));
  const evidence = [...describeProblems(id, unsaid), ...finding.evidence];
  const remedy = ABSENT.includes(finding.kind)
    ? [...listRepairs(cluster, group), ...finding.remedy]
    : finding.remedy;

  const becomesError = isRestartUnsafe && finding.severity !== 'error';
  if (!becomesError) return { ...finding, evidence, remedy };

  return {
    ...finding,
    severity: 'error',
    evidence: [...evidence, describeVerdict(id, problems)],
    remedy,
  };
}

function createFinding(cluster: ClusterStatus, group: ProblemGroup): Finding {
  const { id, isRestartUnsafe, problems } = group;
  const confirm = isRestartUnsafe
    ? [onPlatform(cluster, [id], `before you restart ${id}, ${describeCheck(cluster, id)}`)]
    : [];

  return {
    kind: 'next-start',
    severity: isRestartUnsafe ? 'error' : 'warn',
    nodes: [id],
    text: describeVerdict(id, problems),
    evidence: describeProblems(id, withoutNotes(problems)),
    remedy: [...listRepairs(cluster, group), ...confirm],
  };
}

const withoutNotes = (problems: readonly StartProblem[]): readonly StartProblem[] =>
  problems.filter((problem) => !isNote(problem));

function listRepairs(cluster: ClusterStatus, { id, problems }: ProblemGroup): Finding['remedy'] {
  const texts = new Set(withoutNotes(problems).flatMap(({ remedy }) => remedy ?? []));
  return [...texts].map((text) => onMachines(cluster, [id], text));
}

const describeProblems = (id: string, problems: readonly StartProblem[]): readonly string[] =>
  problems.map(({ text }) => `The check of ${id} found: ${text.replace(/\.$/, '')}.`);

function describeVerdict(id: string, problems: readonly StartProblem[]): string {
  if (problems.some(({ level }) => level === 'fatal')) return `The next start of ${id} would fail.`;
  return problems.some(isError)
    ? `${id} may not work after its next start.`
    : `The set-up of ${id} needs attention.`;
}
