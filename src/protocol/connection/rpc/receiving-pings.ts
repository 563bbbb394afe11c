/**
 * The pings by which a node tells a client that its large call is still arriving. The pongs wait
 * behind that call, and the package `ws` ends a connection on which too many of them wait. So the
 * node stops short of the client's limit.
 */
import type { FrameSocket } from '../socket.ts';
import { connectionFeatures } from './connection-features.ts';

export const RECEIVING = 'receiving';
export const RECEIVING_EVERY_MS = 100;
/** The default of `ws`, for a client that does not state its limit. */
const ASSUMED_PENDING_PONGS = 60;
/** Makes that limit last longer. */
const SPARING_EVERY_MS = 300;
/**
 * These are left for the pings of `LivenessMonitor`, and last beyond the longest deadline of a
 * call.
 */
const RESERVED_PONGS = 15;

export class ReceivingPings {
  readonly #socket: FrameSocket;
  #unanswered = 0;

  constructor(socket: FrameSocket) {
    this.#socket = socket;
    socket.on('pong', (text) => {
      if (this.#unanswered > 0 && text.toString() === RECEIVING) this.#unanswered -= 1;
    });
  }

  get everyMs(): number {
    return this.#unanswered > 0 && connectionFeatures(this.#socket).pendingPongs === null
      ? SPARING_EVERY_MS
      : RECEIVING_EVERY_MS;
  }

  send(): void {
    const limit = connectionFeatures(this.#socket).pendingPongs ?? ASSUMED_PENDING_PONGS;
    if (this.#socket.bufferedAmount > 0 || this.#unanswered >= limit - RESERVED_PONGS) return;
    this.#unanswered += 1;
    this.#socket.ping(RECEIVING);
  }
}
