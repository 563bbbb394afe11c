/**
 * The state machine of the key-value store. It decides what each committed command does to keys,
 * leases and sessions.
 *
 * The replica calls `beginEntry` for each committed entry, in the order of the log. The result
 * depends only on the log, so every replica reaches the same state and the same `hash`. A command
 * with a session passes through the session table first, so that a retry is not applied twice. All
 * key changes of one command share one revision, except in a put-all. If they are many, the reply is decided at once,
 * and the replica calls `continueRevision` in its next turns.
 *
 * `KvState` holds the data, and `KvReader` has the methods that read it.
 */

import {
  asRevision,
  asWallClockTime,
  type LogIndex,
  type Revision,
  type WallClockTime,
} from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { KeyChangeOrigin, RevisionHistoryLimits } from '../../protocol/keys/history.ts';
import { FIRST_LEVEL } from '../../protocol/raft/level.ts';
import { splitBatch } from './batch-text.ts';
import { decodeKvCommand } from './command-text.ts';
import type {
  CasCommand,
  EtcdTransactionCommand,
  KvCommand,
  KvCommandRefusalReason,
  KvCommandReply,
  PutAllCommand,
  TransactionCommand,
} from './commands.ts';
import { levelOfCommand } from './commands.ts';
import type { KeyChange, KvHistory } from './history.ts';
import type { EndedLease } from './lease-table.ts';
import { createEmptyParts, type KvMachineParts } from './machine-parts.ts';
import { unitsOf } from './memory/value-bytes.ts';
import { KvReader } from './reader.ts';
import { KvState } from './state.ts';
import type { TransactionWrite } from './transaction.ts';

type AnyTransaction = TransactionCommand | EtcdTransactionCommand;
type Write = Exclude<KvCommand, { type: 'open-session' }>;

export interface AppliedCommandResult {
  readonly reply: KvCommandReply;
  /** The changes of the command's last revision, as far as the history has them. */
  readonly changes: readonly KeyChange[];
}

const NO_WRITES: ReadonlyMap<string, TransactionWrite> = new Map();

/**
 * The result of an invalid command at the first level, where all members must do what the last
 * release does. It changes nothing, and its client takes an expired session for an unknown outcome.
 */
const UNREADABLE: KvCommandReply = { type: 'session-expired' };

/** The entry has changed nothing, and no later one may be applied. */
export class UnreadableEntryError extends Error {
  constructor(index: LogIndex) {
    super(`this release cannot read the command in log entry ${index}`);
  }
}

export class KvMachine extends KvReader {
  readonly #state: KvState;

  /**
   * Creates an empty store, or one with the state that was restored from a snapshot (snapshot.ts).
   */
  constructor(restored: KvMachineParts = createEmptyParts()) {
    const state = new KvState(restored);
    super(state);
    this.#state = state;
  }

  /**
   * Applies the log entry at `index`, and returns the reply to each of its commands. A batch has
   * several, other entries one. A revision of more than `maxKeys` keys stays unfinished. From level
   * 7 on, it throws UnreadableEntryError for a command that it cannot read.
   */
  beginEntry(
    index: LogIndex,
    data: string,
    time: WallClockTime,
    maxKeys: number,
  ): readonly KvCommandReply[] {
    const commands = splitBatch(data).map((text) => this.#decode(index, text));
    const replies = commands.map((command) => this.#begin(index, command, data, time));
    if (this.#state.unfinishedKeys <= maxKeys) this.finishRevision();
    return replies;
  }

  /** Changes up to `maxKeys` more keys of the unfinished revision, if there is one. */
  continueRevision(maxKeys: number): void {
    this.#state.continueRevision(maxKeys);
  }

  /** Applies the log entry at `index` like `beginEntry`, but always finishes the revision. */
  applyEntry(index: LogIndex, data: string, time: WallClockTime): readonly KvCommandReply[] {
    return this.beginEntry(index, data, time, Number.POSITIVE_INFINITY);
  }

  /** Applies one command of the log entry at `index`, and finishes its revision. */
  apply(
    index: LogIndex,
    data: string,
    time: WallClockTime = asWallClockTime(0),
  ): AppliedCommandResult {
    this.finishRevision();
    const before = this.revision;
    const [reply = UNREADABLE] = this.applyEntry(index, data, time);
    return {
      reply,
      changes: this.revision === before ? [] : this.history.changesOf(this.revision),
    };
  }

  /** A command of a later level is as unreadable here as it is for the members of this one. */
  #decode(index: LogIndex, text: string): KvCommand | null {
    const command = decodeKvCommand(text);
    if (command !== null && levelOfCommand(command) <= this.level) return command;
    if (this.level > FIRST_LEVEL) throw new UnreadableEntryError(index);
    return null;
  }

  /** Begins to apply one command. A retry gets the reply to its first attempt, and changes nothing. */
  #begin(
    index: LogIndex,
    command: KvCommand | null,
    data: string,
    time: WallClockTime,
  ): KvCommandReply {
    this.finishRevision();
    if (command === null) return UNREADABLE;

    if (command.type === 'open-session') {
      return this.#state.sessions.open(index);
    }

    this.#state.marks.noteFeatures(command, data);
    if ('reading' in command) this.#state.deadlines.advance(command.reading);

    const { request } = command;
    const origin = { index, time, session: request?.session ?? null };
    return request === null
      ? this.#write(command, origin)
      : this.#state.sessions.applyOnce(index, request, () => this.#write(command, origin));
  }

  #write(command: Write, origin: KeyChangeOrigin): KvCommandReply {
    switch (command.type) {
      // A put with a lease is logged as a transaction.
      case 'put': {
        this.#state.put(command.key, command.value, origin);
        return { type: 'put', revision: this.revision };
      }
      case 'put-all':
        return this.#putAll(command, origin);
      case 'delete': {
        const deleted = this.#state.delete(command.key, origin);
        return { type: 'delete', deleted, revision: this.revision };
      }
      case 'cas':
        return this.#compareAndSwap(command, origin);
      case 'transaction':
        return this.#transact(command, origin);
      case 'etcd-transaction':
        // A new etcd starts at revision 1, so an empty store first gets a revision without changes.
        if (this.revision === 0) this.#state.addEmptyFirstRevision();
        return this.#transact(command, origin);
      case 'grant-lease':
        return this.#grant(command, origin);
      case 'revoke-lease':
        return this.#revoke(command.lease, origin);
      case 'expire':
        return this.#expire(origin);
      case 'compact':
        return this.#compact(command.revision);
      case 'raise-level':
        this.#state.marks.raiseLevel(command.level);
        return { type: 'done' };
    }
  }

