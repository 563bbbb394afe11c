/** The `doctor` command: lists the problems of a cluster, the worst first, each with its remedy. */
import { listUncompared } from '../../explain/diagnosis/drift.ts';
import { describeFatalErrors } from '../../explain/diagnosis/restarts.ts';
import { describeSecondHand } from '../../explain/diagnosis/second-hand.ts';
import { isOutage } from '../../explain/finding.ts';
import { defineCommand } from '../command.ts';
import { findingJson, formatFindings, listProblems, readDiagnosisContext, remedyTargetOf } from '../remedy.ts';

const REFRESH_MS = 1_000;

export const DOCTOR_COMMAND = defineCommand({
  name: 'doctor',
  group: 'clusters',
  summary:
    "List the cluster's problems and how to fix them. It exits with 0 if there are only warnings, 4 if the cluster is unavailable, and 1 on other errors or if etcd's data could not be compared.",
  examples: ['doctor'],
  effect: 'reads',
  watches: true,
  diagnoses: true,
  run: async (context) => {
    await context.driver.refresh(REFRESH_MS);
    const audit = await context.driver.audit?.(3 * REFRESH_MS);
    await context.driver.compareData?.(context.signal);
    const problems = listProblems({ ...readDiagnosisContext(context.driver, context.wall), audit });
    const status = context.driver.status();
    const notes = [...describeFatalErrors(status), ...describeSecondHand(status), ...listUncompared(status, audit)];
    const target = remedyTargetOf(context);
    const lines = formatFindings(problems, target);
    const hasFailed = problems.some(({ kind, severity }) => severity === 'error' || kind === 'uncompared');
    const exitWithoutOutage = hasFailed ? 1 : 0;
    const exit = problems.some(isOutage) ? 4 : exitWithoutOutage;
    const troubles = problems.map((finding) => findingJson(finding, target));
    return {
      lines: [...(lines.length === 0 ? ['No problems found.'] : lines), ...notes],
      json: { troubles, ...(notes.length > 0 && { notes }) },
      exit,
    };
  },
});
