/**
 * Keeps the newest elections of a real node's trace, samples the other messages, and sends both to
 * subscribers.
 */
import type { NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { NotificationChannel } from '../../../protocol/connection/rpc/rpc-handler.ts';
import type { TraceRecord } from '../../../protocol/status/trace.ts';
import { TraceSample } from '../../../protocol/status/trace-sample.ts';
import type { TraceService } from '../../net/api/trace-api.ts';
import type { CancelFunction } from '../../replica/ports.ts';
import { Tracer, type TraceSink } from './tracer.ts';

/**
 * A detailed subscription begins with this many records beyond the sample, so that one write can be
 * followed under load.
 */
const OPENING_BURST = 1_024;
/**
 * Pre-votes are kept apart until a vote follows: an isolated node asks forever, which must not
 * evict the last election.
 */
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
  /** Whether any message, sent or received, was left out since the last flush. */
  #hasGap = false;
  /** What is left of the opening burst. Null once a message has been left out after it. */
  #burst: number | null = null;
  readonly #sample = new TraceSample();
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
    if (this.#sample.take(peer, this.now()) || this.#takeFromBurst()) return true;
    this.#hasGap = true;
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

  subscribe(
    connection: NotificationChannel,
    isDetailed: boolean,
    after: number,
  ): readonly TraceRecord[] {
    this.#flush();
    const isNew = !this.#subscribers.has(connection);
    this.#setSubscriber(connection, isDetailed);
    if (isDetailed) this.#burst = OPENING_BURST;
    if (!isNew) return [];
    connection.whenClosed(() => this.#setSubscriber(connection, null));
    const buffered = [...this.#elections, ...this.#preVotes].filter(({ time }) => time > after);
    return buffered.sort((a, b) => a.time - b.time);
  }

  stop(): void {
    this.#flush();
    for (const connection of this.#subscribers.keys()) this.#setSubscriber(connection, null);
  }

  #takeFromBurst(): boolean {
    if (this.#burst === null) return false;
    if (this.#burst > 0) {
      this.#burst -= 1;
      return true;
    }
    // The records before the first gap leave in a notification of their own, which is complete.
    this.#flush();
    this.#burst = null;
    return false;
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
    this.#elections = [...this.#elections, ...this.#preVotes, record].slice(
      MAX_PRE_VOTES - LIMITS.traceRecords,
    );
    this.#preVotes = [];
  }

  #flushSoon(): void {
    this.#cancelFlush ??= this.#clock.after(LIMITS.traceFlushMs, () => this.#flush());
  }

  #flush(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = null;
    const all = this.#waiting;
    const sampledOut = this.#omitted;
    const hasGap = this.#hasGap;
    this.#hasGap = false;
    this.#waiting = [];
    this.#omitted = 0;
    for (const [connection, isDetailed] of this.#subscribers) {
      const records =
        isDetailed && connection.bufferedBytes <= LAGGING_BYTES
          ? all
          : all.filter(({ isElection }) => isElection);
      const omitted = isDetailed ? sampledOut + countSent(all) - countSent(records) : 0;
      const isComplete = !isDetailed || (!hasGap && records.length === all.length);
      if (connection.bufferedBytes > STUCK_BYTES) {
        connection.terminate();
      } else if (records.length > 0 || !isComplete) {
        connection.notify('trace.records', { node: this.#node, records, omitted, isComplete });
      }
    }
  }
}

const countSent = (records: readonly TraceRecord[]): number =>
  records.filter(({ type }) => type === 'sent').length;

function isBeforeVote(record: TraceRecord): boolean {
  return record.type === 'role'
    ? record.role !== 'candidate' && record.role !== 'leader'
    : record.message.kind.startsWith('pre-');
}
