/** Counts and hashes the content of snapshot chunks without building the state, using the memory of one chunk. */
import { textToBytes } from '../../base/byte-text.ts';
import { compareKeys } from './key-order.ts';
import { decodeSnapshotChunk } from './snapshot-records.ts';
import { StateHashSum } from './state-hash.ts';
import {
  hashClientSession,
  hashEtcdMarker,
  hashKeyWithPackedValue,
  hashLease,
  hashLeaseAlias,
  hashSessionReply,
  hashTransactionMarker,
  hashWithRevision,
} from './state-parts.ts';

export interface SnapshotContentSummary {
  readonly revision: number;
  readonly keys: number;
  readonly sessions: number;
  readonly leases: number;
  /** Hash of the store's whole state in the snapshot, as replicas compare it. */
  readonly stateHash: number;
  /** Covers values, versions, revisions and leases. It is equal in a backup and in the cluster restored from it. */
  readonly keysHash: string;
}

export const formatKeysHash = (keys: StateHashSum): string => keys.value().toString(16).padStart(14, '0');

/** A backup of etcd may have keys that are not UTF-8. */
function compareBytes(a: string, b: string): number {
  return a.isWellFormed() && b.isWellFormed() ? compareKeys(a, b) : Buffer.compare(textToBytes(a), textToBytes(b));
}

export class SnapshotSummarizer {
  readonly #keySum = new StateHashSum();
  readonly #sum = new StateHashSum();
  #revision: number | null = null;
  #keys = 0;
  #sessions = 0;
  #leases = 0;
  #session = 0;
  #lastKey: string | null = null;
  /** Whether a key so far is not UTF-8, so that this store cannot hold it. */
  hasBinaryKeys = false;

  /** Adds the next chunk of the snapshot to the summary. Throws if it is invalid or out of order. */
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
        if (this.#lastKey !== null && compareBytes(this.#lastKey, key) >= 0) throw new RangeError('the keys are out of order');
        this.#lastKey = key;
        this.hasBinaryKeys ||= !key.isWellFormed();
        this.#keys += 1;
        const part = hashKeyWithPackedValue(key, view, record.valueAt, record);
        this.#sum.add(part);
        this.#keySum.add(part);
      },
      transactions: (userCompactedBelow) => this.#sum.add(hashTransactionMarker(userCompactedBelow)),
      etcd: () => this.#sum.add(hashEtcdMarker()),
      alias: (id, alias) => this.#sum.add(hashLeaseAlias(id, alias)),
      lease: (id, ttlMs) => {
        this.#leases += 1;
        this.#sum.add(hashLease(id, ttlMs));
      },
    });
  }

  /** Returns the summary of all snapshot chunks. Throws if they did not contain the store's revision. */
  finish(): SnapshotContentSummary {
    if (this.#revision === null) throw new RangeError('the revision is missing');
    return {
      revision: this.#revision,
      keys: this.#keys,
      sessions: this.#sessions,
      leases: this.#leases,
      stateHash: hashWithRevision(this.#sum, this.#revision),
      keysHash: formatKeysHash(this.#keySum),
    };
  }
}
