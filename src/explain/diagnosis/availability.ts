/**
 * Finds out whether the cluster takes writes. These are symptoms: they count whether or not a cause
 * is known.
 */

import type { NodeId } from '../../base/brand.ts';
import { majority } from '../../base/majority.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterAudit } from '../../cluster/audit-report.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { hasLostFiles } from '../../protocol/status/halt.ts';
import { hasDamagedLog } from '../../protocol/status/status.ts';
import {
  computeConnectivity,
  countReachableVotes,
  maxVotersReachableByLeader,
} from '../connectivity.ts';
import { byHand, type Finding, type FindingKind, type RemedyStep, runCommand } from '../finding.ts';
import { listAwaited } from '../node-facts.ts';
import { findHungMajority } from './hung-disks.ts';
import { isLocal, mountMissingVolumes, recoverFromLostDisks, startNodes } from './remedies.ts';
import {
  electionTimeoutMsOf,
  findNamedLeader,
  isReporting,
  MAX_WAIT_MS,
  needsStart,
  observeConnectivity,
  type ReportingNode,
} from './reports.ts';

const CAUSES: readonly FindingKind[] = [
  'halted',
  'copy',
  'diverged',
  'disk-full',
  'disk-stalled',
  'certificate',
  'refused',
  'open-files',
  'other-program',
  'restarts',
  'packet-loss',
  'cut-off',
  'node-down',
  'unknown',
  'slow-disk',
];

type Symptom = Pick<Finding, 'kind' | 'text'> &
  Partial<Pick<Finding, 'clause' | 'nodes' | 'evidence' | 'remedy'>> & {
    readonly lastResort?: readonly RemedyStep[];
    /** What to do if no other finding explains the symptom. */
    readonly withoutCause?: readonly RemedyStep[];
    /** Steps that no other finding has. */
    readonly firstSteps?: readonly RemedyStep[];
    /** Kinds of findings that cannot be the cause. */
    readonly ignores?: readonly FindingKind[];
  };

type Wording = Pick<Finding, 'text' | 'clause'>;

const writesAre = (state: 'stopped' | 'stalled', clause: string): Wording => ({
  text: `Writes are ${state}: ${clause}.`,
  clause,
});
const no = (rest: string): Wording => ({ text: `No ${rest}.`, clause: `no ${rest}` });

const AWAITS_RECOVERY: Symptom = {
  kind: 'quorum',
  ...no('node is running: no reads, no writes'),
  evidence: ['Too few disks are intact to continue with a start.'],
  remedy: [runCommand('recover'), runCommand('start', '--detach')],
};

const MAY_NEED_RECOVERY: Symptom = {
  ...AWAITS_RECOVERY,
  evidence: ['The cluster may need a recovery before it starts.'],
  remedy: [runCommand('doctor')],
};

const describeTotalLoss = ({ nodes }: ClusterStatus): Symptom => ({
  ...AWAITS_RECOVERY,
  evidence: ['No disk has any data left, and there is no saved memory that recover can use.'],
  remedy: [
    runCommand('restore', 'FILE', String(nodes.length), '--replace'),
    runCommand('start', '--detach'),
    { ...runCommand('rm'), when: 'if you have no backup, and want to begin again without keys' },
  ],
});

/** Only an audit reads the logs, and so knows whether a start is enough. */
function findRecoverySymptom(cluster: ClusterStatus, audit?: ClusterAudit): Symptom | null {
  if (audit?.needs === 'restore') return describeTotalLoss(cluster);
  if (audit !== undefined) return audit.needs === 'recover' ? AWAITS_RECOVERY : null;
  return cluster.mayNeedRecovery === true ? MAY_NEED_RECOVERY : null;
}

/**
 * Returns why writes fail, with the remedies of its likely causes among `others`, which are ranked;
 * null if nothing says so.
 */
