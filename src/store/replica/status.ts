import type { LogIndex, Millis, NodeId, Revision, Term, WallClockTime } from '../../base/brand.ts';
import type { RaftEvent, RaftStatus } from '../raft/messages.ts';
import type { StateHashCheckpoint } from './checkpoints.ts';
import type { HaltStatus } from './halt.ts';
import type { ProcessHealth } from './health.ts';
import type { PeerConnectionStatus } from './ports.ts';
import type { StateDivergence } from './state-comparison.ts';

/** An entry of a node's log for display. `text` is a short form of the command, unescaped and possibly truncated. */
export interface LogRow {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: 'noop' | 'command' | 'config';
  readonly time: WallClockTime;
  readonly text: string;
  /** The members that an entry of kind `config` defines. Absent from older nodes. */
  readonly members?: Readonly<Record<'voters' | 'outgoing' | 'learners', NodeId[]>> | undefined;
  /**
   * Session and sequence number of the write in this log entry, which stay the same in a retry. Null without a session, and for
   * entries that are not writes.
   */
  readonly request: { readonly session: number; readonly sequence: number } | null;
  /** For a batch, the sequence numbers of all its writes. `request` names the first. */
  readonly sequences?: number[] | undefined;
}

/** The terms of the newest entries in a node's log: `terms[i]` belongs to index `first + i`. */
export interface LogTailTerms {
  readonly first: LogIndex;
  readonly terms: readonly Term[];
}

/** Reports that the data stored on a node are near or beyond a limit that protects it. */
export interface StorageLimitWarning {
  /** True if the node refuses writes because of this storage limit. Deletes are still accepted. */
  readonly refusesWrites: boolean;
  /** Absent from older nodes. */
  readonly kind?: 'quota' | 'memory' | undefined;
  /** Describes which storage limit is near or reached, and how much of it is used; without a full stop. */
  readonly detail: string;
}

/** How much clients use of a node's limit of connections or watches. */
export interface LimitUsage {
  readonly used: number;
  readonly limit: number;
  /** The source of the limit: node.json, the file descriptors or the memory. */
  readonly source: 'setting' | 'files' | 'memory';
  /** Since the start. */
  readonly refused: number;
  /** Within the last minute. */
  readonly hasRefusedLately: boolean;
}

export interface EtcdApiStatus {
  readonly url: string;
  readonly connections: number;
  readonly watches: number;
  /** Calls since the start, by method. */
  readonly calls: Readonly<Record<string, number>>;
  /** The address of a client whose calls HTTP/2 has refused in the last ten minutes. */
  readonly refusedClient?: string | undefined;
}

/** The settings in a node's node.json that all members should share. One that is absent has its default. */
export interface ClusterSettings {
  readonly heartbeatMs?: number | undefined;
  readonly electionMs?: number | undefined;
  readonly leaseReads?: boolean | undefined;
  readonly snapshotEntries?: number | undefined;
  readonly historyChanges?: number | undefined;
  readonly quotaBytes?: number | undefined;
  readonly etcdApi?: { readonly port?: number | undefined; readonly noLogin?: boolean | undefined } | undefined;
}

