/**
 * The state machine of the key-value store: keys, leases, sessions and the recent history.
 *
 * The replica calls `beginEntry` for each committed entry, in the order of the log. The result depends only on the log, so every
 * replica reaches the same state and the same `hash`. A command with a session passes through the session table first, so that a
 * retry is not applied twice. All key changes of one command share one revision. The other methods read the state; the caller
 * must make sure that it is recent enough (`Replica.read`).
 *
 * A command that changes many keys may leave its revision unfinished, for `continueRevision`. Every method that reads or writes
 * keys finishes it first, so no caller sees half a revision (docs/decisions/0020-large-revisions.md).
 */

import { assert } from '../../base/assert.ts';
import { asRevision, asWallClockTime, type LogIndex, type Revision, type WallClockTime } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { splitBatch } from './batch-text.ts';
import { hasBinaryKeys } from './binary-key-text.ts';
import { countKeyChangeUtf16Units } from './change.ts';
import { decodeKvCommand } from './command-text.ts';
import {
  type EtcdTransactionCommand,
  type KvCommand,
  type KvCommandRefusalReason,
  type KvCommandReply,
  needsEtcdFeature,
  needsTransactionFeature,
  type RangeQuery,
  type SessionRequestId,
  type StoredKeyValue,
  type StoredRange,
  type TransactionCommand,
} from './commands.ts';
import { findDroppedPuts } from './dropped-puts.ts';
import {
  type KeyChange,
  type KeyChangeOrigin,
  KvHistory,
  type ReadonlyRevisionHistory,
  type RevisionHistoryLimits,
} from './history.ts';
import { type HistoryResult, type KeyHistoryQuery, readKeyHistory } from './key-history.ts';
import { type EndedLease, type Lease, LeaseTable, type ReadonlyLeaseTable } from './lease-table.ts';
import { type StoredValue, unitsOf } from './memory/value-bytes.ts';
import { readRangeAtRevision } from './past-range.ts';
import { measurePrefixUsage, type PrefixUsageReport, type WriterLookup } from './prefix-usage.ts';
import { DEFAULT_RANGE_LIMITS, type KeyRangeBounds, type RangeLimits, readCurrentRange } from './range.ts';
import { RevisionView } from './revision-view.ts';
import { type ClientSessionLimits, type KeptReply, SessionTable } from './session-table.ts';
import { StateHashSum } from './state-hash.ts';
import {
  hashBinaryKeysMarker,
  hashClientSession,
  hashEtcdMarker,
  hashKeyBytes,
  hashKeyValue,
  hashLease,
  hashLeaseAlias,
  hashSessionReply,
  hashTransactionMarker,
  hashWithRevision,
} from './state-parts.ts';
import { type EvaluatedTransaction, evaluateTransaction, type TransactionWrite } from './transaction.ts';
import { VersionedKeyStore } from './versions.ts';

type AnyTransaction = TransactionCommand | EtcdTransactionCommand;
type Write = Exclude<KvCommand, { type: 'open-session' }>;

export interface AppliedCommandResult {
  readonly reply: KvCommandReply;
  /** Changes of keys that the command made, all in one revision. Empty if it changed no key. */
  readonly changes: readonly KeyChange[];
}

export interface KvMachineParts {
  readonly versions: VersionedKeyStore;
  readonly sessions: SessionTable;
  /** Hash of the store's whole state, which replicas compare. `versions`, `sessions` and `leases` add their parts to it. */
  readonly sum: StateHashSum;
  readonly revision: Revision;
  readonly leases: LeaseTable;
  /** A user has compacted the revisions before this one; null until the first extended command is applied. */
  readonly userCompactedBelow: Revision | null;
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
    userCompactedBelow: null,
    usesEtcd: false,
    usesBinaryKeys: false,
  };
}

/** A revision whose reply is decided, but whose keys are not all changed yet. */
interface UnfinishedRevision {
  /** In the order of the changes. */
  readonly keys: readonly string[];
  /** A key that has no write here is deleted. */
  readonly writes: ReadonlyMap<string, TransactionWrite>;
  readonly origin: KeyChangeOrigin;
  /** Ranges that contain all deleted keys. */
  readonly deletes: readonly KeyRangeBounds[];
  /** The changes so far. It is emptied if the history has no room for them, so that the deleted values do not fill the heap. */
  readonly changes: KeyChange[];
  doneKeys: number;
  doneUnits: number;
}

