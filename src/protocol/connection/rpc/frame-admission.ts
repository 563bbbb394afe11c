/**
 * Decides whether the frames of one connection are served immediately or wait, and pauses the
 * WebSocket for backpressure.
 */

import { LIMITS } from '../../../base/limits.ts';
import type { OverloadCounter } from '../../../base/overload-counter.ts';
import type { FrameSocket } from '../socket.ts';
import type { BulkRefusal, ConnectionQueue, ConnectionQueueCallbacks } from './connection-queue.ts';

/** Above these limits the connection is not read, so that the sender's TCP window fills. */
export interface ConnectionInflightLimits {
  readonly calls: number;
  readonly bytes: number;
}

export interface FrameAdmissionCallbacks {
  readonly serve: (frame: Buffer) => void;
  /** Refuses the calls of a frame that has waited too long for admission. */
  readonly refuse: (frame: Buffer) => void;
  readonly bulk?: BulkRefusal;
}

/** The admission control that all client connections of a node share. */
export interface SharedAdmission {
  readonly overloads: OverloadCounter;
  join(handlers: ConnectionQueueCallbacks): ConnectionQueue;
}

export class FrameAdmission {
  readonly #socket: FrameSocket;
  readonly #handlers: FrameAdmissionCallbacks;
  readonly #limits: ConnectionInflightLimits;
  /**
   * This connection's queue in the node-wide admission control; null if only the connection's own
   * limits apply.
   */
  readonly #queue: ConnectionQueue | null;
  #calls = 0;
  #bytes = 0;

  constructor(
    socket: FrameSocket,
    limits: ConnectionInflightLimits,
    controller: SharedAdmission | undefined,
    handlers: FrameAdmissionCallbacks,
  ) {
    this.#socket = socket;
    this.#handlers = handlers;
    this.#limits = limits;
    const hasRoom = (): boolean => this.#calls < limits.calls && this.#bytes < limits.bytes;
    this.#queue =
      controller?.join({
        ...handlers,
        hasRoom,
        pause: () => socket.pause(),
        resume: () => this.#resume(hasRoom()),
      }) ?? null;
  }

  get calls(): number {
    return this.#calls;
  }

  receive(frame: Buffer): void {
    // A large frame always waits for the next turn of admission. Served here, it would share a turn
    // of the event loop with the replication of its write, and with a second frame.
    if (this.#queue === null || (frame.length <= LIMITS.turnBytes && this.#queue.admits())) {
      this.#handlers.serve(frame);
    } else {
      this.#queue.hold(frame);
    }
  }

  /**
   * Returns false above twice the limit, which a correct client never reaches, because reading
   * pauses at the limit.
   */
  begin(calls: number, bytes: number): boolean {
    const { calls: maxCalls, bytes: maxBytes } = this.#limits;
    if (this.#calls + calls > 2 * maxCalls || this.#bytes > 2 * maxBytes) return false;
    this.#calls += calls;
    this.#bytes += bytes;
    this.#queue?.began(calls, bytes);
    if (this.#calls > maxCalls || this.#bytes > maxBytes) {
      this.#queue?.paused();
      this.#socket.pause();
    }
    return true;
  }

  /** Reading resumes when no more than half of the limit is in flight. */
  end(calls: number, bytes: number): void {
    this.#calls -= calls;
    this.#bytes -= bytes;
    this.#queue?.ended(calls);
    this.#resume(this.#calls <= this.#limits.calls / 2 && this.#bytes <= this.#limits.bytes / 2);
  }

  close(): void {
    this.#queue?.close();
  }

  #resume(hasRoom: boolean): void {
    if (!hasRoom || !this.#socket.isPaused || this.#queue?.isWaiting === true) return;
    this.#queue?.resumed();
    this.#socket.resume();
  }
}
