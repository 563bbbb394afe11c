/** The features that a replica reports to the other members, including ones that the Raft core does not know. */
import { SUPPORTED_RAFT_FEATURES } from '../raft/members/features.ts';

/** A snapshot is sent together with its history. */
export const HISTORY_FEATURE = 'history';

export const REPLICA_FEATURES: readonly string[] = [...SUPPORTED_RAFT_FEATURES, HISTORY_FEATURE];
