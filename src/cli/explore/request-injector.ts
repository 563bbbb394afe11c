import { setMaxListeners } from 'node:events';
import type { NodeId } from '../../base/brand.ts';
import { clamp } from '../../base/numbers.ts';
import { lazyValue } from '../../base/once.ts';
import { formatDuration } from '../../base/text/duration.ts';
import { pause, poll } from '../../base/wait.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import { compactHistory } from '../../lab/explore/compact-history.ts';
import { FaultSchedule, type HoldOf } from '../../lab/explore/fault-schedule.ts';
import { type Fault, HOLD_KINDS, kindsAt, type Moment } from '../../lab/explore/faults.ts';
import type { HeldCall, HoldVerdict } from '../../protocol/calls/hold-methods.ts';
import { SILENCE_MS } from '../../protocol/connection/client-link.ts';
import { describeWrite } from '../../protocol/fault/client-write.ts';
import { HoldingNode } from './holding-node.ts';
import { LeaseTable } from './lease-table.ts';
import { placeOf } from './places.ts';

/** The target that counts all committed writes, as `--only` does. */
export const ANY_WRITE = 'write';
const DELAY_MS = 1_500;
const LATE_MS = 1_000;
/** After a broken connection, new watches wait this long, so that changes can fall into the gap. */
const WATCH_GAP_MS = 2_000;
/** A client may drop a message of a watch if the end of its connection arrives with it. */
const LAST_MESSAGE_MS = 200;
const OUTAGE = { pastLeaseMs: 1_500, minMs: 3_000, maxMs: 62_000 };
/** The longest delay that a rule can have. The end of the rule releases the messages. */
const UNTIL_HEALED_MS = 60_000;
/** A request that fails has no reply to wait for. */
const EXECUTION_MS = 500;
/** Further repetitions at a place pass unrecorded, so that a busy loop cannot fill the memory. */
export const MAX_REPETITIONS = 1_000;
const LEASE_TOO_LONG = `A hold lasts at most ${formatDuration(OUTAGE.maxMs)}, which is less than the lease. Give the test shorter leases.`;
const NO_OWN_LEASE = `The connection had used no lease, so it was held for only ${formatDuration(OUTAGE.minMs)}.`;
const WATCH_METHODS = ['watch', 'watch-event', 'observe'];

export interface RecordedRequest {
  readonly atMs: number;
  /** The connections of a run are numbered from 1. */
  readonly connection: number;
  readonly place: string;
  readonly number: number;
  readonly text: string;
  /** What the faults have done to it. */
  readonly faults: string[];
}

export interface RequestInjectorOptions {
  readonly admin: ClusterClient;
  readonly nodes: readonly NodeId[];
  readonly faults: readonly Fault[];
  readonly prefix: string | null;
  readonly isExempt: (call: HeldCall) => boolean;
  /** Kills the program; null if it may not be started again. */
  readonly crash: (() => Promise<void>) | null;
}

interface Connection {
  readonly number: number;
  readonly leases: Set<string>;
}

interface Call {
  readonly node: HoldingNode;
  readonly connection: Connection;
  /** Null if no fault may be aimed at it. */
  readonly record: RecordedRequest | null;
  isLate: boolean;
  isExecuted: boolean;
}

/**
 * Injects the faults of one run of a command. The nodes hold each request and each reply, and this
 * class releases them: at once, or as a fault demands. Call `start` before the program runs, and
 * `stop` after it.
 */
