/** A finding is one thing that is wrong with a cluster, or worth knowing. findings.ts collects them. Pure. */

/** All kinds. Among findings of one severity, an earlier kind ranks higher. */
export const FINDING_KINDS = [
  'replaced',
  'no-contact',
  'quorum',
  'no-leader',
  'alarm',
  'diverged',
  'disk-full',
  'shortage',
  'disk-stalled',
  'certificate',
  'refused',
  'cut-off',
  'snapshot',
  'node-down',
  'link',
  'repairing',
  'unknown',
  'quota-near',
  'slow-disk',
  'busy-node',
  'leader-flaps',
  'lag',
  'uncommitted',
  'fragmented',
  'clock',
  'versions',
  'even-voters',
  'faults',
] as const;
export type FindingKind = (typeof FINDING_KINDS)[number];

/** `error`: writes fail or data is at risk. `warn`: the cluster serves, but needs attention. `info`: passes by itself. */
const SEVERITIES = ['error', 'warn', 'info'] as const;
export type FindingSeverity = (typeof SEVERITIES)[number];

/** One step of a remedy. ops/commands/remedy.ts prints it for a surface and a cluster. */
export type RemedyStep =
  /** A command of this program on the same cluster, by its name in the registry. */
  | { readonly type: 'command'; readonly name: string; readonly args: readonly string[] }
  /** Work for the operator. `machine` is the host on which it happens; `shell` is a line that does it there. */
  | { readonly type: 'manual'; readonly text: string; readonly machine?: string; readonly shell?: string };

export interface Finding {
  readonly kind: FindingKind;
  readonly severity: FindingSeverity;
  /** The nodes that have the problem; empty if it concerns the whole cluster. */
  readonly nodes: readonly string[];
  /** What is wrong, the main fact first. Like `evidence`, it may contain text from nodes: escape it before drawing. */
  readonly text: string;
  /** The observations behind it, one sentence each. */
  readonly evidence: readonly string[];
  /** The steps that fix it, in order; none if it passes by itself. */
  readonly remedy: readonly RemedyStep[];
}

export const runCommand = (name: string, ...args: readonly string[]): RemedyStep => ({ type: 'command', name, args });

export const byHand = (text: string): RemedyStep => ({ type: 'manual', text });

/** Sorts findings, the most serious first. */
export function rankFindings(findings: readonly Finding[]): readonly Finding[] {
  const rank = ({ kind, severity }: Finding): number =>
    SEVERITIES.indexOf(severity) * FINDING_KINDS.length + FINDING_KINDS.indexOf(kind);
  return findings.toSorted((a, b) => rank(a) - rank(b));
}
