/** Adds the results of the nodes' own checks to the findings: as the evidence of one that they explain, or as a new one. */
import type { StartProblem } from '../../../store/replica/status.ts';
import type { ClusterAudit, ClusterStatus } from '../../cluster/driver.ts';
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

export function addStartProblems(
  cluster: ClusterStatus,
  audit: ClusterAudit | undefined,
  known: readonly Finding[],
): readonly Finding[] {
  const findings = [...known];
  for (const node of cluster.nodes) {
    const { id } = node;
    const isRunning = isReporting(node);
    const describe = ({ text }: StartProblem): string => `The check of ${id} found: ${text.replace(/\.$/, '')}.`;
    const stepsFor = (problems: readonly StartProblem[]): Finding['remedy'] =>
      [...new Set(problems.flatMap(({ level, remedy }) => (level === 'note' ? [] : (remedy ?? []))))].map((text) =>
        onMachines(cluster, [id], text),
      );
    const placeOf = (problem: StartProblem): number => {
      // The kind of a file system says nothing about why a node fails.
      if (problem.topic === 'data' && !isError(problem)) return -1;
      const kinds = [...EXPLAINS[problem.topic], ...(isRunning ? [] : ABSENT)];
      return known.findIndex(({ kind, nodes }) => nodes.includes(id) && kinds.includes(kind));
    };
    for (const [at, problems] of Map.groupBy(audit?.checks?.get(id)?.problems ?? [], placeOf)) {
      const finding = findings[at];
      const verdict = describeVerdict(id, problems);
      const isFailing = isRunning && problems.some(isError);
      if (finding !== undefined) {
        const unsaid = (problems.some(isError) ? problems.filter(({ level }) => level !== 'note') : problems).filter(
          ({ text }) => !finding.evidence.includes(text),
        );
        findings[at] = {
          ...finding,
          severity: isFailing ? 'error' : finding.severity,
          evidence: [
            ...unsaid.map(describe),
            ...finding.evidence,
            ...(isFailing && finding.severity !== 'error' ? [verdict] : []),
          ],
          remedy: [...(ABSENT.includes(finding.kind) ? stepsFor(problems) : []), ...finding.remedy],
        };
        continue;
      }
      const evidence = problems.filter(({ level }) => level !== 'note').map(describe);
      const confirm = isFailing ? [onPlatform(cluster, [id], `before you restart ${id}, ${describeCheck(cluster, id)}`)] : [];
      if (evidence.length > 0)
        findings.push({
          kind: 'next-start',
          severity: isFailing ? 'error' : 'warn',
          nodes: [id],
          text: verdict,
          evidence,
          remedy: [...stepsFor(problems), ...confirm],
        });
    }
  }
  return findings;
}

function describeVerdict(id: string, problems: readonly StartProblem[]): string {
  if (problems.some(({ level }) => level === 'fatal')) return `The next start of ${id} would fail.`;
  return problems.some(isError) ? `${id} may not work after its next start.` : `The set-up of ${id} needs attention.`;
}
