/**
 * Serves key watches. A watch stores only a revision: its events are read from the history when the connection can
 * accept more. A client that does not read costs no memory; its watch ends when the next revision is compacted.
 */
import { asRevision, type Revision } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { getChangedKey, type KeyChange } from '../../kv/change.ts';
import type { ReadonlyRevisionHistory } from '../../kv/history.ts';
import { compareKeys } from '../../kv/key-order.ts';
import { type KeyRangeBounds, maxJsonStringBytes, resolveKeyRange } from '../../kv/range.ts';
import type { RpcMethodParams, RpcMethodResult } from '../../wire/methods.ts';
import type { RpcSocket } from '../rpc/rpc-socket.ts';
import { encodeResponseKeyValue } from './byte-values.ts';
import type { NodeKvService } from './service.ts';

type Watcher = Pick<RpcSocket, 'notify' | 'bufferedBytes' | 'whenClosed' | 'toldFeatures'>;
type Notice = RpcMethodParams<'kv.event'>;
type Told = Notice['events'][number];

interface Watch {
  readonly id: number;
  readonly connection: Watcher;
  readonly key: string | null;
  readonly bounds: KeyRangeBounds;
  readonly prevKv: boolean;
  /** Whether the watching client is of release 0.1.0, which drops all but the first event of a revision. */
  readonly takesOneEvent: boolean;
  /** The first revision whose changes were not all examined for this watch yet. */
  next: number;
  /**
   * Number of changes of revision `next` that were already examined for this watch. It is above 0 only while the events of this
   * revision are sent in parts.
   */
  part: number;
  /** Last revision up to which this watch's client was told of all events. */
  told: number;
}

export interface KeyWatchServerTimings {
  /** Interval in milliseconds at which key watches are retried that could not send, since their connection was full. */
  readonly tickMs: number;
  /** Milliseconds without a known leader after which key watches end, since this node may be cut off and miss changes. */
  readonly leaderlessMs: number;
}
const TIMES: KeyWatchServerTimings = { tickMs: 50, leaderlessMs: 3_000 };

/** Limit for unsent bytes to a client that watches keys. Above it, the client gets no further events until they are sent. */
const FULL_BYTES = 1_048_576;
/**
 * Number of changes after which the work for one key watch is continued in the next turn of the event loop. The last examined
 * revision may go over.
 */
const SLICE = 2_048;
/**
 * Number of revisions without an event for a key watch after which its client is told the current revision, so that it can resume
 * from there.
 */
const PROGRESS_EVERY = 1_000;
/** Maximum size in bytes of the events in one notification of a key watch, so that it fits into a frame. */
const MAX_BYTES = LIMITS.replyFrameBytes - 65_536;

export class KeyWatchRegistry {
  readonly #service: Pick<NodeKvService, 'changes' | 'onChange' | 'leader' | 'unfitness'>;
  readonly #times: KeyWatchServerTimings;
  readonly #watches = new Map<Watcher, Map<number, Watch>>();
  #count = 0;
  #stopListening: (() => void) | null = null;
  #timer: NodeJS.Timeout | null = null;
  #again = false;
  #leaderSeenAt = 0;

