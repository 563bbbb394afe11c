/** Converts the replies of an etcd member to the status that the console shows. Pure functions. */

import { asLogIndex, asMillis, asRevision, asTerm, type NodeId } from '../../base/brand.ts';
import { clamp } from '../../base/numbers.ts';
import type { DatabaseSize } from '../../cluster/driver.ts';
import type { StatusResponse } from '../../protocol/etcd/generated/messages.ts';
import type {
  PeerReplicationMode,
  PeerReplicationStatus,
  RaftRole,
} from '../../protocol/raft/status.ts';
import type { MemberStatus, PeerConnectionStatus } from '../../protocol/status/status.ts';
import type { EtcdMember } from './members.ts';
import {
  type EtcdMetrics,
  estimateHistogramQuantileMs,
  subtractHistogram,
} from './metrics-page.ts';
import type { EtcdRaftStatus } from './raft-page.ts';
import { toHex } from './transport/transport.ts';

export interface EtcdMemberNewestReplies {
  readonly raft: EtcdRaftStatus | null;
  readonly status: StatusResponse | null;
  readonly metrics: EtcdMetrics | null;
  /** Recent sync times are computed from the difference between this page and `metrics`. */
  readonly earlierMetrics: EtcdMetrics | null;
  readonly certificateEndsAt: number | null;
}

export const NO_ETCD_MEMBER_REPLIES: EtcdMemberNewestReplies = {
  raft: null,
  status: null,
  metrics: null,
  earlierMetrics: null,
  certificateEndsAt: null,
};

const ROLES: Readonly<Record<string, RaftRole>> = {
  StateLeader: 'leader',
  StateFollower: 'follower',
  StateCandidate: 'candidate',
  StatePreCandidate: 'pre-candidate',
};
const PEER_STATES: Readonly<Record<string, PeerReplicationMode>> = {
  StateProbe: 'probe',
  StateReplicate: 'replicate',
  StateSnapshot: 'snapshot',
};
/**
 * With fewer syncs between two metrics pages, the times since the member's start are used instead.
 */
const MIN_SYNCS = 20;

type RaftPart = Pick<
  MemberStatus,
  | 'role'
  | 'term'
  | 'votedFor'
  | 'leader'
  | 'commitIndex'
  | 'appliedIndex'
  | 'lastIndex'
  | 'durableIndex'
  | 'peers'
  | 'transferTo'
>;

/** Null before the first reply. `wall` is the wall-clock time of the newest reply. */
export function convertEtcdMemberStatus(
  member: EtcdMember,
  members: readonly EtcdMember[],
  report: EtcdMemberNewestReplies,
  { cluster, wall }: { readonly cluster: string; readonly wall: number },
): MemberStatus | null {
  const raft = raftPartOf(member, members, report);
  if (raft === null) return null;

  const { certificateEndsAt, metrics, status } = report;
  const voters = members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const learners = members.filter(({ isLearner }) => isLearner).map(({ id }) => id);
  return {
    ...raft,
    id: member.id,
    cluster,
    role: member.isLearner ? 'learner' : raft.role,
    lastTerm: raft.term,
    configuration: { voters, outgoing: [], learners },
    snapshotIndex: asLogIndex(0),
    compactedIndex: asLogIndex(0),
    repairing: false,
    election: null,
    votes: null,
    revision: asRevision(Number(status?.header?.revision ?? metrics?.revision ?? 0)),
    keys: metrics?.keys ?? 0,
    sessions: 0,
    // The log tail is empty, since etcd gives no access to its log entries.
    tail: { first: asLogIndex(0), terms: [] },
    checkpoints: [],
    links: linksOf(member, members, metrics),
    queues: { proposals: metrics?.pendingProposals ?? 0, reads: 0, unsynced: 0 },
    loopDelay: { p99Ms: 0, maxMs: 0 },
    sync: syncOf(report),
    memoryBytes: metrics?.memoryBytes ?? 0,
    uptimeMs: asMillis(metrics === null ? 0 : Math.max(0, wall - 1_000 * metrics.startedAt)),
    ...(status === null || status.version === '' ? {} : { version: status.version }),
    ...(certificateEndsAt === null ? {} : { certificateEndsAt }),
  };
}

/**
 * `/debug/vars` has more details; `maintenance/status` is the fallback if a proxy hides that page.
 */
