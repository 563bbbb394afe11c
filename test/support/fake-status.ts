import { asLogIndex, asMillis, asRevision, asTerm, type NodeId } from '../../src/base/brand.ts';
import type { MemberStatus } from '../../src/protocol/status/status.ts';

/** A quiet follower with five committed entries. */
export function fakeStatus(id: NodeId, changes: Partial<MemberStatus> = {}): MemberStatus {
  return {
    id,
    cluster: 'test',
    role: 'follower',
    term: asTerm(1),
    votedFor: null,
    leader: null,
    configuration: { voters: [id], outgoing: [], learners: [] },
    lastIndex: asLogIndex(5),
    lastTerm: asTerm(1),
    commitIndex: asLogIndex(5),
    durableIndex: asLogIndex(5),
    repairing: false,
    appliedIndex: asLogIndex(5),
    snapshotIndex: asLogIndex(0),
    compactedIndex: asLogIndex(0),
    election: { elapsedMs: asMillis(20), timeoutMs: asMillis(700) },
    votes: null,
    peers: [],
    transferTo: null,
    revision: asRevision(4),
    keys: 4,
    sessions: 0,
    tail: { first: asLogIndex(1), terms: Array.from({ length: 5 }, () => asTerm(1)) },
    checkpoints: [],
    links: [],
    queues: { proposals: 0, reads: 0, unsynced: 0 },
    loopDelay: { p99Ms: 0, maxMs: 0 },
    sync: { p50Ms: 0, p99Ms: 0, maxMs: 0, count: 0 },
    memoryBytes: 50_000_000,
    uptimeMs: asMillis(1_000),
    ...changes,
  };
}
