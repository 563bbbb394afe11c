/**
 * Connects the features that the members have reported with those that the store and its snapshots
 * use.
 */

import type { NodeId } from '../../base/brand.ts';
import type { KvReader } from '../kv/reader.ts';
import type { RaftCore } from '../raft/core.ts';
import {
  ANY_KEYS_FEATURE,
  ETCD_RAFT_FEATURE,
  HISTORY_FEATURE,
  SUPPORTED_RAFT_FEATURES,
  TRANSACTIONS_RAFT_FEATURE,
} from '../raft/members/features.ts';
import { listMemberIds } from '../raft/quorum.ts';
import type { ReplicaOptions } from './options.ts';

/**
 * Tells the core what the applied state needs, so that it gives no vote to a member of an older
 * release that lacks it.
 */
export function requireUsedFeatures(core: RaftCore, store: KvReader): void {
  if (store.usesTransactions) core.requireFeature(TRANSACTIONS_RAFT_FEATURE);
  if (store.usesEtcd) core.requireFeature(ETCD_RAFT_FEATURE);
  if (store.usesBinaryKeys) core.requireFeature(ANY_KEYS_FEATURE);
}

/**
 * Whether all members and `receiver` take the history with a snapshot. The receiver may be a node
 * that was just removed.
 */
export function allTakeHistory(
  { configuration, knownFeatures }: RaftCore,
  { features = SUPPORTED_RAFT_FEATURES, id }: Pick<ReplicaOptions, 'features' | 'id'>,
  receiver: NodeId,
): boolean {
  return [...listMemberIds(configuration), receiver].every((member) =>
    (member === id ? features : knownFeatures.get(member))?.includes(HISTORY_FEATURE),
  );
}
