/** A key with its value, and the query and result of a range. */
import type { Revision } from '../../base/brand.ts';

/**
 * A key with its value, as in etcd: revisions count the changes of the whole store, `version`
 * counts those of the key.
 */
export interface KeyValue<Value = string> {
  readonly key: string;
  readonly value: Value;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  readonly version: number;
  /**
   * Id of the lease whose end deletes the key; absent for a key that does not expire. For a key that
   * was written with `ttlMs`, it stands for the deadline, and cannot be renewed or revoked.
   */
  readonly lease?: number | undefined;
}

/**
 * Range read: selects the keys in [start, end) that have the prefix, if one is given, ordered by
 * UTF-8 bytes. A `limit` of 0 means no limit.
 */
export interface RangeQuery {
  /** The first key of the range. */
  readonly start: string;
  /** The range read ends before this key; null for a range without an upper bound. */
  readonly end: string | null;
  /** Selects only the keys with this prefix. */
  readonly prefix: string | null;
  /** The largest number of keys to return. */
  readonly limit: number;
  /** Returns the keys in descending order. */
  readonly reverse: boolean;
  /** Leaves the values out. */
  readonly keysOnly: boolean;
  /** Returns only the number of keys. */
  readonly countOnly: boolean;
}

/**
 * Result of a range read. `count` is the number of keys in the whole range. `more` is true if `kvs`
 * does not have all of them.
 */
export interface RangeResult<Value = string> {
  readonly kvs: readonly KeyValue<Value>[];
  readonly count: number;
  readonly more: boolean;
  readonly revision: Revision;
  /**
   * The ids that the leases of these keys have in etcd's API, in decimal, where they differ from
   * their numbers.
   */
  readonly leaseAliases?: Readonly<Record<string, string>> | undefined;
}
