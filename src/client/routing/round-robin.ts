/** Selects the node for each client call that is spread over all nodes, in round-robin order. */
import type { Clock } from '../../base/clock.ts';
import type { NodeEndpoint } from '../connection/connection-pool.ts';

/**
 * Milliseconds for which a client sends no spread calls to a node that failed, unless no other node
 * is left.
 */
const AVOIDED_MS = 2_000;

export class RoundRobin {
  readonly #clock: Clock;
  #next = 0;
  readonly #avoidedUntil = new Map<NodeEndpoint, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  pick(endpoints: readonly NodeEndpoint[]): NodeEndpoint | null {
    this.#next += 1;
    return endpoints[this.#next % endpoints.length] ?? null;
  }

  avoid(endpoint: NodeEndpoint): void {
    this.#avoidedUntil.set(endpoint, this.#clock.now() + AVOIDED_MS);
  }

  avoids(endpoint: NodeEndpoint): boolean {
    const until = this.#avoidedUntil.get(endpoint);
    if (until === undefined) return false;
    if (this.#clock.now() < until) return true;
    this.#avoidedUntil.delete(endpoint);
    return false;
  }
}