export function findOutage(
  cluster: ClusterStatus,
  others: readonly Finding[],
  audit?: ClusterAudit,
): Finding | null {
  const symptom = findRecoverySymptom(cluster, audit) ?? findSymptom(cluster);
  if (symptom === null) return null;

  const {
    firstSteps = [],
    ignores = [],
    lastResort = [],
    withoutCause = [runCommand('why', 'leader')],
    ...found
  } = symptom;

  const causes = others.filter(
    ({ kind, remedy }) => CAUSES.includes(kind) && !ignores.includes(kind) && remedy.length > 0,
  );

  const faults = [...new Set(causes.flatMap((cause) => cause.faults ?? []))];
  const parts = causes.map(({ remedy }) => splitAtSecondLook(remedy));
  const merged = mergeSteps(cluster, [...firstSteps, ...parts.flatMap(({ before }) => before)]);
  const repairs = [...merged, ...parts.flatMap(({ after }) => after)];
  const needsLastResort =
    faults.length === 0 && !repairs.some((step) => isCommand(step, 'recover'));
  const remedy =
    repairs.length === 0 ? withoutCause : [...repairs, ...(needsLastResort ? lastResort : [])];
  return {
    severity: 'error',
    nodes: [],
    evidence: [],
    remedy,
    faults,
    causes: found.remedy === undefined || found.kind === 'quorum' ? causes : [],
    ...found,
  };
}

/**
 * If a remedy runs `doctor` again on a condition, its steps from there on wait for the repairs of
 * all other causes.
 */
function splitAtSecondLook(
  remedy: readonly RemedyStep[],
): Record<'before' | 'after', readonly RemedyStep[]> {
  const index = remedy.findIndex(
    (step) => step.type === 'command' && step.name === 'doctor' && step.when !== undefined,
  );
  return index < 0
    ? { before: remedy, after: [] }
    : { before: remedy.slice(0, index), after: remedy.slice(index) };
}

/** A step with a condition is only an alternative, so it is never joined with others. */
const isCommand = (
  step: RemedyStep,
  name: string,
): step is RemedyStep & { readonly type: 'command' } =>
  step.type === 'command' && step.name === name && step.when === undefined;

/**
 * Drops repeated steps, and joins commands that take a set of nodes. `trust` can lose writes, so it
 * comes last.
 */
function mergeSteps(
  { faults }: ClusterStatus,
  steps: readonly RemedyStep[],
): readonly RemedyStep[] {
  // A stop and a start end all faults, and start every node.
  const isCovered = (step: RemedyStep): boolean =>
    ['heal', 'resume', 'restart'].some((name) => isCommand(step, name));
  const stops = steps.some((step) => isCommand(step, 'stop'));
  const needed = stops ? steps.filter((step) => !isCovered(step)) : steps;
  const distinct = [...new Map(needed.map((step) => [JSON.stringify(step), step])).values()];

  const argsOf = (name: string): readonly string[] =>
    distinct.flatMap((step) => (isCommand(step, name) ? step.args : []));
  const healsAll = faults.length > 1 && argsOf('heal').length === faults.length;
  const joined = ['resume', 'restart'].filter((name) => argsOf(name).length > 0);
  const isTrust = (step: RemedyStep): boolean => step.type === 'command' && step.name === 'trust';
  return [
    ...(healsAll ? [runCommand('heal')] : []),
    ...distinct.filter(
      (step) =>
        !joined.some((name) => isCommand(step, name)) && !(healsAll && isCommand(step, 'heal')),
    ),
    ...joined.map((name) =>
      runCommand(name, argsOf(name).includes('all') ? 'all' : argsOf(name).join(',')),
    ),
  ].sort((a, b) => Number(isTrust(a)) - Number(isTrust(b)));
}