  constructor(
    service: Pick<NodeKvService, 'changes' | 'onChange' | 'leader' | 'unfitness'>,
    times: KeyWatchServerTimings = TIMES,
  ) {
    this.#service = service;
    this.#times = times;
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Opens a client's key watch. Throws NO_QUORUM if this node may not answer from its own state, COMPACTED for a compacted
   * revision, OVERLOADED if there are too many watches, and INVALID_PARAMS for an id in use.
   */
  open(connection: Watcher, params: RpcMethodParams<'kv.watch'>): RpcMethodResult<'kv.watch'> {
    const unfitness = this.#service.unfitness();
    if (unfitness !== null) throw unfitness;
    const { newest, compactedBelow } = this.#service.changes();
    const next = params.fromRevision ?? newest + 1;
    if (next <= compactedBelow) throw compacted(next, compactedBelow);
    const mine = this.#watches.get(connection) ?? this.#enter(connection);
    if (mine.size >= LIMITS.watchesPerConnection || this.#count >= LIMITS.watches) {
      throw new RpcError('OVERLOADED', { detail: `at most ${LIMITS.watchesPerConnection} watches a connection` });
    }
    const id = params.watch ?? freeId(mine);
    if (mine.has(id)) throw new RpcError('INVALID_PARAMS', { detail: `watch ${id} is in use on this connection` });
    const { key = null, start = '', end = null, prefix = null, prevKv = false } = params;
    const bounds = resolveKeyRange({ start, end, prefix });
    const takesOneEvent = isOlderClient(connection, params);
    const watch = { id, connection, key, bounds, prevKv, takesOneEvent, next, part: 0, told: next - 1 };
    // A watching client of an older release that would lose events of the first revision is refused at once. If its watch ended
    // later, the client would open it again forever.
    if (takesOneEvent && firstSharedRevision(gather(watch, this.#service.changes(), 1).events) === next) throw lostEvents(next);
    mine.set(id, watch);
    this.#count += 1;
    this.#listen();
    // The first events of a new key watch are sent in a later turn of the event loop, so that the client gets the response with
    // the watch's id first.
    this.#soon();
    return { watch: id, revision: newest };
  }

  /** Ends a client's key watch. Returns false if it does not exist. */
  close(connection: Watcher, id: number): boolean {
    const found = this.#watches.get(connection)?.delete(id) ?? false;
    if (found) this.#left(1);
    return found;
  }

  #enter(connection: Watcher): Map<number, Watch> {
    const mine = new Map<number, Watch>();
    this.#watches.set(connection, mine);
    connection.whenClosed(() => {
      this.#watches.delete(connection);
      this.#left(mine.size);
    });
    return mine;
  }

  #listen(): void {
    if (this.#stopListening !== null) return;
    this.#leaderSeenAt = performance.now();
    this.#stopListening = this.#service.onChange(() => this.#feedAll());
    this.#timer = setInterval(() => this.#tick(), this.#times.tickMs);
  }

  #left(watches: number): void {
    this.#count -= watches;
    if (this.#count > 0) return;
    this.#stopListening?.();
    this.#stopListening = null;
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }

  #soon(): void {
    if (this.#again) return;
    this.#again = true;
    setImmediate(() => {
      this.#again = false;
      this.#feedAll();
    });
  }

  #tick(): void {
    const now = performance.now();
    if (this.#service.leader() !== null) this.#leaderSeenAt = now;
    if (now - this.#leaderSeenAt < this.#times.leaderlessMs) {
      this.#feedAll();
      return;
    }
    this.#endAll('this node has not heard a leader for a while: what it knows may be old');
  }

  #endAll(detail: string): void {
    for (const mine of this.#watches.values()) {
      for (const watch of mine.values()) this.#end(watch, { kind: 'NO_QUORUM', detail });
    }
  }

  #feedAll(): void {
    const unfitness = this.#service.unfitness();
    if (unfitness !== null) {
      this.#endAll(unfitness.message);
      return;
    }
    const history = this.#service.changes();
    for (const mine of this.#watches.values()) {
      for (const watch of mine.values()) if (watch.next <= history.newest) this.#feed(watch, history);
    }
  }

  #feed(watch: Watch, history: ReadonlyRevisionHistory): void {
    if (watch.next <= history.compactedBelow) {
      const { message: detail, data } = compacted(watch.next, history.compactedBelow);
      this.#end(watch, { kind: 'COMPACTED', detail, compactedBelow: data.compactedBelow });
      return;
    }
    for (let looked = 0; looked < SLICE && watch.next <= history.newest; ) {
      if (watch.connection.bufferedBytes > FULL_BYTES) return;
      const found = gather(watch, history, SLICE - looked);
      const lost = watch.takesOneEvent ? firstSharedRevision(found.events) : null;
      if (lost !== null) {
        this.#endBefore(watch, lost, found.events);
        return;
      }
      const isNews = found.events.length > 0 || found.next - 1 - watch.told >= PROGRESS_EVERY;
      if (isNews && !this.#tell(watch, found.events, found.next - 1)) return;
      watch.next = found.next;
      watch.part = found.part;
      looked += found.looked;
    }
    if (watch.next <= history.newest) this.#soon();
  }

  /**
   * Ends the watch of a client of an older release, which would lose events of revision `at`. Events of earlier revisions are
   * sent first.
   */
  #endBefore(watch: Watch, at: number, events: readonly Told[]): void {
    const before = events.filter(({ revision }) => revision < at);
    if (before.length > 0 && !this.#tell(watch, before, at - 1)) return;
    watch.told = at - 1;
    this.#end(watch, { kind: 'COMPACTED', detail: lostEvents(at).message, compactedBelow: at });
  }

  #tell(watch: Watch, events: Told[], upTo: number): boolean {
    const notice: Notice = { watch: watch.id, events, revision: asRevision(upTo) };
    if (!watch.connection.notify('kv.event', notice)) return false;
    watch.told = upTo;
    return true;
  }

