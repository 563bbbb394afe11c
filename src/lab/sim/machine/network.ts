import { assert } from '../../../base/assert.ts';
import { LIMITS } from '../../../base/limits.ts';
import { lazyValue } from '../../../base/once.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';
import { decodeRaftMessage, encodeRaftMessage } from '../../../protocol/raft/raft-codec.ts';
import { decodeRaftFrame, encodeRaftFrame } from '../../../protocol/raft/raft-frames.ts';
import type { MillisecondRange } from './disk.ts';
import { drawMs } from './disk.ts';
import { type Distances, delayOf, sendTimeOf } from './distances.ts';
import type { EventQueue } from './event-queue.ts';
import type { SimFlights } from './flights.ts';
import { SimPorts } from './sim-ports.ts';
import type { SimCarrier, SimLink, SimSocket, SimStream } from './sim-socket.ts';

export interface SimNetworkOptions {
  readonly queue: EventQueue;
  readonly random: RandomSource;
  readonly latencyMs: MillisecondRange;
  readonly distances: Distances | null;
  /**
   * Whether a firewall drops all packets on a link. Faults that drop only Raft messages act in the
   * sender instead.
   */
  readonly isFirewalled: (from: string, to: string) => boolean;
  /** Called in the receiver's process before it gets a Raft message. */
  readonly onMessage: (link: SimLink, message: RaftMessage) => void;
  /** Gives a message to the replica on a machine, although its connection has ended. */
  readonly deliverLate: (machine: string, message: RaftMessage) => void;
}

/**
 * JSON text is the costliest step of a message, and every eighth is enough to find errors of the
 * codec.
 */
const TEXT_EVERY = 8;
/** Keeps the frames of a link in order, although the sums of their times are rounded. */
const GAP_MS = 1e-6;
/**
 * A message that occupies its link for longer than this arrives in parts. A TLS record takes as
 * long at 1 Mbit/s.
 */
const PART_MS = 130;
/** No router queues more than this. The rest waits in the sender's socket. */
const MAX_QUEUED_MS = 5_000;
const LARGE_UNITS = 64 * 1_024;

/**
 * The links between simulated machines. Like TCP, they deliver everything in order, unless a fault
 * is injected.
 */
export class SimNetwork implements SimCarrier {
  readonly ports = new SimPorts(this);
  readonly #options: SimNetworkOptions;
  /**
   * Frames draw from a stream of their own, so that a ping does not change the way of any Raft
   * message.
   */
  readonly #frameRandom: RandomSource;
  readonly #links = new Map<string, SimLink>();
  readonly #withoutPower = new Set<string>();
  echo: { readonly probability: number; readonly delayMs: MillisecondRange } | null = null;
  losesHandovers = false;
  /**
   * The capacity of each connection between distant nodes for frames other than Raft messages, such
   * as forwarded writes.
   */
  frameBytesPerMs: number | null = null;
  /** A machine whose frames take no time, since its owner delays them itself. */
  instantMachine: string | null = null;
  onPeerFrame: SimCarrier['onPeerFrame'] = () => {};
  onFrameSent: SimCarrier['onFrameSent'] = () => {};
  /** Takes over the arrivals of Raft messages if they are traced. */
  flights: SimFlights | null = null;
  /** The number of Raft messages. */
  sent = 0;
  /** The number of other frames that are on their way. Those that wait at a cut do not count. */
  framesInTransit = 0;

  constructor(options: SimNetworkOptions) {
    this.#options = options;
    this.#frameRandom = options.random.fork('frames');
  }

