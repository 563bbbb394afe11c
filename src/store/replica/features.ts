/** The features that a replica reports to the other members: those of Raft, and those that the core knows nothing of. */
import { SUPPORTED_RAFT_FEATURES } from '../raft/members/features.ts';

/** A snapshot is sent together with its history. */
export const HISTORY_FEATURE = 'history';

export const REPLICA_FEATURES: readonly string[] = [...SUPPORTED_RAFT_FEATURES, HISTORY_FEATURE];
