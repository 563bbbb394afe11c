/**
 * Sends text frames. All frames written in one turn of the event loop are sent in one system call,
 * and combined into as few frames as the other end allows, because system calls and frames cost
 * more than most RPC calls.
 */
import type { Clock } from '../../../base/clock.ts';
import { noteClientWork } from '../long-turn.ts';
import type { FrameSocket } from '../socket.ts';
import { type ConnectionFeatures, connectionFeatures } from './connection-features.ts';

/**
 * A text has no more JSON tokens than UTF-16 units, so a batch of this size is within any release's
 * token limit.
 */
const BATCH_UNITS = 10_000;
const MANY_FRAMES = 16;
const SMALL_FRAME_UNITS = 1_024;
const FINAL_TEXT_FRAME = 0x81;
/** From this length on, a frame's header has this value, and the length follows in two bytes. */
const EXTENDED_LENGTH = 126;
export const MAX_HEADER_BYTES = 4;

interface Batch {
  readonly texts: string[];
  readonly takesMore: boolean;
  units: number;
}

/**
 * Connections with unsent frames, which are sent at the end of the current turn of the event loop.
 */
const waiting = { peers: [] as FrameWriter[], clients: [] as FrameWriter[] };
const lastWriters: (() => void)[] = [];

/**
 * `nextTick` runs after all promises that are already settled, so the calls or responses of a whole
 * turn are sent together.
 */
function scheduleFlush(): void {
  queueMicrotask(() => process.nextTick(flushQueuedWebSocketFrames));
}

/** Calls `write` just before the frames of this turn are sent. What it writes is sent with them. */
export function beforeFramesAreSent(write: () => void): void {
  if (lastWriters.push(write) === 1) scheduleFlush();
}

/**
 * Sends the written frames of all connections immediately, instead of at the end of the current
 * turn of the event loop.
 */
export function flushQueuedWebSocketFrames(): void {
  for (const write of lastWriters) write();
  lastWriters.length = 0;
  // Peers come first, since thousands of clients may wait.
  for (const writer of waiting.peers.splice(0)) writer.flush();
  for (const writer of waiting.clients.splice(0)) {
    writer.flush();
    noteClientWork();
  }
}

export class FrameWriter {
  readonly #socket: FrameSocket;
  readonly #features: ConnectionFeatures;
  readonly #turnUnits: number;
  readonly #clock: Clock;
  readonly #queue: FrameWriter[];
  #batches: Batch[] = [];
  #units = 0;

  /**
   * Once a flush has sent `turnUnits`, the remaining frames wait for the next turn of the event
   * loop.
   */
  constructor(
    socket: FrameSocket,
    clock: Clock,
    turnUnits: number = Number.POSITIVE_INFINITY,
    isPeer = false,
  ) {
    this.#clock = clock;
    this.#socket = socket;
    this.#turnUnits = turnUnits;
    this.#queue = isPeer ? waiting.peers : waiting.clients;
    this.#features = connectionFeatures(socket);
  }

  /**
   * Bytes for this connection that were written but that the operating system has not yet accepted.
   */
  get bufferedBytes(): number {
    return this.#socket.bufferedAmount + this.#units;
  }

  /**
   * Sends `text` at the end of the current turn of the event loop, in the order in which texts are
   * written. With `joins` it may share a frame with other such texts: a request with requests, a
   * response with responses. Texts that are unsent when the connection closes are lost.
   */
  write(text: string, joins = false): void {
    if (this.#batches.length === 0 && this.#queue.push(this) === 1 && lastWriters.length === 0) {
      scheduleFlush();
    }
    this.#units += text.length;
    const last = this.#batches.at(-1);
    if (joins && last?.takesMore === true && this.#hasRoom(last, text)) {
      last.texts.push(text);
      last.units += text.length + 1;
    } else {
      this.#batches.push({ texts: [text], takesMore: joins, units: text.length });
    }
  }

  /**
   * Replaces the last text that was written to this connection. Returns false if it was already
   * sent.
   */
  replaceLast(text: string): boolean {
    const last = this.#batches.at(-1);
    const replaced = last?.texts.pop();
    if (last === undefined || replaced === undefined) return false;
    last.texts.push(text);
    last.units += text.length - replaced.length;
    this.#units += text.length - replaced.length;
    return true;
  }

  /** Whether `sendEncoded` can be used. */
  get canSendEncoded(): boolean {
    return this.#features.isServer && this.#features.stream !== null;
  }

  /** Sends complete frames immediately, after the texts that were written before. */
  sendEncoded(frames: Buffer): void {
    if (this.#batches.length > 0) this.flush();
    if (this.#socket.readyState === this.#socket.OPEN) this.#features.stream?.write(frames);
  }

  /** Sends a binary frame immediately, after the texts that this turn may send. */
  writeBinary(bytes: Buffer): void {
    if (this.#batches.length > 0) this.flush();
    if (this.#socket.readyState === this.#socket.OPEN) this.#socket.send(bytes);
  }

  flush(): void {
    const frames = this.#takeBatches().map(({ texts }) =>
      texts.length === 1 ? `${texts[0]}` : `[${texts.join()}]`,
    );
    // No frame may follow the close frame.
    if (this.#socket.readyState !== this.#socket.OPEN) return;

    const { stream } = this.#features;
    if (
      this.canSendEncoded &&
      frames.length >= MANY_FRAMES &&
      frames.every(({ length }) => length <= SMALL_FRAME_UNITS)
    ) {
      stream?.write(encodeSmallFrames(frames));
      return;
    }

    stream?.cork();
    for (const text of frames) this.#socket.send(text);
    stream?.uncork();
  }

  #takeBatches(): readonly Batch[] {
    const batches = this.#batches;
    let count = 0;
    for (let units = 0; count < batches.length && units < this.#turnUnits; count += 1) {
      units += batches[count]?.units ?? 0;
    }
    this.#batches = batches.splice(count);
    this.#units = this.#batches.reduce((sum, { units }) => sum + units, 0);
    if (this.#batches.length > 0) this.#clock.nextTurn(() => this.flush());
    return batches;
  }

  #hasRoom({ texts, units }: Batch, text: string): boolean {
    return texts.length < this.#features.batchCalls && units + text.length < BATCH_UNITS;
  }
}

/**
 * Encodes a server's text frames into one buffer (RFC 6455 §5.2). `ws` writes two pieces for each
 * frame, which is much of the cost of a small response. Without compression it queues nothing
 * itself, so the order of frames is kept (decision 26).
 */
function encodeSmallFrames(texts: readonly string[]): Buffer {
  const frames = texts.map((text) => ({ text, bytes: Buffer.byteLength(text) }));
  const buffer = Buffer.allocUnsafe(
    frames.reduce((sum, { bytes }) => sum + bytes + MAX_HEADER_BYTES, 0),
  );
  let end = 0;
  for (const { bytes, text } of frames) {
    end = writeFrameHeader(buffer, end, bytes);
    end += buffer.write(text, end);
  }
  return buffer.subarray(0, end);
}

/**
 * Writes the header of a server's text frame of less than 64 KiB, and returns the offset after it.
 */
export function writeFrameHeader(buffer: Buffer, offset: number, textBytes: number): number {
  buffer[offset] = FINAL_TEXT_FRAME;
  buffer[offset + 1] = Math.min(textBytes, EXTENDED_LENGTH);
  return textBytes < EXTENDED_LENGTH ? offset + 2 : buffer.writeUInt16BE(textBytes, offset + 2);
}
