/**
 * A connection between two nodes: Raft messages as JSON-RPC 2.0 notifications over one WebSocket.
 */

import type { NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { DialHost } from '../../../protocol/connection/connect.ts';
import type { onClientWork } from '../../../protocol/connection/long-turn.ts';
import { connectionFeatures } from '../../../protocol/connection/rpc/connection-features.ts';
import {
  FrameWriter,
  flushQueuedWebSocketFrames,
} from '../../../protocol/connection/rpc/frame-writer.ts';
import {
  type ConnectionLivenessOptions,
  LivenessMonitor,
} from '../../../protocol/connection/rpc/liveness-monitor.ts';
import type { NetworkLogger } from '../../../protocol/connection/rpc/rpc-handler.ts';
import type { FrameSocket } from '../../../protocol/connection/socket.ts';
import { FIRST_LEVEL } from '../../../protocol/raft/level.ts';
import type { AppendReply, InstallSnapshot, RaftMessage } from '../../../protocol/raft/messages.ts';
import {
  decodePieceFrame,
  decodeRaftFrame,
  encodePieceFrame,
  encodeRaftFrame,
  type RaftFrameDecodeResult,
} from '../../../protocol/raft/raft-frames.ts';
import { type DiskReport, decodeDiskReport } from './disk-messages.ts';
import { OutdatedBacklog } from './outdated-backlog.ts';
import { levelOfProtocol } from './protocol.ts';

export interface PeerHost extends DialHost {
  readonly onClientWork: typeof onClientWork;
}

export interface PeerSocketOptions
  extends Pick<ConnectionLivenessOptions, 'isCut' | 'onRoundTrip' | 'pingText'> {
  readonly host: PeerHost;
  readonly self: NodeId;
  readonly peer: NodeId;
  readonly pingMs: number;
  readonly log: NetworkLogger;
  /**
   * Called with each valid Raft message that names this peer as its sender. Without it, received
   * messages are ignored.
   */
  readonly onMessage?: (message: RaftMessage) => void;
  /** Called when bytes of a frame have arrived, and the rest is still on its way. */
  readonly onPart?: () => void;
  readonly onReport?: (report: DiskReport) => void;
  /**
   * Called with each frame, part of a frame and ping from the peer. `isReport`: the frame is a
   * report about its disk.
   */
  readonly onHeard?: (isReport: boolean) => void;
  /**
   * Called before the connection is ended because this message waits behind the entries of a past
   * term.
   */
  readonly onBlocked?: (message: RaftMessage) => void;
  readonly onClose: (why: string, isSilent: boolean) => void;
}

const POLICY_VIOLATION = 1008;

/**
 * Exchanges Raft messages with a peer over an open WebSocket. From then on, only this object may
 * use the socket.
 */
export class PeerSocket {
  /** The level that the peer understands, according to the handshake. */
  readonly level: number;
  readonly #socket: FrameSocket;
  readonly #options: PeerSocketOptions;
  readonly #writer: FrameWriter;
  readonly #liveness: LivenessMonitor;
  readonly #backlog: OutdatedBacklog;
  /**
   * The last message sent to the peer, if it was an append reply. While it is still unsent, a newer
   * reply may replace it.
   */
  #lastReply: AppendReply | null = null;
  #whyAborted: string | null = null;
  #isSilent = false;
  #pingText = '';
  /** An idle peer repeats the same report, which is decoded only once. */
  #lastReport: { readonly text: string; readonly report: DiskReport } | null = null;

  constructor(socket: FrameSocket, options: PeerSocketOptions) {
    const { host, peer, pingMs, log } = options;
    this.#socket = socket;
    this.#options = options;
    this.level = levelOfProtocol(connectionFeatures(socket).protocol);

    // One acknowledgement can free a follower's whole window, which takes too long to send in one
    // turn.
    this.#writer = new FrameWriter(socket, host.clock, LIMITS.turnBytes, true);
    this.#backlog = new OutdatedBacklog({
      clock: host.clock,
      ping: (text) => {
        this.#writer.flush();
        socket.ping(text);
      },
      onBlocked: (message) => {
        options.onBlocked?.(message);
        this.#abort('the peer has not received all entries of a past term');
      },
    });

    socket.on('pong', (data) => this.#backlog.onPong(data.toString()));
    socket.on('message', (data, isBinary) => {
      if (isBinary) this.#receivePiece(data);
      else this.#receive(data.toString());
    });

    socket.raft?.listen(
      (message) => {
        this.#noteFrame();
        options.onMessage?.(message);
      },
      () => this.#notePart(),
    );

    // A protocol error of the peer is only logged: the socket then closes, which is handled by the
    // listener for `close`.
    socket.on('error', (error) => log('debug', 'socket error', { peer, error: error.message }));
    socket.on('close', () => {
      this.#liveness.stop();
      this.#backlog.stop();
      stopPinging();
      options.onClose(this.#whyAborted ?? 'the connection was closed', this.#isSilent);
    });

    socket.on('ping', (data) => {
      this.#pingText = data.toString();
      options.onHeard?.(false);
    });

    this.#liveness = new LivenessMonitor(socket, {
      clock: host.clock,
      everyMs: pingMs,
      measures: true,
      paused: () => false,
      onDead: (why, isSilent) => this.#abort(why, isSilent),
      onPart: () => this.#notePart(),
      isCut: options.isCut,
      pingText: options.pingText,
      onRoundTrip: (ms) => {
        this.#backlog.onRoundTrip(ms);
        options.onRoundTrip?.(ms);
      },
    });

    const stopPinging = host.onClientWork(this.#liveness.pingIfLate);
  }

  get isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  get pingText(): string {
    return this.#pingText;
  }

  /** Bytes for the peer that were written but that the operating system has not yet accepted. */
  get bufferedBytes(): number {
    return this.#writer.bufferedBytes;
  }

  /** Mean round-trip time to the peer in milliseconds; null before the first was measured. */
  get rttMs(): number | null {
    return this.#liveness.rttMs;
  }

  /**
   * Sends a Raft message to the peer. Returns false if the connection is closed or its buffer is
   * full.
   */
  send(message: RaftMessage): boolean {
    if (!this.isOpen) return false;
    this.#socket.raft?.send(message);
    const isSent = this.#socket.raft !== undefined || this.#write(message);
    this.#backlog.sent(message);
    return isSent;
  }

  #write(message: RaftMessage): boolean {
    if (message.type === 'install-snapshot' && this.level > FIRST_LEVEL) {
      return this.#writePiece(message);
    }

    const text = encodeRaftFrame(message);
    if (this.bufferedBytes + text.length > LIMITS.peerSendBufferBytes) return false;
    const reply = message.type === 'append-reply' ? message : null;
    const isReplacement =
      reply !== null && this.#lastReply !== null && supersedes(reply, this.#lastReply);
    if (!(isReplacement && this.#writer.replaceLast(text))) this.#writer.write(text);
    this.#lastReply = reply;
    return true;
  }

  #writePiece(message: InstallSnapshot): boolean {
    if (this.bufferedBytes + message.data.length > LIMITS.peerSendBufferBytes) return false;
    this.#lastReply = null;
    this.#writer.writeBinary(encodePieceFrame(message));
    return true;
  }

  /**
   * Sends an encoded report about this node's disk, unless the connection is closed or its buffer
   * is full.
   */
  sendReport(frame: string): boolean {
    if (!this.isOpen || this.bufferedBytes > LIMITS.peerSendBufferBytes) return false;
    this.#lastReply = null;
    this.#writer.write(frame);
    return true;
  }

  /**
   * Closes the connection to the peer with a closing handshake. The socket is terminated if the
   * peer does not answer in time.
   */
  close(code?: number, reason?: string): void {
    flushQueuedWebSocketFrames();
    this.#socket.close(code, reason);
  }

  keepAlive(): void {
    this.#liveness.heard();
  }

  terminate(): void {
    this.#socket.terminate();
  }

  #receive(text: string): void {
    // Raft messages that arrive after this node has closed the connection are ignored.
    if (!this.isOpen) return;
    const { onReport, self, peer } = this.#options;
    const report =
      text === this.#lastReport?.text ? this.#lastReport.report : decodeDiskReport(text);
    this.#noteFrame(report !== null);
    if (report !== null) {
      this.#lastReport = { text, report };
      onReport?.(report);
      return;
    }

    this.#deliver(decodeRaftFrame(text, peer, self));
  }

  #receivePiece(frame: Buffer): void {
    if (!this.isOpen) return;
    this.#noteFrame();
    this.#deliver(decodePieceFrame(frame, this.#options.peer, this.#options.self));
  }

  #deliver(frame: RaftFrameDecodeResult): void {
    const { onMessage, peer, log } = this.#options;
    if (!frame.ok) {
      // After an invalid message, the connection to the peer is closed: the peer runs the same
      // program and would repeat the message.
      log('warn', 'bad message from a peer', { peer, problem: frame.problem });
      this.close(POLICY_VIOLATION, 'bad message');
      return;
    }

    if (onMessage !== undefined) for (const message of frame.messages) onMessage(message);
  }

  #noteFrame(isReport = false): void {
    this.#liveness.heard();
    this.#options.onHeard?.(isReport);
  }

  #notePart(): void {
    if (!this.isOpen) return;
    this.#noteFrame();
    this.#options.onPart?.();
  }

  #abort(why: string, isSilent = false): void {
    this.#isSilent = isSilent;
    this.#whyAborted = `the connection was dropped: ${why}`;
    this.#options.log('info', 'connection cut', { peer: this.#options.peer, why });
    this.#socket.terminate();
  }
}

/** A follower that has synced several appends at once acknowledges only the newest. */
function supersedes(next: AppendReply, last: AppendReply): boolean {
  if (next.matched === null || last.matched === null || next.term !== last.term) return false;
  return next.matched >= last.matched && next.readRound >= last.readRound;
}
