/**
 * The data of the store, and how a revision changes it. Each change of a key also updates its
 * lease, the history and the hash.
 *
 * `KvMachine` decides what a command does. It changes one key with `put` or `delete`, and several
 * with `beginRevision`. Such a revision stays unfinished until `continueRevision` has changed all
 * its keys, which may take several turns (docs/decisions/0020-large-revisions.md). No key may be
 * read or written before that.
 */

import { assert } from '../../base/assert.ts';
import { asRevision, type Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { StateHashSum } from '../../base/state-hash.ts';
import { isDeadlineId } from '../../protocol/keys/deadline.ts';
import type { KeyChangeOrigin } from '../../protocol/keys/history.ts';
import type { KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import { FIRST_LEVEL } from '../../protocol/raft/level.ts';
import type {
  BulkPut,
  EtcdTransactionCommand,
  KvCommandRefusalReason,
  TransactionCommand,
} from './commands.ts';
import type { Deadlines } from './deadlines.ts';
import { KvHistory } from './history.ts';
import type { EndedLease, LeaseTable } from './lease-table.ts';
import type { KvMachineParts } from './machine-parts.ts';
import type { StoredValue } from './memory/value-bytes.ts';
import type { SessionTable } from './session-table.ts';
import { StateMarks } from './state-marks.ts';
import { hashKeyBytes, hashWithRevision } from './state-parts.ts';
import {
  type EvaluatedTransaction,
  evaluateTransaction,
  type TransactionWrite,
} from './transaction.ts';
import type { OnKeyChange, VersionedKeyStore } from './versions.ts';

/** A revision whose reply is decided, but whose keys are not all changed yet. */
interface UnfinishedRevision {
  /** In the order of the changes. */
  readonly keys: readonly string[];
  /** A key that has no write here is deleted. */
  readonly writes: ReadonlyMap<string, TransactionWrite>;
  readonly origin: KeyChangeOrigin;
  /** Ranges that contain all deleted keys. */
  readonly deletes: readonly KeyRangeBounds[];
  doneKeys: number;
}

const EVERY_KEY: UnfinishedRevision['deletes'] = [{ start: '', end: null }];

export class KvState {
  readonly versions: VersionedKeyStore;
  readonly sessions: SessionTable;
  readonly leases: LeaseTable;
  readonly deadlines: Deadlines;
  readonly marks: StateMarks;
  readonly #sum: StateHashSum;
  #revision: Revision;
  #history: KvHistory;
  #unfinished: UnfinishedRevision | null = null;

  constructor(restored: KvMachineParts) {
    this.versions = restored.versions;
    this.sessions = restored.sessions;
    this.leases = restored.leases;
    this.deadlines = restored.deadlines;
    this.marks = new StateMarks(restored);
    this.#sum = restored.sum;
    this.#revision = restored.revision;
    const isFirstEmpty = this.#revision === 1 && this.versions.newest.size === 0;
    this.#history = new KvHistory(isFirstEmpty ? asRevision(0) : this.#revision);
    this.#history.attach(this.versions);
    if (isFirstEmpty) this.#history.addEmptyFirst();
  }

  get revision(): Revision {
    return this.#revision;
  }

  get nextRevision(): Revision {
    return asRevision(this.#revision + 1);
  }

  get history(): KvHistory {
    return this.#history;
  }

  /** The keys that the unfinished revision has yet to change; 0 if there is no such revision. */
  get unfinishedKeys(): number {
    return this.#unfinished === null ? 0 : this.#unfinished.keys.length - this.#unfinished.doneKeys;
  }

  /** Writes one key as the next revision. */
  put(key: string, value: StoredValue, origin: KeyChangeOrigin, ttlMs?: number): void {
    this.#put(
      key,
      value,
      ttlMs === undefined ? 0 : this.deadlines.idAfter(ttlMs),
      this.#onChangeBy(origin),
    );
    this.#endRevision();
  }

  /** Writes keys in order. A revision ends after `perRevision` keys, and before a repeated one. */
  putAll(
    puts: readonly BulkPut[],
    perRevision: number,
    lease: number,
    origin: KeyChangeOrigin,
  ): void {
    const onChange = this.#onChangeBy(origin);
    const keys = new Set<string>();
    for (const { key, ttlMs, value } of puts) {
      if (keys.size === perRevision || keys.has(key)) {
        this.#endRevision();
        keys.clear();
      }
      this.#put(key, value, ttlMs === undefined ? lease : this.deadlines.idAfter(ttlMs), onChange);
      if (perRevision === 1) this.#endRevision();
      else keys.add(key);
    }
    if (keys.size > 0) this.#endRevision();
  }

  /** Deletes one key as the next revision. If the key does not exist, there is no new revision. */
  delete(key: string, origin: KeyChangeOrigin): boolean {
    const existed = this.versions.delete(key, this.nextRevision, this.#onChangeBy(origin));
    if (existed) this.#endRevision();
    return existed;
  }

  /** Gives an empty store revision 1, without changes. */
  addEmptyFirstRevision(): void {
    this.#revision = this.nextRevision;
    this.#history.addEmptyFirst();
  }

  /** Works out what a transaction would do, and changes nothing. */
  evaluate(
    command: TransactionCommand | EtcdTransactionCommand,
  ): EvaluatedTransaction | KvCommandRefusalReason {
    return evaluateTransaction(this, command);
  }

  /**
   * Whether a key may be written with this deadline. A past one is accepted, since an update keeps
   * that of a key that is due but not deleted yet. At the first level, it is the id of a missing lease.
   */
  acceptsDeadline(id: number): boolean {
    if (this.marks.level === FIRST_LEVEL || !isDeadlineId(id)) return false;
    return id <= this.deadlines.idAfter(LIMITS.maxLeaseTtlMs);
  }

  /** The lease or deadline with this id in etcd's API; null if there is none. */
  findLeaseOrDeadline(publicId: string): number | null {
    const id = Number(publicId);
    return this.leases.find(publicId) ?? (this.acceptsDeadline(id) ? id : null);
  }

  /** Returns the revision that the store will have after these keys are changed. */
  beginRevision(
    keys: readonly string[],
    writes: UnfinishedRevision['writes'],
    origin: KeyChangeOrigin,
    deletes: UnfinishedRevision['deletes'] = EVERY_KEY,
  ): Revision {
    if (keys.length === 0) return this.#revision;
    this.#unfinished = { keys, writes, origin, deletes, doneKeys: 0 };
    this.#history.beginRevision(keys.length);
    return this.nextRevision;
  }

  /** Changes up to `maxKeys` more keys of the unfinished revision, if there is one. */
  continueRevision(maxKeys: number): void {
    const unfinished = this.#unfinished;
    if (unfinished === null) return;

    const { keys, writes, deletes, origin, doneKeys } = unfinished;
    const onChange = this.#onChangeBy(origin);
    this.versions.inBulk(() => {
      for (const key of keys.slice(doneKeys, doneKeys + maxKeys)) {
        const write = writes.get(key);
        if (write === undefined) {
          const existed = this.versions.delete(key, this.nextRevision, onChange);
          assert(existed, 'a revision deletes only keys that exist');
        } else {
          this.#put(key, write.value, write.lease, onChange);
        }
        unfinished.doneKeys += 1;
      }
    });

    if (unfinished.doneKeys < keys.length) return;
    this.#unfinished = null;
    this.#endRevision(deletes);
  }

  finishRevision(): void {
    this.continueRevision(Number.POSITIVE_INFINITY);
  }

  restoreHistory(history: KvHistory, endedLeases: readonly EndedLease[]): void {
    this.#history = history;
    history.attach(this.versions);
    history.hidePrevious(this.marks.userCompactedBelow ?? asRevision(0));
    this.leases.restoreEnded(endedLeases);
  }

  parts(): KvMachineParts {
    this.finishRevision();
    return {
      versions: this.versions,
      sessions: this.sessions,
      sum: this.#sum,
      revision: this.#revision,
      leases: this.leases,
      deadlines: this.deadlines,
      userCompactedBelow: this.marks.userCompactedBelow,
      level: this.marks.level,
      usesEtcd: this.marks.usesEtcd,
      usesBinaryKeys: this.marks.usesBinaryKeys,
    };
  }

  hash(): number {
    this.finishRevision();
    return hashWithRevision(this.#sum, this.#revision);
  }

  /** Writes a key in the next revision. This is a change even if the value stays the same. */
  #put(key: string, value: StoredValue, lease: number, onChange: OnKeyChange): void {
    this.versions.put(key, value, this.nextRevision, lease, onChange);
  }

  /** Keeps the history, the leases and the hash in step with each change of a key. */
  #onChangeBy(origin: KeyChangeOrigin): OnKeyChange {
    return (key, previous, written, length) => {
      this.#history.add(key, previous, written, length, origin);
      if (previous !== null && previous.lease !== 0) {
        this.#tableOf(previous.lease).detach(previous.lease, key);
      }
      if (written !== null && written.lease !== 0) {
        this.#tableOf(written.lease).attach(written.lease, key);
      }
      if (previous === null && this.#isBinary(key)) this.#sum.add(hashKeyBytes(key));
      if (written === null && this.#isBinary(key)) this.#sum.remove(hashKeyBytes(key));
    };
  }

  #tableOf(lease: number): Deadlines | LeaseTable {
    return isDeadlineId(lease) ? this.deadlines : this.leases;
  }

  #endRevision(deletes: UnfinishedRevision['deletes'] = EVERY_KEY): void {
    this.#revision = this.nextRevision;
    this.#history.endRevision(deletes);
  }

  #isBinary(key: string): boolean {
    return this.marks.usesBinaryKeys && !key.isWellFormed();
  }
}
