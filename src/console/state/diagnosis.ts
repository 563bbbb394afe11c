/** The findings of the cluster that the console shows. */
import { joinWithConjunction } from '../../base/text/wording.ts';
import type { AdviceTarget } from '../../commands/advised-command.ts';
import { COMMAND_REGISTRY } from '../../commands/registry.ts';
import { formatRemedy } from '../../commands/remedy.ts';
import {
  describeNextStep,
  type HealthSummary,
  summarizeHealth,
} from '../../explain/diagnosis/summary.ts';
import { describeFinding, type Finding, isOutage } from '../../explain/finding.ts';
import { listLiveFindings } from '../../explain/findings.ts';
import { memoize } from './memoize.ts';
import { whyWritesStop } from './outage.ts';
import type { State } from './state.ts';

export const findingsOf = memoize(['status', 'events', 'wall', 'now'], ({ events, ...moment }) =>
  listLiveFindings({
    status: moment.status,
    events: events.items,
    wall: moment.wall,
    now: moment.now,
  }),
);

/** The list of faults is a problem of its own only if it has one that no other problem names. */
export function problemsOf(state: State): readonly Finding[] {
  const problems = findingsOf(state).filter(({ severity }) => severity !== 'info');
  const areNamed = state.status.faults.every((fault) =>
    problems.some(({ faults }) => faults?.includes(fault)),
  );
  return areNamed ? problems.filter(({ kind }) => kind !== 'faults') : problems;
}

type ShownCluster = Pick<State, 'status'> & Pick<AdviceTarget, 'clusterFlags'>;

export const remedyTarget = ({ status, clusterFlags = {} }: ShownCluster): AdviceTarget => ({
  commands: COMMAND_REGISTRY,
  status,
  clusterFlags,
});

/** The health of the cluster in one line, with a remedy as it is typed at the prompt. */
export function healthOf(context: ShownCluster, findings: readonly Finding[]): HealthSummary {
  const isStopped = whyWritesStop(context.status) !== null;
  return summarizeHealth(
    context.status,
    findings,
    (steps) => formatRemedy(steps, remedyTarget(context)),
    isStopped,
  );
}

export function nextStepOf(context: ShownCluster, finding: Finding): string {
  return describeNextStep(finding, (steps) => formatRemedy(steps, remedyTarget(context)));
}

/** The causes of an outage and its remedy. The header has the outage itself. */
export function describeWayOut(state: State): HealthSummary | null {
  const [outage] = findingsOf(state);
  if (
    outage === undefined ||
    outage.remedy.length === 0 ||
    !(isOutage(outage) || outage.kind === 'alarm')
  ) {
    return null;
  }

  const next = nextStepOf(state, outage);
  const causes = listCauses(outage, problemsOf(state));
  const lines = [
    causes.map(describeFinding),
    causes.map(({ text }) => text),
    causes.slice(0, 1).map(({ text }) => text),
  ];

  const [first = next, ...rest] = lines.map((parts) => [...parts, next].join(' '));
  return { severity: 'error', texts: [first, ...rest, next] };
}

/**
 * Nodes that are down for the same reason share one finding: `n3, n4 and n5 are down.` So do hung
 * disks.
 */
export function listCauses(
  { causes = [], kind }: Finding,
  findings: readonly Finding[],
): readonly Finding[] {
  const down = findings.filter((each) => each.kind === 'node-down' && each.severity !== 'info');
  const all = causes.length === 0 && kind === 'no-leader' ? down : causes;
  const keyOf = (each: Finding): unknown =>
    each.kind === 'disk-stalled' ? each.kind : (each.nodeState ?? each);
  return [...Map.groupBy(all, keyOf).values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined || group.length === 1) return group;
    const nodes = group.flatMap((each) => each.nodes);
    const faults = new Set(group.flatMap((each) => each.faults ?? []));
    const names = joinWithConjunction(nodes);
    const text =
      first.kind === 'disk-stalled'
        ? `The disks of ${names} hang or are very slow.`
        : `${names} are ${first.nodeState}.`;
    return { ...first, nodes, faults: [...faults], text };
  });
}
