/**
 * The messages on their way between simulated nodes. It traces them, and lets a user deliver, drop,
 * duplicate or hold each.
 */
import { assert } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/brand.ts';
import type { FlightVerb, InFlightMessage } from '../../../cluster/trace/debugger.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';
import type {
  DropReason,
  SentRecord,
  TracedMessage,
  TraceRecord,
} from '../../../protocol/status/trace.ts';
import { Tracer, traceMessage } from '../../../store/node/trace/tracer.ts';
import type { MessageObserver } from '../../../store/replica/message-observer.ts';
import type { EventQueue } from './event-queue.ts';

/** The way of one message through the network. */
export interface Route {
  /** Whether its connection still exists. */
  readonly isOpen: () => boolean;
  readonly decode: () => RaftMessage;
  readonly deliver: (message: RaftMessage) => void;
}

interface TrackedFlight {
  readonly id: number;
  readonly message: RaftMessage;
  readonly sentAt: number;
  /** Null until it is needed, if the message was only counted. */
  sent: SentRecord | null;
  /** Null while a link fault delays the message in its sender. */
  route: Route | null;
  arrivesAt: number | null;
  /**
   * `postponed`: it is due, but the gate does not admit it. `arrived`: it waits for the receiver's
   * next turn.
   */
  state: 'flying' | 'held' | 'postponed' | 'arrived' | 'over';
}

/**
 * The receiver's object names its flight. A second entry in a WeakMap for each message would cost a
 * tenth of a replay.
 */
const FLIGHT = Symbol('flight');
type ReceivedMessage = RaftMessage & { readonly [FLIGHT]?: TrackedFlight };

export type FlightGate = (message: TracedMessage) => boolean;

export interface SimFlightsOptions {
  readonly queue: EventQueue;
  readonly latency: () => number;
  /** Ends the delay of a message by a link fault. */
  readonly release: (message: RaftMessage) => void;
  readonly onRecord: (record: TraceRecord) => void;
}

export class SimFlights {
  readonly #options: SimFlightsOptions;
  readonly #open = new Map<number, TrackedFlight>();
  /** Keyed by the sender's object. */
  readonly #byMessage = new WeakMap<RaftMessage, TrackedFlight>();
  #nextId = 1;
  #gate: FlightGate | null = null;
  records = 0;
  /**
   * While true, records outside of elections are counted and not built. Nodes and messages behave
   * the same.
   */
  isCountingOnly = false;

  constructor(options: SimFlightsOptions) {
    this.#options = options;
  }

