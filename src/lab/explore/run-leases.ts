import { propertiesOf } from '../../base/properties.ts';
import { MAX_FAULT_MS } from './faults.ts';

/**
 * The leases of one run, known by their TTLs. A renewed lease stands for the life of a program, so
 * a fault should outlast it. Any other lease may only let a key expire, and a test rightly expects
 * that key to exist until then.
 */
export class RunLeases {
  /** After a fault, a program may have to wait this long for the lease of a crashed one. */
  longestWaitMs = 0;
  readonly #ttlsById = new Map<number, number>();
  readonly #renewedTtls = new Set<number | undefined>();

  /** Infinity if all leases are renewed. */
  get shortestUnrenewedMs(): number {
    return Math.min(...[...this.#ttlsById.values()].filter((ttlMs) => !this.isRenewed(ttlMs)));
  }

  isRenewed(ttlMs: number): boolean {
    return this.#renewedTtls.has(ttlMs);
  }

  /** The client renews this lease, although the run may end before the first renewal. */
  noteKept(ttlMs: number): void {
    this.#renewedTtls.add(ttlMs);
  }

  noteRequest(method: string, params: object, response: Promise<unknown>): void {
    const { leases, ttlMs } = propertiesOf(params);
    if (method === 'lease.keepAlive' && Array.isArray(leases)) {
      for (const id of leases) this.#renewedTtls.add(this.#ttlsById.get(id));
    }
    if (method !== 'lease.grant' || typeof ttlMs !== 'number') return;
    if (ttlMs <= MAX_FAULT_MS.test) this.longestWaitMs = Math.max(this.longestWaitMs, ttlMs);
    response.then(
      (granted) => this.#ttlsById.set(Number(propertiesOf(granted)['lease']), ttlMs),
      () => {},
    );
  }
}
