import { RaftCore } from '../raft/core.ts';
import { REPLICA_FEATURES } from './features.ts';
import type { ReplicaOptions } from './options.ts';
import { originOf } from './origin.ts';
import { trimLogToSnapshot } from './snapshotter.ts';

/** The core's log keeps only some entries from before the newest snapshot. */
export function createReplicaRaftCore(options: ReplicaOptions): RaftCore {
  const { clock, electionMs, features, heartbeatMs, id, incarnation, knownFeatures, leaseMs, random, recovered, version } =
    options;
  return new RaftCore({
    id,
    configuration: options.configuration,
    hardState: recovered.hardState,
    snapshot: recovered.snapshot?.snapshot ?? null,
    ...trimLogToSnapshot(recovered, options.snapshotPolicy),
    origin: originOf(recovered),
    commitHint: recovered.commitHint,
    now: clock.now(),
    random,
    heartbeatMs,
    electionMs,
    ...(leaseMs === undefined ? {} : { leaseMs }),
    limits: options.limits ?? {},
    ...(incarnation === undefined ? {} : { incarnation }),
    ...(version === undefined ? {} : { version }),
    features: features ?? REPLICA_FEATURES,
    ...(knownFeatures === undefined ? {} : { knownFeatures }),
    isNewCluster: options.isNewCluster === true,
  });
}
