/**
 * Client sessions (dissertation §6.3). The table keeps the reply to each write of a client, so that
 * a retry is not applied again.
 *
 * The state machine calls `open` for a new session, and `applyOnce` for each write with a session
 * and a sequence number. Each write also says up to which number the client has received its
 * replies, and the table drops those.
 */

import { LIMITS } from '../../base/limits.ts';
import { StateHashSum } from '../../base/state-hash.ts';
import type { SessionRequestId } from '../../protocol/calls/session-numbers.ts';
import type { KvCommandReply } from './commands.ts';
import { unitsOf } from './memory/value-bytes.ts';
import { hashClientSession, hashSessionReply } from './state-parts.ts';

interface Session {
  readonly id: number;
  /**
   * Log index of the client session's last request. Least recently used sessions are dropped first.
   */
  usedAt: number;
  /**
   * The replies up to this sequence number were dropped. A request with such a number gets
   * 'session-expired'.
   */
  forgotten: number;
  readonly replies: Map<number, KvCommandReply>;
  replyUnits: number;
}

/**
 * Must be equal on all replicas, which would otherwise drop different sessions and differ in their
 * state.
 */
export type ClientSessionLimits = {
  readonly [Name in 'sessions' | 'sessionReplies' | 'sessionReplyUnits']: number;
};

/** The reply that a retry of an applied write gets, and the index of its session's newest entry. */
export interface KeptReply {
  readonly reply: KvCommandReply;
  readonly usedAt: number;
}

/** A copy of one client session, for state hashes and snapshots. */
export interface ClientSessionRecord {
  readonly id: number;
  readonly usedAt: number;
  readonly forgotten: number;
  /** The session's replies that are still kept, in ascending order of their sequence numbers. */
  readonly replies: readonly (readonly [sequence: number, reply: KvCommandReply])[];
}

/**
 * Estimated memory of each result in a stored reply. Each key read adds `UNITS_PER_ROW` and its
 * texts.
 */
export const UNITS_PER_RESULT = 16;
const UNITS_PER_ROW = 64;
/** Replies up to this size are smaller than the log entry that would free them. */
export const NEGLIGIBLE_UNITS = 32;

const EXPIRED: KvCommandReply = { type: 'session-expired' };

/**
 * The sessions as they were when a snapshot began. Requests can continue: a session is copied
 * before it changes.
 */
export interface ClientSessionTableSnapshot extends Disposable {
  readonly size: number;
  /** Iterates over all client sessions of the snapshot, least recently used first. */
  records(): IterableIterator<ClientSessionRecord>;
}

interface OpenSnapshot {
  readonly ids: readonly number[];
  /**
   * The highest client session id in the snapshot. A session with a higher id was opened later and
   * is not part of it.
   */
  readonly newest: number;
  readonly copies: Map<number, ClientSessionRecord>;
}

/** What a leader needs to know to free old replies. */
export type KeptReplies = Pick<
  SessionTable,
  'appliedSequences' | 'holderCount' | 'holders' | 'maxUnits' | 'units' | 'unitsBetween'
>;

/**
 * Table of client sessions. Eviction depends only on the log, so all replicas keep the same
 * sessions and responses.
 */
export class SessionTable {
  readonly #limits: ClientSessionLimits;
  /** Client sessions by id, least recently used first. */
  readonly #sessions = new Map<number, Session>();
  readonly #holders = new Set<number>();
  readonly #sum: StateHashSum;
  readonly #snapshots = new Set<OpenSnapshot>();
  #replyUnits = 0;

