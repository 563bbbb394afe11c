/**
 * Writes the store's state at one revision as the chunks of a snapshot, and restores it. Writes can continue meanwhile
 * (dissertation §5.1). Nothing is copied at the start: the store keeps old versions for the snapshot, and the session table
 * copies a session before it changes.
 */
import { asRevision, type Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { HistoryEncoder } from './history-records.ts';
import { smallestKeyAfter } from './key-order.ts';
import type { Lease } from './lease-table.ts';
import { createEmptyParts, KvMachine, type KvStateMachineParts } from './machine.ts';
import type { ClientSessionLimits, ClientSessionRecord, ClientSessionTableSnapshot } from './session-table.ts';
import { decodeSnapshotChunk, SnapshotChunkEncoder } from './snapshot-records.ts';
import { hashEtcdMarker, hashTransactionMarker, hashWithRevision } from './state-parts.ts';
import { PausedKeyScan, type RevisionPin, type VersionedKeyStore } from './versions.ts';

export interface SnapshotCountsAndHash {
  readonly keys: number;
  readonly sessions: number;
  /** Hash of the store's whole state in the snapshot, as replicas compare it. */
  readonly hash: number;
}

/** A chunk ends within a session only above this size, so that all releases write ordinary sessions alike. */
const MAX_SESSION_CHUNK_BYTES = 2 * LIMITS.snapshotChunkBytes;
const NOT_YET = Buffer.alloc(0);

/** The chunks of one snapshot. Dispose of it after use: until then the store keeps old versions for it. */
export interface SnapshotChunkSource extends Disposable {
  readonly counts: SnapshotCountsAndHash;
  /** The chunks of the history up to the same revision; null if it is empty. */
  readonly history: Pick<HistoryEncoder, 'next'> | null;
  /**
   * Returns the next chunk of the snapshot, of about `chunkBytes` and valid until the next call; null after the last one. An
   * empty chunk means that the scan has paused: continue in the next turn of the event loop. Chunk borders depend only on the
   * state, so that all members write the same bytes.
   */
  next(): Buffer | null;
}

export function createSnapshotChunkSource(machine: KvMachine, chunkBytes: number): SnapshotChunkSource {
  return new PinnedCut(machine, chunkBytes);
}

class PinnedCut implements SnapshotChunkSource {
  readonly counts: SnapshotCountsAndHash;
  readonly history: HistoryEncoder | null;
  readonly #versions: VersionedKeyStore;
  readonly #pin: RevisionPin;
  readonly #chunkBytes: number;
  readonly #writer = new SnapshotChunkEncoder();
  readonly #walk: ReturnType<VersionedKeyStore['packedWalkAt']>;
  readonly #sessionCut: ClientSessionTableSnapshot;
  readonly #sessions: Iterator<ClientSessionRecord>;
  #sessionsDone = false;
  /** The replies of the current session that are not written yet, last first. They may fill many chunks. */
  #replies: ClientSessionRecord['replies'][number][] = [];
  /** The writing of a large reply that has paused. */
  #unfinished: Iterator<void> | null = null;
  /** The key at which the snapshot's scan of the store continues; null after the last key. */
  #from: string | null = '';
  readonly #userCompactedBelow: Revision | null;
  readonly #usesEtcd: boolean;
  readonly #leases: readonly Lease[];
  /** Number of leases written to the snapshot; -1 until the `transactions` record, which precedes them, is written. */
  #leasesDone = -1;

  constructor(machine: KvMachine, chunkBytes: number) {
    const parts = machine.parts();
    const { versions, sessions, sum, revision: at, leases, userCompactedBelow } = parts;
    this.#versions = versions;
    this.#chunkBytes = chunkBytes;
    this.#pin = versions.pin(at, true);
    this.#walk = versions.packedWalkAt(this.#pin);
    this.#sessionCut = sessions.cut();
    this.#sessions = this.#sessionCut.records();
    this.#leases = [...leases.all.values()];
    this.#userCompactedBelow = userCompactedBelow;
    this.#usesEtcd = parts.usesEtcd;
    this.counts = { keys: versions.newest.size, sessions: this.#sessionCut.size, hash: hashWithRevision(sum, at) };
    this.history = machine.history.compactedBelow < at ? new HistoryEncoder(machine, chunkBytes) : null;
    this.#writer.state(at);
  }

  next(): Buffer | null {
    if (this.#unfinished !== null) {
      if (this.#unfinished.next().done === true) this.#unfinished = null;
      return NOT_YET;
    }
    while (this.#writer.size < this.#chunkBytes && !this.#sessionsDone) {
      this.#takeSession();
      // A large reply is encoded in its own turns, and framed in the next.
      if (this.#writer.size > LIMITS.turnBytes) return NOT_YET;
    }
    while (this.#writer.size < this.#chunkBytes && this.#from !== null) {
      if (!this.#takeKey(this.#from)) return NOT_YET;
    }
    while (this.#writer.size < this.#chunkBytes && this.#leasesDone < this.#leases.length) this.#takeLease();
    return this.#writer.size === 0 ? null : this.#writer.take();
  }

  [Symbol.dispose](): void {
    this.#versions.unpin(this.#pin);
    this.#sessionCut[Symbol.dispose]();
  }

  #takeSession(): void {
    if (this.#replies.length === 0) {
      const { done, value } = this.#sessions.next();
      this.#sessionsDone = done === true;
      if (done === true) return;
      this.#writer.session(value);
      this.#replies = value.replies.toReversed();
    }
    for (let reply = this.#replies.pop(); reply !== undefined; reply = this.#replies.pop()) {
      const writing = this.#writer.reply(...reply);
      if (writing.next().done !== true) this.#unfinished = writing;
      if (this.#unfinished !== null || this.#writer.size > MAX_SESSION_CHUNK_BYTES) return;
    }
  }

  #takeLease(): void {
    const lease = this.#leases[this.#leasesDone];
    if (lease !== undefined) this.#writer.lease(lease.id, lease.ttlMs);
    else if (this.#userCompactedBelow !== null) this.#writer.transactions(this.#userCompactedBelow);
    if (lease === undefined && this.#usesEtcd) this.#writer.etcd();
    if (lease?.alias !== undefined) this.#writer.alias(lease.id, lease.alias);
    this.#leasesDone += 1;
  }

  /** Returns false if the scan paused after skipping many keys that are newer than the snapshot. */
  #takeKey(from: string): boolean {
    const packed = this.#walk(from, null);
    if (packed instanceof PausedKeyScan) {
      this.#from = packed.from;
      return false;
    }
    if (packed !== null) this.#writer.key(packed);
    this.#from = packed === null ? null : smallestKeyAfter(packed.key);
    return true;
  }
}

export class SnapshotRestorer {
  readonly #parts: KvStateMachineParts;
  #revision: Revision | null = null;
  #session: number | null = null;
  #userCompactedBelow: Revision | null = null;
  #usesEtcd = false;
  #hasOtherKeys = false;

  /** Begins with an empty state. `limits` apply to client sessions; the default is in base/limits.ts. */
  constructor(limits?: ClientSessionLimits) {
    this.#parts = createEmptyParts(limits);
  }

  /** Adds the next chunk of the snapshot to the state. Throws for an invalid chunk, and for chunks in the wrong order. */
  add(bytes: Buffer): void {
    const { leases, sessions, sum, versions } = this.#parts;
    decodeSnapshotChunk(bytes, {
      state: (at) => {
        if (this.#revision !== null) throw new RangeError('the state comes first, and once');
        this.#revision = asRevision(at);
      },
      session: (session) => {
        this.#checkState();
        this.#session = session.id;
        sessions.restore(session);
      },
      reply: (sequence, reply) => {
        this.#checkState();
        if (this.#session === null) throw new RangeError('an answer belongs to a session');
        sessions.restoreReply(this.#session, sequence, reply);
      },
      key: (key, record, chunk) => {
        this.#checkState();
        versions.restore(key, record, chunk);
        if (record.lease !== 0) leases.attach(record.lease, key);
        if (record.lease !== 0 || !record.isText) this.#hasOtherKeys = true;
      },
      transactions: (below) => {
        this.#checkState();
        if (this.#userCompactedBelow !== null) throw new RangeError('the transactions record occurs twice');
        this.#userCompactedBelow = asRevision(below);
        sum.add(hashTransactionMarker(below));
      },
      lease: (id, ttlMs) => {
        if (this.#userCompactedBelow === null) throw new RangeError('leases come after the use of transactions');
        leases.restore(id, ttlMs);
      },
      etcd: () => {
        this.#usesEtcd = true;
        sum.add(hashEtcdMarker());
      },
      alias: (id, alias) => leases.setAlias(id, alias),
    });
  }

  /** Returns the restored state machine. Throws if its state does not match the summary in the snapshot's footer. */
  finish({ keys, sessions, hash }: SnapshotCountsAndHash): KvMachine {
    if (this.#revision === null) throw new RangeError('the snapshot has no state');
    this.#parts.versions.restored();
    const lost = this.#parts.leases.findUnrestored();
    if (lost !== null) throw new RangeError(`a key is attached to lease ${lost}, which is missing`);
    if (this.#hasOtherKeys && this.#userCompactedBelow === null) throw new RangeError('the transactions record is missing');
    const state = { revision: this.#revision, userCompactedBelow: this.#userCompactedBelow, usesEtcd: this.#usesEtcd };
    const machine = new KvMachine({ ...this.#parts, ...state });
    if (machine.size !== keys || machine.sessionCount !== sessions) {
      throw new RangeError(`the snapshot does not contain the ${keys} keys and ${sessions} sessions that it declares`);
    }
    if (machine.hash() !== hash) throw new RangeError("the state does not match the snapshot's hash");
    return machine;
  }

  #checkState(): void {
    if (this.#revision === null) throw new RangeError('the state comes first, and once');
  }
}
