/**
 * A JSON-RPC 2.0 connection over a WebSocket. Both ends can make calls; sizes, rates and buffers
 * are limited.
 *
 * An incoming frame first passes `FrameAdmission`, which serves, delays or refuses it. It is then
 * parsed. Calls go to `CallDispatcher`, which runs their handlers, and replies go to
 * `OutgoingCalls`, which settles the promise of `request`. All output passes `FrameWriter`.
 * `LivenessMonitor` terminates a connection whose other end no longer answers pings.
 */

import { Buffer } from 'node:buffer';
import type { NodeId } from '../../../base/brand.ts';
import { type ErrorData, type ErrorKind, RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { OVERLOADS } from '../../../base/overloads.ts';
import { type JsonRpcId, parseRpcFrame } from '../../calls/guard.ts';
import type { ClientLink } from '../client-link.ts';
import type { FrameSocket } from '../socket.ts';
import { CallDispatcher, type RpcCallFrame, totalWeight } from './call-dispatcher.ts';
import { connectionFeatures, findFrameSizeProblem } from './connection-features.ts';
import { FrameAdmission } from './frame-admission.ts';
import { FrameWriter, flushQueuedWebSocketFrames } from './frame-writer.ts';
import { LivenessMonitor } from './liveness-monitor.ts';
import { CLOSED, OutgoingCalls, type UnsentCallReason } from './outgoing-calls.ts';
import { encodeRefusals, isPlainCall } from './plain-refusals.ts';
import { RECEIVING, RECEIVING_EVERY_MS, ReceivingPings } from './receiving-pings.ts';
import type { RpcSocketOptions } from './rpc-handler.ts';
import {
  type RemoteEndpointRole,
  type RpcConnectionLimits,
  rpcLimitsForRole,
} from './rpc-limits.ts';
import { buildRpcErrorResponse } from './wire-errors.ts';

const GOING_AWAY = 1001;
/** The reason with which a stopping node states that it has answered every call that it ran. */
const DRAINED = 'drained';
const TRY_AGAIN_LATER = 1013;
const POLICY_VIOLATION = 1008;
const UNSUPPORTED_DATA = 1003;
const UNREAD = 'answers are not being read';

/**
 * Sends and receives JSON-RPC calls over an open WebSocket. From then on, only this object may use
 * the socket.
 */
export class RpcSocket {
  readonly role: RemoteEndpointRole;
  readonly peer: NodeId | null;
  /** The name of the client at the other end; null if that is a node. */
  readonly callerName: string | null;
  readonly link: ClientLink | null;
  readonly #socket: FrameSocket;
  readonly #options: RpcSocketOptions;
  readonly #limits: RpcConnectionLimits;
  readonly #admission: FrameAdmission;
  readonly #dispatcher: CallDispatcher;
  readonly #calls: OutgoingCalls;
  readonly #writer: FrameWriter;
  readonly #liveness: LivenessMonitor;
  readonly #closeListeners: (() => void)[] = [];
  #badFrames = 0;
  /** When the frame that is arriving has begun, or was last reported; null between frames. */
  #partAt: number | null = null;
  /** Created when a call first arrives slowly, which never happens on most connections. */
  #receivingPings: ReceivingPings | null = null;
  #progressAt = Number.NEGATIVE_INFINITY;
  #refusal: { readonly kind: ErrorKind; readonly onRefused: () => void } | null = null;

  constructor(socket: FrameSocket, options: RpcSocketOptions) {
    const { handlers, admission, log, onBug, role, peer = null, clock } = options;
    this.#socket = socket;
    this.#options = options;
    this.role = role;
    this.peer = peer;
    this.callerName = options.callerName ?? null;
    this.link = options.link ?? null;
    this.#limits = { ...rpcLimitsForRole(role), ...options.limits };
    this.#writer = new FrameWriter(socket, clock);
    this.#calls = new OutgoingCalls((call) => this.#sendCall(call), clock, options.overloads);
    this.#dispatcher = new CallDispatcher({
      handlers,
      log,
      link: options.link,
      ...(onBug === undefined ? {} : { onBug }),
      context: { role, peer, connection: this },
      answersSingly: connectionFeatures(socket).batchCalls > 1,
      reply: (text, joins) => this.#reply(text, joins),
      onUnwritable: () => this.#abort('an answer could not be written'),
    });

    const bounds = { calls: this.#limits.inflightCalls, bytes: this.#limits.inflightBytes };
    this.#admission = new FrameAdmission(socket, bounds, admission, {
      serve: (frame) => this.#parse(frame, (calls) => this.#serve(calls, frame.length)),
      refuse: (frame) => this.#parse(frame, (calls) => this.#refuseLateCalls(calls)),
      bulk: {
        accepts: (frame) =>
          this.#writer.canSendEncoded && this.link?.isFaulty !== true && isPlainCall(frame),
        refuse: (frames) => this.#refusePlainCalls(frames),
      },
    });

    this.#liveness = new LivenessMonitor(socket, {
      clock,
      everyMs: this.#limits.pingMs,
      leastMs: options.pollMs,
      measures: false,
      paused: () => socket.isPaused,
      onDead: (why) => this.#abort(why),
      onPart: () => this.#onPart(),
    });

    this.#listen();
  }

  get isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  /**
   * Bytes for this connection that were written but that the operating system has not yet accepted.
   */
  get bufferedBytes(): number {
    return this.#writer.bufferedBytes + (this.link?.heldBytes ?? 0);
  }

  /** Whether one notification may serve several watches. */
  get sharesNotices(): boolean {
    return connectionFeatures(this.#socket).sharesNotices;
  }

  get sendsBinaryKeys(): boolean {
    return connectionFeatures(this.#socket).sendsBinaryKeys;
  }

  /**
   * The time since this end's calls have last advanced: a response has arrived, or a part of a
   * large call or response.
   */
  get stalledMs(): number {
    return this.#options.clock.now() - this.#progressAt;
  }

  get pendingRequests(): number {
    return this.#calls.size;
  }

  /** Mean round-trip time of the connection in milliseconds; null before the first was measured. */
  get rttMs(): number | null {
    return this.#liveness.rttMs;
  }

  /**
   * Calls a method of the other end and resolves with the result, which is not validated. Rejects
   * with an RpcError: the one that the other end has sent; UNKNOWN_OUTCOME if no response came
   * within `deadlineMs` or the connection closed after sending; a definite kind if nothing was
   * sent.
   */
  request(
    method: string,
    params: object,
    deadlineMs: number = LIMITS.requestDeadlineMs,
  ): Promise<unknown> {
    if (!this.isOpen) return Promise.reject(new RpcError(CLOSED.kind, CLOSED.data));
    // The buffer is checked before the call is serialized, so that retries of large calls cost
    // nothing while it is full.
    if (
      this.#calls.size >= this.#limits.pendingRequests ||
      this.bufferedBytes > this.#limits.sendBufferBytes
    ) {
      return Promise.reject(new RpcError('OVERLOADED', this.#calls.refuse().data));
    }
    return this.#calls.request(method, params, deadlineMs);
  }

  /** Returns false if it was not sent, because the connection is closed or its buffer is full. */
  notify(method: string, params: object): boolean {
    return this.#send(JSON.stringify({ jsonrpc: '2.0', method, params }), false);
  }

  /**
   * Calls `onRead` once the other end has read all that was sent so far. Returns false if no marker
   * can be sent now.
   */
  sendMarker(onRead: () => void): boolean {
    this.#writer.flush();
    return this.#liveness.sendMarker(onRead);
  }

  /**
   * Calls `listener` once when the connection has closed, or immediately if it is already closed.
   */
  whenClosed(listener: () => void): void {
    if (this.#socket.readyState === this.#socket.CLOSED) listener();
    else this.#closeListeners.push(listener);
  }

  /**
   * Closes the connection with a closing handshake. The socket is terminated if the other end does
   * not answer in time.
   */
  close(code = 1000, reason = ''): void {
    flushQueuedWebSocketFrames();
    this.#socket.close(code, reason);
  }

  /** Calls of the other end that have started and are not answered yet. */
  get runningCalls(): number {
    return this.#admission.calls;
  }

  /** Answers all further calls with this error. */
  refuseCalls(kind: ErrorKind, onRefused: () => void): void {
    this.#refusal = { kind, onRefused };
  }

  /**
   * Closes the connection if every call that ran is answered, and tells that to the other end.
   * Faults may hold answers back.
   */
  closeIfAnswered(): void {
    if (this.runningCalls === 0 && this.link?.isFaulty !== true) this.close(GOING_AWAY, DRAINED);
  }

  terminate(): void {
    this.#socket.terminate();
  }

  #listen(): void {
    const { log, role } = this.#options;
    this.#socket.on('message', (data: Buffer, isBinary) => {
      this.#liveness.heard();
      this.#partAt = null;
      if (isBinary) {
        this.close(UNSUPPORTED_DATA, 'text frames only');
      } else if (this.link?.isFaulty) {
        this.link.pass('requests', data.length, () => this.#admission.receive(data));
      } else {
        this.#admission.receive(data);
      }
    });

    if (role === 'server') {
      this.#socket.on('ping', (text) => {
        if (text.toString() === RECEIVING) this.#progressAt = this.#options.clock.now();
      });
    }

    // A protocol error of the other end is only logged: the socket then closes, which is handled by
    // the listener for `close`.
    this.#socket.on('error', (error) =>
      log('debug', 'socket error', { role, error: error.message }),
    );

    this.#socket.on('close', (code, reason) => this.#onClosed(code, reason.toString()));
  }

  /**
   * A client's other requests are queued after its large call. Without a sign, it would give up and
   * send the call again.
   */
  #onPart(): void {
    const now = this.#options.clock.now();
    this.#partAt ??= now;
    if (
      now - this.#partAt < (this.#receivingPings?.everyMs ?? RECEIVING_EVERY_MS) ||
      !this.isOpen
    ) {
      return;
    }

    this.#partAt = now;
    if (this.role === 'server') {
      this.#progressAt = now;
    } else {
      this.#receivingPings ??= new ReceivingPings(this.#socket);
      this.#receivingPings.send();
    }
  }

  #parse(data: Buffer, onCalls: (calls: RpcCallFrame) => void): void {
    // Frames that arrive after this end has closed the connection are ignored.
    if (!this.isOpen) return;
    const frame = parseRpcFrame(data.toString(), this.#limits.frames);
    if (frame.type === 'calls') {
      onCalls(frame);
    } else if (frame.type === 'replies') {
      let wasAwaited = false;
      for (const reply of frame.replies) if (this.#calls.settle(reply)) wasAwaited = true;
      // Responses that come too late are no reason to stay with a node.
      if (wasAwaited) this.#progressAt = this.#options.clock.now();
    } else {
      this.#refuseBadFrame(frame.id, frame.kind, { detail: frame.detail }, frame.fatal);
    }
  }

  #serve(frame: RpcCallFrame, bytes: number): void {
    if (this.#refusal !== null) {
      this.#refusal.onRefused();
      this.#dispatcher.refuse(frame, this.#refusal.kind, {});
      return;
    }

    const weight = totalWeight(frame.calls);
    if (!this.#admission.begin(weight, bytes)) {
      this.close(TRY_AGAIN_LATER, 'too many calls in flight');
      return;
    }

    let unansweredCalls = weight;
    this.#dispatcher.dispatch(frame, (answeredCalls) => {
      unansweredCalls -= answeredCalls;
      this.#admission.end(answeredCalls, unansweredCalls === 0 ? bytes : 0);
    });

    if (frame.refused !== undefined) this.#countBadFrame(false);
  }

  #refuseLateCalls(frame: RpcCallFrame): void {
    this.#options.admission?.overloads.refuse('admission', totalWeight(frame.calls));
    this.#dispatcher.refuse(frame, 'OVERLOADED', OVERLOADS.admission.data);
  }

  #refusePlainCalls(frames: readonly Buffer[]): void {
    if (!this.isOpen) return;
    this.#options.admission?.overloads.refuse('admission', frames.length);
    if (this.bufferedBytes > this.#limits.sendBufferBytes) this.#abort(UNREAD);
    else this.#writer.sendEncoded(encodeRefusals(frames));
  }

  #refuseBadFrame(id: JsonRpcId | null, kind: ErrorKind, data: ErrorData, isFatal: boolean): void {
    this.#options.log('debug', 'frame refused', {
      role: this.role,
      peer: this.peer,
      kind,
      ...data,
    });
    if (this.role === 'client' || this.role === 'admin') {
      this.#reply(JSON.stringify(buildRpcErrorResponse(id, kind, data)), true);
    }
    this.#countBadFrame(isFatal);
  }

  /**
   * Closes the connection after too many bad frames. For a peer or a server one is enough, because
   * it would repeat the error.
   */
  #countBadFrame(isFatal: boolean): void {
    this.#badFrames += 1;
    const mustClose =
      isFatal ||
      this.role === 'peer' ||
      this.role === 'server' ||
      this.#badFrames > LIMITS.badFrames;
    if (mustClose) this.close(POLICY_VIOLATION, 'bad frame');
  }

  #reply(text: string, joins: boolean): void {
    if (this.isOpen && !this.#send(text, joins)) this.#abort(UNREAD);
  }

  #sendCall(call: string): UnsentCallReason | null {
    // Checks that a call is not too large for the server. The exact size is computed only for long
    // calls, since a UTF-16 unit takes at most three bytes. Nodes make no calls to clients, so only
    // calls to a server are checked.
    const isSmall = call.length * 3 <= LIMITS.frameBytes || this.role !== 'server';
    const detail = isSmall ? null : findFrameSizeProblem(this.#socket, Buffer.byteLength(call));
    if (detail !== null) return { kind: 'TOO_LARGE', data: { detail } };
    return this.#send(call, true) ? null : this.#calls.refuse();
  }

  #send(text: string, joins: boolean): boolean {
    if (!this.isOpen || this.bufferedBytes > this.#limits.sendBufferBytes) return false;
    if (this.link?.isFaulty) {
      this.link.pass('replies', text.length, () => this.#writer.write(text, joins));
    } else {
      this.#writer.write(text, joins);
    }
    return true;
  }

  #abort(why: string): void {
    this.#options.log('info', 'connection cut', { role: this.role, peer: this.peer, why });
    this.#socket.terminate();
  }

  #onClosed(code: number, reason: string): void {
    this.#liveness.stop();
    this.#admission.close();
    this.#calls.close(code === GOING_AWAY && reason === DRAINED);
    this.#options.onClose?.(code, reason);
    for (const listener of this.#closeListeners) listener();
  }
}
