/** The client interface of the key-value store, with its options and results. */
import type { LogIndex, NodeId, Revision, Term } from '../base/brand.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../store/kv/commands.ts';
import type { KeyVersion } from '../store/kv/history.ts';
import type { HistoryResult } from '../store/kv/key-history.ts';
import type { RetryableWriteMethod } from './unknown-write.ts';

export type ReadConsistency = 'linearizable' | 'lease' | 'stale';

/**
 * Which nodes serve reads. `any` sends them to all nodes in turn, and each answers from its own state. For a linearizable read a
 * follower first asks the leader for the read index: a single read takes longer, but the load is spread over all nodes.
 */
export type LeaderOrAnyNodeReadRouting = 'leader' | 'any';

/** Result of a write: the store revision that it made, and the index and term of its log entry. */
export interface Written {
  readonly revision: number;
  readonly index: LogIndex;
  readonly term: Term;
}

/**
 * Client interface of the key-value store. Every call ends with a result, or with an RpcError whose outcome is definite
 * or unknown. Writes carry a session and a sequence number, so internal retries never apply a write twice.
 */
export interface KvClient {
  put(key: string, value: string, options?: CallOptions): Promise<Written>;
  get(key: string, options?: ReadOptions): Promise<{ readonly kv: KeyValue | null; readonly revision: number }>;
  delete(key: string, options?: CallOptions): Promise<{ readonly deleted: boolean; readonly revision: number }>;
  cas(
    key: string,
    expect: string | null,
    value: string,
    options?: CallOptions,
  ): Promise<{ readonly swapped: boolean; readonly current: string | null; readonly revision: number }>;
  range(query: Partial<RangeQuery>, options?: ReadOptions): Promise<RangeResult>;
  /** Lists the versions of a key, the newest first, deletions included. */
  history(key: string, page?: HistoryPage, options?: ReadOptions): Promise<KeyHistoryWithOptionalOrigins>;
  /**
   * Iterates over all changes of the selected keys, exactly once and in order, across node failures, until cancelled. Throws
   * COMPACTED if no reachable node has the next revisions.
   */
  watch(query: WatchQuery, options?: WatchOptions): AsyncIterable<WatchEvent>;
  /**
   * Retries the newest write of unknown outcome with its original sequence number, so that it is applied at most once. Resolves
   * to null if there is none.
   */
  retryUnknown(options?: CallOptions): Promise<RetriedWrite | null>;
}

/** A version of a key in its history. `origin` is null for a deletion if the store does not know which log entry made it. */
export type KeyVersionWithOptionalOrigin =
  | KeyVersion
  | { readonly type: 'delete'; readonly revision: Revision; readonly key: string; readonly origin: null };

export interface KeyHistoryWithOptionalOrigins extends Omit<HistoryResult, 'versions'> {
  readonly versions: readonly KeyVersionWithOptionalOrigin[];
}

/**
 * Outcome of a write that was retried because its first outcome was unknown. `changed`: the write set, deleted or swapped a key.
 */
export interface RetriedWrite {
  readonly method: RetryableWriteMethod;
  readonly key: string;
  readonly revision: number;
  readonly changed: boolean;
}

/** The keys to watch for changes: one key, a prefix, or the range [start, end). */
export interface WatchQuery {
  readonly key?: string;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
  /** First store revision whose changes the watch reports. Absent: all changes after the latest acknowledged one. */
  readonly fromRevision?: number;
  /** Whether each watch event includes the key's previous value. */
  readonly previous?: boolean;
}

export interface WatchEvent {
  readonly type: 'put' | 'delete';
  readonly key: string;
  readonly revision: number;
  /** The key with its new value; null for a deletion. */
  readonly kv: KeyValue | null;
  /**
   * The key before this change; null if it did not exist. Only present if the watch asked for it, and not for the largest values.
   */
  readonly previous?: KeyValue | null;
}

/** Options of a watch. Its deadline applies until the first node accepts the watch; afterwards it continues without one. */
export interface WatchOptions extends CallOptions {
  /** Called when a node has accepted the watch. `revision` is the newest store revision of that node. */
  readonly onStart?: (node: string, revision: number) => void;
  /**
   * Called when a node failed or refused the watch and the client tries another. `revision` is the last one that the watch
   * reported.
   */
  readonly onTrouble?: (error: Error, revision: number) => void;
}

/** Selects a page of a key's history: at most `limit` versions, older than revision `before`. */
export interface HistoryPage {
  readonly limit?: number;
  readonly before?: number;
}

export interface CallOptions {
  /** Timeout of the whole client call including retries, in milliseconds. Default 5,000. */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
}

export interface ReadOptions extends CallOptions {
  readonly consistency?: ReadConsistency;
  /** Node to read from. A follower first asks the leader for the read index, unless the read is `stale`. */
  readonly node?: NodeId;
  /** Which node answers a read if `node` is absent. Default: `leader`, or any node for a `stale` read. */
  readonly readFrom?: LeaderOrAnyNodeReadRouting;
  /** Allows a stale range read from a node that stopped serving because its state differs from that of the majority. */
  readonly diverged?: boolean;
  /** Reads the store as it was at this revision. Fails with COMPACTED if the nodes no longer keep that revision. */
  readonly revision?: number;
}
