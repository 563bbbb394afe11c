/**
 * The simulation's reference model of the key-value store: applies committed commands to plain maps
 * and keeps all old versions. It shares no code with store/kv/machine.ts, so the two agree only if
 * both are right, or if both have the same mistake.
 */

import { assert } from '../../../base/assert.ts';
import { asRevision, type Revision } from '../../../base/brand.ts';
import { bytesToText, textToBytes } from '../../../base/byte-text.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { SessionRequestId } from '../../../protocol/calls/session-numbers.ts';
import { deadlineOf } from '../../../protocol/keys/deadline.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import type { LogEntry } from '../../../protocol/raft/log-entry.ts';
import { splitBatch } from '../../../store/kv/batch-text.ts';
import { decodeKvCommand } from '../../../store/kv/command-text.ts';
import type {
  KvCommand,
  KvCommandRefusalReason,
  KvCommandReply,
} from '../../../store/kv/commands.ts';
import {
  type ClientSessionLimits,
  estimateReplyUtf16Units,
} from '../../../store/kv/session-table.ts';
import { REPEATABLE_VALUE } from './history.ts';
import { ModelDraft } from './model-draft.ts';

type Write = Exclude<KvCommand, { type: 'open-session' }>;

interface ModelSession {
  forgotten: number;
  readonly replies: Map<number, KvCommandReply>;
}

/**
 * A version of a key in the reference model, from revision `since` on; `kv` is null after a
 * deletion.
 */
interface Version {
  readonly since: number;
  readonly kv: KeyValue | null;
}

const EXPIRED: KvCommandReply = { type: 'session-expired' };

export class StoreModel {
  readonly #keys = new Map<string, Version[]>();
  #sortedKeys: readonly string[] = [];
  readonly #newest = new Map<string, KeyValue>();
  readonly #changes: number[] = [0];
  readonly #leases = new Map<number, number>();
  readonly #publicIds = new Map<number, string>();
  #compactedBelow = 0;
  readonly #sessions = new Map<number, ModelSession>();
  /** `#replies[i]` has the replies to the commands of the entry at index i + 1. */
  readonly #replies: (readonly KvCommandReply[])[] = [];
  readonly #indexes = new Map<string, number>();
  /**
   * Revision of the changes that each client request made in the reference model, by session and
   * sequence number.
   */
  readonly #revisions = new Map<string, Revision>();
  readonly #effects = new Map<string, Revision>();
  readonly #valuesRepeat: boolean;
  readonly #limits: ClientSessionLimits;
  #revision = 0;
  #level = 6;
  #clock = 0;

  /**
   * With `valuesRepeat`, two writes may have the same value, so a value does not identify its
   * write.
   */
  constructor(valuesRepeat = false, limits: ClientSessionLimits = LIMITS) {
    this.#valuesRepeat = valuesRepeat;
    this.#limits = limits;
  }

  get index(): number {
    return this.#replies.length;
  }

  get level(): number {
    return this.#level;
  }

