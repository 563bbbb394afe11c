/**
 * Table of the store's active leases with their keys. The time left until a lease expires is not
 * part of the replicated state.
 *
 * A client of etcd's API may choose the id of a lease, any 64-bit integer. That id is an alias:
 * keys and the store's own protocol keep the lease's number. The public id of a lease is its alias,
 * or else its number, in decimal.
 */
import type { StateHashSum } from '../../base/state-hash.ts';
import { hashLease, hashLeaseAlias } from './state-parts.ts';

export interface Lease {
  readonly id: number;
  /** Time to live of the lease in milliseconds. Each keep-alive starts it again. */
  readonly ttlMs: number;
  /** The keys that are deleted when the lease expires or is revoked, in no particular order. */
  readonly keys: ReadonlySet<string>;
  readonly alias?: string;
}

/** A lease with an alias that ended at `revision`. */
export interface EndedLease {
  readonly id: number;
  readonly alias: string;
  readonly revision: number;
}

export type ReadonlyLeaseTable = Pick<LeaseTable, 'all' | 'ended' | 'find' | 'publicIdOf'>;

interface MutableLease extends Lease {
  ttlMs: number;
  readonly keys: Set<string>;
  alias?: string;
}

/** A lease whose number is the alias of another lease gets the first free alias from here on. */
const SPARE_ALIASES = 2n ** 62n;

/**
 * Placeholder for the TTL of a lease that a restored key refers to, until the lease itself is
 * restored from the snapshot.
 */
const UNKNOWN_TTL = -1;

export class LeaseTable {
  readonly #leases = new Map<number, MutableLease>();
  readonly #sum: StateHashSum;
  readonly #byAlias = new Map<string, number>();
  /**
   * Leases with an alias that had keys. When one ends, its alias stays for as long as the history
   * has those keys.
   */
  readonly #aliasedWithKeys = new Set<number>();
  readonly #ended = new Map<number, EndedLease>();

  /**
   * Keeps the hashes of all leases in `sum`. Their keys are not hashed here: each key's hash
   * includes its lease.
   */
  constructor(sum: StateHashSum) {
    this.#sum = sum;
  }

  /** Leases by id, in the order in which they were granted: equal on all replicas. */
  get all(): ReadonlyMap<number, Lease> {
    return this.#leases;
  }

  /**
   * Adds a lease and returns its id: `index`, or the next free id if a lease restored from a backup
   * has that one.
   */
  grant(index: number, ttlMs: number, alias?: string): number {
    let id = index;
    while (this.#leases.has(id)) id += 1;
    this.restore(id, ttlMs);
    if (alias !== undefined) this.setAlias(id, alias);
    else if (this.#byAlias.has(String(id))) this.setAlias(id, this.#spareAlias(id));
    return id;
  }

  #spareAlias(id: number): string {
    let alias = SPARE_ALIASES + BigInt(id);
    while (this.#byAlias.has(String(alias))) alias += 1n;
    return String(alias);
  }

  setAlias(id: number, alias: string): void {
    const lease = this.#getOrCreate(id);
    lease.alias = alias;
    this.#byAlias.set(alias, id);
    if (lease.keys.size > 0) this.#aliasedWithKeys.add(id);
    this.#sum.add(hashLeaseAlias(id, alias));
  }

  /** Returns the number of the lease with this public id; null if there is none. */
  find(publicId: string): number | null {
    const lease = this.#leases.get(this.#byAlias.get(publicId) ?? Number(publicId));
    return lease !== undefined && (lease.alias ?? String(lease.id)) === publicId ? lease.id : null;
  }

  /** Also for the lease of an old version of a key. */
  publicIdOf(id: number): string {
    return (this.#leases.get(id) ?? this.#ended.get(id))?.alias ?? String(id);
  }

  /** The ended leases that old versions of keys may refer to, in the order of their revisions. */
  ended(): EndedLease[] {
    return [...this.#ended.values()];
  }

  /**
   * Keeps the aliases that a restored history may refer to: those of `ended`, and of any lease that
   * ends later.
   */
  restoreEnded(ended: readonly EndedLease[]): void {
    for (const lease of ended) this.#ended.set(lease.id, lease);
    for (const id of this.#byAlias.values()) this.#aliasedWithKeys.add(id);
  }

  /** Drops the aliases of leases that ended up to this revision. */
  compact(revision: number): void {
    for (const [id, ended] of this.#ended) {
      if (ended.revision > revision) return;
      this.#ended.delete(id);
    }
  }

  /** Removes an ended lease from the table. The caller deletes its keys, at `revision`. */
  remove(id: number, revision: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    this.#sum.remove(hashLease(id, lease.ttlMs));
    this.#leases.delete(id);
    const { alias } = lease;
    if (alias === undefined) return;
    this.#sum.remove(hashLeaseAlias(id, alias));
    this.#byAlias.delete(alias);
    if (this.#aliasedWithKeys.delete(id)) this.#ended.set(id, { id, alias, revision });
  }

  attach(id: number, key: string): void {
    const lease = this.#getOrCreate(id);
    lease.keys.add(key);
    if (lease.alias !== undefined) this.#aliasedWithKeys.add(id);
  }

  detach(id: number, key: string): void {
    this.#leases.get(id)?.keys.delete(key);
  }

  /** Adds a lease from a snapshot, before or after its keys are attached. */
  restore(id: number, ttlMs: number): void {
    const lease = this.#getOrCreate(id);
    lease.ttlMs = ttlMs;
    // The lease is deleted and added again, so that the map has the order of the restored leases,
    // not that of their keys.
    this.#leases.delete(id);
    this.#leases.set(id, lease);
    this.#sum.add(hashLease(id, ttlMs));
  }

  /**
   * Finds a lease that restored keys refer to, but that the snapshot does not contain. Returns its
   * id; null if there is none.
   */
  findUnrestored(): number | null {
    for (const { id, ttlMs } of this.#leases.values()) if (ttlMs === UNKNOWN_TTL) return id;
    return null;
  }

  #getOrCreate(id: number): MutableLease {
    const known = this.#leases.get(id);
    if (known !== undefined) return known;
    const lease: MutableLease = { id, ttlMs: UNKNOWN_TTL, keys: new Set() };
    this.#leases.set(id, lease);
    return lease;
  }
}