  link(from: string, to: string): SimLink {
    const name = `${from}>${to}`;
    const known = this.#links.get(name);
    if (known !== undefined) return known;
    const distanceMs = delayOf(this.#options.distances, from, to);
    const link = { from, to, distanceMs, extraMs: 0, busyUntil: 0, cuts: 0, epoch: 0, backlog: [] };
    this.#links.set(name, link);
    return link;
  }

  transmit(link: SimLink, arrive: () => void, stream?: SimStream, bytes = 0): void {
    const { queue } = this.#options;
    if (this.frameBytesPerMs === null || stream === undefined || link.distanceMs === 0) {
      this.#transmitNow(link, arrive);
      return;
    }
    stream.sentAt = Math.max(queue.now, stream.sentAt + GAP_MS) + bytes / this.frameBytesPerMs;
    queue.after(stream.sentAt - queue.now, () => this.#transmitNow(link, arrive));
  }

  #transmitNow(link: SimLink, arrive: () => void): void {
    this.framesInTransit += 1;
    const isInstant = link.from === this.instantMachine || link.to === this.instantMachine;
    const latencyMs = isInstant ? 0 : drawMs(this.#frameRandom, this.#options.latencyMs);
    this.#options.queue.after(this.#travelMs(link, latencyMs, 0), () => {
      this.framesInTransit -= 1;
      if (link.backlog.length > 0 || this.#isBlocked(link)) link.backlog.push(arrive);
      else arrive();
    });
  }

  /**
   * Encodes and decodes every Raft message, so that no two nodes share an object. Some also pass
   * through JSON text.
   */
  carry(message: RaftMessage, { link, other }: SimSocket): void {
    if (this.losesHandovers && message.type === 'timeout-now') return;
    const { queue, random } = this.#options;
    const decode = encode(message, this.sent % TEXT_EVERY === 0);
    this.sent += 1;
    const { epoch } = link;
    const isOpen = (): boolean => {
      if (link.cuts > 0 || this.#withoutPower.has(link.to)) return false;
      other.noteArrival();
      return link.epoch === epoch && other.owner?.isAlive === true;
    };

    const deliver = (received: RaftMessage): void =>
      other.owner?.enter(() => this.#deliver(received, other));
    const arrive = (): void => {
      if (isOpen()) deliver(decode());
    };

    const sendMs = link.distanceMs === 0 ? 0 : sendTimeOf(this.#options.distances, message);
    const travelMs = this.#travelMs(link, this.latency(), sendMs);
    const arriveInPart = (): void => {
      if (isOpen()) other.owner?.enter(other.receivePart);
    };

    for (let leftMs = sendMs - PART_MS; leftMs > 0; leftMs -= PART_MS) {
      queue.after(travelMs - leftMs, arriveInPart);
    }

    if (this.flights === null) queue.after(travelMs, arrive);
    else this.flights.carry(message, { isOpen, decode, deliver }, travelMs);
    if (this.echo !== null && random.next() < this.echo.probability) {
      queue.after(drawMs(random, this.echo.delayMs), arrive);
    }
  }

  /**
   * Called when a sender gives up its connection. What it has not sent yet no longer occupies a
   * narrow link.
   */
  dropUnsent(link: SimLink): void {
    const { now } = this.#options.queue;
    if (link.distanceMs === 0 || link.busyUntil - now - link.extraMs <= MAX_QUEUED_MS) return;
    link.busyUntil = now;
    link.epoch += 1;
  }

  /**
   * Cuts a link in one direction until the returned function is called. Cuts may overlap. Raft
   * messages on it are lost.
   */
  sever(from: string, to: string): () => void {
    const link = this.link(from, to);
    link.cuts += 1;
    return () => {
      link.cuts -= 1;
      this.releaseBacklogs();
    };
  }

  /** Slows a link down in one direction until the returned function is called. */
  delay(from: string, to: string, ms: number): () => void {
    const link = this.link(from, to);
    link.extraMs += ms;
    return () => {
      link.extraMs -= ms;
    };
  }

  /** Loses the Raft messages that are in transit between two machines. */
  loseMessages(a: string, b: string): void {
    this.link(a, b).epoch += 1;
    this.link(b, a).epoch += 1;
  }

  /** Closes all connections between two machines, and loses what is in transit. */
  reset(a: string, b: string): void {
    this.loseMessages(a, b);
    this.ports.reset(a, b);
  }

  /** A machine without power does not even refuse connections. */
  setPower(machine: string, isOn: boolean): void {
    if (!isOn) this.#withoutPower.add(machine);
    else if (this.#withoutPower.delete(machine)) this.releaseBacklogs();
  }

  /** Call it when a cut may have ended. */
  releaseBacklogs(): void {
    for (const link of this.#links.values()) {
      if (link.backlog.length === 0) continue;
      this.#options.queue.after(this.latency(), () => {
        while (link.backlog.length > 0 && !this.#isBlocked(link)) link.backlog.shift()?.();
      });
    }
  }

  latency(): number {
    return drawMs(this.#options.random, this.#options.latencyMs);
  }

  /**
   * Raft must cope with any late message, so one that was echoed or held also arrives after its
   * sender has hung up.
   */
  #deliver(message: RaftMessage, receiver: SimSocket): void {
    const isOpen = receiver.readyState === receiver.OPEN;
    if (!isOpen && !receiver.wasClosedByOther) {
      this.flights?.lost(message, 'no-connection');
      return;
    }
    this.#options.onMessage(receiver.other.link, message);
    if (isOpen) receiver.receiveMessage(message);
    else this.#options.deliverLate(receiver.link.from, message);
  }

  #isBlocked({ from, to, cuts }: SimLink): boolean {
    return cuts > 0 || this.#withoutPower.has(to) || this.#options.isFirewalled(from, to);
  }

  #travelMs(link: SimLink, latencyMs: number, sendMs: number): number {
    const { now } = this.#options.queue;
    link.busyUntil =
      Math.max(now + latencyMs + link.distanceMs + link.extraMs, link.busyUntil + GAP_MS) + sendMs;
    return link.busyUntil - now;
  }
}

/**
 * Returns a function that decodes the message again. A large one always becomes a frame, whose size
 * is checked.
 */
function encode(message: RaftMessage, asFrame: boolean): () => RaftMessage {
  const { from, to, type } = message;
  const isLarge =
    type === 'append-request' && message.entries.some(({ data }) => data.length > LARGE_UNITS);
  if (!asFrame && !isLarge) {
    const { method, params } = encodeRaftMessage(message);
    return () => {
      const decoded = decodeRaftMessage(method, params, from, to);
      assert(decoded.ok, 'what a node sends, its peer can read', () => decoded);
      return decoded.message;
    };
  }

  const frame = encodeRaftFrame(message);
  const bytes = Buffer.byteLength(frame);
  assert(bytes <= LIMITS.peerFrameBytes, 'a message fits into a frame', () => ({
    from,
    to,
    type,
    bytes,
  }));

  return lazyValue(() => {
    const decoded = decodeRaftFrame(frame, from, to);
    assert(
      decoded.ok && decoded.messages[0] !== undefined,
      'what a node sends, its peer can read',
      () => decoded,
    );
    return decoded.messages[0];
  });
}

export function describeRaftMessage(message: RaftMessage): string {
  const route = `${message.from}>${message.to} t${message.term}`;
  switch (message.type) {
    case 'hello':
      return `${route} hello${`, ${message.disk}`}${message.asks ? ', and you?' : ''}`;
    case 'append-request': {
      const { previous, entries, commit, readRound } = message;
      return `${route} append after ${previous.index}/${previous.term} +${entries.length} commit ${commit} round ${readRound}`;
    }
    case 'append-reply':
      return `${route} ${message.matched === null ? 'mismatch' : `matched ${message.matched}`} hint ${message.hint.index} round ${message.readRound}`;
    case 'lease-promise':
      return `${route} votes for nobody for ${message.boundMs} ms, round ${message.readRound}`;
    case 'vote-request':
      return `${route} ${message.preVote ? 'pre-vote' : 'vote'}? last ${message.last.index}/${message.last.term}`;
    case 'vote-reply':
      return `${route} ${message.preVote ? 'pre-vote' : 'vote'} ${message.granted ? 'granted' : `refused: ${message.refusal}`}`;
    case 'state-hash':
      return `${route} state at ${message.index} is ${message.hash}${message.asks ? ', and yours?' : ''}`;
    case 'timeout-now':
      return `${route} timeout-now`;
    case 'read-index-request':
      return `${route} read index? ${message.read}`;
    case 'read-index-reply':
      return `${route} read index ${message.index ?? 'none'} for ${message.read}`;
    case 'install-snapshot':
      return `${route} snapshot ${message.snapshot.last.index} from byte ${message.offset} of ${message.snapshot.sizeBytes}`;
    case 'install-snapshot-reply':
      return `${route} snapshot ${message.last.index} next byte ${message.next}`;
  }
}
