/**
 * Table of the store's active leases with their keys. The time left until a lease expires is not part of the replicated state.
 */
import type { StateHashSum } from './state-hash.ts';
import { hashLease } from './state-parts.ts';

export interface Lease {
  readonly id: number;
  /** Time to live of the lease in milliseconds. Each keep-alive starts it again. */
  readonly ttlMs: number;
  /** The keys that are deleted when the lease ends, in no particular order. */
  readonly keys: ReadonlySet<string>;
}

interface HeldLease extends Lease {
  ttlMs: number;
  readonly keys: Set<string>;
}

/** Placeholder for the TTL of a lease that a restored key refers to, until the lease itself is restored from the snapshot. */
const UNKNOWN_TTL = -1;

export class LeaseTable {
  readonly #leases = new Map<number, HeldLease>();
  readonly #sum: StateHashSum;

  /**
   * Creates an empty lease table. It adds the hashes of all leases to `sum`, the hash of the store's state, and keeps it up to
   * date. The keys of a lease are not hashed here, because the hash of each key includes its lease.
   */
  constructor(sum: StateHashSum) {
    this.#sum = sum;
  }

  /** Leases by id, in the order in which they were granted: equal on all replicas. */
  get all(): ReadonlyMap<number, Lease> {
    return this.#leases;
  }

  /** Adds a lease and returns its id: `index`, or the next free id if a lease restored from a backup has that one. */
  grant(index: number, ttlMs: number): number {
    let id = index;
    while (this.#leases.has(id)) id += 1;
    this.restore(id, ttlMs);
    return id;
  }

  /** Removes an ended lease from the table. The caller deletes its keys. */
  remove(id: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    this.#sum.remove(hashLease(id, lease.ttlMs));
    this.#leases.delete(id);
  }

  attach(id: number, key: string): void {
    this.#hold(id).keys.add(key);
  }

  detach(id: number, key: string): void {
    this.#leases.get(id)?.keys.delete(key);
  }

  /** Adds a lease from a snapshot, before or after its keys are attached. */
  restore(id: number, ttlMs: number): void {
    const lease = this.#hold(id);
    lease.ttlMs = ttlMs;
    // The lease is deleted and added again, so that the map has the order of the restored leases, not that of their keys.
    this.#leases.delete(id);
    this.#leases.set(id, lease);
    this.#sum.add(hashLease(id, ttlMs));
  }

  /** Finds a lease that restored keys refer to, but that the snapshot does not contain. Returns its id; null if there is none. */
  findUnrestored(): number | null {
    for (const { id, ttlMs } of this.#leases.values()) if (ttlMs === UNKNOWN_TTL) return id;
    return null;
  }

  #hold(id: number): HeldLease {
    const known = this.#leases.get(id);
    if (known !== undefined) return known;
    const lease: HeldLease = { id, ttlMs: UNKNOWN_TTL, keys: new Set() };
    this.#leases.set(id, lease);
    return lease;
  }
}
