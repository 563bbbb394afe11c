/**
 * Assigns a session and sequence numbers to a client's writes, and tells the store which responses it may forget (Raft
 * dissertation §6.3).
 */
import { RpcError } from '../base/errors.ts';
import { LIMITS } from '../base/limits.ts';
import type { SessionRequestId } from '../store/kv/commands.ts';
import { type ClientCallDeadline, DEADLINE_PASSED_RESULT } from './deadline.ts';

/**
 * Maximum span of the sequence numbers of a client's unfinished writes. It is half of the responses that the store keeps per
 * session, so a late duplicate of any unfinished write still finds its response.
 */
const WINDOW = LIMITS.sessionReplies / 2;

/** Session and sequence number of a write, constant over all retries, by which the store applies it at most once. */
export interface ReservedWriteRequestId {
  readonly request: SessionRequestId;
  /**
   * Called when the write has ended, whatever its outcome, and will not be sent again. The store may then forget its response.
   */
  settle(): void;
}

class Session {
  readonly id: number;
  #last = 0;
  /** All writes of the session up to this sequence number have ended, so the store may forget their responses. */
  #acknowledged = 0;
  readonly #settled = new Set<number>();

  constructor(id: number) {
    this.id = id;
  }

  /**
   * Number of sequence numbers from the session's oldest unfinished write to the newest, including finished writes between them.
   */
  get span(): number {
    return this.#last - this.#acknowledged;
  }

  next(onSettled: () => void): ReservedWriteRequestId {
    this.#last += 1;
    const sequence = this.#last;
    const settle = (): void => {
      this.#settle(sequence);
      onSettled();
    };
    return { request: { session: this.id, sequence, acknowledged: this.#acknowledged }, settle };
  }

  #settle(sequence: number): void {
    // Fast path: the oldest unfinished write of a session nearly always ends first.
    if (sequence === this.#acknowledged + 1) this.#acknowledged = sequence;
    else this.#settled.add(sequence);
    while (this.#settled.size > 0 && this.#settled.delete(this.#acknowledged + 1)) this.#acknowledged += 1;
  }
}

/**
 * Assigns sequence numbers to a client's writes. Opens a session at the first write, and a new one when the store has forgotten
 * it.
 */
export class ClientWriteSession {
  readonly #open: () => Promise<number>;
  readonly #onFull: () => void;
  #session: Session | null = null;
  #opening: Promise<Session> | null = null;
  /** Writes of the client that wait for a free sequence number in its session, in order of arrival. */
  readonly #waiting: (() => void)[] = [];

  /**
   * `open` requests a new write session and resolves to its id, within a deadline of its own. `onFull` is called when too many
   * sequence numbers are open, and may settle a write that is only held for a retry.
   */
  constructor(open: () => Promise<number>, onFull: () => void = () => {}) {
    this.#open = open;
    this.#onFull = onFull;
  }

  /** Returns the session and sequence number for the client's next write, or null if the write must wait. */
  next(): ReservedWriteRequestId | null {
    const session = this.#session;
    if (session === null || session.span >= WINDOW) return null;
    return session.next(() => this.#wake());
  }

  /**
   * Waits for the session and sequence number of the next write; null at the deadline. Rejects with the RpcError that
   * prevented a new session, or with OVERLOADED when too many writes wait. In all these cases nothing was sent.
   */
  async ticket(deadline: ClientCallDeadline): Promise<ReservedWriteRequestId | null> {
    while (deadline.remainingMs > 0) {
      const session = this.#session ?? (await this.#opened(deadline));
      if (session !== null && session.span >= WINDOW) this.#onFull();
      if (session !== null && session.span < WINDOW) return session.next(() => this.#wake());
      if (session !== null) await this.#room(deadline);
    }
    return null;
  }

  /** Called when the store no longer knows write session `id`. Later writes use a new session. */
  expired(id: number): void {
    if (this.#session?.id !== id) return;
    this.#session = null;
    for (const wake of this.#waiting.splice(0)) wake();
  }

  /**
   * Waits until the client has an open write session. All waiting writes share one attempt, so the attempt has its own deadline.
   */
  async #opened(deadline: ClientCallDeadline): Promise<Session | null> {
    this.#opening ??= this.#open()
      .then((id) => {
        this.#session = new Session(id);
        return this.#session;
      })
      .finally(() => {
        this.#opening = null;
      });
    try {
      const session = await deadline.within(this.#opening);
      return session === DEADLINE_PASSED_RESULT ? null : session;
    } catch (error) {
      // The shared attempt to open a write session failed, but this write has time left and tries again.
      if (error instanceof RpcError && error.kind === 'NO_QUORUM' && deadline.remainingMs > 0) return null;
      throw error;
    }
  }

  async #room(deadline: ClientCallDeadline): Promise<void> {
    if (this.#waiting.length >= LIMITS.proposalQueue) {
      throw new RpcError('OVERLOADED', { detail: `Over ${LIMITS.proposalQueue} writes of this client wait for their turn.` });
    }
    let wake = (): void => undefined;
    const room = new Promise<void>((resolve) => {
      wake = resolve;
      this.#waiting.push(resolve);
    });
    if ((await deadline.within(room)) !== DEADLINE_PASSED_RESULT) return;
    const place = this.#waiting.indexOf(wake);
    if (place >= 0) this.#waiting.splice(place, 1);
    // The write was woken just as it timed out, so its free sequence number goes to the next waiting write.
    else this.#wake();
  }

  #wake(): void {
    if (this.#waiting.length === 0) return;
    const room = WINDOW - (this.#session?.span ?? 0);
    for (const wake of this.#waiting.splice(0, Math.max(0, room))) wake();
  }
}
