/** Waits until a started cluster has a leader that serves, or explains why it has none. */
import { setTimeout as sleep } from 'node:timers/promises';
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import { majority } from '../../../base/majority.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import { toActiveFault } from '../../../cluster/faults/ledger.ts';
import { isVerdict } from '../../../protocol/status/halt.ts';
import {
  findAppliedTerm,
  hasDamagedLog,
  type MemberStatus,
  whyNotServing,
} from '../../../protocol/status/status.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import { readLedger } from '../folder/ledger-file.ts';
import { createLocalClusterClient } from '../processes/local-client.ts';
import { readNodeStartupProgress } from '../processes/node-log-file.ts';
import {
  explainMissingMajority,
  findEndedNodes,
  LostDataError,
  type UnavailableNode,
} from '../processes/unavailable-nodes.ts';

/**
 * Milliseconds without progress of any node after which the start of a cluster, or the replacement
 * of a node's data, fails.
 */
export const NODE_PROGRESS_TIMEOUT_MS = 15_000;
const POLL_MS = 20;
const STATUS_TIMEOUT_MS = 400;
/**
 * Once a leader serves, the start waits this long for the remaining nodes. They may be reading a
 * large store.
 */
const SETTLE_MS = 1_000;
/**
 * An election takes about a round trip and two disk writes, which another campaign would disturb.
 */
const CAMPAIGN_INTERVAL_MS = 250;
/**
 * Minimum number of unapplied log entries that is displayed while a cluster starts; smaller
 * backlogs disappear too quickly.
 */
const MIN_SHOWN_BACKLOG = 10_000;
/**
 * The usual limits of open files, 256 on macOS and 1,024 on Linux, allow more connections than
 * this.
 */
const FEW_CONNECTIONS = 64;

export interface LeaderWaitOptions {
  /**
   * The nodes that this start has launched and now waits for. Nodes that could not be launched are
   * in `problems`.
   */
  readonly launched: readonly string[];
  readonly problems: readonly UnavailableNode[];
  /**
   * True: ask a node to start an election as soon as a majority responds, instead of waiting for
   * the first election timeout.
   */
  readonly startsElection: boolean;
  /** Called when a node that is starting has read more of its store or applied more of its log. */
  readonly onLoading: (node: string, text: string) => void;
  readonly signal?: AbortSignal | undefined;
}

export interface ClusterLeaderInfo {
  readonly leader: string;
  readonly term: number;
  /** The leader's revision. Absent for etcd. */
  readonly revision?: number | undefined;
  /**
   * Nodes that do not serve, with the reasons. The cluster serves nevertheless, since a majority
   * runs.
   */
  readonly problems: readonly UnavailableNode[];
  readonly warning?: string | undefined;
}

/**
 * Resolves when a leader serves and each launched node has responded or ended. Rejects with a
 * ClusterError if too few nodes are left for a majority, or if no node makes progress. If the
 * signal is aborted, rejects with its reason.
 */
export async function waitForLeader(
  dir: string,
  config: ClusterConfig,
  options: LeaderWaitOptions,
): Promise<ClusterLeaderInfo> {
  const [client, admin] = await Promise.all([
    createLocalClusterClient(dir, config, 'client'),
    createLocalClusterClient(dir, config, 'admin'),
  ]);

  const nodes = new StartingNodes(dir, options);
  const deadline = new ProgressDeadline(NODE_PROGRESS_TIMEOUT_MS);
  let settledAt = Number.POSITIVE_INFINITY;
  let campaignedAt = Number.NEGATIVE_INFINITY;
  try {
    for (;;) {
      options.signal?.throwIfAborted();
      const statuses = await readNodeStatuses(client, config, STATUS_TIMEOUT_MS);
      const progress = await nodes.update(statuses);
      const leader = statuses.find(isServingLeader);
      if (leader !== undefined) settledAt = Math.min(settledAt, performance.now() + SETTLE_MS);
      if (leader !== undefined && (nodes.silent.length === 0 || performance.now() >= settledAt)) {
        const problems = [...nodes.problems, ...listHaltedNodes(dir, statuses)];
        return {
          leader: leader.id,
          term: leader.term,
          revision: leader.revision,
          problems,
          warning: warnOfFewFiles(statuses),
        };
      }
      const shortage = explainMissingMajority(config.name, config.nodes.length, nodes.problems);
      if (shortage !== null) throw describeFailure(shortage, statuses, nodes.problems, []);
      deadline.update(progress);
      if (deadline.hasPassed) {
        const reason = await explainMissingLeader(dir, config, statuses, nodes.problems);
        throw describeFailure(
          reason,
          statuses,
          nodes.problems,
          adviseComparison(dir, config.nodes.length, statuses, options.launched),
        );
      }
      const candidate = options.startsElection
        ? findBestElectionCandidate(statuses, config.nodes.length)
        : null;
      if (candidate !== null && performance.now() >= campaignedAt + CAMPAIGN_INTERVAL_MS) {
        campaignedAt = performance.now();
        await admin
          .admin(candidate, 'cluster.campaign', {}, { deadlineMs: STATUS_TIMEOUT_MS, retry: false })
          .catch(() => null);
      }
      await sleep(POLL_MS);
    }
  } finally {
    client.close();
    admin.close();
  }
}