  /** Keeps the hashes of all sessions and replies in `sum`, the hash of the store's state. */
  constructor(limits: ClientSessionLimits = LIMITS, sum: StateHashSum = new StateHashSum()) {
    this.#limits = limits;
    this.#sum = sum;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** The size of all kept replies. */
  get units(): number {
    return this.#replyUnits;
  }

  get maxUnits(): number {
    return this.#limits.sessionReplyUnits;
  }

  /** The sessions whose replies are worth freeing, least recently used first. */
  holders(): Iterable<number> {
    return this.#holders;
  }

  get holderCount(): number {
    return this.#holders.size;
  }

  /** The size of a session's replies with numbers beyond `after`, up to and including `upTo`. */
  unitsBetween(id: number, after: number, upTo: number): number {
    const session = this.#sessions.get(id);
    if (session === undefined || session.replyUnits === 0 || upTo <= after) return 0;
    let units = 0;
    for (const [sequence, reply] of session.replies) {
      if (sequence > after && sequence <= upTo) units += estimateReplyUtf16Units(reply);
    }
    return units;
  }

  /**
   * The number up to which a session has used every one, and whether it has also used a higher one.
   */
  appliedSequences(id: number): { readonly upTo: number; readonly hasGap: boolean } {
    const session = this.#sessions.get(id);
    if (session === undefined) return { upTo: 0, hasGap: false };
    let upTo = session.forgotten;
    while (session.replies.has(upTo + 1)) upTo += 1;
    return { upTo, hasGap: upTo - session.forgotten < session.replies.size };
  }

  /**
   * Opens a client session; its id is the index of its log entry. A full table drops the least
   * recently used session.
   */
  open(index: number): KvCommandReply {
    for (const leastRecentlyUsed of this.#sessions.values()) {
      if (this.#sessions.size < this.#limits.sessions) break;
      this.#dropSession(leastRecentlyUsed);
    }
    this.#sum.add(hashClientSession(index, index, 0));
    this.#add(index, index, 0);
    return { type: 'session', session: index };
  }

  /**
   * Applies each client request once. For a new request it calls `apply` and keeps the reply; for a
   * retry, it returns the kept reply. A request is answered 'session-expired', and not applied, if
   * its session is unknown or its reply was dropped.
   */
  applyOnce(index: number, request: SessionRequestId, apply: () => KvCommandReply): KvCommandReply {
    const session = this.#sessions.get(request.session);
    if (session === undefined) return EXPIRED;

    this.#copyForSnapshots(session);
    this.#sum.remove(hashClientSession(session.id, session.usedAt, session.forgotten));
    session.usedAt = index;
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
    this.#acknowledge(session, request.acknowledged);
    const reply = this.#replyTo(session, request.sequence, apply);
    this.#noteHolder(session);
    this.#sum.add(hashClientSession(session.id, session.usedAt, session.forgotten));
    return reply;
  }

  /**
   * Whether the session has applied this request, or has dropped its number and will never apply
   * it.
   */
  hasUsed(id: number, sequence: number): boolean {
    const session = this.#sessions.get(id);
    return (
      session !== undefined && (sequence <= session.forgotten || session.replies.has(sequence))
    );
  }

  keptReply(id: number, sequence: number): KeptReply | null {
    const session = this.#sessions.get(id);
    const reply = session?.replies.get(sequence);
    return session === undefined || reply === undefined ? null : { reply, usedAt: session.usedAt };
  }

  /** Iterates over all client sessions, least recently used first. */
  *records(): IterableIterator<ClientSessionRecord> {
    for (const session of this.#sessions.values()) yield recordOf(session);
  }

  /**
   * Copies only the session ids at first, and later each session that changes before the snapshot
   * is disposed of.
   */
  snapshot(): ClientSessionTableSnapshot {
    const ids = [...this.#sessions.keys()];
    const snapshot: OpenSnapshot = {
      ids,
      newest: ids.reduce((most, id) => Math.max(most, id), 0),
      copies: new Map(),
    };

    this.#snapshots.add(snapshot);
    return {
      size: snapshot.ids.length,
      records: () => this.#recordsOf(snapshot),
      [Symbol.dispose]: () => void this.#snapshots.delete(snapshot),
    };
  }

  /**
   * Adds a client session from a snapshot. Sessions must be added in order, from the least to the
   * most recently used.
   */
  restore({ id, usedAt, forgotten }: Omit<ClientSessionRecord, 'replies'>): void {
    this.#sum.add(hashClientSession(id, usedAt, forgotten));
    this.#add(id, usedAt, forgotten);
  }

  /** Adds the reply to an earlier request to a client session that was restored from a snapshot. */
  restoreReply(id: number, sequence: number, reply: KvCommandReply): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    session.replies.set(sequence, reply);
    this.#sum.add(hashSessionReply(id, sequence, reply));
    this.#addUnits(session, estimateReplyUtf16Units(reply));
    this.#noteHolder(session);
  }

  #addUnits(session: Session, units: number): void {
    session.replyUnits += units;
    this.#replyUnits += units;
  }

  #noteHolder({ id, replyUnits }: Session): void {
    this.#holders.delete(id);
    if (replyUnits > NEGLIGIBLE_UNITS) this.#holders.add(id);
  }

  #add(id: number, usedAt: number, forgotten: number): void {
    this.#sessions.set(id, { id, usedAt, forgotten, replies: new Map(), replyUnits: 0 });
  }