/** The answer to `node.status`: everything one member knows of itself. Times are milliseconds, sizes bytes. */
export interface MemberStatus extends RaftStatus, ProcessHealth {
  readonly cluster: string;
  readonly appliedIndex: LogIndex;
  readonly revision: Revision;
  readonly keys: number;
  readonly sessions: number;
  /** Number of leases in the node's store. Absent from older nodes. */
  readonly leases?: number | undefined;
  readonly tail: LogTailTerms;
  /** Hashes of the node's state at some applied indexes, ascending, to compare nodes. The last one is at `appliedIndex`. */
  readonly checkpoints: readonly StateHashCheckpoint[];
  /** A difference between this node's state and that of others; absent if none is known, and from older nodes and recordings. */
  readonly divergence?: StateDivergence | undefined;
  /** The random id of the life of the cluster that the node's disk belongs to. Absent until it is known, and from older nodes. */
  readonly life?: string | undefined;
  /** Set while the node has stopped serving, acknowledging and voting because of its disk. It keeps its data. */
  readonly halted?: HaltStatus | undefined;
  /** Set if this process found its disk outdated, moved the data to `keptIn`, and started again with an empty one. */
  readonly outdatedDisk?: { readonly keptIn: string } | undefined;
  readonly links: readonly PeerConnectionStatus[];
  readonly queues: { readonly proposals: number; readonly reads: number; readonly unsynced: number };
  readonly loopDelay: { readonly p99Ms: number; readonly maxMs: number };
  readonly sync: { readonly p50Ms: number; readonly p99Ms: number; readonly maxMs: number; readonly count: number };
  readonly memoryBytes: number;
  /** Processor time that the node's process has used since its start; absent from older nodes and recordings. */
  readonly processor?: { readonly userMs: number; readonly systemMs: number } | undefined;
  /** Set while the node's disk, which contains `dir`, has no space for new writes. Absent from older nodes. */
  readonly fullDisk?: { readonly dir: string } | undefined;
  /** Release of raftkv-tui that the node runs; absent for release 0.1.0. */
  readonly version?: string | undefined;
  /** When the node's TLS certificate expires, in milliseconds since 1970; absent without TLS. */
  readonly certificateEndsAt?: number | undefined;
  /** The node's wall-clock time when it sent this status, to detect a wrong clock. Absent from older nodes. */
  readonly wallTime?: number | undefined;
  /** Approximate memory in bytes that the keys and values in the node's store take. Absent from older nodes. */
  readonly dataBytes?: number | undefined;
  /** Maximum for `dataBytes`, beyond which the node refuses writes that enlarge the store; absent without a quota. */
  readonly quotaBytes?: number | undefined;
  /** The storage limit that the node is near or beyond; absent if there is none. */
  readonly shortage?: StorageLimitWarning | undefined;
  /** Absent from nodes before release 0.4.0. */
  readonly settings?: ClusterSettings | undefined;
  /** Set while the process has no file descriptor left. */
  readonly isOutOfFiles?: boolean | undefined;
  /** On both ports together. Absent from nodes before release 0.4.0. */
  readonly connections?: LimitUsage | undefined;
  readonly watches?: LimitUsage | undefined;
  /** Absent unless the node serves etcd's API. */
  readonly etcdApi?: EtcdApiStatus | undefined;
  /** How long the oldest unfinished write to the log has waited for the disk; absent below a second. */
  readonly diskWaitMs?: number | undefined;
  /** How long the log has had uncommitted entries without any commit; absent below a second. */
  readonly commitWaitMs?: number | undefined;
  /** The last error of a snapshot, and the number of errors since one succeeded; absent if there were none. */
  readonly snapshotFailure?: { readonly error: string; readonly count: number } | undefined;
  /** Set if the log has grown far beyond the point at which a snapshot was due, and none has been begun. */
  readonly isSnapshotOverdue?: boolean | undefined;
  /** Why the last reload of the tokens and certificates failed. */
  readonly reloadFailure?: string | undefined;
  readonly uptimeMs: Millis;
}

/** Why a member whose process runs neither serves nor votes; null if it does both. */
export function whyNotServing({ halted, divergence, repairing }: MemberStatus): 'halted' | 'diverged' | 'repairing' | null {
  if (halted !== undefined) return 'halted';
  if (divergence?.stopped === true) return 'diverged';
  return repairing ? 'repairing' : null;
}

/** Whether a member is known to have left its cluster. One that repairs its log is on its way back. */
export function hasWithdrawn(status: MemberStatus | null): boolean {
  const reason = status && whyNotServing(status);
  return reason !== null && reason !== 'repairing';
}

/** Two missed pings and half a second for a busy machine. */
export const MAX_SILENT_MS = 2_500;

export const isPeerSilent = ({ silentMs = 0 }: PeerConnectionStatus): boolean => silentMs > MAX_SILENT_MS;

/** The parts of a status that change only when a problem begins or ends, so that such a change is sent and drawn immediately. */
export function problemSignature(status: MemberStatus): string {
  const { commitWaitMs = 0, diskWaitMs = 0, fullDisk, links, shortage, snapshotFailure } = status;
  return JSON.stringify([
    [status.isOutOfFiles, links.map((link) => [link.isOutOfFiles, link.movesTo])],
    [Math.floor(commitWaitMs / 1_000), Math.floor(diskWaitMs / 1_000)],
    [fullDisk?.dir, shortage?.refusesWrites, snapshotFailure?.count, status.certificateEndsAt, status.reloadFailure],
    links.map((link) => [
      link.peer,
      link.connected,
      isPeerSilent(link),
      link.failure,
      link.refusal,
      link.refusedCopy,
      link.isFull,
    ]),
    [status.fileCheck?.damaged, links.map((link) => link.answer)],
    [status.halted?.cause, status.outdatedDisk, status.life],
    [status.connections?.hasRefusedLately, status.watches?.hasRefusedLately],
  ]);
}

/** An event of one node, as sent to subscribers. `seq` counts the events of one process from 1, without gaps. */
export type NodeEvent =
  | {
      readonly topic: 'raft';
      readonly seq: number;
      readonly node: NodeId;
      readonly time: WallClockTime;
      readonly event: RaftEvent;
    }
  | { readonly topic: 'status'; readonly node: NodeId; readonly time: WallClockTime; readonly status: MemberStatus }
  | {
      readonly topic: 'fault';
      readonly seq: number;
      readonly node: NodeId;
      readonly time: WallClockTime;
      readonly text: string;
    };
export type NodeEventTopic = NodeEvent['topic'];
