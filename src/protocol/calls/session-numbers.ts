/**
 * Numbers the writes of a client's session. It has no clock and no promises, so the simulator runs
 * it too.
 */
import { LIMITS } from '../../base/limits.ts';

/**
 * Maximum span of the sequence numbers of a client's unfinished writes. It is half of the responses
 * that the store keeps per session, so a late duplicate of any unfinished write still finds its
 * response.
 */
export const WINDOW = LIMITS.sessionReplies / 2;

/**
 * Session and sequence number of a write, constant over all retries, by which the store applies it
 * at most once.
 */
export interface WriteTicket {
  readonly request: SessionRequestId;
  /**
   * Called when the write has ended, whatever its outcome, and will not be sent again. The store
   * may then forget its response.
   */
  settle(): void;
}

interface Session {
  readonly id: number;
  last: number;
  /** All writes up to this sequence number have ended. */
  acknowledged: number;
  /** Later writes that have ended. */
  readonly settled: Set<number>;
}

export class SessionNumbers {
  readonly #window: number;
  #session: Session | null = null;

  constructor(window = WINDOW) {
    this.#window = window;
  }

  get isOpen(): boolean {
    return this.#session !== null;
  }

  /** How many more writes may begin before the oldest unfinished one ends. */
  get room(): number {
    return this.#session === null
      ? 0
      : this.#window - (this.#session.last - this.#session.acknowledged);
  }

  /** The first write gets the number after `last`. */
  opened(id: number, last = 0): void {
    this.#session = { id, last, acknowledged: last, settled: new Set() };
  }

  /** Called when the store does not know session `id`. Returns whether that was the open one. */
  expired(id: number): boolean {
    if (this.#session?.id !== id) return false;
    this.#session = null;
    return true;
  }

  /** Numbers the next write; null if there is no room. */
  next(onSettled?: () => void): WriteTicket | null {
    const session = this.#session;
    if (session === null || this.room === 0) return null;

    session.last += 1;
    const { id, last: sequence, acknowledged, settled } = session;
    const settle = (): void => {
      // Fast path: the oldest unfinished write nearly always ends first.
      if (sequence === session.acknowledged + 1) session.acknowledged = sequence;
      else settled.add(sequence);
      while (settled.size > 0 && settled.delete(session.acknowledged + 1)) {
        session.acknowledged += 1;
      }
      onSettled?.();
    };

    return { request: { session: id, sequence, acknowledged }, settle };
  }
}

/**
 * Identifies one write of one client, so that a retry gets the first reply and is not applied again
 * (dissertation §6.3).
 */
export interface SessionRequestId {
  /** Id of the client session: the log index at which it was opened. */
  readonly session: number;
  /** Number of the write within its client session, from 1. */
  readonly sequence: number;
  /**
   * The client has received the replies to its writes up to this sequence number, so the store may
   * drop them.
   */
  readonly acknowledged: number;
  /**
   * The leader appends the write only after the writes with these sequence numbers. The log does
   * not store them.
   */
  readonly after?: readonly number[];
}
