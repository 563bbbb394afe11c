/**
 * Writes the store's state at one revision as the chunks of a snapshot, and restores it. Writes can
 * continue meanwhile (dissertation §5.1). Nothing is copied at the start: the store keeps old
 * versions for the snapshot, and the session table copies a session before it changes.
 */

import { asRevision, type Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { isDeadlineId } from '../../protocol/keys/deadline.ts';
import { type ClusterLevel, FIRST_LEVEL } from '../../protocol/raft/level.ts';
import { HistoryEncoder } from './history-records.ts';
import type { Lease } from './lease-table.ts';
import { KvMachine } from './machine.ts';
import { createEmptyParts, type KvMachineParts } from './machine-parts.ts';
import type {
  ClientSessionLimits,
  ClientSessionRecord,
  ClientSessionTableSnapshot,
} from './session-table.ts';
import { decodeSnapshotChunk, SnapshotChunkEncoder } from './snapshot-records.ts';
import {
  hashBinaryKeysMarker,
  hashEtcdMarker,
  hashKeyBytes,
  hashLease,
  hashLevel,
  hashTransactionMarker,
  hashWithRevision,
} from './state-parts.ts';
import type { RevisionPin, VersionedKeyStore } from './versions.ts';

export interface SnapshotCountsAndHash {
  readonly keys: number;
  readonly sessions: number;
  /** Hash of the store's whole state in the snapshot, as replicas compare it. */
  readonly hash: number;
}

/**
 * A chunk ends within a session only above this size, so that all releases write ordinary sessions
 * alike.
 */
const MAX_SESSION_CHUNK_BYTES = 2 * LIMITS.snapshotChunkBytes;
const EMPTY_CHUNK = Buffer.alloc(0);

/**
 * The chunks of one snapshot. Dispose of it after use: until then the store keeps old versions for
 * it.
 */
export interface SnapshotChunkSource extends Disposable {
  readonly counts: SnapshotCountsAndHash;
  readonly level: ClusterLevel;
  readonly usesBinaryKeys: boolean;
  /** The chunks of the history up to the same revision; null if it is empty. */
  readonly history: Pick<HistoryEncoder, 'next'> | null;
  /**
   * Returns the next chunk of the snapshot, of about `chunkBytes` and valid until the next call;
   * null after the last one. An empty chunk means that the scan has paused: continue in the next
   * turn of the event loop. Chunk borders depend only on the state, so that all members write the
   * same bytes.
   */
  next(): Buffer | null;
}

export function createSnapshotChunkSource(
  machine: KvMachine,
  chunkBytes: number,
): SnapshotChunkSource {
  return new PinnedChunkSource(machine, chunkBytes);
}

/**
 * Reads the state of one revision while writes continue. The constructor pins that revision. `next`
 * then encodes the sessions, the keys and the leases, in that order, and disposing releases the
 * pin.
 */
class PinnedChunkSource implements SnapshotChunkSource {
  readonly counts: SnapshotCountsAndHash;
  readonly level: ClusterLevel;
  readonly usesBinaryKeys: boolean;
  readonly history: HistoryEncoder | null;
  readonly #versions: VersionedKeyStore;
  readonly #pin: RevisionPin;
  readonly #chunkBytes: number;
  readonly #writer = new SnapshotChunkEncoder();
  readonly #sessionSnapshot: ClientSessionTableSnapshot;
  readonly #sessions: Iterator<ClientSessionRecord>;
  #sessionsDone = false;
  /**
   * The replies of the current session that are not written yet, last first. They may fill many
   * chunks.
   */
  #replies: ClientSessionRecord['replies'][number][] = [];
  /** The writing of a large reply that has paused. */
  #unfinishedReply: Iterator<void> | null = null;
  /** The key at which the snapshot's scan of the store continues; null after the last key. */
  #nextKey: string | null = '';
  readonly #userCompactedBelow: Revision | null;
  readonly #usesEtcd: boolean;
  readonly #leases: readonly Lease[];
  /**
   * Number of leases written to the snapshot; -1 until the `transactions` record, which precedes
   * them, is written.
   */
  #leasesDone = -1;

  constructor(machine: KvMachine, chunkBytes: number) {
    const parts = machine.parts();
    const { versions, sessions, sum, revision: at, leases, userCompactedBelow } = parts;
    this.#versions = versions;
    this.#chunkBytes = chunkBytes;
    this.#pin = versions.pin(at, true);
    this.#sessionSnapshot = sessions.snapshot();
    this.#sessions = this.#sessionSnapshot.records();
    this.#leases = [...leases.all.values()];
    this.#userCompactedBelow = userCompactedBelow;
    this.#usesEtcd = parts.usesEtcd;
    this.counts = {
      keys: versions.newest.size,
      sessions: this.#sessionSnapshot.size,
      hash: hashWithRevision(sum, at),
    };

    this.history =
      machine.history.deletedRanges.knownAfter < at
        ? new HistoryEncoder(machine, chunkBytes)
        : null;

    this.usesBinaryKeys = parts.usesBinaryKeys;
    this.level = parts.level;
    this.#writer.state(at);
    if (this.level > FIRST_LEVEL) this.#writer.level(this.level);
    if (parts.deadlines.clock > 0) this.#writer.clock(parts.deadlines.clock);
    if (this.usesBinaryKeys) this.#writer.binaryKeys();
  }

  next(): Buffer | null {
    if (this.#unfinishedReply !== null) {
      if (this.#unfinishedReply.next().done === true) this.#unfinishedReply = null;
      return EMPTY_CHUNK;
    }

    while (this.#writer.size < this.#chunkBytes && !this.#sessionsDone) {
      this.#writeSession();
      // A large reply is encoded in its own turns, and framed in the next.
      if (this.#writer.size > LIMITS.turnBytes) return EMPTY_CHUNK;
    }

    if (this.#writer.size < this.#chunkBytes && this.#nextKey !== null) {
      this.#nextKey = this.#versions.scanPacked(this.#pin, this.#nextKey, (key, version) => {
        this.#writer.key(key, version);
        return this.#writer.size < this.#chunkBytes;
      });
      // The scan has paused after skipping many keys that are newer than the snapshot.
      if (this.#writer.size < this.#chunkBytes && this.#nextKey !== null) return EMPTY_CHUNK;
    }

    while (this.#writer.size < this.#chunkBytes && this.#leasesDone < this.#leases.length) {
      this.#writeLease();
    }

    return this.#writer.size === 0 ? null : this.#writer.take();
  }

  [Symbol.dispose](): void {
    this.#versions.unpin(this.#pin);
    this.#sessionSnapshot[Symbol.dispose]();
  }

  #writeSession(): void {
    if (this.#replies.length === 0) {
      const { done, value } = this.#sessions.next();
      this.#sessionsDone = done === true;
      if (done === true) return;
      this.#writer.session(value);
      this.#replies = value.replies.toReversed();
    }

    for (let reply = this.#replies.pop(); reply !== undefined; reply = this.#replies.pop()) {
      const writing = this.#writer.reply(...reply);
      if (writing.next().done !== true) this.#unfinishedReply = writing;
      if (this.#unfinishedReply !== null || this.#writer.size > MAX_SESSION_CHUNK_BYTES) return;
    }
  }

  #writeLease(): void {
    const lease = this.#leases[this.#leasesDone];
    if (lease !== undefined) this.#writer.lease(lease.id, lease.ttlMs);
    else if (this.#userCompactedBelow !== null) this.#writer.transactions(this.#userCompactedBelow);
    if (lease === undefined && this.#usesEtcd) this.#writer.etcd();
    if (lease?.alias !== undefined) this.#writer.alias(lease.id, lease.alias);
    this.#leasesDone += 1;
  }
}

/**
 * Builds a state machine from a snapshot. Call `add` for each chunk in order, and then `finish`,
 * which verifies the result.
 */
export class SnapshotRestorer {
  readonly #parts: KvMachineParts;
  #revision: Revision | null = null;
  #session: number | null = null;
  #userCompactedBelow: Revision | null = null;
  #level = FIRST_LEVEL;
  #usesEtcd = false;
  #hasBinaryKeysRecord = false;
  readonly #binaryKeys: string[] = [];
  readonly #expiring = { keys: [] as string[], ids: [] as number[] };
  /** Release 0.15.0 takes a deadline for a lease, and its backups have a record of that lease. */
  readonly #falseLeases: (readonly [id: number, ttlMs: number])[] = [];
  /**
   * Whether a key has a lease or a binary value. Only a store that has used extended commands can
   * have such keys.
   */
  #hasExtendedKeys = false;

  /**
   * Begins with an empty state. `limits` apply to client sessions; the default is in
   * base/limits.ts.
   */
  constructor(limits?: ClientSessionLimits) {
    this.#parts = createEmptyParts(limits);
  }

  /**
   * Adds the next chunk of the snapshot to the state. Throws for an invalid chunk, and for chunks
   * in the wrong order.
   */
  add(bytes: Buffer): void {
    const { deadlines, leases, sessions, sum, versions } = this.#parts;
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
        if (record.keyAt === null && !key.isWellFormed()) this.#binaryKeys.push(key);
        if (record.lease !== 0) this.#attach(record.lease, key);
        if (record.lease !== 0 || !record.isText) this.#hasExtendedKeys = true;
      },
      transactions: (below) => {
        this.#checkState();
        if (this.#userCompactedBelow !== null) {
          throw new RangeError('the transactions record occurs twice');
        }
        this.#userCompactedBelow = asRevision(below);
        sum.add(hashTransactionMarker(below));
      },
      lease: (id, ttlMs) => {
        if (this.#userCompactedBelow === null) {
          throw new RangeError('leases come after the use of transactions');
        }
        if (isDeadlineId(id)) this.#falseLeases.push([id, ttlMs]);
        else leases.restore(id, ttlMs);
      },
      clock: (clock) => deadlines.advance(clock),
      binaryKeys: () => {
        this.#hasBinaryKeysRecord = true;
      },
      level: (level) => {
        this.#level = level;
        sum.add(hashLevel(level));
      },
      etcd: () => {
        this.#usesEtcd = true;
        sum.add(hashEtcdMarker());
      },
      alias: (id, alias) => leases.setAlias(id, alias),
    });
  }

  /**
   * Returns the restored state machine. Throws if its state does not match the summary in the
   * snapshot's footer.
   */
  finish({ keys, sessions, hash }: SnapshotCountsAndHash): KvMachine {
    if (this.#revision === null) throw new RangeError('the snapshot has no state');
    this.#parts.versions.restored();
    const lost = this.#parts.leases.findUnrestored();
    if (lost !== null) throw new RangeError(`a key is attached to lease ${lost}, which is missing`);
    if (this.#hasExtendedKeys && this.#userCompactedBelow === null) {
      throw new RangeError('the transactions record is missing');
    }

    const size = this.#parts.versions.newest.size;
    if (size !== keys || this.#parts.sessions.size !== sessions) {
      throw new RangeError(
        `the snapshot does not contain the ${keys} keys and ${sessions} sessions that it declares`,
      );
    }
    this.#checkHash(this.#revision, hash);
    this.#restoreDeadlines();

    return new KvMachine({
      ...this.#parts,
      revision: this.#revision,
      userCompactedBelow: this.#userCompactedBelow,
      level: this.#level,
      usesEtcd: this.#usesEtcd,
      usesBinaryKeys: this.#usesBinaryKeys,
    });
  }

  #attach(id: number, key: string): void {
    if (!isDeadlineId(id)) {
      this.#parts.leases.attach(id, key);
      return;
    }
    this.#expiring.keys.push(key);
    this.#expiring.ids.push(id);
  }

  /** The hash of a backup leaves out binary keys, and includes all its records of leases. */
  #checkHash(revision: Revision, declared: number): void {
    const { sum } = this.#parts;
    for (const lease of this.#falseLeases) sum.add(hashLease(...lease));
    const backupHash = hashWithRevision(sum, revision);
    for (const lease of this.#falseLeases) sum.remove(hashLease(...lease));

    if (this.#usesBinaryKeys) sum.add(hashBinaryKeysMarker());
    for (const key of this.#binaryKeys) sum.add(hashKeyBytes(key));
    const actual = this.#hasBinaryKeysRecord ? hashWithRevision(sum, revision) : backupHash;
    if (actual !== declared) throw new RangeError("the state does not match the snapshot's hash");
  }

  get #usesBinaryKeys(): boolean {
    return this.#hasBinaryKeysRecord || this.#binaryKeys.length > 0;
  }

  /** A backup names no level, but only a cluster of level 7 can let its keys expire. */
  #restoreDeadlines(): void {
    const { deadlines, sum } = this.#parts;
    deadlines.restore(this.#expiring.keys, this.#expiring.ids);
    if (this.#level > FIRST_LEVEL || (deadlines.size === 0 && deadlines.clock === 0)) return;

    this.#level = 7;
    sum.add(hashLevel(this.#level));
  }

  #checkState(): void {
    if (this.#revision === null) throw new RangeError('the state comes first, and once');
  }
}