  #dropSession(session: Session): void {
    this.#copyForSnapshots(session);
    for (const sequence of session.replies.keys()) this.#dropReply(session, sequence);
    this.#sum.remove(hashClientSession(session.id, session.usedAt, session.forgotten));
    this.#holders.delete(session.id);
    this.#sessions.delete(session.id);
  }

  *#recordsOf({ ids, copies }: OpenSnapshot): IterableIterator<ClientSessionRecord> {
    for (const id of ids) {
      const session = this.#sessions.get(id);
      const record = copies.get(id) ?? (session === undefined ? null : recordOf(session));
      if (record !== null) yield record;
    }
  }

  #copyForSnapshots(session: Session): void {
    const { id } = session;
    for (const { newest, copies } of this.#snapshots) {
      if (!copies.has(id) && id <= newest) copies.set(id, recordOf(session));
    }
  }

  #replyTo(session: Session, sequence: number, apply: () => KvCommandReply): KvCommandReply {
    if (sequence <= session.forgotten) return EXPIRED;
    const earlier = session.replies.get(sequence);
    if (earlier !== undefined) return earlier;
    const reply = apply();
    this.#keepReply(session, sequence, reply);
    return reply;
  }

  #acknowledge(session: Session, upTo: number): void {
    if (upTo <= session.forgotten) return;
    const { replies, forgotten } = session;
    session.forgotten = upTo;

    // A client usually acknowledges only one or two more replies. After a large jump, it is faster
    // to check each kept reply than each sequence number.
    if (upTo - forgotten <= replies.size) {
      for (let sequence = forgotten + 1; sequence <= upTo; sequence += 1) {
        this.#dropReply(session, sequence);
      }
    } else {
      for (const sequence of replies.keys()) {
        if (sequence <= upTo) this.#dropReply(session, sequence);
      }
    }
  }

  #keepReply(session: Session, sequence: number, reply: KvCommandReply): void {
    const units = estimateReplyUtf16Units(reply);
    // The session always remembers that a request was applied, but keeps its reply only while the
    // replies of all sessions together are within the size limit.
    const stored = this.#replyUnits + units <= this.#limits.sessionReplyUnits ? reply : EXPIRED;
    session.replies.set(sequence, stored);
    this.#sum.add(hashSessionReply(session.id, sequence, stored));
    this.#addUnits(session, estimateReplyUtf16Units(stored));
    if (session.replies.size <= this.#limits.sessionReplies) return;

    // A full session drops the reply with the lowest sequence number, not the oldest reply, because
    // `forgotten` covers all sequence numbers up to it.
    const lowest = Math.min(...session.replies.keys());
    session.forgotten = Math.max(session.forgotten, lowest);
    this.#dropReply(session, lowest);
  }

  #dropReply(session: Session, sequence: number): void {
    const reply = session.replies.get(sequence);
    if (reply === undefined) return;
    this.#addUnits(session, -estimateReplyUtf16Units(reply));
    this.#sum.remove(hashSessionReply(session.id, sequence, reply));
    session.replies.delete(sequence);
  }
}

function recordOf({ id, usedAt, forgotten, replies }: Session): ClientSessionRecord {
  return { id, usedAt, forgotten, replies: [...replies].sort(([a], [b]) => a - b) };
}

/**
 * Estimates the memory of a reply kept for retries, in UTF-16 units. Replies without values are
 * small and count as 0.
 */
export function estimateReplyUtf16Units(reply: KvCommandReply): number {
  if (reply.type === 'cas') return unitsOf(reply.current ?? '');
  if (reply.type !== 'transaction') return 0;
  let units = 0;
  for (const result of reply.results) {
    units += UNITS_PER_RESULT;
    if (result.type !== 'range') continue;
    for (const kv of result.kvs) units += UNITS_PER_ROW + kv.key.length + unitsOf(kv.value);
  }
  return units;
}
