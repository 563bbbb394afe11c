import { LIMITS } from '../../../base/limits.ts';
import { bisect } from '../../../base/numbers.ts';
import type { RpcMethodParams } from '../../../protocol/calls/methods.ts';
import type { KeyRangeBounds } from '../../../protocol/keys/key-range.ts';
import { countKeyChangeUtf16Units, type KeyChange } from '../../kv/change.ts';
import type { ReadonlyRevisionHistory } from '../../kv/history.ts';
import { maxJsonKeyBytes, responseBytes } from '../../kv/range.ts';
import { encodeResponseKeyValue } from './byte-values.ts';

export type WatchEvent = RpcMethodParams<'kv.event'>['events'][number];

/** The events of one notification, and the position after them. */
export interface EventBatch {
  readonly events: WatchEvent[];
  readonly next: number;
  readonly part: number;
}

/** A cursor notes this many revisions, and examines this many for one batch. */
const MAX_REVISIONS = 1_024;
const MAX_BYTES = LIMITS.replyFrameBytes - LIMITS.syntaxBytes;

/**
 * The position of a watch in the history. It stores revisions only, and reads their events when
 * they can be sent.
 */
export class WatchCursor {
  readonly #range: KeyRangeBounds;
  readonly #prevKv: boolean;
  #next: number;
  /** Events of revision `#next` that were sent already. */
  #part = 0;
  /**
   * Each revision up to this one must be examined. After it, only those in `#noted` have events.
   */
  #unknownTo: number;
  #noted: number[] = [];

  /** Each revision after `indexed` that changes a key of the range must be passed to `note`. */
  constructor(range: KeyRangeBounds, prevKv: boolean, next: number, indexed: number) {
    this.#range = range;
    this.#prevKv = prevKv;
    this.#next = next;
    this.#unknownTo = indexed;
  }

  note(revision: number): void {
    if (revision < this.#next || this.#noted.push(revision) <= MAX_REVISIONS) return;
    this.noteUnknown(revision, revision);
  }

  /** Any revision after `indexed` and up to `upTo` may have events. */
  noteUnknown(indexed: number, upTo: number): void {
    this.#next = this.next(indexed);
    this.#unknownTo = upTo;
    this.#noted = [];
  }

  /**
   * The first revision that may have unsent events. `indexed`: all revisions up to it were noted.
   */
  next(indexed: number, from: number = this.#next): number {
    return from <= this.#unknownTo
      ? from
      : (this.#noted[this.#notedBefore(from)] ?? Math.max(from, indexed + 1));
  }

  /** Whether both cursors have the same events before them. */
  isLike(other: WatchCursor, indexed: number): boolean {
    const isSameRange =
      this.#range.start === other.#range.start && this.#range.end === other.#range.end;
    return (
      isSameRange &&
      this.#prevKv === other.#prevKv &&
      this.#part === other.#part &&
      this.next(indexed) === other.next(indexed)
    );
  }

  /**
   * Reads the next events without moving. A revision is split only if it does not fit into its own
   * notification.
   */
  read(history: ReadonlyRevisionHistory, indexed: number): EventBatch {
    const notification = new NotificationBuilder();
    const { events } = notification;
    let next = this.next(indexed);
    for (
      let left = MAX_REVISIONS;
      next <= indexed && left > 0;
      next = this.next(indexed, next + 1)
    ) {
      const before = events.length;
      const isFirstRevision = before === 0;
      const maxBytes = isFirstRevision ? MAX_BYTES : LIMITS.rangeBytes;
      const selected = history.select(next, this.#range);
      const wantsPrevKv = this.#prevKv && !history.hidesPrevious(next);
      for (let part = next === this.#next ? this.#part : 0; part < selected.length; part += 1) {
        const change = history.changeOf(next, selected[part] ?? 0);
        if (notification.tryAdd(change, wantsPrevKv, maxBytes)) continue;
        return isFirstRevision
          ? { events, next, part }
          : { events: events.slice(0, before), next, part: 0 };
      }
      left -= Math.max(1, history.countOf(next));
    }

    return { events, next, part: 0 };
  }

  /** Like `read`, but returns the changes themselves, and never splits a revision. */
  readWhole(
    history: ReadonlyRevisionHistory,
    indexed: number,
  ): { readonly changes: readonly KeyChange[]; readonly next: number } {
    const changes: KeyChange[] = [];
    let units = 0;
    let next = this.next(indexed);
    for (
      let left = MAX_REVISIONS;
      next <= indexed && left > 0;
      next = this.next(indexed, next + 1)
    ) {
      const revision = next;
      const more = history
        .select(revision, this.#range)
        .map((which) => history.changeOf(revision, which));
      for (const change of more) units += countKeyChangeUtf16Units(change);
      if (changes.length > 0 && units > LIMITS.rangeBytes) break;
      for (const change of more) changes.push(change);
      left -= Math.max(1, history.countOf(revision));
    }

    return { changes, next };
  }

  advance({ next, part }: Pick<EventBatch, 'next' | 'part'>): void {
    this.#next = next;
    this.#part = part;
    this.#noted.splice(0, this.#notedBefore(next));
  }

  #notedBefore(revision: number): number {
    return bisect(0, this.#noted.length, (at) => (this.#noted[at] ?? 0) < revision);
  }
}

/** Collects the events of one notification, and counts their bytes. */
class NotificationBuilder {
  readonly events: WatchEvent[] = [];
  #bytes = 0;

  /**
   * Returns false if the event does not fit. Its previous version is left out if no notification
   * could hold both.
   */
  tryAdd(change: KeyChange, wantsPrevKv: boolean, maxBytes: number): boolean {
    const ownBytes = change.type === 'put' ? responseBytes(change.kv) : maxJsonKeyBytes(change.key);
    const allBytes =
      ownBytes + (wantsPrevKv && change.previous !== null ? responseBytes(change.previous) : 0);
    const hasPrevKv = wantsPrevKv && allBytes <= MAX_BYTES;
    const bytes = this.#bytes + (hasPrevKv ? allBytes : ownBytes);
    if (this.events.length === LIMITS.watchEvents || bytes > maxBytes) return false;
    this.#bytes = bytes;
    this.events.push(eventOf(change, hasPrevKv));
    return true;
  }
}

function eventOf(change: KeyChange, hasPrevKv: boolean): WatchEvent {
  const { type, revision, previous } = change;
  const event: WatchEvent =
    type === 'put'
      ? { type, revision, kv: encodeResponseKeyValue(change.kv) }
      : { type, revision, key: change.key };
  return hasPrevKv ? { ...event, prevKv: previous && encodeResponseKeyValue(previous) } : event;
}
