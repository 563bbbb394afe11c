/**
 * A transport that loses, delays and duplicates Raft messages as the plan of injected faults says.
 */
import { asMillis } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { DELIVER_IMMEDIATELY, type LinkFilter } from '../../../protocol/fault/link-filter.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';
import { messageKindOf } from '../../../protocol/status/trace.ts';
import type { CancelFunction, RaftTransport, ReplicaClock } from '../../replica/ports.ts';

export class FaultyTransport implements RaftTransport {
  readonly #inner: RaftTransport;
  readonly #filter: LinkFilter;
  readonly #clock: ReplicaClock;
  readonly #held = new Map<CancelFunction, RaftMessage>();
  readonly #maxHeld: number;
  #closed = false;
  onDrop: (message: RaftMessage) => void = () => {};

  /** While `maxHeld` messages are delayed, a further one that is to be delayed is dropped. */
  constructor(
    inner: RaftTransport,
    filter: LinkFilter,
    clock: ReplicaClock,
    maxHeld: number = LIMITS.heldMessages,
  ) {
    this.#inner = inner;
    this.#filter = filter;
    this.#clock = clock;
    this.#maxHeld = maxHeld;
  }

  get held(): number {
    return this.#held.size;
  }

  send(message: RaftMessage): void {
    if (this.#closed) return;
    const decision = this.#filter.fate(message.from, message.to, messageKindOf(message));
    if (decision === 'drop') {
      this.onDrop(message);
      return;
    }
    if (decision === DELIVER_IMMEDIATELY) {
      this.#inner.send(message);
      return;
    }

    for (const delayMs of decision.delaysMs) {
      if (delayMs <= 0) this.#inner.send(message);
      else this.#hold(message, delayMs);
    }
  }

  release(message: RaftMessage): void {
    for (const [cancel, held] of this.#held) {
      if (held !== message) continue;
      cancel();
      this.#held.delete(cancel);
      this.#inner.send(message);
    }
  }

  flush(): void {
    this.#inner.flush?.();
  }

  /**
   * Drops all delayed messages, and sends no further ones. The inner transport belongs to the
   * caller and stays open.
   */
  close(): void {
    this.#closed = true;
    for (const cancel of this.#held.keys()) cancel();
    this.#held.clear();
  }

  #hold(message: RaftMessage, delayMs: number): void {
    if (this.#held.size >= this.#maxHeld) {
      this.onDrop(message);
      return;
    }
    const cancel = this.#clock.after(asMillis(delayMs), () => {
      this.#held.delete(cancel);
      this.#inner.send(message);
    });
    this.#held.set(cancel, message);
  }
}
