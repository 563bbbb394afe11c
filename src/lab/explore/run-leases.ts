import { propertiesOf } from '../../base/properties.ts';
import { ttlsOfRequest } from '../../protocol/connection/rpc/client-request.ts';
import { MAX_FAULT_MS } from './faults.ts';

/**
 * The leases of one run, known by their TTLs. A renewed lease stands for the life of a program, so
 * a fault should outlast it. Any other lease may only let a key expire, and a test rightly expects
 * that key to exist until then. The time to live of a key counts as such a lease.
 */
export class RunLeases {
  /** After a fault, a program may have to wait this long for the lease of a crashed one. */
  longestWaitMs = 0;
  readonly #ttlsById = new Map<number, number>();
  #shortestKeyTtlMs = Number.POSITIVE_INFINITY;
  readonly #renewedTtls = new Set<number | undefined>();

  /** Infinity if all leases are renewed. */
  get shortestUnrenewedMs(): number {
    const unrenewed = [...this.#ttlsById.values()].filter((ttlMs) => !this.isRenewed(ttlMs));
    return Math.min(this.#shortestKeyTtlMs, ...unrenewed);
  }

  isRenewed(ttlMs: number): boolean {
    return this.#renewedTtls.has(ttlMs);
  }

  /** The client renews this lease, although the run may end before the first renewal. */
  noteKept(ttlMs: number): void {
    this.#renewedTtls.add(ttlMs);
  }

  noteRequest(method: string, params: object, response: Promise<unknown>): void {
    const { leases } = propertiesOf(params);
    if (method === 'lease.keepAlive' && Array.isArray(leases)) {
      for (const id of leases) this.#renewedTtls.add(this.#ttlsById.get(id));
    }
    for (const ttlMs of ttlsOfRequest(params)) {
      if (ttlMs <= MAX_FAULT_MS.test) this.longestWaitMs = Math.max(this.longestWaitMs, ttlMs);
      if (method === 'lease.grant') this.#noteGrant(ttlMs, response);
      else this.#shortestKeyTtlMs = Math.min(this.#shortestKeyTtlMs, ttlMs);
    }
  }

  #noteGrant(ttlMs: number, response: Promise<unknown>): void {
    response.then(
      (granted) => this.#ttlsById.set(Number(propertiesOf(granted)['lease']), ttlMs),
      () => {},
    );
  }
}
