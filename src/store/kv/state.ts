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
import type { StateHashSum } from '../../base/state-hash.ts';
import type { KeyChangeOrigin } from '../../protocol/keys/history.ts';
import type { KeyRangeBounds } from '../../protocol/keys/key-range.ts';
import { countKeyChangeUtf16Units } from './change.ts';
import type {
  BulkPut,
  EtcdTransactionCommand,
  KvCommandRefusalReason,
  TransactionCommand,
} from './commands.ts';
import { type KeyChange, KvHistory } from './history.ts';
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
import type { VersionedKeyStore } from './versions.ts';

/** A revision whose reply is decided, but whose keys are not all changed yet. */
interface UnfinishedRevision {
  /** In the order of the changes. */
  readonly keys: readonly string[];
  /** A key that has no write here is deleted. */
  readonly writes: ReadonlyMap<string, TransactionWrite>;
  readonly origin: KeyChangeOrigin;
  /** Ranges that contain all deleted keys. */
  readonly deletes: readonly KeyRangeBounds[];
  /**
   * The changes so far. It is emptied if the history has no room for them, so that the deleted
   * values do not fill the heap.
   */
  readonly changes: KeyChange[];
  doneKeys: number;
  doneUnits: number;
}

const EVERY_KEY: UnfinishedRevision['deletes'] = [{ start: '', end: null }];
export const NO_CHANGES: readonly KeyChange[] = [];

export class KvState {
  readonly versions: VersionedKeyStore;
  readonly sessions: SessionTable;
  readonly leases: LeaseTable;
  readonly marks: StateMarks;
  readonly #sum: StateHashSum;
  #revision: Revision;
  #history: KvHistory;
  #unfinished: UnfinishedRevision | null = null;

  constructor(restored: KvMachineParts) {
    this.versions = restored.versions;
    this.sessions = restored.sessions;
    this.leases = restored.leases;
    this.marks = new StateMarks(restored);
    this.#sum = restored.sum;
    this.#revision = restored.revision;
    const isFirstEmpty = this.#revision === 1 && this.versions.newest.size === 0;
    this.#history = new KvHistory(isFirstEmpty ? asRevision(0) : this.#revision);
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
  put(key: string, value: StoredValue, origin: KeyChangeOrigin): readonly KeyChange[] {
    return this.#recordRevision([this.#put(key, value, origin)]);
  }

  /** Writes keys in order. A revision ends after `perRevision` keys, and before a repeated one. */
  putAll(
    puts: readonly BulkPut[],
    perRevision: number,
    lease: number,
    origin: KeyChangeOrigin,
  ): void {
    const changes = new Map<string, KeyChange>();
    for (const { key, value } of puts) {
      if (changes.size === perRevision || changes.has(key)) {
        this.#recordRevision([...changes.values()]);
        changes.clear();
      }
      changes.set(key, this.#put(key, value, origin, lease));
    }
    this.#recordRevision([...changes.values()]);
  }

  /** Deletes one key as the next revision. If the key does not exist, there is no new revision. */
  delete(key: string, origin: KeyChangeOrigin): readonly KeyChange[] {
    const change = this.#delete(key, origin);
    return change === null ? NO_CHANGES : this.#recordRevision([change]);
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
    return evaluateTransaction(
      { versions: this.versions, leases: this.leases, next: this.nextRevision },
      command,
    );
  }

  /**
   * Returns the revision that the store will have after these keys are changed, and the list that
   * collects their changes.
   */
  beginRevision(
    keys: readonly string[],
    writes: UnfinishedRevision['writes'],
    origin: KeyChangeOrigin,
    deletes: UnfinishedRevision['deletes'] = EVERY_KEY,
  ): { readonly revision: Revision; readonly changes: readonly KeyChange[] } {
    if (keys.length === 0) return { revision: this.#revision, changes: NO_CHANGES };
    this.#unfinished = { keys, writes, origin, deletes, changes: [], doneKeys: 0, doneUnits: 0 };
    return { revision: this.nextRevision, changes: this.#unfinished.changes };
  }

  /**
   * Changes up to `maxKeys` more keys of the unfinished revision, if there is one. The last key
   * adds it to the history.
   */
  continueRevision(maxKeys: number): void {
    const unfinished = this.#unfinished;
    if (unfinished === null) return;

    const { keys, writes, deletes, origin, changes, doneKeys } = unfinished;
    this.versions.inBulk(() => {
      for (const key of keys.slice(doneKeys, doneKeys + maxKeys)) {
        const write = writes.get(key) ?? null;
        const change =
          write === null
            ? this.#delete(key, origin)
            : this.#put(key, write.value, origin, write.lease);
        assert(change !== null, 'a revision deletes only keys that exist');
        unfinished.doneKeys += 1;
        unfinished.doneUnits += countKeyChangeUtf16Units(change);
        if (this.#history.hasRoomFor(keys.length, unfinished.doneUnits)) changes.push(change);
        else changes.length = 0;
      }
    });

    if (unfinished.doneKeys < keys.length) return;
    this.#unfinished = null;
    this.#revision = this.nextRevision;
    if (changes.length === keys.length) this.#history.add(changes, deletes);
    else this.#history.skip(deletes);
  }

  finishRevision(): void {
    this.continueRevision(Number.POSITIVE_INFINITY);
  }

  restoreHistory(history: KvHistory, endedLeases: readonly EndedLease[]): void {
    this.#history = history;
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

  /**
   * Writes a key. This is a change even if the value stays the same. The key is detached from its
   * previous lease.
   */
  #put(key: string, value: StoredValue, origin: KeyChangeOrigin, lease = 0): KeyChange {
    const revision = this.nextRevision;
    const { kv, previous } = this.versions.put(key, value, revision, lease);
    if (previous?.lease !== undefined) this.leases.detach(previous.lease, kv.key);
    if (lease !== 0) this.leases.attach(lease, kv.key);
    if (previous !== null) {
      return {
        type: 'put',
        revision,
        origin,
        kv,
        previous: this.#history.shared(previous),
        deletedAt: null,
      };
    }

    if (this.#isBinary(key)) this.#sum.add(hashKeyBytes(key));
    return {
      type: 'put',
      revision,
      origin,
      kv,
      previous,
      deletedAt: this.#history.deletionOf(key),
    };
  }

  /**
   * Deletes a key from the store, and detaches it from its lease. Returns null if the key does not
   * exist.
   */
  #delete(key: string, origin: KeyChangeOrigin): KeyChange | null {
    const revision = this.nextRevision;
    const previous = this.versions.delete(key, revision);
    if (previous === null) return null;

    if (this.#isBinary(key)) this.#sum.remove(hashKeyBytes(key));
    if (previous.lease !== undefined) this.leases.detach(previous.lease, previous.key);
    return {
      type: 'delete',
      revision,
      origin,
      key: previous.key,
      previous: this.#history.shared(previous),
    };
  }

  /** Adds the command's key changes to the history as the next revision. */
  #recordRevision(changes: readonly KeyChange[]): readonly KeyChange[] {
    this.#revision = this.nextRevision;
    this.#history.add(changes);
    return changes;
  }

  #isBinary(key: string): boolean {
    return this.marks.usesBinaryKeys && !key.isWellFormed();
  }
}
