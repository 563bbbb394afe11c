/**
 * A finding is one thing that is wrong with a cluster, or worth knowing. findings.ts collects them.
 */
import type { ActiveFault } from '../cluster/driver.ts';

/**
 * All kinds, with their meanings for docs/reference/monitoring.md, which `npm run docs` updates.
 * Among findings of one severity, an earlier kind ranks higher.
 */
export const FINDING_MEANINGS = {
  replaced: 'The cluster was replaced while a console was attached to it.',
  'other-life':
    'Nodes have data from [another life of the cluster](../operate/disks.md#missing-volumes).',
  'no-contact': 'No node answers.',
  quorum: 'Too few voters are connected.',
  'no-leader': 'No node leads.',
  'no-commit': 'An entry has waited 2 s to be committed.',
  alarm: 'A member of etcd has raised [an alarm](etcd-attach.md#doctor), NOSPACE or CORRUPT.',
  halted:
    "A node's files were removed, its disk is outdated or from a replaced cluster, or a recovery is unfinished.",
  copy: 'A second copy of a member is running.',
  diverged: "A node's data differ from those of the majority.",
  damaged: 'The [background check](#the-check-of-files) has found a damaged file.',
  inodes: "Less than 5 % of a disk's inodes are free, and fewer than 10,000.",
  'disk-full': 'A disk has no room.',
  shortage: 'A node is near or at its quota or its memory limit.',
  'disk-stalled': 'A write has waited 2 s for its disk.',
  certificate: 'A certificate is refused, or expires within 30 days (an error within 7).',
  refused: 'A node is refused because of a wrong token or setting.',
  'open-files': 'A node has no file descriptors left.',
  connections:
    'A node is near its [limit of connections](limits.md#connections-and-watches), or has refused one in the last minute.',
  watches:
    'A node is near its [limit of watches](limits.md#connections-and-watches), or has refused one in the last minute.',
  credentials: "A node's tokens or authorities differ from the expected ones.",
  'other-program': "Another program or member answers at a node's address.",
  restarts: 'A node crashed 3 times in 10 minutes, or restarted 4 times in 2 minutes.',
  'packet-loss': 'Pings on a link are late, and the kernels report lost TCP segments (Linux only).',
  'cut-off':
    'A link to the leader is closed, or has been silent for 2.5 s. Without a leader, any link counts.',
  snapshot: "A node's last snapshot failed, or its next one is long overdue.",
  stuck: 'A follower is [behind and does not advance](#stuck-nodes).',
  'node-down': "A node's process has ended or is paused.",
  unknown: 'A node [cannot be reached](#unknown-nodes), but may be running.',
  moving: 'A member has not moved to its new address yet.',
  link: 'A link between followers is closed, or has been silent for 2.5 s.',
  'disk-low':
    "Less than 5 % of a disk's space is free, and less than 20 GiB. Or the next snapshot will not fit.",
  memory: "A node's cgroup, or a parent, uses 90 % of its limit.",
  'slow-commits':
    'A commit or a read [takes 200 ms or more](#slow-commits) because of slow disks or links.',
  'client-fault': 'An injected [fault of clients](client-faults.md#faults) is active.',
  repairing: 'A node has lost log entries, and needs them back from the leader.',
  reload: 'A node could not load changed tokens or certificates.',
  'next-start': "[The check of a node's start](#the-check-of-a-start) has found a problem.",
  'quota-near': 'The database of a member of etcd has reached 80 % of its quota.',
  uncompared:
    'The data of a member of etcd could not be [compared with the others](etcd-attach.md#doctor).',
  'slow-disk':
    'Nodes sync their logs much more slowly than the others, or slowly enough to cause an election.',
  'busy-node': "A node's event loop is over 200 ms late, or stalls for a fifth of the time.",
  overloaded:
    'A node has [refused](limits.md#overload) 100 calls in the last minute. Refusals for `order` and `transfer` do not count.',
  'poor-link':
    'A connection broke 3 times in 10 minutes, or its round trip exceeds half the election timeout.',
  'slow-heartbeat': '`heartbeatMs` is not below `electionMs`, so the cluster cannot keep a leader.',
  'leader-flaps':
    'The leader changed 3 times in 10 minutes, without a transfer or an injected fault.',
  lag: 'A follower is 10,000 entries behind, or is receiving a snapshot.',
  'catching-up': 'A follower that has run for 5 s [is not ready](#nodes-that-catch-up).',
  uncommitted: 'A node holds entries that will be deleted.',
  fragmented:
    'The database of a member of etcd has at least 100 MiB, and less than half of it is in use.',
  clock: "A node's clock differs from this machine's by a second or more.",
  'old-disk': 'A node has replaced its outdated data.',
  'old-machine':
    'A former member [runs with its old data](../operate/disks.md#old-folders-and-old-machines).',
  'etcd-port':
    "`doctor` reaches a node, but not its port for etcd's API. A firewall may be meant to block it, so this is only a warning.",
  'etcd-client':
    "A client of etcd's API [gets `PROTOCOL_ERROR`](etcd-api.md#clients-that-get-protocol_error) for every call.",
  settings:
    "The settings of the nodes differ from each other, or from those in the operator's folder.",
  versions:
    'The nodes run different releases, one is too old, or a member keeps the cluster at an older format.',
  'even-voters': 'The number of voters is even, so one of them adds no tolerance of failures.',
  unverified: 'You have given `--insecure-skip-tls-verify`.',
  faults: 'An injected fault is active.',
} as const;
export type FindingKind = keyof typeof FINDING_MEANINGS;

const FINDING_KINDS = Object.keys(FINDING_MEANINGS);

/**
 * `error`: writes fail or data is at risk. `warn`: the cluster serves, but needs attention. `info`:
 * needs no action.
 */
const SEVERITIES = ['error', 'warn', 'info'] as const;
export type FindingSeverity = (typeof SEVERITIES)[number];

/** One step of a remedy. commands/remedy.ts prints it for a surface and a cluster. */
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
