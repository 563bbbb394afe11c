/** The state of the store as plain parts, which a snapshot reads and restores. */

import { asRevision, type Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { StateHashSum } from '../../base/state-hash.ts';
import { type ClusterLevel, FIRST_LEVEL } from '../../protocol/raft/level.ts';
import { Deadlines } from './deadlines.ts';
import { LeaseTable } from './lease-table.ts';
import { type ClientSessionLimits, SessionTable } from './session-table.ts';
import {
  hashBinaryKeysMarker,
  hashClientSession,
  hashClock,
  hashEtcdMarker,
  hashKeyBytes,
  hashKeyValue,
  hashLease,
  hashLeaseAlias,
  hashLevel,
  hashSessionReply,
  hashTransactionMarker,
  hashWithRevision,
} from './state-parts.ts';
import { VersionedKeyStore } from './versions.ts';

export interface KvMachineParts {
  readonly versions: VersionedKeyStore;
  readonly sessions: SessionTable;
  /**
   * Hash of the store's whole state, which replicas compare. `versions`, `sessions` and `leases`
   * add their parts to it.
   */
  readonly sum: StateHashSum;
  readonly revision: Revision;
  readonly leases: LeaseTable;
  readonly deadlines: Deadlines;
  /**
   * A user has compacted the revisions before this one; null until the first extended command is
   * applied.
   */
  readonly userCompactedBelow: Revision | null;
  readonly level: ClusterLevel;
  readonly usesEtcd: boolean;
  readonly usesBinaryKeys: boolean;
}

export function createEmptyParts(limits: ClientSessionLimits = LIMITS): KvMachineParts {
  const sum = new StateHashSum();
  const versions = new VersionedKeyStore(LIMITS.pinnedVersions, sum);
  const sessions = new SessionTable(limits, sum);
  return {
    versions,
    sessions,
    sum,
    revision: asRevision(0),
    leases: new LeaseTable(sum),
    deadlines: new Deadlines(sum),
    userCompactedBelow: null,
    level: FIRST_LEVEL,
    usesEtcd: false,
    usesBinaryKeys: false,
  };
}

/** The hash of the whole state, computed from all data instead of from `parts.sum`. */
export function recomputeHash(parts: KvMachineParts): number {
  const sum = new StateHashSum();
  const list = parts.versions.newest;
  for (let place = list.first; place !== 0; place = list.next(place)) {
    const kv = list.payloadAt(place);
    sum.add(hashKeyValue(kv));
    if (parts.usesBinaryKeys && !kv.key.isWellFormed()) sum.add(hashKeyBytes(kv.key));
  }

  for (const { id, usedAt, forgotten, replies } of parts.sessions.records()) {
    sum.add(hashClientSession(id, usedAt, forgotten));
    for (const [sequence, reply] of replies) sum.add(hashSessionReply(id, sequence, reply));
  }

  for (const { id, ttlMs, alias } of parts.leases.all.values()) {
    sum.add(hashLease(id, ttlMs));
    if (alias !== undefined) sum.add(hashLeaseAlias(id, alias));
  }

  if (parts.deadlines.clock > 0) sum.add(hashClock(parts.deadlines.clock));
  if (parts.level > FIRST_LEVEL) sum.add(hashLevel(parts.level));
  if (parts.usesBinaryKeys) sum.add(hashBinaryKeysMarker());
  if (parts.usesEtcd) sum.add(hashEtcdMarker());
  if (parts.userCompactedBelow !== null) sum.add(hashTransactionMarker(parts.userCompactedBelow));
  return hashWithRevision(sum, parts.revision);
}
