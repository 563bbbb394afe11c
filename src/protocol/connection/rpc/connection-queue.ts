/** Queue of one connection's frames that wait for admission. */

/** Refuses many frames at once, at a much lower cost for each. */
export interface BulkRefusal {
  readonly accepts: (frame: Buffer) => boolean;
  readonly refuse: (frames: readonly Buffer[]) => void;
}

export interface ConnectionQueueCallbacks {
  readonly hasRoom: () => boolean;
  readonly serve: (frame: Buffer) => void;
  readonly refuse: (frame: Buffer) => void;
  readonly bulk?: BulkRefusal;
  readonly pause: () => void;
  /**
   * Called when none of the connection's frames waits for admission, so that reading from it can
   * resume.
   */
  readonly resume: () => void;
}

interface AdmissionController {
  readonly now: () => number;
  /**
   * Calls `run` after `delayMs`, once this node has read everything that its sockets held by then.
   */
  readonly afterReading: (delayMs: number, run: () => void) => void;
  readonly admits: (queue: ConnectionQueue) => boolean;
  readonly enqueue: (queue: ConnectionQueue) => void;
  readonly began: (calls: number, bytes: number) => void;
  readonly ended: (calls: number) => void;
}

/**
 * A sender needs this long to send new data after its TCP window has opened. Until then, data may
 * be old.
 */
const REFILL_MS = 10;
/** After this many refusals, the next connection has its turn. */
const MAX_BULK_FRAMES = 256;

export class ConnectionQueue {
  readonly #controller: AdmissionController;
  readonly #handlers: ConnectionQueueCallbacks;
  #frames: { readonly frame: Buffer; readonly arrivedAt: number }[] = [];
  #next = 0;
  #calls = 0;
  #closed = false;
  /**
   * The time since which unread data may be in system buffers, which counts as waiting; null if
   * they are known to be empty.
   */
  #unreadSince: number | null = null;
  #pauses = 0;

  constructor(controller: AdmissionController, handlers: ConnectionQueueCallbacks) {
    this.#controller = controller;
    this.#handlers = handlers;
  }

  get calls(): number {
    return this.#calls;
  }

  get waitingFrames(): number {
    return this.#frames.length - this.#next;
  }

  get isWaiting(): boolean {
    return this.#next < this.#frames.length;
  }

  hasRoom(): boolean {
    return this.#handlers.hasRoom();
  }

  /**
   * Whether this connection's next frame may be served immediately. If not, it must be passed to
   * `hold`.
   */
  admits(): boolean {
    return !this.#closed && !this.isWaiting && this.#controller.admits(this);
  }

  /**
   * Stores a frame until it is admitted, and pauses reading from its connection. `waitsSince` is
   * the time from which its wait counts, so a later time postpones its refusal.
   */
  hold(frame: Buffer, waitsSince: number = this.#unreadSince ?? this.#controller.now()): void {
    if (this.#closed) return;
    const wasWaiting = this.isWaiting;
    this.#frames.push({ frame, arrivedAt: waitsSince });
    if (wasWaiting) return;
    this.paused();
    this.#handlers.pause();
    this.#controller.enqueue(this);
  }

  began(calls: number, bytes = 0): void {
    this.#calls += calls;
    this.#controller.began(calls, bytes);
  }

  ended(calls: number): void {
    this.#calls -= calls;
    this.#controller.ended(calls);
  }

  /** Called when reading from the connection pauses: further data then wait in system buffers. */
  paused(): void {
    this.#pauses += 1;
    this.#unreadSince ??= this.#controller.now();
  }

  /**
   * After a while without another pause, all older data has been read, and new frames count as just
   * arrived.
   */
  resumed(): void {
    const pauses = this.#pauses;
    this.#controller.afterReading(REFILL_MS, () => {
      if (this.#pauses === pauses) this.#unreadSince = null;
    });
  }

  /**
   * Arrival time of this connection's oldest frame that waits for admission; infinity if none is
   * waiting.
   */
  get waitsSince(): number {
    return this.#frames[this.#next]?.arrivedAt ?? Number.POSITIVE_INFINITY;
  }

  serveNext(): void {
    this.#withNext(this.#handlers.serve);
  }

  /**
   * Refuses the next frame. If they can be refused in bulk, it also refuses those after it that
   * have arrived by `arrivedBy`.
   */
  refuseNext(arrivedBy: number): void {
    const { bulk, refuse } = this.#handlers;
    const frames: Buffer[] = [];
    while (frames.length < MAX_BULK_FRAMES) {
      const waiting = this.#frames[this.#next + frames.length];
      if (
        waiting === undefined ||
        waiting.arrivedAt > arrivedBy ||
        bulk?.accepts(waiting.frame) !== true
      ) {
        break;
      }
      frames.push(waiting.frame);
    }

    if (frames.length === 0) this.#withNext(refuse);
    else this.#withNext(() => bulk?.refuse(frames), frames.length);
  }

  /** Discards the waiting frames. The controller drops the queue at its next turn. */
  close(): void {
    this.#closed = true;
    this.#frames = [];
    this.#next = 0;
  }

  /** Removes `count` frames from the queue, and calls `run` with the first of them. */
  #withNext(run: (frame: Buffer) => void, count = 1): void {
    const waiting = this.#frames[this.#next];
    if (waiting === undefined) return;
    this.#next += count;
    if (this.#next === this.#frames.length) {
      this.#frames = [];
      this.#next = 0;
    }
    run(waiting.frame);
    if (!this.isWaiting && !this.#closed) this.#handlers.resume();
  }
}