export class RequestInjector {
  readonly schedule: FaultSchedule;
  readonly requests: RecordedRequest[] = [];
  /** The writes in the order of their commits. */
  readonly writes: RecordedRequest[] = [];
  /**
   * The places with requests that no fault could strike, because of the prefix or because there
   * were too many.
   */
  readonly skipped = { outsidePrefix: new Set<string>(), repeated: new Set<string>() };
  /** The `performance.now()` at which all faults so far are over. */
  quietAt = 0;
  readonly #options: RequestInjectorOptions;
  readonly #nodes: readonly HoldingNode[];
  readonly #startedAt = performance.now();
  readonly #stopping = new AbortController();
  readonly #connections = new Map<string, Connection>();
  readonly #calls = new Map<string, Call>();
  readonly #counts = new Map<string, number>();
  /** The connections that are held or cut off, with the verdict that their calls get afterwards. */
  readonly #blocked = new Map<Connection, Promise<HoldVerdict>>();
  readonly #late = new Set<{
    readonly earlierWrites: number;
    readonly deliver: () => Promise<unknown>;
  }>();
  readonly #work = new Set<Promise<unknown>>();
  readonly #errors: unknown[] = [];
  readonly #leases = new LeaseTable();
  #watchGap: Promise<unknown> | null = null;
  #watchesAllKeys = false;

  constructor(options: RequestInjectorOptions) {
    this.#options = options;
    this.#nodes = options.nodes.map((id) => new HoldingNode(options.admin, id));
    this.schedule = new FaultSchedule(options.faults, () => performance.now());
    setMaxListeners(0, this.#stopping.signal);
  }

  async start(): Promise<void> {
    for (const node of this.#nodes) {
      await node.start();
      node
        .serve((held) => this.#track(this.#handle(node, held)))
        .catch((error: unknown) => this.#errors.push(error));
    }
  }

  /**
   * Ends all faults now. Rejects if a node could not be reached during the run, whose outcome then
   * means nothing.
   */
  async stop(): Promise<void> {
    this.schedule.isDisarmed = true;
    this.#stopping.abort();
    await Promise.all(this.#work);
    await Promise.all(this.#nodes.map((node) => node.stop()));
    if (this.#errors.length > 0) throw this.#errors[0];
  }

  #track(work: Promise<unknown>): void {
    const tracked = work
      .catch((error: unknown) => this.#errors.push(error))
      .finally(() => this.#work.delete(tracked));
    this.#work.add(tracked);
  }

  async #handle(node: HoldingNode, held: HeldCall): Promise<void> {
    if (this.#options.isExempt(held)) return node.release(held, 'pass');
    const name = `${node.id} ${held.call}`;
    const call = this.#calls.get(name) ?? this.#begin(node, held);
    if (held.stage === 'reply') {
      call.isExecuted = true;
      this.#calls.delete(name);
      if (held.request.isWrite && call.record !== null) this.writes.push(call.record);
    } else {
      this.#calls.set(name, call);
    }

    if (held.stage === 'late') return this.#deliverLate(call, held);
    const due = call.isLate ? [] : this.#findDue(call, held);
    let verdict = await this.#waitForOtherFaults(call, held);
    for (const fault of due) {
      if (verdict === 'pass' && !this.schedule.isDisarmed) {
        verdict = await this.#strike(fault, call, held);
      }
    }

    await node.release(held, verdict);
    // The check must not race with a write that a fault has held until the end of the run.
    if (
      this.#stopping.signal.aborted &&
      held.request.isWrite &&
      ['pass', 'late'].includes(verdict)
    ) {
      await untilExecuted(call);
    }
  }

  #begin(node: HoldingNode, { client, connection: id, request }: HeldCall): Call {
    const connection = this.#connections.get(`${node.id} ${id}`) ?? {
      number: this.#connections.size + 1,
      leases: new Set(),
    };

    this.#connections.set(`${node.id} ${id}`, connection);
    for (const lease of request.leases) connection.leases.add(lease);
    this.#leases.note(connection.number, request);
    this.#watchesAllKeys ||=
      request.method === 'watch' && ['', '\0'].includes(request.keys[0] ?? '');
    const call = { node, connection, record: null, isLate: false, isExecuted: false };
    const { prefix } = this.#options;
    const place = placeOf(request);
    const number = (this.#counts.get(place) ?? 0) + 1;
    const isOutside = prefix !== null && !request.keys.some((key) => key.startsWith(prefix));
    if (isOutside || number > MAX_REPETITIONS) {
      const skipped = isOutside ? this.skipped.outsidePrefix : this.skipped.repeated;
      if (skipped.size < MAX_REPETITIONS) skipped.add(place);
      return call;
    }

    this.#counts.set(place, number);
    const atMs = Math.round(performance.now() - this.#startedAt);
    const record = {
      atMs,
      connection: connection.number,
      place,
      number,
      text: describeWrite(client, request),
      faults: [],
    };

    this.requests.push(record);
    return { ...call, record };
  }

  #findDue({ connection, record }: Call, { request, stage }: HeldCall): readonly Fault[] {
    if (record === null) return [];
    const { isWrite, method, readsHistory } = request;
    const isWatch = WATCH_METHODS.includes(method);
    const mayCrash = this.#options.crash !== null;
    const hasLease = this.#leases.longestMs > 0;

    // A lease that is granted late holds no key, and expires by itself.
    const changesKeys = isWrite && method !== 'lease-grant';
    const moments: Partial<Record<Moment<'command'>, boolean>> =
      stage === 'request'
        ? {
            request: true,
            'write-request': changesKeys,
            'racing-request': isWatch || changesKeys,
            'request-if-restartable': mayCrash,
            'request-with-lease': hasLease && (changesKeys || method === 'lease-renew'),
            'use-of-history': readsHistory,
          }
        : {
            reply: true,
            'write-reply': isWrite,
            'reply-if-restartable': mayCrash,
            'reply-with-lease': hasLease,
            'use-of-history': isWatch,
          };

    const { number, place } = record;
    const counted = moments['write-reply']
      ? this.schedule.due(['lose-reply'], ANY_WRITE, this.writes.length, place)
      : [];

    return [
      ...counted,
      ...this.schedule.due(
        kindsAt('command', moments),
        place,
        number,
        place,
        this.#holdOf(connection),
      ),
    ];
  }

  /**
   * The search holds a connection past its own leases. A replay line without a length means past
   * all leases.
   */
  #holdOf({ number }: Connection): HoldOf {
    const holdMs = holdMsPast(this.#leases.longestMsOf(number));
    const ms = holdMs === holdMsPast(this.#leases.longestMs) ? undefined : holdMs;
    return (kind) => (HOLD_KINDS.includes(kind) ? { holdMs, ms } : null);
  }

  /** Returns the length of a pause or a cut-off, and its words in the report. */
  #beginHold(fault: Fault, { number }: Connection): { readonly ms: number; readonly text: string } {
    const ms = fault.ms ?? holdMsPast(this.#leases.longestMs);
    const ownMs = this.#leases.longestMsOf(number);
    const isPastLeases = ms > (ownMs || this.#leases.longestMs);
    if (!isPastLeases) {
      this.schedule.shortfalls.push({ reason: ownMs === 0 ? NO_OWN_LEASE : LEASE_TOO_LONG });
    }
    return { ms, text: `${formatDuration(ms)}${isPastLeases ? ', past its leases' : ''}` };
  }

  async #waitForOtherFaults(
    { connection }: Call,
    { request, stage }: HeldCall,
  ): Promise<HoldVerdict> {
    if (stage !== 'request') return 'pass';
    const isRenewal = request.method === 'lease-renew';
    if (WATCH_METHODS.includes(request.method)) await this.#watchGap;

    // A late write does the most harm between a newer write and the next read.
    for (const { deliver, earlierWrites } of this.#late) {
      if (!request.isWrite && !isRenewal && this.writes.length > earlierWrites) await deliver();
    }

    // A client of the HTTP gateway renews its leases on other connections.
    for (const [blocked, verdict] of this.#blocked) {
      if (
        blocked === connection ||
        (isRenewal && request.leases.some((lease) => blocked.leases.has(lease)))
      ) {
        return verdict;
      }
    }

    return 'pass';
  }

  async #strike(fault: Fault, call: Call, held: HeldCall): Promise<HoldVerdict> {
    this.schedule.noteHit(fault);
    const report = (text: string): void => void call.record?.faults.push(text);
    const isWatch = WATCH_METHODS.includes(held.request.method);
    switch (fault.kind) {
      case 'lose-reply':
        report('it is committed, but the reply is lost');
        return this.#timeOut(held, 'lose');
      case 'lose-request':
        report('the request is lost');
        return this.#timeOut(held, 'lose');
      case 'late-request':
        report('it times out, and is executed later');
        call.isLate = true;
        return this.#timeOut(held, 'late');
      case 'delay':
        report(`it is delayed for ${formatDuration(fault.ms ?? DELAY_MS)}`);
        await this.#wait(fault.ms ?? DELAY_MS);
        return 'pass';
      case 'disconnect':
        report(
          isWatch
            ? 'the connection breaks after it'
            : 'it is executed, and the connection breaks before the reply',
        );
        this.#watchGap = this.#wait(WATCH_GAP_MS);
        return isWatch ? this.#breakWatch(call, held) : 'close';
      case 'compact':
        report(
          isWatch
            ? 'the connection breaks after it, and the history is compacted'
            : 'the history is compacted before it',
        );
        if (!isWatch) return this.#compact().then(() => 'pass');
        this.#watchGap = this.#wait(WATCH_GAP_MS).then(() => this.#compact());
        this.#track(this.#watchGap);
        return this.#breakWatch(call, held);
      case 'pause': {
        const { ms, text } = this.#beginHold(fault, call.connection);
        report(`its connection is held for ${text}`);
        return this.#block(call, held, ms, 'pass');
      }
      case 'cut-off': {
        const { ms, text } = this.#beginHold(fault, call.connection);
        report(`its connection is then cut off for ${text}`);
        this.#track(this.#block(call, held, ms, 'close'));
        return 'pass';
      }
      default:
        report(`the program crashes ${fault.kind === 'crash' ? 'after' : 'before'} it`);
        await this.#options.crash?.();
        return 'close';
    }
  }

  /**
   * A client of etcd's API gets its timeout at once. The client of this store would repeat the call
   * safely, so it has to wait.
   */
  async #timeOut({ etcdClientPort }: HeldCall, verdict: HoldVerdict): Promise<HoldVerdict> {
    if (etcdClientPort === null) await this.#wait(SILENCE_MS);
    return verdict;
  }

  #compact(): Promise<unknown> {
    return compactHistory(this.#options.admin, !this.#watchesAllKeys);
  }

  /**
   * The cut lasts until the connection is closed, or an event could slip through between the two.
   */
  async #breakWatch({ node }: Call, held: HeldCall): Promise<HoldVerdict> {
    const closed = this.#wait(LAST_MESSAGE_MS).then(() => node.release(held, 'close'));
    await Promise.all([
      closed,
      node.applyUntil({ effect: 'cut', direction: 'replies', connection: held.connection }, closed),
    ]);
    return 'close';
  }

  /**
   * The requests of the connection wait here, and a rule of the node stops its replies and events.
   */
  async #block(
    { connection, node }: Call,
    held: HeldCall,
    ms: number,
    verdict: 'pass' | 'close',
  ): Promise<HoldVerdict> {
    const ended = this.#wait(ms).then(() => verdict);
    this.#blocked.set(connection, ended);
    const scope = { direction: 'replies', connection: held.connection } as const;
    if (verdict === 'close') {
      // The reply leaves before the cut begins.
      await node.release(held, 'pass');
      this.#track(node.applyUntil({ ...scope, effect: 'cut' }, ended));
    } else {
      this.#track(
        node.applyUntil(
          { ...scope, effect: 'delay', delayMs: [UNTIL_HEALED_MS, UNTIL_HEALED_MS] },
          ended,
        ),
      );
    }

    await ended;
    this.#blocked.delete(connection);
    return verdict;
  }

  async #deliverLate(call: Call, held: HeldCall): Promise<void> {
    const deliver = lazyValue(() =>
      call.node.release(held, 'pass').then(() => untilExecuted(call)),
    );
    const late = { earlierWrites: this.writes.length, deliver };
    this.#late.add(late);
    await this.#wait(LATE_MS);
    await deliver();
    this.#late.delete(late);
  }

  #wait(ms: number): Promise<void> {
    this.quietAt = Math.max(this.quietAt, performance.now() + ms);
    return pause(ms, this.#stopping.signal);
  }
}

const holdMsPast = (leaseMs: number): number =>
  clamp(leaseMs + OUTAGE.pastLeaseMs, OUTAGE.minMs, OUTAGE.maxMs);

const untilExecuted = (call: Call): Promise<unknown> =>
  poll(() => call.isExecuted, { timeoutMs: EXECUTION_MS, intervalMs: 5 });
