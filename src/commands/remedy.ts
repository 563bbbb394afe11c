import { assert } from '../base/assert.ts';
import { type ErrorKind, RpcError } from '../base/errors.ts';
import { joinWithConjunction } from '../base/text/wording.ts';
import type { ClusterDriver, ClusterEvent } from '../cluster/driver.ts';
import {
  describeFinding,
  type Finding,
  isOutage,
  type RemedyStep,
  runCommand,
} from '../explain/finding.ts';
import { type DiagnosisContext, listFindings } from '../explain/findings.ts';
import { type AdviceTarget, formatCommand, isTypedAtPrompt } from './advised-command.ts';
import type { CommandContext } from './command.ts';

/** The line for the prompt of the shell or the console; null if the step cannot be typed there. */
export function promptLineOf(step: RemedyStep, target: AdviceTarget): string | null {
  return step.type === 'command' && isTypedAtPrompt(target, step.name)
    ? formatRemedyStep(step, target)
    : null;
}

function formatRemedyStep(step: RemedyStep, target: AdviceTarget): string {
  if (step.type === 'manual') {
    return step.machine === undefined ? step.text : `on ${step.machine}: ${step.text}`;
  }
  assert(
    target.commands?.some(({ name }) => name === step.name) === true,
    'a remedy names a command',
    () => step,
  );
  return formatCommand(target, [step.name, ...step.args]);
}

/** One text for each step. A condition is said once, before the first step that has it. */
export function formatRemedySteps(
  steps: readonly RemedyStep[],
  target: AdviceTarget,
): readonly string[] {
  return steps.map((step, i) => {
    const text = formatRemedyStep(step, target);
    if (step.when === undefined) return text;
    return step.when === steps[i - 1]?.when ? `and then: ${text}` : `${step.when}: ${text}`;
  });
}

export const formatRemedy = (steps: readonly RemedyStep[], target: AdviceTarget): string =>
  formatRemedySteps(steps, target).join('; ');

export const markOf = ({ severity }: Finding): string => (severity === 'error' ? '!!' : ' !');

/**
 * The lines of findings. An outage has the remedies of all its causes, so they do not repeat them.
 */
export function formatFindings(
  findings: readonly Finding[],
  target: AdviceTarget,
): readonly string[] {
  const covered = findings.find(isOutage)?.causes ?? [];
  return findings.flatMap((finding) => [
    `${markOf(finding)} ${describeFinding(finding)}`,
    ...finding.evidence.map((line) => `   ${line}`),
    ...formatRemedySteps(covered.includes(finding) ? [] : finding.remedy, target).map(
      (step) => `   -> ${step}`,
    ),
  ]);
}

/** Fields are a stable interface: `id` and `fix` are the kind and the remedy. */
export function findingJson(
  finding: Finding,
  target: AdviceTarget,
): Readonly<Record<string, unknown>> {
  const { evidence, faults = [], kind, nodes, remedy, severity, text } = finding;
  const steps = remedy.map((step) => ({
    command: step.type === 'command' ? formatRemedyStep(step, target) : null,
    manual: step.type === 'manual' ? step.text : null,
    machine: step.type === 'manual' ? (step.machine ?? null) : null,
    when: step.when ?? null,
  }));

  return {
    id: kind,
    severity,
    nodes,
    text,
    fix: formatRemedy(remedy, target),
    evidence,
    steps,
    faults: faults.map(({ id }) => id),
  };
}

/** What the driver knows now, or at the moment `wall` that it shows. */
export function readDiagnosisContext(driver: ClusterDriver, wall?: number): DiagnosisContext {
  const events: ClusterEvent[] = [];
  // `onEvent` passes the past events to a new listener immediately.
  driver.onEvent((event) => events.push(event))();
  return {
    status: driver.status(),
    events,
    wall: wall ?? Date.now(),
    now: wall ?? performance.now(),
  };
}

export const listProblems = (context: DiagnosisContext): readonly Finding[] =>
  listFindings(context).filter(({ severity }) => severity !== 'info');

/** The findings that can explain each kind of failed request. */
const EXPLAINS: Partial<Record<ErrorKind, (finding: Finding) => boolean>> = {
  NO_QUORUM: (finding) => isOutage(finding) || finding.kind === 'other-life',
  NOT_LEADER: isOutage,
  UNKNOWN_OUTCOME: isOutage,
  STORAGE_FULL: ({ kind, severity }) =>
    severity === 'error' && ['alarm', 'disk-full', 'shortage'].includes(kind),
};
const HINT_REFRESH_MS = 500;

/**
 * The finding that explains a failed request and its remedy, as the hint of the error; null if
 * there is none.
 */
export async function diagnoseFailure(
  error: unknown,
  context: CommandContext,
): Promise<string | null> {
  const { driver, signal, wall } = context;
  const explains = error instanceof RpcError ? EXPLAINS[error.kind] : undefined;
  if (explains === undefined || signal.aborted) return null;

  // A script with many failing lines asks the nodes at most twice a second.
  const isFresh = driver
    .status()
    .nodes.some(({ seenAt }) => seenAt !== null && performance.now() - seenAt < HINT_REFRESH_MS);

  if (!isFresh) await driver.refresh(HINT_REFRESH_MS).catch(() => {});
  const finding = listProblems(readDiagnosisContext(driver, wall)).find(explains);
  if (finding === undefined) return null;

  const halted =
    finding.causes?.flatMap(({ kind, nodes }) => (kind === 'halted' ? nodes : [])) ?? [];
  if (halted.length === 0) {
    return `${describeFinding(finding)} Next: ${formatRemedy(finding.remedy, context)}`;
  }

  // These remedies can lose writes, so the operator should see the evidence first.
  const next = `Next: ${formatRemedy([runCommand('doctor')], context)}`;
  if (driver.status().nodes.some(({ status }) => status?.halted?.recovery === 'left-cluster')) {
    return `${describeFinding(finding)} A restore or a recovery has not finished. ${next}`;
  }

  const cause =
    halted.length === 1
      ? 'does not serve because of its disk'
      : 'do not serve because of their disks';

  return `${describeFinding(finding)} ${joinWithConjunction(halted)} ${cause}. ${next}`;
}
