/**
 * Assigns a session and sequence numbers to a client's writes, and tells the store which responses
 * it may forget (Raft dissertation §6.3).
 */
import { isClientLimit, isTransient, RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { SessionNumbers, type WriteTicket } from '../../store/wire/session-numbers.ts';
import { type ClientDeadline, TIMED_OUT } from '../deadline.ts';

/**
 * Assigns sequence numbers to writes. Opens a session at the first write, and again when the store
 * has dropped it.
 */
export class ClientWriteSession {
  readonly #open: () => Promise<number>;
  readonly #isClosed: () => boolean;
  readonly #onFull: () => void;
  readonly #numbers: SessionNumbers;
  #opening: Promise<void> | null = null;
  readonly #waiting: ((refusal?: RpcError) => void)[] = [];

  /**
   * `open` requests a new write session and resolves to its id, within its own deadline. `onFull`
   * is called when a write waits for a sequence number.
   */
  constructor(
    open: () => Promise<number>,
    onFull: () => void,
    isClosed: () => boolean,
    window?: number,
  ) {
    this.#numbers = new SessionNumbers(window);
    this.#isClosed = isClosed;
    this.#open = open;
    this.#onFull = onFull;
  }

  /** How many writes can get a sequence number at once. */
  get room(): number {
    return this.#numbers.room;
  }

  get hasWaiters(): boolean {
    return this.#waiting.length > 0;
  }

  /**
   * Returns the session and sequence number for the client's next write, or null if the write must
   * wait.
   */
  next(): WriteTicket | null {
    return this.#numbers.next(() => this.#wake());
  }

  /**
   * Waits for the session and sequence number of the next write; null at the deadline. Rejects with
   * the RpcError that prevented a new session or a free number, or with OVERLOADED when too many
   * writes wait. Nothing was sent then.
   */
  async ticket(deadline: ClientDeadline): Promise<WriteTicket | null> {
    while (deadline.remainingMs > 0 && !this.#isClosed()) {
      if (!this.#numbers.isOpen) await this.ensureOpen(deadline);
      if (!this.#numbers.isOpen) continue;
      const ticket = this.next();
      if (ticket !== null) return ticket;
      this.#onFull();
      await this.#waitForSlot(deadline);
    }
    return null;
  }

  /** Called when the store no longer knows write session `id`. Later writes use a new session. */
  expired(id: number): void {
    if (!this.#numbers.expired(id)) return;
    this.wakeAll();
  }

  /** With a `refusal`, the writes that wait for a sequence number fail. */
  wakeAll(refusal?: RpcError): void {
    for (const wake of this.#waiting.splice(0)) wake(refusal);
  }

  /**
   * All waiting writes share one attempt to open the session, so the attempt has its own deadline.
   */
  async ensureOpen(deadline: ClientDeadline): Promise<void> {
    this.#opening ??= this.#open()
      .then((id) => this.#numbers.opened(id))
      .finally(() => {
        this.#opening = null;
      });

    try {
      await deadline.within(this.#opening);
    } catch (error) {
      // The shared attempt to open a write session failed, but this write has time left and tries
      // again.
      const isOutage = error instanceof RpcError && isTransient(error) && !isClientLimit(error);
      if (isOutage && deadline.remainingMs > 0 && !this.#isClosed()) return;
      throw error;
    }
  }

  async #waitForSlot(deadline: ClientDeadline): Promise<void> {
    if (this.#waiting.length >= LIMITS.proposalQueue) {
      throw new RpcError('OVERLOADED', {
        detail: `More than ${LIMITS.proposalQueue} writes of this client are queued.`,
      });
    }

    const { promise: room, resolve: wake } = Promise.withResolvers<RpcError | undefined>();
    this.#waiting.push(wake);
    const ended = await deadline.within(room);
    if (ended instanceof RpcError) throw ended;
    if (ended !== TIMED_OUT) return;

    const index = this.#waiting.indexOf(wake);
    if (index >= 0) this.#waiting.splice(index, 1);
    // The write was woken just as it timed out, so its free sequence number goes to the next
    // waiting write.
    else this.#wake();
  }

  #wake(): void {
    if (this.#waiting.length === 0) return;
    for (const wake of this.#waiting.splice(0, this.#numbers.room)) wake();
  }
}
