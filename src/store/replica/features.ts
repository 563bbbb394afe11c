/** The features that a replica reports to the other members, including ones that the Raft core does not know. */
import { SUPPORTED_RAFT_FEATURES } from '../raft/members/features.ts';

/** A snapshot is sent together with its history. */
export const HISTORY_FEATURE = 'history';

/** A log entry may hold several writes. A member with this feature has all earlier ones. */
export const BATCH_FEATURE = 'batches';

export const REPLICA_FEATURES: readonly string[] = [...SUPPORTED_RAFT_FEATURES, HISTORY_FEATURE, BATCH_FEATURE];