function raftPartOf(
  member: EtcdMember,
  members: readonly EtcdMember[],
  { raft, status }: EtcdMemberNewestReplies,
): RaftPart | null {
  const byHex = new Map(members.map(({ id, memberId }) => [memberId, id]));
  const named = (hex: string): NodeId | null => byHex.get(hex) ?? null;
  if (raft !== null) {
    const own = raft.progress[raft.id];
    const sent = Object.values(raft.progress).map(({ next }) => next - 1);
    const isLeading = raft.raftState === 'StateLeader';
    // Raft counts an entry as applied once it is queued for the database. Only the status shows how
    // long that queue is.
    const backlog =
      status === null ? 0 : Number(status.raftIndex) - Number(status.raftAppliedIndex);
    return {
      role: ROLES[raft.raftState] ?? 'follower',
      term: asTerm(raft.term),
      votedFor: named(raft.vote),
      leader: named(raft.lead),
      commitIndex: asLogIndex(raft.commit),
      appliedIndex: asLogIndex(clamp(raft.commit - backlog, 0, raft.applied)),
      lastIndex: asLogIndex(isLeading ? Math.max(raft.commit, ...sent) : raft.commit),
      durableIndex: asLogIndex(own?.match ?? raft.commit),
      peers: isLeading ? peersOf(raft, byHex) : [],
      transferTo: named(raft.leadtransferee),
    };
  }
  if (status === null) return null;

  const commitIndex = asLogIndex(Number(status.raftIndex));
  return {
    role: toHex(status.leader) === member.memberId ? 'leader' : 'follower',
    term: asTerm(Number(status.raftTerm)),
    votedFor: null,
    leader: named(toHex(status.leader)),
    commitIndex,
    appliedIndex: asLogIndex(Number(status.raftAppliedIndex)),
    lastIndex: commitIndex,
    durableIndex: commitIndex,
    peers: [],
    transferTo: null,
  };
}

function peersOf(
  { id: self, progress }: EtcdRaftStatus,
  names: ReadonlyMap<string, NodeId>,
): readonly PeerReplicationStatus[] {
  return Object.entries(progress).flatMap(([hex, { match, next, state }]) => {
    const id = names.get(hex);
    if (id === undefined || hex === self) return [];

    return [
      {
        id,
        state: PEER_STATES[state] ?? 'replicate',
        matchIndex: asLogIndex(match),
        nextIndex: asLogIndex(next),
        // In the other states, `next` is a guess, and does not show what the leader has sent.
        inflight: state === 'StateReplicate' ? Math.max(0, next - 1 - match) : 0,
        heardAgoMs: null,
      },
    ];
  });
}

function linksOf(
  member: EtcdMember,
  members: readonly EtcdMember[],
  metrics: EtcdMetrics | null,
): readonly PeerConnectionStatus[] {
  if (metrics === null) return [];
  return members
    .filter(({ memberId }) => memberId !== member.memberId)
    .map(({ id, memberId }) => {
      const rttMs = metrics.roundTripMs.get(memberId) ?? null;
      return {
        peer: id,
        connected: metrics.activePeers?.has(memberId) ?? true,
        rttMs,
        queuedBytes: 0,
      };
    });
}

function syncOf({ earlierMetrics, metrics }: EtcdMemberNewestReplies): MemberStatus['sync'] {
  if (metrics === null) return { p50Ms: 0, p99Ms: 0, maxMs: 0, count: 0 };
  const isSameProcess = earlierMetrics?.startedAt === metrics.startedAt;
  const recent = isSameProcess ? subtractHistogram(metrics.fsync, earlierMetrics.fsync) : null;
  const judged = recent !== null && recent.count >= MIN_SYNCS ? recent : metrics.fsync;
  const [p50Ms, p99Ms, maxMs] = [0.5, 0.99, 1].map((share) =>
    estimateHistogramQuantileMs(judged, share),
  );
  return { p50Ms: p50Ms ?? 0, p99Ms: p99Ms ?? 0, maxMs: maxMs ?? 0, count: judged.count };
}

export function getEtcdMemberDatabaseSize({
  metrics,
  status,
}: EtcdMemberNewestReplies): DatabaseSize | undefined {
  // The status has the quota from etcd 3.6 on. A value of 0 or less means that there is none, or
  // that it is not reported.
  const quotaBytes =
    [Number(status?.dbSizeQuota), Number(metrics?.quotaBytes)].find((bytes) => bytes > 0) ?? null;
  if (status !== null) {
    return {
      usedBytes: Number(status.dbSizeInUse),
      allocatedBytes: Number(status.dbSize),
      quotaBytes,
    };
  }
  if (metrics === null) return undefined;

  return {
    usedBytes: metrics.databaseUsedBytes,
    allocatedBytes: metrics.databaseBytes,
    quotaBytes,
  };
}