  #end(watch: Watch, ended: NonNullable<Notice['ended']>): void {
    this.close(watch.connection, watch.id);
    const notice: Notice = { watch: watch.id, events: [], revision: asRevision(watch.told), ended };
    watch.connection.notify('kv.event', notice);
  }
}

/**
 * Whether the watching client is of release 0.1.0. Such a client always sends `watch` and `fromRevision`, and reports no
 * features in the handshake.
 */
function isOlderClient({ toldFeatures }: Watcher, { watch, fromRevision }: RpcMethodParams<'kv.watch'>): boolean {
  return !toldFeatures && watch !== undefined && fromRevision !== undefined;
}

/**
 * Returns the first revision that has several events for a watch; null if there is none. Clients of an older release would lose
 * all but one.
 */
function firstSharedRevision(events: readonly Told[]): number | null {
  return events.find(({ revision }, i) => i > 0 && events[i - 1]?.revision === revision)?.revision ?? null;
}

interface Gathered {
  readonly events: Told[];
  /** Revision from which the key watch continues after these events. */
  readonly next: number;
  readonly part: number;
  readonly looked: number;
}

/**
 * Collects the next events for a key watch, as many as one notification holds. A revision whose events do not fit is left to the
 * next notification, and split only if it does not fit there either. Examines about `most` changes.
 */
function gather(watch: Watch, history: ReadonlyRevisionHistory, most: number): Gathered {
  const events: Told[] = [];
  let [bytes, looked, at] = [0, 0, watch.next];
  for (; at <= history.newest && looked < most; at += 1) {
    const before = events.length;
    const maxBytes = before === 0 ? MAX_BYTES : LIMITS.rangeBytes;
    const count = history.countOf(at);
    for (let which = at === watch.next ? watch.part : 0; which < count; which += 1) {
      looked += 1;
      const change = history.changeOf(at, which);
      if (!wants(watch, getChangedKey(change))) continue;
      const event = eventOf(change, watch.prevKv);
      bytes += bytesOf(event);
      if (events.length > 0 && (bytes > maxBytes || events.length === LIMITS.watchEvents)) {
        return before > 0
          ? { events: events.slice(0, before), next: at, part: 0, looked }
          : { events, next: at, part: which, looked };
      }
      events.push(event);
    }
  }
  return { events, next: at, part: 0, looked };
}

function wants({ key, bounds: { start, end } }: Watch, changed: string): boolean {
  if (key !== null) return changed === key;
  return compareKeys(changed, start) >= 0 && (end === null || compareKeys(changed, end) < 0);
}

function eventOf(change: KeyChange, prevKv: boolean): Told {
  const { type, revision: at, previous } = change;
  const plain: Told =
    type === 'put' ? { type, revision: at, kv: encodeResponseKeyValue(change.kv) } : { type, revision: at, key: change.key };
  if (!prevKv) return plain;
  const whole: Told = { ...plain, prevKv: previous && encodeResponseKeyValue(previous) };
  return bytesOf(whole) > MAX_BYTES ? plain : whole;
}

function bytesOf(event: Told): number {
  const { prevKv } = event;
  const own = event.type === 'put' ? keyValueBytes(event.kv) : maxJsonStringBytes(event.key);
  return own + (prevKv === null || prevKv === undefined ? 0 : keyValueBytes(prevKv));
}

function keyValueBytes({ base64 = '', key, value }: Extract<Told, { readonly type: 'put' }>['kv']): number {
  return maxJsonStringBytes(key) + maxJsonStringBytes(value) + base64.length;
}

function freeId(taken: ReadonlyMap<number, unknown>): number {
  let id = 1;
  while (taken.has(id)) id += 1;
  return id;
}

function compacted(at: number, compactedBelow: Revision): RpcError {
  return new RpcError('COMPACTED', {
    compactedBelow,
    detail: `the change of revision ${at} is forgotten; those after ${compactedBelow} are known`,
  });
}

function lostEvents(at: number): RpcError {
  return new RpcError('COMPACTED', {
    compactedBelow: at,
    detail:
      `revision ${at} changed several of these keys at once, and this client, of an older release, would lose all but one: ` +
      `update it, or read the keys again and watch from revision ${at + 1} on`,
  });
}