function findSymptom(cluster: ClusterStatus): Symptom | null {
  const { isReplaced, nodes } = cluster;
  if (isReplaced) {
    return {
      kind: 'replaced',
      text: 'The cluster was recovered or replaced.',
      remedy: [byHand('quit, and attach again')],
    };
  }
  if (nodes.length === 0) return null;

  const links = observeConnectivity(cluster);
  const { voters } = links;
  const quorum = majority(voters.length);
  const reporting = nodes.filter(isReporting);
  const unknown = nodes
    .filter((node) => node.unknown !== undefined && voters.includes(node.id))
    .map(({ id }) => id);
  if (unknown.length > 0 && reporting.length === 0) {
    return {
      kind: 'no-contact',
      text: 'No node can be asked, so it is unknown whether the cluster serves.',
    };
  }
  if (nodes.every(needsStart)) {
    const wording = no('node is running: no reads, no writes');
    if (
      cluster.faults.length > 0 ||
      (isLocal(cluster) && !nodes.every(({ isStopped }) => isStopped === true))
    ) {
      return { kind: 'quorum', ...wording };
    }
    return {
      kind: 'quorum',
      ...wording,
      remedy: [isLocal(cluster) ? runCommand('start', '--detach') : startNodes(cluster, links.all)],
    };
  }

  const reach = maxVotersReachableByLeader(links);
  if (reach + unknown.length < quorum) {
    const running = reporting.filter(
      ({ id }) => voters.includes(id) && links.running.has(id),
    ).length;
    // Without such a fault, a node may have only just started.
    const hasCutLinks = computeConnectivity(cluster).cuts.size > 0;
    const wording =
      running >= quorum
        ? writesAre(
            'stopped',
            `${running} of ${voters.length} nodes run, but ${hasCutLinks ? 'links are cut' : 'too few are connected'}`,
          )
        : writesAre('stopped', `${reach} of ${voters.length} nodes connected, ${quorum} needed`);
    const mayBeBack =
      nodes.filter(({ id, state }) => voters.includes(id) && state !== 'down').length +
      unknown.length;
    const recover = mayBeBack < quorum ? recoverFromLostDisks(cluster) : [];
    const lastResort = recover.map((step) => ({
      ...step,
      when: 'if their disks are lost for good',
    }));
    return { kind: 'quorum', ...wording, lastResort, ignores: ['slow-disk', 'disk-full'] };
  }

  const named = findNamedLeader(cluster);
  if (named === null) return findWhyLeaderless(cluster, quorum, unknown);

  const status = reporting.find(({ id }) => id === named)?.status;
  if (status === undefined) return null;

  const own = countReachableVotes(named, links);
  if (own + unknown.length < quorum && voters.includes(named)) {
    const clause = `${named} leads but reaches only ${own} of ${voters.length} nodes: a new leader will be elected`;
    return { kind: 'no-commit', nodes: [named], text: `${clause}.`, clause };
  }

  const reportingVoters = reporting.filter(({ id }) => voters.includes(id));
  return findStall(named, status, reportingVoters, quorum - unknown.length);
}

/** A majority needs at least `neededCount` of the voters that report. */
function findStall(
  leader: NodeId,
  status: ReportingNode['status'],
  voters: readonly ReportingNode[],
  neededCount: number,
): Symptom | null {
  const waitMs = status.commitWaitMs ?? 0;
  if (waitMs < MAX_WAIT_MS) return null;

  const evidence = [
    `Entry ${status.commitIndex + 1} has waited ${Math.floor(waitMs / 1_000)} s for a majority to store it.`,
  ];

  const stall: Symptom = {
    kind: 'no-commit',
    nodes: [leader],
    ...writesAre('stalled', `${leader} leads, but commits nothing`),
    evidence,
  };

  const lacking = voters
    .filter((node) => node.status.lastIndex <= status.commitIndex)
    .map(({ id }) => id);

  const majorityMayHaveIt = voters.length - lacking.length >= neededCount;
  if (majorityMayHaveIt || lacking.length === 0) return stall;

  return {
    ...stall,
    evidence: [...evidence, `It has not reached ${list(lacking)} yet.`],
    withoutCause: [
      byHand(
        `a large write takes this long on a narrow link; if it does not end, check the bandwidth from ${leader} to ${list(lacking)}`,
      ),
    ],
  };
}