const NO_WRITES: UnfinishedRevision['writes'] = new Map();
const EVERY_KEY: UnfinishedRevision['deletes'] = [{ start: '', end: null }];
const NO_CHANGES: readonly KeyChange[] = [];
const UNREADABLE: AppliedCommandResult = { reply: { type: 'session-expired' }, changes: NO_CHANGES };

export class KvMachine {
  readonly #versions: VersionedKeyStore;
  readonly #sessions: SessionTable;
  /** Sum of the hashes of all keys, sessions, replies and leases, from which the hash of the store's state is computed. */
  readonly #sum: StateHashSum;
  readonly #leases: LeaseTable;
  #userCompactedBelow: Revision | null;
  #usesEtcd: boolean;
  #usesBinaryKeys: boolean;
  #revision: Revision;
  #history: KvHistory;
  #unfinished: UnfinishedRevision | null = null;

  /** Creates the key-value state machine: empty, or with the state that was restored from a snapshot (snapshot.ts). */
  constructor(restored: KvMachineParts = createEmptyParts()) {
    this.#versions = restored.versions;
    this.#sessions = restored.sessions;
    this.#sum = restored.sum;
    this.#leases = restored.leases;
    this.#userCompactedBelow = restored.userCompactedBelow;
    this.#revision = restored.revision;
    this.#usesEtcd = restored.usesEtcd;
    this.#usesBinaryKeys = restored.usesBinaryKeys;
    const isFirstEmpty = this.#revision === 1 && this.size === 0;
    this.#history = new KvHistory(isFirstEmpty ? asRevision(0) : this.#revision);
    if (isFirstEmpty) this.#history.addEmptyFirst();
  }

  /** The store's revision: 0 at first, one more with every command that changes keys (as in etcd, which starts at 1). */
  get revision(): Revision {
    return this.#revision;
  }

  get size(): number {
    return this.#versions.newest.size;
  }

  /** Approximate memory of the store's keys and values in bytes: equal on all replicas. */
  get dataBytes(): number {
    return this.#versions.dataBytes;
  }

  get sessionCount(): number {
    return this.#sessions.size;
  }

  hasUsedSequence(session: number, sequence: number): boolean {
    return this.#sessions.hasUsed(session, sequence);
  }

  keptReply(session: number, sequence: number): KeptReply | null {
    return this.#sessions.keptReply(session, sequence);
  }

  get leases(): ReadonlyMap<number, Lease> {
    return this.#leases.all;
  }

  /**
   * Whether an extended command (`needsTransactionFeature`) was ever applied to the store, which implies that all members
   * support them. Snapshots contain this fact.
   */
  get usesTransactions(): boolean {
    return this.#userCompactedBelow !== null;
  }

  /** Whether a command of etcd's API (`needsEtcdFeature`) was ever applied, which implies that all members support them. */
  get usesEtcd(): boolean {
    return this.#usesEtcd;
  }

  /** Whether the keys, the history or the kept replies may have keys that are not UTF-8. It stays true once it is. */
  get usesBinaryKeys(): boolean {
    return this.#usesBinaryKeys;
  }

  get leaseIds(): ReadonlyLeaseTable {
    return this.#leases;
  }

  /** The oldest revision at which the store can be read. */
  get compactedBelow(): Revision {
    const { compactedBelow } = this.#history;
    return this.#userCompactedBelow !== null && this.#userCompactedBelow > compactedBelow
      ? this.#userCompactedBelow
      : compactedBelow;
  }

  /** Applies the log entry at `index`, and returns the reply to each of its commands. A batch has several, other entries one. */
  applyEntry(index: LogIndex, data: string, time: WallClockTime): readonly KvCommandReply[] {
    return this.beginEntry(index, data, time, Number.POSITIVE_INFINITY);
  }

