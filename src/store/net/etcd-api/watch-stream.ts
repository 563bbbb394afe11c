/**
 * One stream of etcd's watches. The node's watch registry finds the changes; this file gives them
 * etcd's form.
 */

import { textToBytes } from '../../../base/byte-text.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { ClientLink } from '../../../protocol/connection/client-link.ts';
import type {
  Event,
  Int64,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../../protocol/etcd/generated/messages.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import type { KeyRangeBounds } from '../../../protocol/keys/key-range.ts';
import type { KeyChange } from '../../kv/change.ts';
import type { ReadonlyLeaseTable } from '../../kv/lease-table.ts';
import type { NodeKvService } from '../api/service.ts';
import type { FollowedRange, WatchRegistry } from '../api/watch-registry.ts';
import { type EtcdError, ownError } from './errors.ts';
import { boundsOf, isOpenEnd } from './key-bounds.ts';
import { clamp, meaningOf } from './requests.ts';
import { keyValueOf } from './responses.ts';

export interface WatchOutput {
  readonly bufferedBytes: number;
  readonly link?: ClientLink;
  whenClosed(run: () => void): void;
  send(revision: number, response: Init<WatchResponse>): void;
  fail(error: EtcdError): void;
}

interface Watch {
  readonly followed: FollowedRange;
  /**
   * The first revision that the client asked for; 0 for none. Clients resume from reported
   * progress, so none is lower.
   */
  readonly start: number;
  readonly notifiesProgress: boolean;
  /** Whether it had no events since the last interval of progress. */
  isQuiet: boolean;
}

type SentChange = KeyChange | Pick<Extract<KeyChange, { type: 'put' }>, 'type' | 'kv' | 'previous'>;

const NO_WATCH = -1;
const DENIED = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
const FILTERS = { NOPUT: 'put', NODELETE: 'delete' } as const;

export class WatchStream {
  readonly #service: Pick<NodeKvService, 'peek'>;
  readonly #registry: Pick<WatchRegistry, 'follow'>;
  readonly #output: WatchOutput;
  readonly #watches = new Map<Int64, Watch>();
  #nextId = 0;
  #owesProgress = false;

  constructor(
    service: Pick<NodeKvService, 'peek'>,
    registry: Pick<WatchRegistry, 'follow'>,
    output: WatchOutput,
  ) {
    this.#service = service;
    this.#registry = registry;
    this.#output = output;
  }

  get size(): number {
    return this.#watches.size;
  }

  get owesProgress(): boolean {
    return this.#owesProgress;
  }

  receive(
    { create_request, cancel_request, progress_request }: WatchRequest,
    isAllowed = true,
  ): void {
    if (create_request !== undefined) this.#create(create_request, isAllowed);
    else if (cancel_request !== undefined) this.#cancel(cancel_request.watch_id, {});
    else if (progress_request !== undefined) this.#owesProgress = true;
    this.answerProgress();
  }

  /**
   * Answers a request for progress once it is true of every watch: the client takes the revision as
   * seen by all.
   */
  answerProgress(): void {
    if (!this.#owesProgress) return;
    const { revision } = this.#service.peek();
    for (const watch of this.#watches.values()) if (!hasReached(watch, revision)) return;
    this.#owesProgress = false;
    this.#output.send(revision, { watch_id: NO_WATCH });
  }

  /** Tells the revision to the quiet watches with `progress_notify`. */
  notifyProgress(): void {
    if (this.#output.bufferedBytes > LIMITS.fullConnectionBytes) return;
    const { revision } = this.#service.peek();
    for (const [id, watch] of this.#watches) {
      if (watch.notifiesProgress && watch.isQuiet && hasReached(watch, revision)) {
        this.#output.send(revision, { watch_id: id });
      }
      watch.isQuiet = true;
    }
  }

  #create(request: WatchCreateRequest, isAllowed: boolean): void {
    const { revision } = this.#service.peek();
    const reason = isAllowed ? (this.#problemOf(request) ?? this.#open(request, revision)) : DENIED;
    if (reason !== null) {
      this.#output.send(revision, {
        watch_id: NO_WATCH,
        created: true,
        canceled: true,
        cancel_reason: reason,
      });
    }
  }

  #problemOf({ key, range_end: end, watch_id: id, filters }: WatchCreateRequest): string | null {
    if (end.length > 0 && !isOpenEnd(end) && Buffer.compare(key, end) >= 0) {
      return 'mvcc: watcher range is empty';
    }
    if (id !== 0 && this.#watches.has(id)) {
      return 'mvcc: duplicate watch ID provided on the WatchStream';
    }
    if (id < 0) return 'raftkv-tui: watch_id must not be negative';
    return filters.some((filter) => typeof filter === 'number')
      ? 'raftkv-tui: filters has an unknown value'
      : null;
  }

  /** Returns the reason if the node has no room for the watch. */
  #open(request: WatchCreateRequest, revision: number): string | null {
    const { key, range_end, start_revision } = request;
    const id = request.watch_id === 0 ? this.#freeId() : request.watch_id;
    const start = start_revision === 0 ? 0 : clamp(start_revision);
    const range = boundsOf(key.length === 0 ? Buffer.of(0) : key, range_end);
    const from = start_revision === 0 ? revision + 1 : start;
    const first = this.#findDroppedPut(range, from, request.prev_kv);
    try {
      const followed = this.#registry.follow(this.#output, {
        range,
        from: first === null ? from : from + 1,
        changed: (changes, upTo) => this.#send(id, request, changes, upTo),
        ended: (compactedBelow) =>
          compactedBelow === null
            ? this.#output.fail(
                ownError('unavailable', 'this node has stopped serving; see: raftkv-tui doctor'),
              )
            : this.#cancel(id, { compact_revision: compactedBelow + 1 }),
      });
      this.#watches.set(id, {
        followed,
        start,
        notifiesProgress: request.progress_notify,
        isQuiet: true,
      });
      this.#output.send(revision, { watch_id: id, created: true });
      if (first !== null) this.#send(id, request, [first], from);
    } catch (error) {
      if (error instanceof RpcError && error.kind === 'OVERLOADED') {
        return `raftkv-tui: ${error.message}`;
      }
      if (!(error instanceof RpcError) || error.kind !== 'COMPACTED') throw error;
      this.#output.send(revision, { watch_id: id, created: true });
      this.#output.send(revision, {
        watch_id: id,
        canceled: true,
        compact_revision: (error.data.compactedBelow ?? 0) + 1,
      });
    }

    return null;
  }

  /**
   * etcd's Go client resumes a watch without events at the revision of its creation, which has
   * often written the watched key. If that put is the only change that the history has dropped, the
   * key itself supplies the event.
   */
  #findDroppedPut(range: KeyRangeBounds, from: number, needsPrevious: boolean): SentChange | null {
    const store = this.#service.peek();
    const puts = from > store.history.compactedBelow ? null : store.droppedPuts(range, from);
    const put = puts?.length === 1 ? puts[0] : undefined;
    if (put?.modRevision !== from || (needsPrevious && put.version > 1)) return null;
    const kv = store.getAt(put.key, store.history.compactedBelow);
    return kv && { type: 'put', kv, previous: null };
  }

  #freeId(): number {
    while (this.#watches.has(this.#nextId)) this.#nextId += 1;
    this.#nextId += 1;
    return this.#nextId - 1;
  }

  #cancel(id: Int64, reason: Init<WatchResponse>): void {
    this.#watches.get(id)?.followed.close();
    if (this.#watches.delete(id)) {
      this.#output.send(this.#service.peek().revision, { watch_id: id, canceled: true, ...reason });
    }
  }

  /**
   * The header has the revision up to which events were sent, not the newest: some clients resume
   * from it.
   */
  #send(
    id: Int64,
    { filters, prev_kv, fragment }: WatchCreateRequest,
    changes: readonly SentChange[],
    upTo: number,
  ): void {
    const { history, leaseIds } = this.#service.peek();
    const omitted = filters.map((filter) => meaningOf('filters', FILTERS, filter));
    const events = changes
      .filter(({ type }) => !omitted.includes(type))
      .map((change) =>
        eventOf(change, prev_kv && !history.hidesPrevious(revisionOf(change)), leaseIds),
      );

    const watch = this.#watches.get(id);
    if (watch === undefined || events.length === 0) return;

    watch.isQuiet = false;
    const parts = fragment ? fragmentsOf(events) : [events];
    for (const part of parts) {
      this.#output.send(upTo, { watch_id: id, events: part, fragment: part !== parts.at(-1) });
    }
  }
}

