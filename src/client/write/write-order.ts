/**
 * Keeps the writes of one client in the order of their calls where they touch the same key. A write is sent only when the earlier
 * ones have ended: a node may refuse one call and accept the next, and a retry may go to another node.
 */
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { conflicts, contains, covers, type Footprint, type Point, type Span } from './footprint.ts';

/** As many as may be open for different keys: those that wait for a sequence number, and those that have one. */
const MAX_WAITING = LIMITS.proposalQueue + LIMITS.sessionReplies / 2;

export interface Place {
  /** Null if the write may be sent immediately. */
  readonly turn: Promise<void> | null;
  /** Called once, when the write has ended. */
  readonly leave: (hasSucceeded: boolean) => void;
}

interface Write {
  readonly footprint: Footprint;
  /** The writes that wait for this one. */
  readonly later: Write[];
  /** The number of writes that this one waits for. */
  earlier: number;
  hasLeft: boolean;
  start: (() => void) | null;
}

/** The newest write that changes a key, and those after it that only read the key. Older ones are ahead of these. */
interface KeyUsers {
  writer: Write | null;
  readers: Set<Write> | null;
}

export class WriteOrder {
  readonly #points = new Map<Point['key'], KeyUsers>();
  readonly #spans = new Map<Span, Write>();
  #waiting = 0;
  #advancedAt = 0;

  /** When a write for which others waited has last succeeded, on the clock of `performance.now()`. */
  get advancedAt(): number {
    return this.#advancedAt;
  }

  /** Throws OVERLOADED if too many writes wait. */
  enter(footprint: Footprint): Place {
    const earlier = this.#findEarlier(footprint);
    if (earlier.size > 0 && this.#waiting >= MAX_WAITING) {
      const detail = `${MAX_WAITING} writes of this client are waiting for earlier writes to the same keys. Await them, or pass { ordered: false }.`;
      throw new RpcError('OVERLOADED', { detail });
    }
    const write: Write = { footprint, later: [], earlier: earlier.size, hasLeft: false, start: null };
    this.#add(write);
    const leave = (hasSucceeded: boolean): void => {
      write.hasLeft = true;
      if (hasSucceeded && write.later.length > 0) this.#advancedAt = performance.now();
      // A write that gives up while it waits keeps its place, or the later ones would overtake the earlier ones.
      if (write.earlier === 0) this.#finish(write);
    };
    if (earlier.size === 0) return { turn: null, leave };
    for (const each of earlier) each.later.push(write);
    this.#waiting += 1;
    const { promise, resolve } = Promise.withResolvers<void>();
    write.start = resolve;
    return { turn: promise, leave };
  }

  #findEarlier({ points, spans }: Footprint): Set<Write> {
    const found = new Set<Write>();
    const addUsers = ({ writer, readers }: KeyUsers, changes: boolean): void => {
      if (writer !== null) found.add(writer);
      if (changes) for (const reader of readers ?? []) found.add(reader);
    };
    for (const { key, changes } of points) {
      const users = this.#points.get(key);
      if (users !== undefined) addUsers(users, changes);
    }
    for (const span of spans) for (const [key, users] of this.#points) if (contains(span, key)) addUsers(users, span.changes);
    for (const [other, write] of this.#spans) {
      const isInWay = (part: Point | Span): boolean => conflicts(part, other);
      if (points.some(isInWay) || spans.some(isInWay)) found.add(write);
    }
    return found;
  }

  #add(write: Write): void {
    for (const span of write.footprint.spans) {
      if (span.changes) this.#dropCovered(span);
      this.#spans.set(span, write);
    }
    for (const { key, changes } of write.footprint.points) {
      const { writer = null, readers = null } = this.#points.get(key) ?? {};
      this.#points.set(key, changes ? { writer: write, readers: null } : { writer, readers: (readers ?? new Set()).add(write) });
    }
  }

  /** Later writes need to wait only for the one that changes this span. */
  #dropCovered(span: Span): void {
    for (const key of this.#points.keys()) if (contains(span, key)) this.#points.delete(key);
    for (const other of this.#spans.keys()) if (covers(span, other)) this.#spans.delete(other);
  }

  #finish(first: Write): void {
    const finished = [first];
    for (const write of finished) {
      this.#remove(write);
      for (const next of write.later) {
        next.earlier -= 1;
        if (next.earlier > 0) continue;
        this.#waiting -= 1;
        if (next.hasLeft) finished.push(next);
        else next.start?.();
      }
    }
  }

  #remove(write: Write): void {
    for (const span of write.footprint.spans) this.#spans.delete(span);
    for (const { key } of write.footprint.points) {
      const users = this.#points.get(key);
      if (users === undefined) continue;
      if (users.writer === write) users.writer = null;
      users.readers?.delete(write);
      if (users.writer === null && !users.readers?.size) this.#points.delete(key);
    }
  }
}
