/**
 * Builders for pictures of a cluster: every field has a plausible value, tests name only what they
 * are about.
 */

import {
  asLogIndex,
  asMillis,
  asNodeId,
  asRevision,
  asTerm,
  asWallClockTime,
  type NodeId,
  type Term,
} from '../../src/base/brand.ts';
import type {
  ActiveFault,
  ClusterEvent,
  ClusterStatus,
  ObservedNode,
} from '../../src/cluster/driver.ts';
import { parseStoredFault } from '../../src/cluster/faults/active-fault.ts';
import { addEventFacts, addNodeFacts, addStatusFacts } from '../../src/cluster/status/add-facts.ts';
import type { PeerReplicationStatus } from '../../src/protocol/raft/status.ts';
import type { LogRow, MemberStatus } from '../../src/protocol/status/status.ts';

export const FAKE_NOW = Date.UTC(2026, 0, 2, 12, 4, 31, 220);

/** `n1`..`nCOUNT`. */
export function fakeIds(count: number): readonly NodeId[] {
  return Array.from({ length: count }, (_, i) => asNodeId(`n${i + 1}`));
}

/** A follower of n1 in term 1 with an empty log, unless told otherwise. */
export function fakeStatus(
  id: string,
  changes: Partial<MemberStatus> = {},
  members: readonly NodeId[] = fakeIds(5),
): MemberStatus {
  return {
    id: asNodeId(id),
    role: 'follower',
    term: asTerm(1),
    votedFor: null,
    leader: asNodeId('n1'),
    configuration: { voters: members, outgoing: [], learners: [] },
    lastIndex: asLogIndex(0),
    lastTerm: asTerm(0),
    commitIndex: asLogIndex(0),
    durableIndex: asLogIndex(0),
    repairing: false,
    election: { elapsedMs: asMillis(12), timeoutMs: asMillis(700) },
    votes: null,
    peers: [],
    transferTo: null,
    cluster: 'demo',
    appliedIndex: asLogIndex(0),
    snapshotIndex: asLogIndex(0),
    compactedIndex: asLogIndex(0),
    revision: asRevision(0),
    keys: 0,
    sessions: 1,
    tail: { first: asLogIndex(1), terms: [] },
    checkpoints: [],
    links: members
      .filter((peer) => peer !== id)
      .map((peer) => ({ peer, connected: true, rttMs: 1.2, queuedBytes: 0 })),
    queues: { proposals: 0, reads: 0, unsynced: 0 },
    loopDelay: { p99Ms: 1.1, maxMs: 4 },
    sync: { p50Ms: 0.6, p99Ms: 2.4, maxMs: 9, count: 40 },
    memoryBytes: 61_000_000,
    uptimeMs: asMillis(62_000),
    ...changes,
  };
}

/** The log fields of a status for a log whose entry `i + 1` has term `terms[i]`. */
export function fakeLog(terms: readonly number[], commit: number): Partial<MemberStatus> {
  const kept = terms.slice(-64).map(asTerm);
  const last = asLogIndex(terms.length);
  return {
    lastIndex: last,
    lastTerm: kept.at(-1) ?? asTerm(0),
    durableIndex: last,
    repairing: false,
    commitIndex: asLogIndex(commit),
    appliedIndex: asLogIndex(commit),
    tail: { first: asLogIndex(terms.length - kept.length + 1), terms: kept },
    revision: asRevision(commit),
    keys: Math.min(commit, 12),
  };
}

export function fakePeer(
  id: string,
  match: number,
  changes: Partial<PeerReplicationStatus> = {},
): PeerReplicationStatus {
  return {
    id: asNodeId(id),
    state: 'replicate',
    matchIndex: asLogIndex(match),
    nextIndex: asLogIndex(match + 1),
    inflight: 0,
    heardAgoMs: asMillis(20),
    ...changes,
  };
}

