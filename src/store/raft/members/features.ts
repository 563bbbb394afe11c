/**
 * The features beyond release 0.1.0, which members report in hellos. New kinds of log entries, peer
 * messages and snapshot fields are used only once every member supports them.
 */

import type { NodeId } from '../../../base/brand.ts';

/**
 * Feature name for member changes: configurations with addresses in the log and in snapshots, and
 * joint configurations that any leader completes.
 */
export const MEMBER_CHANGE_RAFT_FEATURE = 'members';

/**
 * Feature name for transactions, leases and compaction: their commands in log entries, and their
 * state in snapshots.
 */
export const TRANSACTIONS_RAFT_FEATURE = 'transactions';

/** Feature name for entries that travel as base64, and for numbers above 48 bits in snapshots. */
export const WIDE_RAFT_FEATURE = 'wide';

/**
 * Feature name for the commands of etcd's API in log entries, and for aliases of leases in
 * snapshots.
 */
export const ETCD_RAFT_FEATURE = 'etcd';

/** Feature name for snapshots that are sent together with their history. */
export const HISTORY_FEATURE = 'history';

/** Feature name for log entries that hold several writes. */
export const BATCH_FEATURE = 'batches';

/**
 * Feature name for keys that are not UTF-8, in log entries and snapshots, and for entries that
 * delete any number of keys.
 */
export const ANY_KEYS_FEATURE = 'any-keys';

/**
 * Every feature, with the words for it in a refusal. The oldest comes first: a release that has one
 * has all those before it.
 */
const FEATURES = {
  // Release 0.2.0
  [MEMBER_CHANGE_RAFT_FEATURE]: 'member changes',
  [TRANSACTIONS_RAFT_FEATURE]: 'transactions and leases',
  // Release 0.3.0
  [WIDE_RAFT_FEATURE]: 'writes of over 4 MiB as JSON and sequences from 2^48',
  [ETCD_RAFT_FEATURE]: "the commands of etcd's API",
  // Release 0.4.0
  [HISTORY_FEATURE]: 'snapshots with their history',
  // Release 0.5.0
  [BATCH_FEATURE]: 'batches of writes',
  // Release 0.6.0
  [ANY_KEYS_FEATURE]: 'binary keys and deletes of over 10,000 keys',
} as const;

export type Feature = keyof typeof FEATURES;

/** The features that a member of this release reports. */
export const SUPPORTED_RAFT_FEATURES: readonly string[] = Object.keys(FEATURES);

export interface MemberWithoutFeature {
  readonly id: NodeId;
  /**
   * Whether the member runs an older release. False: it has not reported its features yet, and may
   * be starting.
   */
  readonly isOlder: boolean;
}

/** The features that each node has last reported. */
export type KnownFeatures = ReadonlyMap<NodeId, readonly string[]>;

export interface FeatureReports {
  featuresOf(member: NodeId): readonly string[] | null;
  /** Whether the member runs release 0.1.0, which reports nothing. */
  runsFirstRelease(member: NodeId): boolean;
}

/** Returns one of `members` that is not known to support `feature`; null if all do. */
export function findMemberWithout(
  feature: string,
  members: readonly NodeId[],
  reports: FeatureReports,
): MemberWithoutFeature | null {
  const id = members.find((member) => !reports.featuresOf(member)?.includes(feature));
  return id === undefined
    ? null
    : { id, isOlder: reports.featuresOf(id) !== null || reports.runsFirstRelease(id) };
}

export function explainMemberBlockingFeatures(
  { id, isOlder }: { readonly id: string; readonly isOlder: boolean },
  feature: Feature = TRANSACTIONS_RAFT_FEATURE,
): string {
  const what = FEATURES[feature];
  return isOlder
    ? `${id} runs an older release, which does not understand ${what}: update it first.`
    : `${id} has not reported whether it understands ${what}: start it or update it, or remove it first.`;
}
