/** Finds nodes that keep restarting. */
import { clamp } from '../../base/numbers.ts';
import { formatAge } from '../../base/text/measured-time.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { SHORT_RUN_MS } from '../../protocol/status/health.ts';
import type { EndedRun, FatalError, RestartReport } from '../../protocol/status/status.ts';
import { byHand, type Finding, type RemedyStep } from '../finding.ts';
import { isDisplaced } from './answers.ts';
import { formatLogCommands, isLocal, onMachines, onPlatform } from './remedies.ts';
import { isReporting, type ReportingNode, reportOn } from './reports.ts';

/** This many ends in a row without an orderly stop, within the window, are a loop. */
const CRASHES = { count: 3, windowMs: 600_000 };
/**
 * Operators restart nodes too, so orderly stops count only if they are more, and closer together.
 */
const STOPS = { count: 4, windowMs: 120_000 };
/** A loop is over when a process has run twice as long as those before it, within these bounds. */
const MIN_STABLE_MS = 15_000;
const MAX_STABLE_MS = 300_000;
/** Peers cannot tell a crash from an orderly stop. */
const MIN_SHORT_RUNS = 3;
const RECENT_MS = 86_400_000;

export function findRestartLoops(cluster: ClusterStatus): readonly Finding[] {
  return cluster.nodes.flatMap(
    (node) =>
      (isReporting(node) ? findReportedLoop(cluster, node) : findSeenLoop(cluster, node)) ?? [],
  );
}

/**
 * A refill, a restore or a recovery starts a node again within its process, which resets
 * `uptimeMs`.
 */
const processAgeMs = (
  { uptimeMs, wallTime = 0 }: ReportingNode['status'],
  { startedAt }: RestartReport,
): number => Math.max(uptimeMs, wallTime - startedAt);

function findReportedLoop(cluster: ClusterStatus, { id, status }: ReportingNode): Finding | null {
  const { restarts } = status;
  if (restarts === undefined) return null;

  const ageMs = processAgeMs(status, restarts);
  const { lastFatal, startedAt } = restarts;

  // A killed process cannot record its end, so the next start stands for it.
  const ended = restarts.runs.map((run, at) => ({
    ...run,
    endedAt: restarts.runs[at + 1]?.startedAt ?? startedAt,
  }));

  const within = (windowMs: number): typeof ended =>
    ended.filter(({ endedAt }) => startedAt - endedAt < windowMs);
  const lately = within(CRASHES.windowMs);
  const crashes = lately.slice(lately.findLastIndex(({ end }) => end === 'stopped') + 1);
  const runs = crashes.length >= CRASHES.count ? crashes : within(STOPS.windowMs);
  const [first] = runs;
  if (first === undefined || (runs !== crashes && runs.length < STOPS.count)) return null;

  const lengths = runs.slice(1 - CRASHES.count).map((run) => run.endedAt - run.startedAt);
  if (ageMs > clamp(2 * Math.max(...lengths), MIN_STABLE_MS, MAX_STABLE_MS)) return null;

  const fatal =
    lastFatal !== undefined && lastFatal.time >= first.startedAt ? lastFatal : undefined;
  return {
    kind: 'restarts',
    severity: 'warn',
    nodes: [id],
    text: `${id} keeps restarting: it has ended ${runs.length} times in the last ${formatAge(startedAt - first.endedAt + ageMs)}.`,
    evidence: [
      ...describeEnds(runs),
      ...(fatal === undefined ? [] : [`Its last fatal error: ${fatal.error}`]),
    ],
    remedy: adviseOn(cluster, id, runs, fatal),
  };
}

/** A node in a loop is often down at the moment when it is asked. */
function findSeenLoop(cluster: ClusterStatus, node: ObservedNode): Finding | null {
  const { id, state, unknown } = node;
  // The peers cannot know which restarts of a local cluster were commands.
  if (isLocal(cluster) || state !== 'down' || unknown !== undefined || isDisplaced(cluster, node)) {
    return null;
  }

  const countOf = (peer: ObservedNode): number => reportOn(peer, id)?.shortRuns ?? 0;
  const count = Math.max(...cluster.nodes.map(countOf));
  if (count < MIN_SHORT_RUNS) return null;

  const witnesses = cluster.nodes.filter((peer) => countOf(peer) === count).map((peer) => peer.id);
  return {
    kind: 'restarts',
    severity: 'warn',
    nodes: [id],
    text: `${id} keeps restarting, and is down at the moment.`,
    evidence: [
      `${list(witnesses)} saw ${count} of its processes in a row end within ${SHORT_RUN_MS / 1_000} s of connecting.`,
    ],
    remedy: [readLog(cluster, id)],
  };
}

const ENDS: Readonly<Record<EndedRun['end'], string>> = {
  killed: 'ended without logging a reason, as after SIGKILL or a power failure',
  failed: 'exited with a fatal error',
  stopped: 'was told to stop, by SIGTERM or SIGINT',
};

function describeEnds(runs: readonly EndedRun[]): readonly string[] {
  const ends = [...Map.groupBy(runs, ({ end }) => end)].map(
    ([end, group]) => `It ${ENDS[end]} (${formatCountWithNoun(group.length, 'time')}).`,
  );
  const isOutOfMemory = runs.some((run) => run.isOutOfMemory);
  return isOutOfMemory
    ? [...ends, 'Meanwhile the kernel has killed a process of its cgroup for lack of memory.']
    : ends;
}

function readLog(cluster: ClusterStatus, id: string): RemedyStep {
  if (isLocal(cluster)) {
    return byHand(
      `find out what ends ${id}: read ${cluster.dir}/${id}/node.log and the kernel's log`,
    );
  }
  return onPlatform(
    cluster,
    [id],
    `find out what ends ${id}: read its log${formatLogCommands(cluster, [id])}, and those of its supervisor and the kernel`,
  );
}

function adviseOn(
  cluster: ClusterStatus,
  id: string,
  runs: readonly EndedRun[],
  fatal: FatalError | undefined,
): readonly RemedyStep[] {
  if (runs.some((run) => run.isOutOfMemory)) {
    return [onMachines(cluster, [id], `give ${id} more memory`)];
  }
  return [
    fatal === undefined
      ? readLog(cluster, id)
      : onMachines(cluster, [id], `remove the cause of that error of ${id}`),
  ];
}

/** Sentences about the fatal errors of the last day, which a node has recovered from. */
export function describeFatalErrors(cluster: ClusterStatus): readonly string[] {
  return cluster.nodes.filter(isReporting).flatMap((node) => {
    const { restarts } = node.status;
    if (restarts === undefined || findReportedLoop(cluster, node) !== null) return [];
    return describeFatalError(
      node.id,
      restarts,
      restarts.startedAt + processAgeMs(node.status, restarts),
    );
  });
}

function describeFatalError(
  id: string,
  { lastFatal }: RestartReport,
  now: number,
): readonly string[] {
  if (lastFatal === undefined || now - lastFatal.time > RECENT_MS) return [];
  return [
    `${id} exited with a fatal error ${formatAge(now - lastFatal.time)} ago: ${lastFatal.error}`,
  ];
}