  #putAll({ lease, perRevision, puts }: PutAllCommand, origin: KeyChangeOrigin): KvCommandReply {
    if (lease !== null) {
      const held = this.leases.get(lease)?.keys;
      if (held === undefined) return this.#refuse('lease-not-found');
      const added = new Set(puts.map(({ key }) => key)).difference(held);
      if (held.size + added.size > LIMITS.changesPerRevision) {
        return this.#refuse('too-many-changes');
      }
    }

    this.#state.putAll(puts, perRevision, lease ?? 0, origin);
    return { type: 'put', revision: this.revision };
  }

  #compareAndSwap(
    { key, expect, ttlMs, value }: CasCommand,
    origin: KeyChangeOrigin,
  ): KvCommandReply {
    const kv = this.#state.versions.get(key);
    const isExpected =
      kv === null
        ? expect === null
        : unitsOf(kv.value) === expect?.length && kv.value.toString() === expect;

    if (isExpected) {
      this.#state.put(key, value, origin, ttlMs);
      return { type: 'cas', swapped: true, current: value, revision: this.revision };
    }
    return { type: 'cas', swapped: false, current: kv?.value ?? null, revision: this.revision };
  }

  #transact(command: AnyTransaction, origin: KeyChangeOrigin): KvCommandReply {
    const evaluated = this.#state.evaluate(command);
    if (typeof evaluated === 'string') return this.#refuse(evaluated);

    const { changed, writes, deletes, results, succeeded, nested } = evaluated;
    const branches = nested.length > 0 && { nested };
    const revision = this.#state.beginRevision(changed, writes, origin, deletes);
    return { type: 'transaction', succeeded, revision, results, ...branches };
  }

  #grant(
    { alias, ttlMs }: Extract<Write, { type: 'grant-lease' }>,
    origin: KeyChangeOrigin,
  ): KvCommandReply {
    if (alias !== undefined && this.#state.findLeaseOrDeadline(alias) !== null) {
      return this.#refuse('lease-exists');
    }
    if (this.leases.size >= LIMITS.leases) return this.#refuse('too-many-leases');

    const lease = this.#state.leases.grant(origin.index, ttlMs, alias);
    return { type: 'lease', lease, ttlMs };
  }

  #revoke(id: number, origin: KeyChangeOrigin): KvCommandReply {
    const lease = this.leases.get(id);
    // Each replica may hold a lease's keys in another order, but all must make the same changes.
    const keys = lease === undefined ? [] : this.#state.versions.inOrder(lease.keys);

    this.#state.leases.compact(this.#state.history.heldAfter);
    this.#state.leases.remove(id, this.#state.nextRevision);
    const revision = this.#state.beginRevision(keys, NO_WRITES, origin);
    return { type: 'revoked', revoked: lease !== undefined, deleted: keys.length, revision };
  }

  #expire(origin: KeyChangeOrigin): KvCommandReply {
    const keys = this.#state.versions.inOrder(this.#state.deadlines.due());
    const revision = this.#state.beginRevision(keys, NO_WRITES, origin);
    return { type: 'revoked', revoked: false, deleted: keys.length, revision };
  }

  #compact(revision: Revision): KvCommandReply {
    if (revision > this.revision) return this.#refuse('future-revision');
    if (revision <= (this.#state.marks.userCompactedBelow ?? 0)) return this.#refuse('compacted');
    this.#state.marks.setCompactedBelow(revision);

    this.#state.history.compact(asRevision(revision - 1));
    this.#state.history.hidePrevious(revision);
    return { type: 'compacted', compactedBelow: revision, revision: this.revision };
  }

  #refuse(reason: KvCommandRefusalReason): KvCommandReply {
    return { type: 'refused', reason, revision: this.revision };
  }

  /**
   * Sets the limits of the history, and drops what exceeds them. Defaults are in base/limits.ts.
   */
  limitHistory(limits?: RevisionHistoryLimits, maxBytes?: number): void {
    this.#state.history.limit(limits, maxBytes);
  }

  /** Gives a machine that was just restored from a snapshot the history of that snapshot. */
  restoreHistory(history: KvHistory, endedLeases: readonly EndedLease[]): void {
    this.#state.restoreHistory(history, endedLeases);
  }

  /**
   * Returns the live parts of the state, for a snapshot. Writes can continue, because the snapshot
   * pins the current revision.
   */
  parts(): KvMachineParts {
    return this.#state.parts();
  }
}