function listHaltedNodes(
  dir: string,
  statuses: readonly MemberStatus[],
): readonly UnavailableNode[] {
  const reason = `runs, but does not serve. See why with: ${cliCommandForCluster(dir, 'doctor')}`;
  return statuses.flatMap(({ halted, id }) => (halted === undefined ? [] : { node: id, reason }));
}

export function warnOfFewFiles(
  statuses: readonly Pick<MemberStatus, 'id' | 'connections'>[],
): string | undefined {
  const few = statuses.flatMap(({ id, connections }) =>
    connections?.source === 'files' && connections.limit < FEW_CONNECTIONS
      ? { id, limit: connections.limit }
      : [],
  );
  if (few.length === 0) return undefined;
  const allowed = formatCountWithNoun(Math.min(...few.map(({ limit }) => limit)), 'connection');
  const nodes = few.map(({ id }) => id).join(', ');
  return `The limit of open files allows only ${allowed} on ${nodes}. Raise it (ulimit -n 4096), then stop and start the cluster.`;
}

/** A deadline for the start of a cluster or node, which is extended whenever there is progress. */
export class ProgressDeadline {
  readonly #timeoutMs: number;
  #progress = '';
  #progressAt = performance.now();

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  get hasPassed(): boolean {
    return performance.now() >= this.#progressAt + this.#timeoutMs;
  }

  /**
   * Extends the deadline if `progress` differs from the last call. This text must change only when
   * there is progress.
   */
  update(progress: string): void {
    if (progress === this.#progress) return;
    this.#progress = progress;
    this.#progressAt = performance.now();
  }
}

/**
 * Tracks the launched nodes that have neither responded nor ended, and how far they have loaded
 * their data.
 */
class StartingNodes {
  readonly #dir: string;
  readonly #options: LeaderWaitOptions;
  readonly #shown = new Map<string, string>();
  silent: readonly string[] = [];
  problems: readonly UnavailableNode[];

  constructor(dir: string, options: LeaderWaitOptions) {
    this.#dir = dir;
    this.#options = options;
    this.problems = options.problems;
  }

