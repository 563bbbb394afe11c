import type { CancelTimer, Clock } from '../../../base/clock.ts';
import type { FrameSocket } from '../socket.ts';
import { connectionFeatures } from './connection-features.ts';

/** Number of unanswered pings after which a connection counts as dead. */
const MAX_MISSED_PINGS = 2;
/**
 * Maximum number of pings that the other end may send in `everyMs`. More are treated as a flood.
 */
const PINGS_PER_ROUND = 256;
/**
 * Far below that, since the rounds of the two ends are not aligned, and a busy end's round can be
 * late.
 */
const MARKERS_PER_ROUND = PINGS_PER_ROUND / 4;
/**
 * Weight of a newly measured round trip in the connection's running mean, as TCP does it (RFC 6298
 * §2).
 */
const WEIGHT = 1 / 8;
const CUT_POLL_MS = 50;
/** Bounds the memory for a client that sends frames, but answers no ping. */
const MAX_PENDING_PINGS = 64;

export interface ConnectionLivenessOptions {
  readonly clock: Clock;
  readonly everyMs: number;
  /** Lengthens the interval, if it returns more than `everyMs`. */
  readonly leastMs?: (() => number) | undefined;
  /**
   * Whether to ping in each interval, to measure the round trip. Otherwise only after an interval
   * of silence.
   */
  readonly measures: boolean;
  /**
   * While reading is paused, pongs cannot arrive, so silence does not prove that the connection is
   * dead.
   */
  readonly paused: () => boolean;
  readonly onDead: (why: string, isSilent: boolean) => void;
  /** Called when bytes of a frame have arrived, and the rest is still on its way. */
  readonly onPart?: () => void;
  /**
   * Whether the link drops everything that this end sends, as under an injected fault. Pings then
   * wait until it is healed.
   */
  readonly isCut?: (() => boolean) | undefined;
  /** Returns the text that the next ping carries. Default: none. */
  readonly pingText?: (() => string) | undefined;
  readonly onRoundTrip?: ((ms: number) => void) | undefined;
}

export class LivenessMonitor {
  readonly #socket: FrameSocket;
  readonly #options: ConnectionLivenessOptions;
  #cancelRounds: CancelTimer | undefined;
  #roundMs = 0;
  #heard = true;
  /** Whether the piece of the stream that is being read has completed a frame. */
  #hasFrame = false;
  /** Number of pings that the other end has not answered since it was last heard from. */
  #unanswered = 0;
  #pings = 0;
  /**
   * The pings without a pong, oldest first. One at a time is timed, so that a stall counts as one
   * late round trip.
   */
  readonly #pending: {
    readonly text: string;
    readonly sentAt: number | null;
    readonly onRead?: () => void;
  }[] = [];
  #sentMarkers = 0;
  #markersInRound = 0;
  #pingedAt = 0;
  #rttMs: number | null = null;
  #cancelHeldPing: CancelTimer | undefined;

  constructor(socket: FrameSocket, options: ConnectionLivenessOptions) {
    this.#socket = socket;
    this.#options = options;
    socket.on('pong', (data) => this.#pong(data.toString()));
    socket.on('ping', () => this.#onPing());
    // The WebSocket has subscribed to the stream first, so it has parsed each piece by then.
    connectionFeatures(socket).stream?.on('data', () => this.#onData());
    this.#arm();
    this.#ping();
  }

  /**
   * Running mean of the connection's round-trip time in milliseconds; null before the first was
   * measured.
   */
  get rttMs(): number | null {
    return this.#rttMs;
  }

  /**
   * Called for each received frame, which proves that the connection works: unanswered pings no
   * longer count.
   */
  heard(): void {
    this.#hasFrame = true;
    this.#heard = true;
  }

  /**
   * In a long turn of the event loop, this end answers no pings. Its own pings then show the other
   * end that it is alive.
   */
  readonly pingIfLate = (busyMs: number): void => {
    const { everyMs } = this.#options;
    if (busyMs >= everyMs / 2 && this.#options.clock.now() - this.#pingedAt >= everyMs) {
      this.#ping();
    }
  };

  /**
   * Sends a numbered ping, and calls `onRead` at its pong. Returns false if the connection is
   * closed or has had too many.
   */
  sendMarker(onRead: () => void): boolean {
    if (
      this.#socket.readyState !== this.#socket.OPEN ||
      this.#markersInRound >= MARKERS_PER_ROUND
    ) {
      return false;
    }

    this.#markersInRound += 1;
    this.#sentMarkers += 1;
    const text = `marker ${this.#sentMarkers}`;
    this.#pending.push({ text, sentAt: null, onRead });
    this.#socket.ping(text);
    return true;
  }

  stop(): void {
    this.#cancelRounds?.();
    this.#cancelHeldPing?.();
  }

  #arm(): void {
    const { everyMs, leastMs } = this.#options;
    const roundMs = Math.max(1, Math.ceil((leastMs?.() ?? 0) / everyMs)) * everyMs;
    if (roundMs === this.#roundMs) return;
    this.#roundMs = roundMs;
    this.#cancelRounds?.();
    this.#cancelRounds = this.#options.clock.every(roundMs, () => this.#round());
  }

  #round(): void {
    this.#arm();
    this.#pings = 0;
    this.#markersInRound = 0;
    if (this.#options.paused()) return;

    if (this.#heard) this.#unanswered = 0;
    if (this.#unanswered >= MAX_MISSED_PINGS) {
      this.#options.onDead('no answer to pings', true);
      return;
    }

    if (this.#options.measures || !this.#heard) {
      this.#unanswered += 1;
      this.#ping();
    }

    this.#heard = false;
  }

  #ping(): void {
    if (this.#socket.readyState !== this.#socket.OPEN) return;
    this.#cancelHeldPing?.();
    if (this.#options.isCut?.() === true) {
      this.#cancelHeldPing = this.#options.clock.inBackground(CUT_POLL_MS, () => this.#ping());
      return;
    }

    this.#pingedAt = this.#options.clock.now();
    const text = this.#options.pingText?.();
    const isTiming = this.#pending.some(({ sentAt }) => sentAt !== null);
    this.#pending.push({ text: text ?? '', sentAt: isTiming ? null : this.#pingedAt });
    if (this.#pending.length > MAX_PENDING_PINGS) this.#pending.shift();
    this.#socket.ping(text);
  }

  /**
   * On a slow link, one large frame can take longer than the pings allow, and the answers to them
   * are queued after it.
   */
  #onData(): void {
    this.#unanswered = 0;
    if (!this.#hasFrame) this.#options.onPart?.();
    this.#hasFrame = false;
  }

  /**
   * Pongs arrive in the order of their pings. One with another text answers a ping that the
   * socket's owner has sent.
   */
  #pong(text: string): void {
    this.heard();
    const answered = this.#pending.splice(
      0,
      this.#pending.findIndex((ping) => ping.text === text) + 1,
    );
    for (const { onRead } of answered) onRead?.();
    const sentAt = answered.at(-1)?.sentAt ?? null;
    if (sentAt === null) return;
    const took = this.#options.clock.now() - sentAt;
    this.#options.onRoundTrip?.(took);
    this.#rttMs = this.#rttMs === null ? took : this.#rttMs + WEIGHT * (took - this.#rttMs);
  }

  #onPing(): void {
    this.heard();
    this.#pings += 1;
    if (this.#pings > (PINGS_PER_ROUND * this.#roundMs) / this.#options.everyMs) {
      this.#options.onDead('too many pings', false);
    }
  }
}
