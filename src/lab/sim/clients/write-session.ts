/** Numbers the writes of a simulated session as client/write-session.ts does: several are open at once and end in any order. */
import { LIMITS } from '../../../base/limits.ts';
import type { SessionRequestId } from '../../../store/kv/commands.ts';

/**
 * Maximum number of unfinished writes in one simulated session: half of the replies that the store keeps, as in the real client.
 */
const WINDOW = LIMITS.sessionReplies / 2;

export interface SimSessionWrite {
  readonly request: SessionRequestId;
  /** Called when the simulated write has ended, whatever the outcome. The store may then forget its reply. */
  readonly settle: () => void;
}

/** A session that several simulated clients share. One of them opens it, and reopens it after the store has dropped it. */
export class SimWriteSession {
  #numbers: SessionNumbers | null = null;
  /** Whether a simulated client is opening the session. The others wait meanwhile. */
  isOpening = false;

  get isOpen(): boolean {
    return this.#numbers !== null;
  }

  /** Whether one more write may begin in the simulated session. */
  get hasRoom(): boolean {
    return this.#numbers !== null && this.#numbers.span < WINDOW;
  }

  opened(id: number): void {
    this.#numbers = new SessionNumbers(id);
  }

  /** Assigns a sequence number to the next write in the simulated session; null if the session is not open. */
  next(): SimSessionWrite | null {
    return this.#numbers?.next() ?? null;
  }

  /** Called when the simulated store has dropped session `id` or some of its replies: a client must then open a new one. */
  expired(id: number): void {
    if (this.#numbers?.id === id) this.#numbers = null;
  }
}

class SessionNumbers {
  readonly id: number;
  #last = 0;
  /** All writes of the simulated session up to this sequence number have ended. */
  #acknowledged = 0;
  readonly #settled = new Set<number>();

  constructor(id: number) {
    this.id = id;
  }

  get span(): number {
    return this.#last - this.#acknowledged;
  }

  next(): SimSessionWrite {
    this.#last += 1;
    const sequence = this.#last;
    const settle = (): void => {
      this.#settled.add(sequence);
      while (this.#settled.delete(this.#acknowledged + 1)) this.#acknowledged += 1;
    };
    return { request: { session: this.id, sequence, acknowledged: this.#acknowledged }, settle };
  }
}
