import { StateHashSum } from '../../base/state-hash.ts';
import { isDeadlineId } from '../../protocol/keys/deadline.ts';
import { compareKeys } from '../../protocol/keys/key-order.ts';
import { KEY_OVERHEAD_BYTES } from '../../protocol/keys/usage.ts';
import { type ClusterLevel, FIRST_LEVEL } from '../../protocol/raft/level.ts';
import { decodeSnapshotChunk } from './snapshot-records.ts';
import {
  hashBinaryKeysMarker,
  hashClientSession,
  hashClock,
  hashEtcdMarker,
  hashKeyBytes,
  hashKeyWithPackedValue,
  hashLease,
  hashLeaseAlias,
  hashLevel,
  hashSessionReply,
  hashTransactionMarker,
  hashWithRevision,
} from './state-parts.ts';

export interface SnapshotContentSummary {
  readonly revision: number;
  readonly keys: number;
  /** The size of the keys, as the quota counts it. */
  readonly dataBytes: number;
  readonly sessions: number;
  readonly leases: number;
  /** The level of a cluster that begins with this state. A clock or a deadline needs level 7. */
  readonly level: ClusterLevel;
  /** Hash of the store's whole state in the snapshot, as replicas compare it. */
  readonly stateHash: number;
  /**
   * Covers values, versions, revisions and leases. It is equal in a backup and in the cluster
   * restored from it.
   */
  readonly keysHash: string;
}

export const formatKeysHash = (keys: StateHashSum): string =>
  keys.value().toString(16).padStart(14, '0');

export class SnapshotSummarizer {
  readonly #keySum = new StateHashSum();
  readonly #sum = new StateHashSum();
  #revision: number | null = null;
  #keys = 0;
  #dataBytes = 0;
  #sessions = 0;
  #leases = 0;
  #level = FIRST_LEVEL;
  #hasExpiry = false;
  #session = 0;
  #lastKey: string | null = null;
  #hasBinaryKeysRecord = false;

  /**
   * Adds the next chunk of the snapshot to the summary. Throws if it is invalid or out of order.
   */
  add(chunk: Buffer): void {
    decodeSnapshotChunk(chunk, {
      state: (revision) => {
        if (this.#revision !== null) throw new RangeError('the revision comes first, and once');
        this.#revision = revision;
      },
      session: ({ id, usedAt, forgotten }) => {
        this.#session = id;
        this.#sessions += 1;
        this.#sum.add(hashClientSession(id, usedAt, forgotten));
      },
      reply: (sequence, reply) => this.#sum.add(hashSessionReply(this.#session, sequence, reply)),
      key: (key, record, { view }) => {
        if (this.#lastKey !== null && compareKeys(this.#lastKey, key) >= 0) {
          throw new RangeError('the keys are out of order');
        }
        this.#lastKey = key;
        if (this.#hasBinaryKeysRecord && !key.isWellFormed()) this.#sum.add(hashKeyBytes(key));
        if (isDeadlineId(record.lease)) this.#hasExpiry = true;
        this.#keys += 1;
        this.#dataBytes += key.length + record.valueBytes + KEY_OVERHEAD_BYTES;
        const part = hashKeyWithPackedValue(key, view, record.valueAt, record);
        this.#sum.add(part);
        this.#keySum.add(part);
      },
      transactions: (userCompactedBelow) =>
        this.#sum.add(hashTransactionMarker(userCompactedBelow)),
      binaryKeys: () => {
        this.#hasBinaryKeysRecord = true;
        this.#sum.add(hashBinaryKeysMarker());
      },
      level: (level) => {
        this.#level = level;
        this.#sum.add(hashLevel(level));
      },
      clock: (clock) => {
        this.#hasExpiry = true;
        this.#sum.add(hashClock(clock));
      },
      etcd: () => this.#sum.add(hashEtcdMarker()),
      alias: (id, alias) => this.#sum.add(hashLeaseAlias(id, alias)),
      lease: (id, ttlMs) => {
        if (!isDeadlineId(id)) this.#leases += 1;
        this.#sum.add(hashLease(id, ttlMs));
      },
    });
  }

  /**
   * Returns the summary of all snapshot chunks. Throws if they did not contain the store's
   * revision.
   */
  finish(): SnapshotContentSummary {
    if (this.#revision === null) throw new RangeError('the revision is missing');
    return {
      revision: this.#revision,
      keys: this.#keys,
      dataBytes: this.#dataBytes,
      sessions: this.#sessions,
      leases: this.#leases,
      level: this.#level === FIRST_LEVEL && this.#hasExpiry ? 7 : this.#level,
      stateHash: hashWithRevision(this.#sum, this.#revision),
      keysHash: formatKeysHash(this.#keySum),
    };
  }
}