  list(): readonly InFlightMessage[] {
    return [...this.#open.values()].flatMap((tracked) => {
      const { id, sentAt, state, arrivesAt } = tracked;
      const isHeld = state === 'held';
      if (state === 'arrived') return [];
      const flight = {
        id,
        message: sentRecordOf(tracked).message,
        sentAt,
        arrivesAt: isHeld ? null : arrivesAt,
        isHeld,
      };
      return state === 'postponed' ? { ...flight, isPostponed: true } : flight;
    });
  }

  /**
   * From now on only these messages arrive, even if a link fault delays them. The others wait. Null
   * admits all again.
   */
  admit(gate: FlightGate | null): void {
    if (gate === null && this.#gate === null) return;
    this.#gate = gate;
    for (const tracked of [...this.#open.values()]) {
      if (!this.#admits(tracked)) continue;
      if (tracked.state === 'postponed' && tracked.route !== null) {
        tracked.state = 'flying';
        this.#schedule(tracked, tracked.route, 0);
      } else if (gate !== null && tracked.route === null) {
        this.#options.release(tracked.message);
      }
    }
  }

  createTracer(node: NodeId): MessageObserver {
    let sending: RaftMessage | null = null;
    const tracer = new Tracer(node, {
      now: () => this.#options.queue.now,
      wants: () => !this.isCountingOnly,
      idOf: (message) => {
        sending = message.from === node ? message : null;
        return sending === null ? this.#find(message)?.id : this.#nextId;
      },
      add: (record) => {
        if (record.type === 'sent' && sending !== null) {
          this.#byMessage.set(sending, this.#track(sending, record));
        }
        if (record.type === 'received') this.#open.delete(record.message.id ?? 0);
        this.#record(record);
      },
    });

    return {
      sent: (message) => {
        const { records } = this;
        tracer.sent(message);
        if (this.records > records) return;
        this.#byMessage.set(message, this.#track(message, null));
        this.records += 1;
      },
      receiving: (message, status) =>
        tracer.receiving(message, status) ?? (() => this.#countReceived(message)),
      happened: (event) => tracer.happened(event),
    };
  }

  carry(message: RaftMessage, route: Route, travelMs: number): void {
    const known = this.#byMessage.get(message);
    assert(known !== undefined, 'a message is traced before it is carried');
    // A link fault may send a message twice.
    this.#schedule(known.route === null ? known : this.#copy(known), route, travelMs);
  }

  /** Loses the messages in flight that `isLost` accepts, as a link fault would. */
  loseAll(isLost: (flight: InFlightMessage) => boolean): void {
    for (const { id } of this.list().filter(isLost)) {
      const tracked = this.#open.get(id);
      if (tracked !== undefined) this.#drop(tracked, 'link-fault');
    }
  }

  lost(message: RaftMessage, reason: DropReason): void {
    const tracked = this.#find(message);
    if (tracked !== undefined) this.#drop(tracked, reason);
  }

  /**
   * Called when the process of a node has ended, with the messages that it had not sent on or
   * handled.
   */
  ended(node: NodeId, reason: string): void {
    this.#record({
      type: 'role',
      time: this.#options.queue.now,
      isElection: true,
      node,
      role: 'down',
      term: 0,
      reason,
    });

    for (const tracked of this.#open.values()) {
      const { message, route, state } = tracked;
      const isPostponed = state === 'postponed';
      if (message.from === node && (route === null || isPostponed)) {
        this.#drop(tracked, 'sender-down');
      } else if (message.to === node && (state === 'arrived' || isPostponed)) {
        this.#drop(tracked, 'no-connection');
      }
    }
  }

  control(verb: FlightVerb, id: number): void {
    const tracked = this.#open.get(id);
    assert(tracked !== undefined, 'only a message in flight is controlled');
    if (verb === 'drop') this.#drop(tracked, 'by-user');
    if (verb === 'hold') tracked.state = 'held';
    if (verb === 'drop' || verb === 'hold') return;
    if (tracked.route === null) this.#options.release(tracked.message);
    if (verb === 'deliver') {
      this.#arrive(tracked);
    } else if (tracked.route !== null) {
      this.#schedule(this.#copy(tracked), tracked.route, this.#options.latency());
    }
  }

  #find(message: ReceivedMessage): TrackedFlight | undefined {
    return this.#byMessage.get(message) ?? message[FLIGHT];
  }

  #countReceived(message: RaftMessage): void {
    this.#open.delete(this.#find(message)?.id ?? 0);
    this.records += 1;
  }

  #track(message: RaftMessage, sent: SentRecord | null): TrackedFlight {
    const sentAt = this.#options.queue.now;
    const tracked: TrackedFlight = {
      id: this.#nextId++,
      message,
      sentAt,
      sent,
      route: null,
      arrivesAt: null,
      state: 'flying',
    };

    this.#open.set(tracked.id, tracked);
    return tracked;
  }

  #copy(original: TrackedFlight): TrackedFlight {
    const sent = sentRecordOf(original);
    const copy = this.#track(original.message, {
      ...sent,
      time: this.#options.queue.now,
      message: { ...sent.message, id: this.#nextId },
    });
    this.#record(sentRecordOf(copy));
    return copy;
  }

  #schedule(tracked: TrackedFlight, route: Route, travelMs: number): void {
    tracked.route = route;
    tracked.arrivesAt = this.#options.queue.now + travelMs;
    this.#options.queue.after(travelMs, () => {
      if (tracked.state !== 'flying') return;
      if (this.#admits(tracked)) this.#arrive(tracked);
      else tracked.state = 'postponed';
    });
  }

  #admits(tracked: TrackedFlight): boolean {
    return this.#gate?.(sentRecordOf(tracked).message) ?? true;
  }

  #arrive(tracked: TrackedFlight): void {
    if (tracked.route?.isOpen() !== true) {
      this.#drop(tracked, 'no-connection');
      return;
    }
    tracked.state = 'arrived';
    // Copies of a message may share one decoded object.
    const received: ReceivedMessage = { [FLIGHT]: tracked, ...tracked.route.decode() };
    tracked.route.deliver(received);
  }

  #drop(tracked: TrackedFlight, reason: DropReason): void {
    if (!this.#open.delete(tracked.id)) return;
    tracked.state = 'over';
    this.#record({
      ...sentRecordOf(tracked),
      type: 'dropped',
      time: this.#options.queue.now,
      reason,
    });
  }

  #record(record: TraceRecord): void {
    this.records += 1;
    this.#options.onRecord(record);
  }
}

function sentRecordOf(tracked: TrackedFlight): SentRecord {
  tracked.sent ??= {
    type: 'sent',
    time: tracked.sentAt,
    message: traceMessage(tracked.message, tracked.id),
    isElection: false,
  };
  return tracked.sent;
}
