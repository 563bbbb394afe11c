import type { ClientRequest } from '../../protocol/calls/hold-methods.ts';

interface Grant {
  readonly connection: number;
  readonly ttlMs: number;
}

/**
 * The longest lease that each connection has granted or used. The nodes show the TTL that a grant
 * asks for, but not the id that it gets. So the first request that names an id is matched with the
 * grants that are still unnamed. In doubt, the longest one counts.
 */
export class LeaseTable {
  /** Of all connections. */
  longestMs = 0;
  readonly #byConnection = new Map<number, number>();
  readonly #byId = new Map<string, number>();
  readonly #unnamed = new Set<Grant>();

  note(connection: number, { leases, ttlMs }: Pick<ClientRequest, 'leases' | 'ttlMs'>): void {
    if (ttlMs > 0) this.#unnamed.add({ connection, ttlMs });
    this.longestMs = Math.max(this.longestMs, ttlMs);
    const used = leases.map((id) => this.#byId.get(id) ?? this.#name(id, connection));
    this.#byConnection.set(connection, Math.max(this.longestMsOf(connection), ttlMs, ...used));
  }

  longestMsOf(connection: number): number {
    return this.#byConnection.get(connection) ?? 0;
  }

  #name(id: string, connection: number): number {
    const all = [...this.#unnamed].toSorted((one, other) => one.ttlMs - other.ttlMs);
    const own = all.filter((grant) => grant.connection === connection);
    const candidates = own.length > 0 ? own : all;
    const ttlMs = candidates.at(-1)?.ttlMs ?? this.longestMs;
    // The longest grant stays, since it may belong to the next id.
    if (candidates[0] !== undefined) this.#unnamed.delete(candidates[0]);
    this.#byId.set(id, ttlMs);
    return ttlMs;
  }
}
