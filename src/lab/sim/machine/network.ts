/**
 * The network between simulated nodes. Like TCP, a connection delivers complete messages in order, unless a fault is injected.
 */

import { assert } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { lazyValue } from '../../../base/once.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { RaftMessage } from '../../../store/raft/messages.ts';
import type { RaftTransport } from '../../../store/replica/ports.ts';
import { decodeRaftMessage, encodeRaftMessage } from '../../../store/wire/raft-codec.ts';
import { decodeRaftFrame, encodeRaftFrame } from '../../../store/wire/raft-frames.ts';
import type { MillisecondRange } from './disk.ts';
import { drawMs } from './disk.ts';
import { type Distances, transitOf } from './distances.ts';
import type { VirtualTimeQueue } from './event-queue.ts';
import type { SimFlights } from './flights.ts';

export interface SimNetworkOptions {
  readonly queue: VirtualTimeQueue;
  readonly random: RandomSource;
  readonly latencyMs: MillisecondRange;
  readonly distances: Distances | null;
  /** Returns the number of a simulated node's current process. Messages to an earlier process of the node are lost. */
  readonly lifeOf: (id: NodeId) => number;
  /** Called when a message is sent. Returns what takes it on arrival. */
  readonly connect: (from: NodeId, to: NodeId) => (message: RaftMessage) => void;
}

/** JSON text is the costliest step of a message, and every eighth is enough to find errors of the codec. */
const TEXT_EVERY = 8;
const LARGE_UNITS = 64 * 1_024;
const NEARBY = { sendMs: 0, delayMs: 0 };

export class SimNetwork {
  readonly #options: SimNetworkOptions;
  /** Arrival time of the last message on each link of the simulated network. No later message overtakes it. */
  readonly #busyUntil = new Map<string, number>();
  /** Number of times that the connection between two simulated nodes was reset. Messages sent before a reset are lost. */
  readonly #connections = new Map<string, number>();
  /** Number of cuts in force on each link of the simulated network. A cut link also loses messages in transit. */
  readonly #severed = new Map<string, number>();
  echo: { readonly probability: number; readonly delayMs: MillisecondRange } | null = null;
  losesHandovers = false;
  /** Takes over the arrivals if messages are traced. */
  flights: SimFlights | null = null;
  sent = 0;

  constructor(options: SimNetworkOptions) {
    this.#options = options;
  }

  /** Encodes and decodes every message, so that no two nodes share an object. Some also pass through JSON text. */
  readonly transport: RaftTransport = {
    send: (message) => {
      if (this.losesHandovers && message.type === 'timeout-now') return;
      const { from, to } = message;
      const receive = encode(message, this.sent % TEXT_EVERY === 0);
      const deliver = this.#options.connect(from, to);
      const life = this.#options.lifeOf(to);
      const connection = this.#connection(from, to);
      this.sent += 1;
      const isOpen = (): boolean =>
        this.#options.lifeOf(to) === life && this.#connection(from, to) === connection && !this.#severed.has(`${from}>${to}`);
      const arrive = (): void => {
        if (isOpen()) deliver(receive());
      };
      if (this.flights === null) this.#options.queue.after(this.#travelMs(message), arrive);
      else this.flights.carry(message, { isOpen, decode: receive, deliver }, this.#travelMs(message));
      if (this.echo !== null && this.#options.random.next() < this.echo.probability)
        this.#options.queue.after(drawMs(this.#options.random, this.echo.delayMs), arrive);
    },
  };

  /** Cuts a link of the simulated network in one direction until the returned function is called. Cuts may overlap. */
  sever(from: NodeId, to: NodeId): () => void {
    const link = `${from}>${to}`;
    this.#severed.set(link, (this.#severed.get(link) ?? 0) + 1);
    return () => {
      const left = (this.#severed.get(link) ?? 1) - 1;
      if (left > 0) this.#severed.set(link, left);
      else this.#severed.delete(link);
    };
  }

  /** Closes both directions of a connection between simulated nodes and drops messages in transit. */
  reset(a: NodeId, b: NodeId): void {
    this.#connections.set(pair(a, b), this.#connection(a, b) + 1);
  }

  latency(): number {
    return drawMs(this.#options.random, this.#options.latencyMs);
  }

  #travelMs(message: RaftMessage): number {
    const { distances, queue } = this.#options;
    const { now } = queue;
    const link = `${message.from}>${message.to}`;
    const { delayMs, sendMs } = distances === null ? NEARBY : transitOf(distances, message);
    const arrives = Math.max(now + this.latency() + delayMs, this.#busyUntil.get(link) ?? 0) + sendMs;
    this.#busyUntil.set(link, arrives);
    return arrives - now;
  }

  #connection(a: NodeId, b: NodeId): number {
    return this.#connections.get(pair(a, b)) ?? 0;
  }
}

/** Returns a function that decodes the message again. A large one always becomes a frame, whose size is checked. */
function encode(message: RaftMessage, asFrame: boolean): () => RaftMessage {
  const { from, to, type } = message;
  const isLarge = type === 'append-request' && message.entries.some(({ data }) => data.length > LARGE_UNITS);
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
  assert(bytes <= LIMITS.peerFrameBytes, 'a message fits into a frame', () => ({ from, to, type, bytes }));
  return lazyValue(() => {
    const decoded = decodeRaftFrame(frame, from, to);
    assert(decoded.ok && decoded.messages[0] !== undefined, 'what a node sends, its peer can read', () => decoded);
    return decoded.messages[0];
  });
}

const pair = (a: NodeId, b: NodeId): string => (a < b ? `${a} ${b}` : `${b} ${a}`);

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
