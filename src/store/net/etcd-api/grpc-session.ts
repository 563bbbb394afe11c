/**
 * One HTTP/2 connection and its flow control.
 *
 * Node returns the window of a connection as soon as data arrive, but that of a stream only when
 * the stream is read. So a client is held back through its streams: a call is read only once the
 * port's budget has room for its request. A call that is not read still holds one stream window, so
 * that window shrinks with the number of such calls on the port. It is wide while a client sends
 * large requests and the port has room for them.
 */
import {
  constants,
  performServerHandshake,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Socket } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { assert } from '../../../base/assert.ts';
import { clamp } from '../../../base/numbers.ts';
import { noteClientWork } from '../../../protocol/connection/long-turn.ts';
import type { EtcdConnection } from './connection.ts';
import { cancelledError } from './errors.ts';
import type { GrpcCall } from './grpc-call.ts';
import { BUDGET_BYTES, type RequestBudget, type Reservation } from './request-budget.ts';

/**
 * Calls that a connection may have open beside its long-lived ones. The client queues further ones.
 * Node also counts a cancelled call until the next turn, and after a stall it reads several rounds
 * of timeouts at once, so this is far above what clients use.
 */
export const OPEN_CALLS = 16_384;
/** The client is allowed more streams each time that it has opened this many long-lived ones. */
const STREAMS_STEP = 256;
/**
 * Calls that are read up to their size and have no reservation yet. Node buffers up to 64 KiB for
 * each, beyond its window.
 */
const SIZED_CALLS = 16;
/** What a client that has logged in may send in one round trip. */
const CONNECTION_WINDOW_BYTES = 4 * 1_024 * 1_024;
const STREAM_WINDOW_BYTES = { least: 4 * 1_024, usual: 65_535, most: 1_024 * 1_024 };
const UNLIMITED = 2 ** 32 - 1;
const SESSION_OPTIONS = {
  settings: { maxConcurrentStreams: OPEN_CALLS, initialWindowSize: STREAM_WINDOW_BYTES.usual },
  // A call beyond the limit fails alone. Node would close the connection, with its watches, after
  // 100 of them.
  maxSessionRejectedStreams: UNLIMITED,
  // Go's KeepAliveOnce cancels a stream for each renewal. Admission control bounds the work that
  // such calls cause.
  streamResetBurst: UNLIMITED,
  streamResetRate: UNLIMITED,
  // Node would refuse new streams while large responses wait to be sent. The read pacer bounds
  // those.
  maxSessionMemory: UNLIMITED,
};

export interface ReadRequest {
  readonly message: Buffer;
  readonly reservation: Reservation;
}

export class GrpcSession {
  readonly http2: ServerHttp2Session;
  readonly #connection: EtcdConnection;
  readonly #budget: RequestBudget;
  /** The calls without a reservation, on all connections of the port. */
  readonly #unread: { calls: number };
  /** Starts each call that waits to be one of the `SIZED_CALLS`. */
  readonly #deferred = new Set<() => void>();
  #sizedCalls = 0;
  /** Calls that wait for the budget. */
  #waitingCalls = 0;
  #longLived = 0;
  #sendsLargeRequests = false;
  #isWindowOpen = false;
  #isTuning = false;
  #isStopping = false;
  #settings = SESSION_OPTIONS.settings;