/** A node with an empty disk may wait for a former member, of which no other finding knows. */
function endWait(
  cluster: ClusterStatus,
  unknown: readonly string[],
): Pick<Symptom, 'firstSteps' | 'lastResort'> {
  const reporting = cluster.nodes.filter(isReporting);
  const awaited = new Set(reporting.flatMap(({ status }) => listAwaited(status)));
  const former = [...awaited].filter((id) => !cluster.nodes.some((node) => node.id === id));
  const firstSteps = former.map((id) =>
    byHand(`start the former member ${id} from its old folder, until a leader is elected`),
  );

  const canRecover = unknown.length === 0 && reporting.some(({ status }) => status.lastIndex > 0);
  const recover = canRecover ? recoverFromLostDisks(cluster) : [];
  return {
    firstSteps,
    lastResort: recover.map((step) => ({ ...step, when: 'if that machine is gone for good' })),
  };
}

function findWhyLeaderless(
  cluster: ClusterStatus,
  quorum: number,
  unknown: readonly string[],
): Symptom {
  const kind = 'no-leader';
  const reporting = cluster.nodes.filter(isReporting);
  const [waitsFor] = reporting.flatMap(({ status }) => status.waitsFor ?? []);
  const damaged = reporting.filter(({ status }) => status.repairing).map(({ id }) => id);
  const intact = observeConnectivity(cluster).voters.filter((id) => !damaged.includes(id)).length;

  // Nodes with empty disks also wait in a new cluster, and for a member that has not answered.
  const allReport = reporting.length === cluster.nodes.length;
  const hasHalted =
    allReport && reporting.some(({ status }) => status.lastIndex > 0 || hasDamagedLog(status));
  if (waitsFor !== undefined && allReport && !hasHalted) {
    const firstSteps = [
      ...mountMissingVolumes(cluster),
      { ...byHand('restore a backup'), when: 'if the cluster is not new' },
    ];
    return { kind, ...no(`leader: ${waitsFor}`), evidence: ['No node has any data.'], firstSteps };
  }
  if (waitsFor !== undefined && (intact >= quorum || !hasHalted)) {
    return { kind, ...no(`leader: ${waitsFor}`), ...endWait(cluster, unknown) };
  }
  if (intact < quorum) {
    const emptied = reporting.filter(
      ({ status }) => !status.repairing && hasLostFiles(status.halted ?? null),
    );
    const undamaged = intact - emptied.length;
    const rest =
      undamaged <= 0
        ? 'no voter has an undamaged log'
        : `${formatCountWithNoun(undamaged, 'undamaged log')} cannot elect a leader`;
    const cause = `${list(damaged)} lost entries, and ${rest}`;
    const evidence = waitsFor === undefined ? [] : [`${waitsFor}.`];
    const remedy = [...mountMissingVolumes(cluster), ...recoverFromLostDisks(cluster)];
    return { kind, nodes: damaged, ...writesAre('stopped', cause), evidence, remedy };
  }
  if (unknown.length > 0) {
    return {
      kind,
      ...no(
        `leader is known to ${list(reporting.map(({ id }) => id))}; ${list(unknown)} cannot be asked`,
      ),
      ignores: ['slow-disk', 'disk-full'],
    };
  }

  const hung = findHungMajority(cluster);
  if (hung !== null) {
    return {
      kind,
      nodes: hung.nodes,
      ...writesAre('stopped', hung.clause),
      ignores: ['slow-disk'],
    };
  }

  const candidates = reporting
    .filter(({ status }) => status.role === 'candidate' || status.role === 'pre-candidate')
    .map(
      ({ id, status }) => `${id} for T${status.term + (status.role === 'pre-candidate' ? 1 : 0)}`,
    );

  const wording =
    candidates.length === 0
      ? {
          text: 'No leader: an election starts at the next election timeout.',
          clause: 'no leader, election starts soon',
        }
      : {
          text: `No leader. Election in progress: ${list(candidates)}.`,
          clause: 'no leader, election in progress',
        };

  // A vote needs one sync. Occasional slow ones do not explain why there is no leader.
  const delaysVotes = reporting.some(
    ({ status }) => status.sync.p50Ms > electionTimeoutMsOf(status) / 2,
  );

  return { kind, ...wording, ignores: delaysVotes ? ['node-down'] : ['node-down', 'slow-disk'] };
}