  /** Like `applyEntry`, but leaves a revision of more than `maxKeys` keys unfinished. */
  beginEntry(index: LogIndex, data: string, time: WallClockTime, maxKeys: number): readonly KvCommandReply[] {
    const replies = splitBatch(data).map((command) => this.#begin(index, command, time).reply);
    if (this.#unfinished !== null && this.#unfinished.keys.length <= maxKeys) this.finishRevision();
    return replies;
  }

  get hasUnfinishedRevision(): boolean {
    return this.#unfinished !== null;
  }

  /** Whether the unfinished revision has too many keys left to finish it in one turn. Reads should then wait. */
  get isBusy(): boolean {
    return this.#unfinished !== null && this.#unfinished.keys.length - this.#unfinished.doneKeys > LIMITS.changesPerRevision;
  }

  /** Changes up to `maxKeys` more keys of the unfinished revision, if there is one. The last key adds it to the history. */
  continueRevision(maxKeys: number): void {
    const unfinished = this.#unfinished;
    if (unfinished === null) return;
    const { keys, writes, deletes, origin, changes, doneKeys } = unfinished;
    this.#versions.inBulk(() => {
      for (const key of keys.slice(doneKeys, doneKeys + maxKeys)) {
        const write = writes.get(key) ?? null;
        const change = write === null ? this.#delete(key, origin) : this.#put(key, write.value, origin, write.lease);
        assert(change !== null, 'a revision deletes only keys that exist');
        unfinished.doneKeys += 1;
        unfinished.doneUnits += countKeyChangeUtf16Units(change);
        if (this.#history.hasRoomFor(keys.length, unfinished.doneUnits)) changes.push(change);
        else changes.length = 0;
      }
    });
    if (unfinished.doneKeys < keys.length) return;
    this.#unfinished = null;
    this.#revision = this.#nextRevision;
    if (changes.length === keys.length) this.#history.add(changes, deletes);
    else this.#history.skip(deletes);
  }

  finishRevision(): void {
    this.continueRevision(Number.POSITIVE_INFINITY);
  }

  /**
   * Applies one command of the log entry at `index`. An invalid command changes nothing and gets the reply
   * 'session-expired', which means an unknown outcome. Only a bug could write such a command to the log. It does not
   * fail an assertion, because that would stop all replicas, again after each restart.
   */
  apply(index: LogIndex, data: string, time: WallClockTime = asWallClockTime(0)): AppliedCommandResult {
    const result = this.#begin(index, data, time);
    this.finishRevision();
    return result;
  }

  /** The result's `changes` are complete once the revision is finished. */
  #begin(index: LogIndex, data: string, time: WallClockTime): AppliedCommandResult {
    this.finishRevision();
    const command = decodeKvCommand(data);
    if (command === null) return UNREADABLE;
    if (command.type === 'open-session') return { reply: this.#sessions.open(index), changes: NO_CHANGES };
    if (this.#userCompactedBelow === null && needsTransactionFeature(command)) this.#setCompactedBelow(asRevision(0));
    if (!this.#usesEtcd && needsEtcdFeature(command)) {
      this.#usesEtcd = true;
      this.#sum.add(hashEtcdMarker());
    }
    if (!this.#usesBinaryKeys && hasBinaryKeys(data)) {
      this.#usesBinaryKeys = true;
      this.#sum.add(hashBinaryKeysMarker());
    }
    const { request } = command;
    const origin = { index, time, session: request?.session ?? null };
    return request === null ? this.#write(command, origin) : this.#writeOnce(request, command, origin);
  }

  get(key: string): StoredKeyValue | null {
    this.finishRevision();
    return this.#versions.get(key);
  }

  /** Throws RpcError COMPACTED below `compactedBelow`, and INVALID_PARAMS above `revision`. */
  getAt(key: string, at: Revision): StoredKeyValue | null {
    this.finishRevision();
    this.#checkRevisionAvailable(at);
    return this.#history.at(key, this.#versions.get(key), at);
  }

  range(query: RangeQuery, limits: RangeLimits = DEFAULT_RANGE_LIMITS): StoredRange {
    this.finishRevision();
    return readCurrentRange(this.#versions, query, limits, this.#revision);
  }

  /** Reads a range of keys as they were at revision `at`; throws like `getAt`. */
  rangeAt(query: RangeQuery, at: Revision, limits: RangeLimits = DEFAULT_RANGE_LIMITS): StoredRange {
    this.finishRevision();
    this.#checkRevisionAvailable(at);
    return readRangeAtRevision(this.#versions, this.#history, query, limits, at);
  }

  /** Evaluates a read-only transaction on the current state, without a log entry. */
  readTransaction(command: AnyTransaction): KvCommandReply {
    this.finishRevision();
    const evaluated = this.#evaluate(command);
    if (typeof evaluated === 'string') return this.#refuse(evaluated).reply;
    const { succeeded, results, nested } = evaluated;
    return { type: 'transaction', succeeded, revision: this.#revision, results, ...(nested.length > 0 && { nested }) };
  }

  /** Counts keys, bytes and recent writes below `prefix`, grouped by the part of the key up to the next separator. */
  prefixUsage(prefix: string, separators: string, writerOf?: WriterLookup): PrefixUsageReport {
    this.finishRevision();
    return measurePrefixUsage(this.#versions.ranked, this.#history, prefix, separators, writerOf);
  }

  /**
   * History of the newest key changes, read-only. With the same limits, replicas that applied the
   * same entries have the same history.
   */
  get history(): ReadonlyRevisionHistory {
    return this.#history;
  }

  keyHistory(query: KeyHistoryQuery, limits?: RangeLimits): HistoryResult<StoredValue> {
    this.finishRevision();
    const result = readKeyHistory(this.#history, this.#versions.get(query.key), query, limits);
    return { ...result, compactedBelow: this.compactedBelow };
  }

  /** See `findDroppedPuts`. An empty result proves that a watch from revision `from` may continue after `history.compactedBelow`. */
  droppedPuts(range: KeyRangeBounds, from: number): readonly StoredKeyValue[] | null {
    this.finishRevision();
    return findDroppedPuts(this.#versions, this.#history, range, from);
  }

  /** Sets the limits of the history, and drops what exceeds them. Defaults are in base/limits.ts. */
  limitHistory(limits?: RevisionHistoryLimits): void {
    this.#history.limit(limits);
  }

  /** Gives a machine that was just restored from a snapshot the history of that snapshot. */
  restoreHistory(history: KvHistory, endedLeases: readonly EndedLease[]): void {
    this.#history = history;
    this.#leases.restoreEnded(endedLeases);
  }

  /** Returns a view of `range` at revision `at`; throws like `getAt`. Dispose of the view after use. */
  view(range: KeyRangeBounds, at: Revision): RevisionView {
    this.finishRevision();
    this.#checkRevisionAvailable(at);
    return new RevisionView(this.#versions, this.#history, range, at);
  }

  /** The live parts, for a snapshot. Writes can continue, because the snapshot pins the current revision. */
  parts(): KvMachineParts {
    this.finishRevision();
    return {
      versions: this.#versions,
      sessions: this.#sessions,
      sum: this.#sum,
      revision: this.#revision,
      leases: this.#leases,
      userCompactedBelow: this.#userCompactedBelow,
      usesEtcd: this.#usesEtcd,
      usesBinaryKeys: this.#usesBinaryKeys,
    };
  }

  /** The hash of the whole state, sessions included, in [0, 2^53). It is updated with each change, so reading it is cheap. */
  hash(): number {
    this.finishRevision();
    return hashWithRevision(this.#sum, this.#revision);
  }

  /** The hash of the store's state, recomputed from all data, to verify `hash`. For tests and restored stores. */
  recomputedHash(): number {
    this.finishRevision();
    const sum = new StateHashSum();
    const list = this.#versions.newest;
    for (let place = list.first; place !== 0; place = list.next(place)) {
      const kv = list.payloadAt(place);
      sum.add(hashKeyValue(kv));
      if (this.#isBinary(kv.key)) sum.add(hashKeyBytes(kv.key));
    }
    for (const { id, usedAt, forgotten, replies } of this.#sessions.records()) {
      sum.add(hashClientSession(id, usedAt, forgotten));
      for (const [sequence, reply] of replies) sum.add(hashSessionReply(id, sequence, reply));
    }
    for (const { id, ttlMs, alias } of this.leases.values()) {
      sum.add(hashLease(id, ttlMs));
      if (alias !== undefined) sum.add(hashLeaseAlias(id, alias));
    }
    if (this.#usesBinaryKeys) sum.add(hashBinaryKeysMarker());
    if (this.#usesEtcd) sum.add(hashEtcdMarker());
    if (this.#userCompactedBelow !== null) sum.add(hashTransactionMarker(this.#userCompactedBelow));
    return hashWithRevision(sum, this.#revision);
  }

  #isBinary(key: string): boolean {
    return this.#usesBinaryKeys && !key.isWellFormed();
  }

  #checkRevisionAvailable(at: Revision): void {
    const { compactedBelow } = this;
    if (at > this.#revision) {
      throw new RpcError('INVALID_PARAMS', { detail: `revision ${at} is in the future; the newest is ${this.#revision}` });
    }
    if (at < compactedBelow) {
      throw new RpcError('COMPACTED', {
        compactedBelow,
        detail: `revision ${at} is compacted; the oldest available is ${compactedBelow}`,
      });
    }
  }

  #writeOnce(request: SessionRequestId, command: Write, origin: KeyChangeOrigin): AppliedCommandResult {
    let changes = NO_CHANGES;
    const reply = this.#sessions.applyOnce(origin.index, request, () => {
      const applied = this.#write(command, origin);
      changes = applied.changes;
      return applied.reply;
    });
    return { reply, changes };
  }

  #write(command: Write, origin: KeyChangeOrigin): AppliedCommandResult {
    switch (command.type) {
      case 'put': {
        const changes = this.#recordRevision([this.#put(command.key, command.value, origin)]);
        return { reply: { type: 'put', revision: this.#revision }, changes };
      }
      case 'delete': {
        const change = this.#delete(command.key, origin);
        const changes = change === null ? NO_CHANGES : this.#recordRevision([change]);
        return { reply: { type: 'delete', deleted: change !== null, revision: this.#revision }, changes };
      }
      case 'cas':
        return this.#compareAndSwap(command, origin);
      case 'transaction':
        return this.#transact(command, origin);
      case 'etcd-transaction':
        // A new etcd starts at revision 1, so an empty store first gets a revision without changes.
        if (this.#revision === 0) {
          this.#revision = this.#nextRevision;
          this.#history.addEmptyFirst();
        }
        return this.#transact(command, origin);
      case 'grant-lease': {
        if (command.alias !== undefined && this.#leases.find(command.alias) !== null) return this.#refuse('lease-exists');
        if (this.leases.size >= LIMITS.leases) return this.#refuse('too-many-leases');
        const lease = this.#leases.grant(origin.index, command.ttlMs, command.alias);
        return { reply: { type: 'lease', lease, ttlMs: command.ttlMs }, changes: NO_CHANGES };
      }
      case 'revoke-lease':
        return this.#revoke(command.lease, origin);
      case 'compact':
        return this.#compact(command.revision);
    }
  }

  #compareAndSwap({ key, expect, value }: Extract<Write, { type: 'cas' }>, origin: KeyChangeOrigin): AppliedCommandResult {
    const kv = this.#versions.get(key);
    if (kv === null ? expect === null : unitsOf(kv.value) === expect?.length && kv.value.toString() === expect) {
      const changes = this.#recordRevision([this.#put(key, value, origin)]);
      return { reply: { type: 'cas', swapped: true, current: value, revision: this.#revision }, changes };
    }
    return { reply: { type: 'cas', swapped: false, current: kv?.value ?? null, revision: this.#revision }, changes: NO_CHANGES };
  }

  #refuse(reason: KvCommandRefusalReason): AppliedCommandResult {
    return { reply: { type: 'refused', reason, revision: this.#revision }, changes: NO_CHANGES };
  }

  #evaluate(command: AnyTransaction): EvaluatedTransaction | KvCommandRefusalReason {
    return evaluateTransaction({ versions: this.#versions, leases: this.#leases, next: this.#nextRevision }, command);
  }

  #transact(command: AnyTransaction, origin: KeyChangeOrigin): AppliedCommandResult {
    const evaluated = this.#evaluate(command);
    if (typeof evaluated === 'string') return this.#refuse(evaluated);
    const { changed, writes, deletes, results, succeeded, nested } = evaluated;
    const branches = nested.length > 0 && { nested };
    const { revision, changes } = this.#beginRevision(changed, writes, origin, deletes);
    return { reply: { type: 'transaction', succeeded, revision, results, ...branches }, changes };
  }

  #revoke(id: number, origin: KeyChangeOrigin): AppliedCommandResult {
    const lease = this.leases.get(id);
    // Each replica may hold a lease's keys in another order, but all must make the same changes.
    const keys = lease === undefined ? [] : this.#versions.inOrder(lease.keys);
    this.#leases.compact(this.#history.heldAfter);
    this.#leases.remove(id, this.#nextRevision);
    const { revision, changes } = this.#beginRevision(keys, NO_WRITES, origin);
    return { reply: { type: 'revoked', revoked: lease !== undefined, deleted: keys.length, revision }, changes };
  }

  /** Returns the revision that the store will have after these keys are changed, and the list that collects their changes. */
  #beginRevision(
    keys: readonly string[],
    writes: UnfinishedRevision['writes'],
    origin: KeyChangeOrigin,
    deletes: UnfinishedRevision['deletes'] = EVERY_KEY,
  ): { readonly revision: Revision; readonly changes: readonly KeyChange[] } {
    if (keys.length === 0) return { revision: this.#revision, changes: NO_CHANGES };
    this.#unfinished = { keys, writes, origin, deletes, changes: [], doneKeys: 0, doneUnits: 0 };
    return { revision: this.#nextRevision, changes: this.#unfinished.changes };
  }

  #compact(revision: Revision): AppliedCommandResult {
    if (revision > this.#revision) return this.#refuse('future-revision');
    if (revision <= (this.#userCompactedBelow ?? 0)) return this.#refuse('compacted');
    this.#setCompactedBelow(revision);
    // Compaction keeps the key changes of `revision` itself, so that a watch may begin with them.
    this.#history.compact(asRevision(revision - 1));
    return { reply: { type: 'compacted', compactedBelow: revision, revision: this.#revision }, changes: NO_CHANGES };
  }

  #setCompactedBelow(revision: Revision): void {
    if (this.#userCompactedBelow !== null) this.#sum.remove(hashTransactionMarker(this.#userCompactedBelow));
    this.#userCompactedBelow = revision;
    this.#sum.add(hashTransactionMarker(revision));
  }

  get #nextRevision(): Revision {
    return asRevision(this.#revision + 1);
  }

  /** Writes a key. This is a change even if the value stays the same. The key is detached from its previous lease. */
  #put(key: string, value: StoredValue, origin: KeyChangeOrigin, lease = 0): KeyChange {
    const revision = this.#nextRevision;
    const { kv, previous } = this.#versions.put(key, value, revision, lease);
    if (previous?.lease !== undefined) this.#leases.detach(previous.lease, kv.key);
    if (lease !== 0) this.#leases.attach(lease, kv.key);
    if (previous !== null)
      return { type: 'put', revision, origin, kv, previous: this.#history.shared(previous), deletedAt: null };
    if (this.#isBinary(key)) this.#sum.add(hashKeyBytes(key));
    return { type: 'put', revision, origin, kv, previous, deletedAt: this.#history.deletionOf(key) };
  }

  /** Deletes a key from the store, and detaches it from its lease. Returns null if the key does not exist. */
  #delete(key: string, origin: KeyChangeOrigin): KeyChange | null {
    const revision = this.#nextRevision;
    const previous = this.#versions.delete(key, revision);
    if (previous === null) return null;
    if (this.#isBinary(key)) this.#sum.remove(hashKeyBytes(key));
    if (previous.lease !== undefined) this.#leases.detach(previous.lease, previous.key);
    return { type: 'delete', revision, origin, key: previous.key, previous: this.#history.shared(previous) };
  }

  /** Adds the command's key changes to the history as the next revision. */
  #recordRevision(changes: readonly KeyChange[]): readonly KeyChange[] {
    this.#revision = this.#nextRevision;
    this.#history.add(changes);
    return changes;
  }
}