function hasReached({ followed, start }: Watch, revision: number): boolean {
  return start <= revision && followed.sentUpTo() >= revision;
}

const revisionOf = (change: SentChange): number =>
  change.type === 'put' ? change.kv.modRevision : change.revision;

function eventOf(
  change: SentChange,
  hasPrevious: boolean,
  leases: ReadonlyLeaseTable,
): Init<Event> {
  const prev_kv =
    hasPrevious && change.previous !== null ? keyValueOf(change.previous, leases) : undefined;
  if (change.type === 'put') return { kv: keyValueOf(change.kv, leases), prev_kv };
  return {
    type: 'DELETE',
    kv: { key: textToBytes(change.key), mod_revision: change.revision },
    prev_kv,
  };
}

function fragmentsOf(events: readonly Init<Event>[]): readonly Init<Event>[][] {
  const parts: Init<Event>[][] = [];
  let room = 0;
  for (const event of events) {
    const bytes = [event.kv, event.prev_kv].reduce(
      (sum, kv) => sum + (kv?.key?.length ?? 0) + (kv?.value?.length ?? 0) + 64,
      0,
    );
    if (bytes > room) {
      parts.push([]);
      room = LIMITS.recordBytes;
    }
    parts.at(-1)?.push(event);
    room -= bytes;
  }

  return parts;
}
