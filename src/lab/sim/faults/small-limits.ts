/**
 * Draws small values for the limits of simulated nodes, since clusters with the default limits
 * seldom reach them.
 */
import { LIMITS } from '../../../base/limits.ts';
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import type { RevisionHistoryLimits } from '../../../protocol/keys/history.ts';
import type { ClientSessionLimits } from '../../../store/kv/session-table.ts';
import type { RaftCoreLimits } from '../../../store/raft/core.ts';
import type { ReplicaQueueLimits } from '../../../store/replica/options.ts';

export interface SimReplicaResourceLimits {
  readonly sessionLimits: ClientSessionLimits;
  readonly historyLimits: RevisionHistoryLimits;
  readonly queueLimits: ReplicaQueueLimits;
  /**
   * Number of log entries before the newest snapshot that a simulated node reads when it starts.
   */
  readonly tailEntries: number;
}

const { sessions, sessionReplies, sessionReplyUnits, proposalQueue, readQueue } = LIMITS;

export const DEFAULT_SIM_REPLICA_LIMITS: SimReplicaResourceLimits = {
  sessionLimits: { sessions, sessionReplies, sessionReplyUnits },
  // Shorter than on a real node: simulated nodes take snapshots every few entries, and each one
  // writes the history.
  historyLimits: { changes: 20, units: 8_000 },
  queueLimits: { proposalQueue, readQueue },
  tailEntries: LIMITS.logTailKept,
};

export interface ShrinkableSimOptions {
  readonly clients: number;
  readonly clientsPerSession: number;
  readonly valueUnits: number;
  readonly segmentBytes: number;
  readonly snapshotEntries: number;
  readonly logTail: number;
  readonly snapshotUnits: number;
  readonly logTailUnits: number;
  readonly limits: Partial<RaftCoreLimits>;
  readonly memberLimits: SimReplicaResourceLimits;
}

const SHARE_OF_SEEDS = 0.3;
const SHARE_OF_LIMITS = 0.5;

/**
 * Replaces some limits of simulated nodes by small values in a share of the seeds. There, each kind
 * of limit is small with probability 1/2. Uses its own random stream, so that a seed's other
 * options do not change.
 */
export function randomizeSimSmallLimits<T extends ShrinkableSimOptions>(
  options: T,
  seed: number,
): T {
  const random = createSeededRandom(seed).fork('small limits');
  if (random.next() >= SHARE_OF_SEEDS) return options;
  let limited = options;
  for (const [name, draw] of Object.entries(KINDS)) {
    const ofItsOwn = random.fork(name);
    if (ofItsOwn.next() < SHARE_OF_LIMITS) limited = { ...limited, ...draw(limited, ofItsOwn) };
  }
  return limited;
}

const pick = (random: RandomSource, choices: readonly number[]): number =>
  choices[random.integer(0, choices.length)] ?? 0;

/** A snapshot every few entries, often without a log tail before it, and sent in small pieces. */
function smallSnapshots(
  { limits }: ShrinkableSimOptions,
  random: RandomSource,
): Partial<ShrinkableSimOptions> {
  // A snapshot after each entry leaves the simulated node's log empty most of the time.
  const isEmpty = random.next() < 0.6;
  const snapshotEntries = isEmpty ? 1 : random.integer(1, 6);
  const logTail = isEmpty ? 0 : pick(random, [0, 1, 3]);
  const heldEntries = isEmpty ? 0 : pick(random, [0, 5]);
  const snapshotPieceBytes = pick(random, [50, 300]);
  const inflightPieces = pick(random, [1, 4]);
  return {
    snapshotEntries,
    logTail,
    limits: { ...limits, heldEntries, snapshotPieceBytes, inflightPieces },
  };
}

function smallSessions(
  { clients, clientsPerSession, memberLimits }: ShrinkableSimOptions,
  random: RandomSource,
): Partial<ShrinkableSimOptions> {
  const sessionLimits = {
    sessions: Math.max(2, clients / clientsPerSession - random.integer(0, 3)),
    sessionReplies: pick(random, [1, 3, LIMITS.sessionReplies]),
    sessionReplyUnits: pick(random, [0, 20, LIMITS.sessionReplyUnits]),
  };
  return { memberLimits: { ...memberLimits, sessionLimits } };
}

function smallBacklog(
  { limits, memberLimits }: ShrinkableSimOptions,
  random: RandomSource,
): Partial<ShrinkableSimOptions> {
  const queueLimits = { proposalQueue: pick(random, [1, 3]), readQueue: pick(random, [1, 3]) };
  return {
    memberLimits: { ...memberLimits, queueLimits },
    limits: {
      ...limits,
      uncommittedEntries: pick(random, [1, 2, 5]),
      uncommittedBytes: pick(random, [1, 300]),
      appendBytes: pick(random, [1, 300]),
      inflightBytes: pick(random, [1, 300]),
    },
  };
}

function smallSegments(
  { memberLimits }: ShrinkableSimOptions,
  random: RandomSource,
): Partial<ShrinkableSimOptions> {
  return {
    segmentBytes: pick(random, [1_024, 2_048, 4_096]),
    memberLimits: { ...memberLimits, tailEntries: pick(random, [0, 1, 10]) },
  };
}

/** A short history, all old log entries packed, and committed entries applied a few at a time. */
function smallMemory(
  { limits, memberLimits }: ShrinkableSimOptions,
  random: RandomSource,
): Partial<ShrinkableSimOptions> {
  const historyLimits = {
    changes: pick(random, [1, 5, 30]),
    units: pick(random, [50, 500, 50_000]),
  };
  return {
    memberLimits: { ...memberLimits, historyLimits },
    limits: { ...limits, looseEntries: 0, committedPerReady: pick(random, [1, 3]) },
  };
}

/**
 * Makes snapshots, and the log kept before them, depend on the size of the data instead of the
 * number of entries.
 */
function smallData(
  { limits, valueUnits }: ShrinkableSimOptions,
  random: RandomSource,
): Partial<ShrinkableSimOptions> {
  return {
    snapshotUnits: pick(random, [4, 20]) * valueUnits,
    logTailUnits: pick(random, [0, 1, 5]) * valueUnits,
    limits: { ...limits, heldBytes: pick(random, [0, 5]) * valueUnits },
  };
}

const KINDS = {
  snapshots: smallSnapshots,
  sessions: smallSessions,
  backlog: smallBacklog,
  segments: smallSegments,
  memory: smallMemory,
  data: smallData,
} as const satisfies Record<
  string,
  (limited: ShrinkableSimOptions, random: RandomSource) => Partial<ShrinkableSimOptions>
>;
