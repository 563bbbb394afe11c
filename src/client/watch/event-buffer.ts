/**
 * The events that a watch has received and its caller has not read. Drops those that another node
 * repeats.
 */
import { LIMITS } from '../../base/limits.ts';
import type { PutOrDeleteEvent } from '../kv-types.ts';
import { decodeWireKeyValue } from '../values.ts';
import type { WatchNotice } from './watch-router.ts';

export class EventBuffer {
  /** The first revision of which not all events were received. */
  next = 0;
  readonly #events: PutOrDeleteEvent[] = [];
  #units = 0;
  /**
   * A revision may arrive in parts. The next node repeats it from its first event, in the same
   * order.
   */
  #newest = { revision: 0, received: 0, fromThisNode: 0 };

  get isEmpty(): boolean {
    return this.#events.length === 0;
  }

  get isFull(): boolean {
    return this.#events.length >= LIMITS.watchBacklog || this.#units >= LIMITS.watchBacklogUnits;
  }

  /** Begins with a node, and returns the revision to ask it for. */
  resume(): number {
    this.#newest.fromThisNode = 0;
    return this.next;
  }

  add({ events, revision }: WatchNotice): void {
    for (const event of events.filter((each) => this.#isNew(each.revision)).map(toWatchEvent)) {
      this.#events.push(event);
      this.#units += unitsOf(event);
    }
    this.next = Math.max(this.next, revision + 1);
  }

  take(): PutOrDeleteEvent | undefined {
    const event = this.#events.shift();
    if (event !== undefined) this.#units -= unitsOf(event);
    return event;
  }

  takeAll(): PutOrDeleteEvent[] {
    this.#units = 0;
    return this.#events.splice(0);
  }

  #isNew(revision: number): boolean {
    if (revision < this.next) return false;
    if (revision > this.#newest.revision) this.#newest = { revision, received: 0, fromThisNode: 0 };
    const newest = this.#newest;
    newest.fromThisNode += 1;
    if (newest.fromThisNode <= newest.received) return false;
    newest.received = newest.fromThisNode;
    return true;
  }
}

/** Copies the versions, since one notification may serve several watches. */
function toWatchEvent(event: WatchNotice['events'][number]): PutOrDeleteEvent {
  const { prevKv, revision } = event;
  const change: PutOrDeleteEvent =
    event.type === 'put'
      ? { type: event.type, key: event.kv.key, revision, kv: decodeWireKeyValue({ ...event.kv }) }
      : { type: event.type, key: event.key, revision, kv: null };
  return prevKv === undefined
    ? change
    : { ...change, previous: decodeWireKeyValue(prevKv && { ...prevKv }) };
}

function unitsOf({ kv, previous }: PutOrDeleteEvent): number {
  return (kv?.value.length ?? 0) + (previous?.value.length ?? 0);
}
