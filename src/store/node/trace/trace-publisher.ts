/** Keeps the newest elections of a real node's trace, samples the other messages, and sends both to subscribers. */
import type { NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { TraceService } from '../../net/api/trace-api.ts';
import type { NotificationChannel } from '../../net/rpc/rpc-handler.ts';
import type { CancelFunction } from '../../replica/ports.ts';
import type { TraceRecord } from '../../replica/trace.ts';
import { Tracer, type TraceSink } from './tracer.ts';

/**
 * The sample is the first records with each peer in every window. Windows follow the wall clock, so both ends of a link record
 * the same stretch, and requests keep their replies.
 */
const WINDOW_MS = 200;
const RECORDS_PER_WINDOW = 16;
/** Pre-votes are kept apart until a vote follows: an isolated node asks forever, which must not evict the last election. */
const MAX_PRE_VOTES = 128;
/** Above this many unsent bytes a subscriber gets only elections. */
const LAGGING_BYTES = 262_144;
/** Above this many it is disconnected. It reads the kept elections when it subscribes again. */
const STUCK_BYTES = 4_194_304;

export interface TraceClock {
  now(): number;
  after(delayMs: number, run: () => void): CancelFunction;
}

export class TracePublisher implements TraceSink, TraceService {
  readonly tracer: Tracer;
  readonly #node: NodeId;
  readonly #clock: TraceClock;
  /** Whether each subscriber wants all messages. */
  readonly #subscribers = new Map<NotificationChannel, boolean>();
  #isDetailed = false;
  #elections: TraceRecord[] = [];
  #preVotes: TraceRecord[] = [];
  #waiting: TraceRecord[] = [];
  #omitted = 0;
  #window = 0;
  readonly #taken = new Map<NodeId, number>();
  #cancelFlush: CancelFunction | null = null;

  constructor(node: NodeId, clock: TraceClock) {
    this.tracer = new Tracer(node, this);
    this.#node = node;
    this.#clock = clock;
  }

  now(): number {
    return this.#clock.now();
  }

  wants(peer: NodeId, isSent: boolean): boolean {
    if (!this.#isDetailed) return false;
    const window = Math.floor(this.now() / WINDOW_MS);
    if (window !== this.#window) this.#taken.clear();
    this.#window = window;
    const taken = this.#taken.get(peer) ?? 0;
    this.#taken.set(peer, taken + 1);
    if (taken < RECORDS_PER_WINDOW) return true;
    if (isSent) this.#omitted += 1;
    this.#flushSoon();
    return false;
  }

  add(record: TraceRecord): void {
    if (record.isElection) this.#keep(record);
    if (this.#subscribers.size === 0) return;
    this.#waiting.push(record);
    if (this.#waiting.length >= LIMITS.traceRecords) this.#flush();
    else this.#flushSoon();
  }

  subscribe(connection: NotificationChannel, isDetailed: boolean, after: number): readonly TraceRecord[] {
    this.#flush();
    const isNew = !this.#subscribers.has(connection);
    this.#setSubscriber(connection, isDetailed);
    if (!isNew) return [];
    connection.whenClosed(() => this.#setSubscriber(connection, null));
    const buffered = [...this.#elections, ...this.#preVotes].filter(({ time }) => time > after);
    return buffered.sort((a, b) => a.time - b.time);
  }

  stop(): void {
    this.#flush();
    for (const connection of this.#subscribers.keys()) this.#setSubscriber(connection, null);
  }

  #setSubscriber(connection: NotificationChannel, isDetailed: boolean | null): void {
    if (isDetailed === null) this.#subscribers.delete(connection);
    else this.#subscribers.set(connection, isDetailed);
    this.#isDetailed = [...this.#subscribers.values()].includes(true);
  }

  #keep(record: TraceRecord): void {
    if (isBeforeVote(record)) {
      if (this.#preVotes.push(record) > MAX_PRE_VOTES) this.#preVotes.shift();
      return;
    }
    this.#elections = [...this.#elections, ...this.#preVotes, record].slice(MAX_PRE_VOTES - LIMITS.traceRecords);
    this.#preVotes = [];
  }

  #flushSoon(): void {
    this.#cancelFlush ??= this.#clock.after(LIMITS.traceFlushMs, () => this.#flush());
  }

  #flush(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = null;
    const [all, sampledOut] = [this.#waiting, this.#omitted];
    this.#waiting = [];
    this.#omitted = 0;
    for (const [connection, isDetailed] of this.#subscribers) {
      const records = isDetailed && connection.bufferedBytes <= LAGGING_BYTES ? all : all.filter(({ isElection }) => isElection);
      const omitted = isDetailed ? sampledOut + countSent(all) - countSent(records) : 0;
      if (connection.bufferedBytes > STUCK_BYTES) connection.terminate();
      else if (records.length + omitted > 0) connection.notify('trace.records', { node: this.#node, records, omitted });
    }
  }
}

const countSent = (records: readonly TraceRecord[]): number => records.filter(({ type }) => type === 'sent').length;

function isBeforeVote(record: TraceRecord): boolean {
  return record.type === 'role'
    ? record.role !== 'candidate' && record.role !== 'leader'
    : record.message.kind.startsWith('pre-');
}
