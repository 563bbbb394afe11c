/** The `doctor` command: lists the problems of a cluster, the worst first, each with its remedy. */
import { throwIfInterrupted } from '../../cluster/action-handlers.ts';
import { listUncompared } from '../../explain/diagnosis/drift.ts';
import { listRecentErrors, reportOnMembers } from '../../explain/diagnosis/member-report.ts';
import { describeFatalErrors } from '../../explain/diagnosis/restarts.ts';
import { describeSecondHand } from '../../explain/diagnosis/second-hand.ts';
import { type FindingKind, isOutage } from '../../explain/finding.ts';
import { defineCommand } from '../command.ts';
import { flag } from '../flag.ts';
import { findingJson, formatFindings, listProblems, readDiagnosisContext } from '../remedy.ts';

const REFRESH_MS = 1_000;
/** Findings that can have several causes. They come with what each member sees. */
const SYMPTOMS: readonly FindingKind[] = [
  'quorum',
  'no-leader',
  'no-commit',
  'certificate',
  'refused',
  'other-program',
  'restarts',
  'packet-loss',
  'cut-off',
  'node-down',
  'unknown',
  'link',
  'poor-link',
  'leader-flaps',
  'lag',
];

export const DOCTOR_COMMAND = defineCommand({
  name: 'doctor',
  group: 'clusters',
  summary:
    "List the cluster's problems and how to fix them. It exits with 0 if there are only warnings, 4 if the cluster is unavailable, and 1 on other errors or if etcd's data could not be compared.",
  flags: { members: flag.switch('show what each member sees, also if nothing is wrong') },
  examples: ['doctor', 'doctor --members'],
  effect: 'reads',
  watches: true,
  diagnoses: true,
  run: async (context, { flags }) => {
    await context.driver.refresh(REFRESH_MS);
    const onProgress = (notice: string): void =>
      void context.emit?.({ lines: [notice], json: null, raw: '', notice });
    const { signal } = context;
    const audit = await context.driver.audit?.(3 * REFRESH_MS, { onProgress, signal });
    throwIfInterrupted(signal);
    await context.driver.compareData?.(signal);
    const problems = listProblems({ ...readDiagnosisContext(context.driver, context.wall), audit });
    const status = context.driver.status();

    // An injected fault needs no search for its cause.
    const isUnexplained = problems.some(
      ({ faults = [], kind }) => faults.length === 0 && SYMPTOMS.includes(kind),
    );

    const members =
      flags.members || (isUnexplained && audit !== undefined) ? reportOnMembers(status, audit) : [];
    const report = members.flatMap(({ observations, summary }) => [
      summary,
      ...observations.map((line) => `   ${line}`),
    ]);

    const notes = [
      ...(members.length === 0 ? listRecentErrors(status, audit) : []),
      ...describeFatalErrors(status),
      ...describeSecondHand(status),
      ...listUncompared(status, audit),
    ];

    const lines = formatFindings(problems, context);
    const hasFailed = problems.some(
      ({ kind, severity }) => severity === 'error' || kind === 'uncompared',
    );

    const exitWithoutOutage = hasFailed ? 1 : 0;
    const exit = problems.some(isOutage) ? 4 : exitWithoutOutage;
    const troubles = problems.map((finding) => findingJson(finding, context));
    return {
      lines: [
        ...(lines.length === 0 ? ['No problems found.'] : lines),
        ...notes,
        ...(report.length === 0 ? [] : ['', 'What each member sees:', ...report]),
      ],
      json: {
        troubles,
        ...(notes.length > 0 && { notes }),
        ...(members.length > 0 && { members }),
      },
      exit,
    };
  },
});