export function fakeNode(
  id: string,
  status: MemberStatus | null,
  changes: Partial<ObservedNode> = {},
): ObservedNode {
  const number = Number(id.slice(1));
  return {
    id: asNodeId(id),
    url: `ws://127.0.0.1:${7000 + number}`,
    pid: 4200 + number,
    state: 'up',
    status,
    seenAt: 0,
    ...changes,
  };
}

/** `count` nodes, n1 leading term `at`, all logs equal and committed. */
export function fakeClusterStatus(
  count = 5,
  terms: readonly number[] = [1, 1, 1],
  commit: number = terms.length,
): ClusterStatus {
  const ids = fakeIds(count);
  const at: Term = asTerm(terms.at(-1) ?? 1);
  const nodes = ids.map((id, i) => {
    const log = fakeLog(terms, commit);
    const leads = i === 0;
    const peers = leads ? ids.slice(1).map((peer) => fakePeer(peer, terms.length)) : [];
    const role = leads ? 'leader' : 'follower';
    const election = leads ? null : { elapsedMs: asMillis(12), timeoutMs: asMillis(700) };
    return fakeNode(
      id,
      fakeStatus(id, { ...log, term: at, role, peers, election, votedFor: asNodeId('n1') }, ids),
    );
  });

  return {
    name: 'demo',
    dir: '/home/user/.raftkv/demo',
    nodes,
    leader: asNodeId('n1'),
    term: at,
    faults: [],
  };
}

/**
 * The same picture with one node changed. `status` null leaves a node of which nothing is known.
 */
export function withNode(
  cluster: ClusterStatus,
  id: string,
  changes: Partial<Omit<ObservedNode, 'status'>>,
  status: Partial<MemberStatus> | null = {},
): ClusterStatus {
  const nodes = cluster.nodes.map((node) => {
    if (node.id !== id) return node;
    return addNodeFacts({
      ...node,
      ...(('silence' in changes || 'unknown' in changes) && { failureCause: undefined }),
      ...changes,
      status:
        status === null || node.status === null
          ? null
          : addStatusFacts({ ...node.status, ...status }),
    });
  });
  return { ...cluster, nodes };
}

export function fakeFault(
  id: number,
  command: string,
  changes: Partial<ActiveFault> = {},
): ActiveFault {
  const kind = command.split(' ')[0];
  return parseStoredFault({
    id,
    kind:
      kind === 'kill' || kind === 'pause' || kind === 'isolate' || kind === 'partition'
        ? kind
        : 'link',
    command,
    nodes: (command.match(/n\d+/g) ?? []).map(asNodeId),
    since: FAKE_NOW - 14_000,
    until: null,
    owner: 'console',
    ...changes,
  });
}

export function fakeEvent(
  seq: number,
  text: string,
  changes: Partial<ClusterEvent> = {},
): ClusterEvent {
  return addEventFacts({
    seq,
    time: FAKE_NOW + seq * 100,
    node: asNodeId('n1'),
    kind: 'note',
    severity: 'info',
    text,
    fault: null,
    ...changes,
  });
}

/** Rows as `logRows` answers them: a no-op at the start of each term, puts after it. */
export function fakeRows(terms: readonly number[]): readonly LogRow[] {
  return terms.map((at, i) => ({
    index: asLogIndex(i + 1),
    term: asTerm(at),
    kind: i === 0 || terms[i - 1] !== at ? 'noop' : 'command',
    time: asWallClockTime(FAKE_NOW + i * 10),
    text:
      i === 0 || terms[i - 1] !== at
        ? ''
        : `put key:${String(i + 1).padStart(4, '0')} = value ${i + 1}`,
    request: null,
  }));
}

/** The same node before it has told anything of itself. */
export function withoutStatus(status: ClusterStatus, id: string): ClusterStatus {
  return {
    ...status,
    nodes: status.nodes.map((node) => (node.id === id ? { ...node, status: null } : node)),
  };
}
