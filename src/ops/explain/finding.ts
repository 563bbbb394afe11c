/**
 * A finding is one thing that is wrong with a cluster, or worth knowing. findings.ts collects them.
 */
import type { ActiveFault } from '../cluster/driver.ts';

/** All kinds. Among findings of one severity, an earlier kind ranks higher. */
const FINDING_KINDS = [
  'replaced',
  'other-life',
  'no-contact',
  'quorum',
  'no-leader',
  'no-commit',
  'alarm',
  'halted',
  'copy',
  'diverged',
  'damaged',
  'inodes',
  'disk-full',
  'shortage',
  'disk-stalled',
  'certificate',
  'refused',
  'open-files',
  'connections',
  'watches',
  'credentials',
  'other-program',
  'restarts',
  'packet-loss',
  'cut-off',
  'snapshot',
  'stuck',
  'node-down',
  'unknown',
  'moving',
  'link',
  'disk-low',
  'memory',
  'client-fault',
  'repairing',
  'reload',
  'next-start',
  'quota-near',
  'uncompared',
  'slow-disk',
  'busy-node',
  'overloaded',
  'poor-link',
  'slow-heartbeat',
  'leader-flaps',
  'lag',
  'catching-up',
  'uncommitted',
  'fragmented',
  'clock',
  'old-disk',
  'old-machine',
  'etcd-port',
  'etcd-client',
  'settings',
  'versions',
  'even-voters',
  'unverified',
  'faults',
] as const;
export type FindingKind = (typeof FINDING_KINDS)[number];

/**
 * `error`: writes fail or data is at risk. `warn`: the cluster serves, but needs attention. `info`:
 * needs no action.
 */
const SEVERITIES = ['error', 'warn', 'info'] as const;
export type FindingSeverity = (typeof SEVERITIES)[number];

/** One step of a remedy. ops/commands/remedy.ts prints it for a surface and a cluster. */
export type RemedyStep = {
  /** The condition of a step that is only an alternative: `if their disks are lost for good`. */
  readonly when?: string;
} /** A command of this program on the same cluster, by its name in the registry. */ & (
  | { readonly type: 'command'; readonly name: string; readonly args: readonly string[] }
  /** Work for the operator. `machine` names the hosts on which it happens. */
  | { readonly type: 'manual'; readonly text: string; readonly machine?: string }
);

export interface Cut {
  readonly nodes: readonly string[];
  /** Empty if the broken links are all among `nodes`. */
  readonly peers: readonly string[];
  /** The peers still get the messages of the nodes. */
  readonly isOneWay: boolean;
}

export interface Finding {
  readonly kind: FindingKind;
  readonly severity: FindingSeverity;
  /** The nodes that have the problem; empty if it concerns the whole cluster. */
  readonly nodes: readonly string[];
  /**
   * What is wrong, the main fact first. Like `evidence`, it may contain text from nodes: escape it
   * before drawing.
   */
  readonly text: string;
  /** For an outage: a short form of `text` that can follow "Writes are stopped:". */
  readonly clause?: string;
  /** For a node that is down or paused: what follows "n2 is" in `text`. */
  readonly nodeState?: string;
  /** For broken links: what `text` says. */
  readonly cut?: Cut;
  /** The observations that support it, one sentence each. */
  readonly evidence: readonly string[];
  /** The steps that fix it, in order; none if it needs no action. */
  readonly remedy: readonly RemedyStep[];
  /** The injected faults that cause it. */
  readonly faults?: readonly ActiveFault[];
  /** The fault that explains it, if no active one does. */
  readonly endedFault?: ActiveFault;
  /**
   * It is over in a moment, like a step of a start, so a console that watches does not count it as
   * a problem.
   */
  readonly isPassing?: boolean;
  /** For an outage: the findings that its remedy fixes. */
  readonly causes?: readonly Finding[];
}

const OUTAGES: readonly FindingKind[] = [
  'replaced',
  'no-contact',
  'quorum',
  'no-leader',
  'no-commit',
];

/** Whether the finding says that the cluster as a whole does not serve. */
export const isOutage = ({ kind }: Finding): boolean => OUTAGES.includes(kind);

/** The text of a finding with the faults that cause it: `n2 is down (fault 3: kill n2).` */
export function describeFinding({ endedFault, faults = [], text }: Finding): string {
  const [first, ...others] = faults;
  if (first === undefined) {
    return endedFault === undefined
      ? text
      : `${text.replace(/\.$/, '')} (after ${endedFault.label}).`;
  }
  const cause =
    others.length === 0
      ? `fault ${first.id}: ${first.label}`
      : `faults ${faults.map(({ id }) => id).join(', ')}`;
  return `${text.replace(/\.$/, '')} (${cause}).`;
}

export const runCommand = (name: string, ...args: readonly string[]): RemedyStep => ({
  type: 'command',
  name,
  args,
});

export const byHand = (text: string): RemedyStep => ({ type: 'manual', text });

export function rankFindings(findings: readonly Finding[]): readonly Finding[] {
  const rank = ({ kind, severity }: Finding): number =>
    SEVERITIES.indexOf(severity) * FINDING_KINDS.length + FINDING_KINDS.indexOf(kind);
  return findings.toSorted((a, b) => rank(a) - rank(b));
}
