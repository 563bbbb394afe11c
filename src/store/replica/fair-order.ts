/**
 * Orders the writes that wait for room on a node's links, so that each client gets an equal share
 * of the bytes. This is start-time fair queuing (Goyal, Vin and Cheng, SIGCOMM 1996).
 *
 * The virtual time is how much a client could have written with its share. Each write starts at the
 * time when the client's earlier writes end, and the earliest start goes first. So a client that
 * has written little passes the others, and each client's own writes keep their order. Only
 * appended writes count against a client, and refused ones do not.
 */
import type { QueuedProposal } from './pending-replies.ts';

type Write = Pick<QueuedProposal, 'batch' | 'client' | 'data'>;

export class FairOrder {
  #time = 0;
  /** When the appended writes of a client end, for those clients that are ahead of their share. */
  readonly #ends = new Map<Write['client'], number>();
  /**
   * One share is left for a new client, which therefore goes before a client that has just written.
   */
  #shareCount = 1;
  readonly #writeCounts = new Map<Write['client'], number>();

  sort<T extends Write>(writes: readonly T[]): readonly T[] {
    this.#forgetPastEnds();
    this.#writeCounts.clear();
    const ends = new Map(this.#ends);
    const timed: { readonly write: T; readonly start: number }[] = [];
    for (const write of writes) {
      const ownStart = ends.get(write.client) ?? this.#time;
      const previous = timed.at(-1);
      // The writes of a batch stay together, since they share an entry.
      const start =
        write.batch !== null && write.batch === previous?.write.batch ? previous.start : ownStart;
      ends.set(write.client, Math.max(start, ownStart) + write.data.length);
      this.#writeCounts.set(write.client, (this.#writeCounts.get(write.client) ?? 0) + 1);
      timed.push({ write, start });
    }

    this.#shareCount = ends.size + 1;
    return timed.sort((one, other) => one.start - other.start).map(({ write }) => write);
  }

  /**
   * For a caller that keeps a queue for each client: returns the one whose turn it is. Of equal
   * ones, it returns the first.
   */
  next<T extends Write['client']>(clients: Iterable<T>): T | undefined {
    this.#forgetPastEnds();
    this.#shareCount = this.#ends.size + 1;
    let earliest: { readonly client: T; readonly start: number } | undefined;
    for (const client of clients) {
      if (!this.#ends.has(client)) this.#shareCount += 1;
      const start = this.#ends.get(client) ?? this.#time;
      if (earliest === undefined || start < earliest.start) earliest = { client, start };
    }
    return earliest?.client;
  }

  /** Whether the client had only one write at the last `sort`. */
  hasOneWrite(client: Write['client']): boolean {
    return this.#writeCounts.get(client) === 1;
  }

  /**
   * The time advances with every entry. Otherwise a steady stream of new clients would keep all
   * others waiting.
   */
  appended(client: Write['client'], units: number): void {
    const start = Math.max(this.#time, this.#ends.get(client) ?? 0);
    this.#ends.set(client, start + units);
    this.#time = Math.max(start, this.#time + units / this.#shareCount);
  }

  #forgetPastEnds(): void {
    for (const [client, end] of this.#ends) if (end <= this.#time) this.#ends.delete(client);
  }
}