  constructor(
    socket: Socket,
    connection: EtcdConnection,
    budget: RequestBudget,
    unread: { calls: number },
  ) {
    this.#connection = connection;
    this.#budget = budget;
    this.#unread = unread;
    this.http2 = performServerHandshake(socket, SESSION_OPTIONS);
    this.http2
      .on('error', () => {})
      .on('ping', noteClientWork)
      .on('goaway', noteClientWork);

    // Until its login, a client gets the window of the standard, whatever Node's default is.
    this.http2.once('connect', () => {
      if (!this.#isWindowOpen && !this.http2.destroyed) {
        this.http2.setLocalWindowSize(STREAM_WINDOW_BYTES.usual);
      }
    });

    this.http2.on('localSettings', () => this.#tuneSoon());
  }

  /**
   * Sends GOAWAY with the last stream that was accepted. The client then knows that later ones have
   * not run, and sends them elsewhere. The socket stays open, since a reset could make the client
   * miss this frame.
   */
  announceStop(): void {
    this.#isStopping = true;
    if (!this.http2.destroyed) this.http2.goaway();
  }

  /**
   * HTTP/2 still accepts streams until the GOAWAY has left. They must not run, because that frame
   * says that they did not.
   */
  refusesStream(stream: ServerHttp2Stream): boolean {
    if (this.#isStopping) stream.close(constants.NGHTTP2_REFUSED_STREAM);
    return this.#isStopping;
  }

  /**
   * Notes a stream or a wait for a lock. These must not use up the streams that other calls need.
   */
  addLongLived(call: GrpcCall): void {
    this.#longLived += 1;
    call.stream.once('close', () => {
      this.#longLived -= 1;
    });
    if (this.#longLived % STREAMS_STEP === 0) this.#tuneSoon();
  }

  /** Reads the request of a call that has logged in. The caller must release the reservation. */
  async read(call: GrpcCall, maxBytes: number): Promise<ReadRequest> {
    if (!this.#isWindowOpen) this.http2.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    this.#isWindowOpen = true;
    this.#unread.calls += 1;
    if (this.#sizedCalls < SIZED_CALLS) this.#sizedCalls += 1;
    else await this.#defer(call);
    let reservation = null as Reservation | null;
    let state: 'sizing' | 'waiting' | 'done' = 'sizing';
    const leaveQueue = (): void => {
      if (state === 'done') return;
      if (state === 'waiting') this.#countWaiting(-1);
      state = 'done';
      this.#startNext();
    };

    const reserve = (bytes: number): boolean => {
      reservation = this.#budget.reserve(this.#connection, bytes, () => {
        leaveQueue();
        call.stream.resume();
      });

      if (bytes > STREAM_WINDOW_BYTES.usual) this.#noteLargeRequest();
      if (reservation.isGranted) {
        leaveQueue();
      } else {
        state = 'waiting';
        this.#countWaiting(1);
      }

      return reservation.isGranted;
    };

    try {
      if (!call.isOpen) throw cancelledError();
      const message = await call.readOne(maxBytes, reserve);
      assert(reservation !== null, 'a message is read only with a reservation');
      reservation.complete(message.length);
      return { message, reservation };
    } catch (error) {
      reservation?.release();
      leaveQueue();
      throw error;
    }
  }

  #defer(call: GrpcCall): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#deferred.add(resolve);
      call.stream.once('aborted', () => {
        if (!this.#deferred.delete(resolve)) return;
        this.#unread.calls -= 1;
        reject(cancelledError());
      });
    });
  }

  /** Passes the place of one of the `SIZED_CALLS` to the next call. */
  #startNext(): void {
    this.#unread.calls -= 1;
    const [start] = this.#deferred;
    if (start === undefined) this.#sizedCalls -= 1;
    else if (this.#deferred.delete(start)) start();
  }

  #countWaiting(change: number): void {
    this.#waitingCalls += change;
    this.#tuneSoon();
  }

  #noteLargeRequest(): void {
    this.#sendsLargeRequests = true;
    this.#tuneSoon();
  }

  #tuneSoon(): void {
    if (this.#isTuning) return;
    this.#isTuning = true;
    setImmediate(() => {
      this.#isTuning = false;
      this.#tune();
    });
  }

  /**
   * Sends one change of settings at a time, since Node closes a session that has too many
   * unacknowledged ones.
   */
  #tune(): void {
    if (this.http2.destroyed || this.http2.pendingSettingsAck) return;
    const streams = OPEN_CALLS + this.#longLived - (this.#longLived % STREAMS_STEP);
    const maxConcurrentStreams = Math.max(this.#settings.maxConcurrentStreams, streams);
    const settings = { maxConcurrentStreams, initialWindowSize: this.#streamWindow() };
    if (isDeepStrictEqual(settings, this.#settings)) return;
    this.#settings = settings;
    this.http2.settings(settings);
  }

  #streamWindow(): number {
    const { least, usual, most } = STREAM_WINDOW_BYTES;
    const widest =
      this.#sendsLargeRequests && this.#budget.usedBytes <= BUDGET_BYTES / 2 ? most : usual;
    if (this.#waitingCalls === 0) return widest;
    // A power of two changes rarely.
    const share = 2 ** Math.floor(Math.log2(BUDGET_BYTES / 2 / this.#unread.calls));
    return clamp(share, least, widest);
  }
}