  get revision(): Revision {
    return asRevision(this.#revision);
  }

  /** The highest reading of the cluster's clock in the log. */
  get clock(): number {
    return this.#clock;
  }

  get expiringKeys(): readonly KeyValue[] {
    return [...this.#newest.values()].filter(({ lease }) => deadlineOf(lease) !== null);
  }

  /** The leases that have not ended in the reference model, with their TTLs in milliseconds. */
  get leases(): ReadonlyMap<number, number> {
    return this.#leases;
  }

  /**
   * Returns the entry's commands. Throws InvariantViolation if a value written once takes effect
   * twice.
   */
  apply(entry: LogEntry): readonly KvCommand[] {
    const commands =
      entry.kind === 'command'
        ? splitBatch(entry.data).flatMap((text) => decodeKvCommand(text) ?? [])
        : [];
    this.#replies.push(commands.map((command) => this.#reply(entry.index, command)));
    return commands;
  }

  /** The reply to the first command of an entry. */
  replyAt(index: number): KvCommandReply | null {
    return this.repliesAt(index)[0] ?? null;
  }

  repliesAt(index: number): readonly KvCommandReply[] {
    return this.#replies[index - 1] ?? [];
  }

  publicIdOf(lease: number): string | undefined {
    return this.#publicIds.get(lease);
  }

  effectOf(value: string): Revision | null {
    return this.#effects.get(value) ?? null;
  }

  hasSession(id: number): boolean {
    return this.#sessions.has(id);
  }

  /** The index of the entry that has executed a write; null if none has. */
  indexOf({ sequence, session }: SessionRequestId): number | null {
    return this.#indexes.get(`${session}/${sequence}`) ?? null;
  }

  revisionOf({ sequence, session }: SessionRequestId): Revision | null {
    return this.#revisions.get(`${session}/${sequence}`) ?? null;
  }

  /** Returns a key as it was at a revision of the reference model; null if it did not exist. */
  at(key: string, seenAt: number): KeyValue | null {
    return this.#keys.get(key)?.findLast(({ since }) => since <= seenAt)?.kv ?? null;
  }

  changesAt(revision: number): number {
    return this.#changes[revision] ?? 0;
  }

  versionsOf(key: string): readonly { readonly since: number; readonly kv: KeyValue | null }[] {
    return (this.#keys.get(key) ?? []).toReversed();
  }

  allAt(seenAt: number): readonly KeyValue[] {
    if (this.#sortedKeys.length < this.#keys.size) {
      this.#sortedKeys = [...this.#keys.keys()]
        .map(textToBytes)
        .sort(Buffer.compare)
        .map(bytesToText);
    }
    const kvs = this.#sortedKeys.map((key) => this.at(key, seenAt));
    return kvs.filter((kv) => kv !== null);
  }

  /** Whether the result of a transaction is too large at some revision from `floor` on. */
  readsTooMuch(command: Extract<Write, { type: 'transaction' }>, floor: number): boolean {
    for (let revision = floor; revision <= this.#revision; revision += 1) {
      const keys = new Map(this.allAt(revision).map((kv) => [kv.key, kv]));
      if (this.#draft(revision + 1, keys).transact(command) === 'reads-too-large') {
        return true;
      }
    }
    return false;
  }

  #draft(next: number, keys: ReadonlyMap<string, KeyValue> = this.#newest): ModelDraft {
    return new ModelDraft(keys, this.#leases, next, this.#level >= 7 ? this.#clock : null);
  }

  #reply(index: number, command: KvCommand): KvCommandReply {
    if ('reading' in command) {
      assert(this.#level >= 7, 'an entry is used only from its level on', () => index);
      this.#clock = Math.max(this.#clock, command.reading);
    }
    if (command.type === 'open-session') {
      const [leastUsed] = this.#sessions.keys();
      if (this.#sessions.size >= this.#limits.sessions && leastUsed !== undefined) {
        this.#sessions.delete(leastUsed);
      }
      this.#sessions.set(index, { forgotten: 0, replies: new Map() });
      return { type: 'session', session: index };
    }
    return command.request === null
      ? this.#write(command)
      : this.#applyOnce(command.request, command);
  }

  #applyOnce(
    { session: id, sequence, acknowledged }: SessionRequestId,
    command: Write,
  ): KvCommandReply {
    const session = this.#sessions.get(id);
    if (session === undefined) return EXPIRED;

    // Moves the client session to the end of the reference model's map, which is sorted by last
    // use. The first one is dropped when there are too many.
    this.#sessions.delete(id);
    this.#sessions.set(id, session);
    this.#forget(session, acknowledged);
    if (sequence <= session.forgotten) return EXPIRED;

    const known = session.replies.get(sequence);
    if (known !== undefined) return known;

    this.#indexes.set(`${id}/${sequence}`, this.#replies.length + 1);
    const before = this.#revision;
    const reply = this.#write(command);
    if (this.#revision !== before) this.#revisions.set(`${id}/${sequence}`, this.revision);
    session.replies.set(sequence, this.#remembers(reply) ? reply : EXPIRED);
    if (session.replies.size > this.#limits.sessionReplies) {
      this.#forget(session, Math.min(...session.replies.keys()));
    }

    return reply;
  }

  #forget(session: ModelSession, upTo: number): void {
    session.forgotten = Math.max(session.forgotten, upTo);
    for (const sequence of session.replies.keys()) {
      if (sequence <= session.forgotten) session.replies.delete(sequence);
    }
  }

  /** Whether the store keeps this reply for retries. The size of all kept replies is limited. */
  #remembers(reply: KvCommandReply): boolean {
    const units = estimateReplyUtf16Units(reply);
    if (units === 0) return true;
    const answers = [...this.#sessions.values()].flatMap(({ replies }) => [...replies.values()]);
    return (
      answers.reduce((sum, answer) => sum + estimateReplyUtf16Units(answer), units) <=
      this.#limits.sessionReplyUnits
    );
  }

  #write(command: Write): KvCommandReply {
    if (command.type === 'etcd-transaction' && this.#revision === 0) {
      this.#revision = this.#changes.push(0) - 1;
    }

    const draft = this.#draft(this.#revision + 1);
    switch (command.type) {
      case 'put':
        draft.put(command.key, command.value);
        return { type: 'put', revision: this.#commit(draft) };
      case 'put-all':
        return this.#putAll(command);
      case 'delete': {
        const deleted = draft.delete(({ key }) => key === command.key) > 0;
        return { type: 'delete', deleted, revision: this.#commit(draft) };
      }
      case 'cas': {
        const value = draft.get(command.key)?.value ?? null;
        if (value !== command.expect) {
          return { type: 'cas', swapped: false, current: value, revision: this.revision };
        }
        draft.put(command.key, command.value, null, command.ttlMs);
        return {
          type: 'cas',
          swapped: true,
          current: command.value,
          revision: this.#commit(draft),
        };
      }
      case 'transaction':
      case 'etcd-transaction': {
        const outcome =
          command.type === 'transaction'
            ? draft.transact(command)
            : draft.transactAsEtcd(command, this.#publicIds);
        if (typeof outcome === 'string') return this.#refused(outcome);
        return { type: 'transaction', ...outcome, revision: this.#commit(draft) };
      }
      case 'raise-level':
        this.#level = Math.max(this.#level, command.level);
        return { type: 'done' };
      default:
        return this.#administer(command, draft);
    }
  }

  #putAll({ lease, perRevision, puts }: Extract<Write, { type: 'put-all' }>): KvCommandReply {
    assert(this.#level >= 7, 'an entry is used only from its level on', () => this.index + 1);
    if (lease !== null && !this.#leases.has(lease)) return this.#refused('lease-not-found');

    let draft = this.#draft(this.#revision + 1);
    for (const { key, ttlMs, value } of puts) {
      if (draft.changes.size === perRevision || draft.changes.has(key)) {
        draft = this.#draft(this.#commit(draft) + 1);
      }
      draft.put(key, String(value), lease, ttlMs);
    }
    return { type: 'put', revision: this.#commit(draft) };
  }

  #administer(
    command: Extract<Write, { type: 'grant-lease' | 'revoke-lease' | 'expire' | 'compact' }>,
    draft: ModelDraft,
  ): KvCommandReply {
    switch (command.type) {
      case 'grant-lease': {
        // The id of a lease is the index of the log entry that grants it, in the reference model as
        // in the real store.
        const lease = this.index + 1;
        const taken = new Set(this.#publicIds.values());
        if (command.alias !== undefined && taken.has(command.alias)) {
          return this.#refused('lease-exists');
        }
        this.#publicIds.set(
          lease,
          command.alias ?? String(taken.has(String(lease)) ? 2n ** 62n + BigInt(lease) : lease),
        );
        this.#leases.set(lease, command.ttlMs);
        return { type: 'lease', lease, ttlMs: command.ttlMs };
      }
      case 'revoke-lease': {
        const isGranted = this.#leases.has(command.lease);
        const deleted = draft.delete(({ lease }) => isGranted && lease === command.lease);
        this.#publicIds.delete(command.lease);
        return {
          type: 'revoked',
          revoked: this.#leases.delete(command.lease),
          deleted,
          revision: this.#commit(draft),
        };
      }
      case 'expire': {
        const deleted = draft.delete(
          ({ lease }) => (deadlineOf(lease) ?? Number.POSITIVE_INFINITY) <= this.#clock,
        );
        return { type: 'revoked', revoked: false, deleted, revision: this.#commit(draft) };
      }
      case 'compact':
        if (command.revision > this.#revision) return this.#refused('future-revision');
        if (command.revision <= this.#compactedBelow) return this.#refused('compacted');
        this.#compactedBelow = command.revision;
        return { type: 'compacted', compactedBelow: command.revision, revision: this.revision };
    }
  }

  #refused(reason: KvCommandRefusalReason): KvCommandReply {
    return { type: 'refused', reason, revision: this.revision };
  }

  /** Stores all changes at one new revision. A command without changes creates no revision. */
  #commit({ changes }: ModelDraft): Revision {
    if (changes.size === 0) return this.revision;
    this.#revision += 1;
    this.#changes.push(changes.size);
    for (const [key, kv] of changes) {
      if (kv === null) {
        this.#newest.delete(key);
      } else {
        this.#newest.set(key, kv);
        this.#noteEffect(kv);
      }
      const versions = this.#keys.get(key) ?? [];
      this.#keys.set(key, versions);
      versions.push({ since: this.#revision, kv });
    }

    return this.revision;
  }

  #noteEffect({ key, value }: KeyValue): void {
    const at = this.revision;
    const earlier = this.#effects.get(value);
    assert(
      earlier === undefined || this.#valuesRepeat || value === REPEATABLE_VALUE || value === '',
      'a write takes effect at most once',
      () => ({
        key,
        value: value.slice(0, 20),
        earlier,
        at,
      }),
    );

    this.#effects.set(value, at);
  }
}