  /**
   * Reads the startup progress of the launched nodes. Returns a text that changes whenever one of
   * them makes progress.
   */
  async update(statuses: readonly MemberStatus[]): Promise<string> {
    const answering = new Set<string>(statuses.map(({ id }) => id));
    const hasEnded = (id: string): boolean => this.problems.some(({ node }) => node === id);
    const open = this.#options.launched.filter((id) => !answering.has(id) && !hasEnded(id));
    this.problems = [...this.problems, ...(await findEndedNodes(this.#dir, open))];
    this.silent = open.filter((id) => !hasEnded(id));
    for (const status of statuses) this.#show(status.id, describeApplyBacklog(status));
    for (const id of this.silent) this.#show(id, await readNodeStartupProgress(this.#dir, id));
    return [...statuses.map(progressFingerprint), ...this.#shown.values()].join();
  }

  #show(node: string, text: string | null): void {
    if (text === null || this.#shown.get(node) === text) return;
    this.#shown.set(node, text);
    this.#options.onLoading(node, text);
  }
}

/** Reads the status of all nodes. Nodes that do not respond within `deadlineMs` are left out. */
export async function readNodeStatuses(
  client: ClusterClient,
  { nodes }: ClusterConfig,
  deadlineMs: number,
): Promise<readonly MemberStatus[]> {
  const responses = await Promise.all(
    nodes.map(({ id }) =>
      client.status(asNodeId(id), { deadlineMs, retry: false }).catch(() => null),
    ),
  );
  return responses.filter((status) => status !== null);
}

/**
 * Returns the node that would win an election now: its log is at least as new as those of a
 * majority (Raft §5.4.1), and it is connected to a majority. Of several, it is the one with the
 * fewest entries left to apply, which can serve first. Null while there is a leader or a candidate;
 * pre-candidates do not matter.
 */
export function findBestElectionCandidate(
  statuses: readonly MemberStatus[],
  members: number,
): NodeId | null {
  const needed = majority(members);
  const isIdle = ({ role, leader }: MemberStatus): boolean =>
    leader === null && (role === 'follower' || role === 'pre-candidate');
  if (statuses.length < needed || !statuses.every(isIdle)) return null;

  const [best] = statuses
    .filter((status) => whyNotServing(status) === null)
    .sort(
      (one, other) =>
        other.lastTerm - one.lastTerm ||
        other.lastIndex - one.lastIndex ||
        other.appliedIndex - one.appliedIndex,
    );

  const reaches =
    best === undefined ? 0 : 1 + best.links.filter(({ connected }) => connected).length;
  return best !== undefined && reaches >= needed ? best.id : null;
}

/**
 * A leader answers reads and writes once it has committed and applied an entry of its own term
 * (Raft §8).
 */
export function isServingLeader(status: MemberStatus): boolean {
  return status.role === 'leader' && findAppliedTerm(status) === status.term;
}

/**
 * Changes with a node's log and connections. Terms are left out, since failing elections raise them
 * too.
 */
export function progressFingerprint({
  id,
  lastIndex,
  commitIndex,
  appliedIndex,
  links,
}: MemberStatus): string {
  return [
    id,
    lastIndex,
    commitIndex,
    appliedIndex,
    links.filter(({ connected }) => connected).length,
  ].join(' ');
}

/** Describes how many committed log entries a node still has to apply; null if there are few. */
export function describeApplyBacklog({
  commitIndex,
  appliedIndex,
}: Pick<MemberStatus, 'commitIndex' | 'appliedIndex'>): string | null {
  const left = Math.ceil((commitIndex - appliedIndex) / MIN_SHOWN_BACKLOG) * MIN_SHOWN_BACKLOG;
  return left > MIN_SHOWN_BACKLOG
    ? `is applying its log, ${formatWithCommas(left)} entries left`
    : null;
}

async function explainMissingLeader(
  dir: string,
  { name }: ClusterConfig,
  statuses: readonly MemberStatus[],
  problems: readonly UnavailableNode[],
): Promise<string> {
  const repairing = statuses.filter((status) => status.repairing);
  const waits = new Set(repairing.flatMap(({ waitsFor }) => waitsFor ?? []));
  const damaged = statuses.filter(hasDamagedLog).map(({ id }) => id);
  const lost =
    damaged.length === 0
      ? []
      : [`These nodes cannot vote until their lost entries are restored: ${damaged.join(', ')}`];

  const damage = [...waits, ...lost].map((reason) => ` ${reason}.`).join('');
  const { faults } = await readLedger(dir);
  const active = faults.map((fault) => toActiveFault(fault).label).join(', ');
  const hint =
    active === ''
      ? ''
      : ` Active faults: ${active}. End them with: ${cliCommandForCluster(dir, 'fault heal')}`;

  const reasons = problems.map(({ node, reason }) => `\n  ${node} ${reason}`).join('');
  return `No leader of '${name}' serves, and no node has made progress for ${NODE_PROGRESS_TIMEOUT_MS / 1_000} s.${damage}${hint}${reasons}`;
}

function describeFailure(
  reason: string,
  statuses: readonly MemberStatus[],
  problems: readonly UnavailableNode[],
  otherChoices: readonly string[],
): ClusterError {
  const refusing = problems.filter(({ cause }) => cause === 'refused-data').map(({ node }) => node);
  const lost = [...refusing, ...statuses.filter(hasLostData).map(({ id }) => id)];
  if (lost.length === 0) return new ClusterError(reason);

  const halts = statuses.flatMap(({ halted }) =>
    halted === undefined ? [] : `  ${halted.detail}`,
  );
  return new LostDataError([reason, ...halts].join('\n'), lost, otherChoices);
}

const hasLostData = ({ halted, repairing }: MemberStatus): boolean =>
  halted !== undefined || repairing;

/**
 * Only the operator knows whether disks that a peer refuses are old, or the peer's is from a
 * rehearsal. `doctor` needs the nodes running to compare them, but a failed start stops those that
 * it has launched.
 */
export function adviseComparison(
  dir: string,
  nodeCount: number,
  statuses: readonly MemberStatus[],
  launched: readonly string[],
): readonly string[] {
  const lost = statuses.filter(hasLostData);
  const hasLostMajority = nodeCount - lost.length < majority(nodeCount);
  if (
    lost.length === 0 ||
    (hasLostMajority && !lost.some(({ halted }) => isVerdict(halted?.cause)))
  ) {
    return [];
  }

  const purpose = hasLostMajority
    ? 'If the halted nodes may have the right data, compare the disks and see the choices instead:'
    : 'To compare the disks and see the choices, run:';
  const commands = [
    ...(launched.length === 0 ? [] : [`fault restart ${launched.join(',')}`]),
    'doctor',
  ];
  return [purpose, ...commands.map((command) => `  ${cliCommandForCluster(dir, command)}`)];
}
