import { LIMITS } from '../../base/limits.ts';
import { WINDOW } from '../../protocol/calls/session-numbers.ts';
import type { ClientCall } from '../routing/client-call.ts';
import type { LeaderFinder } from '../routing/leader-finder.ts';
import type { Runtime } from '../runtime.ts';
import { Backlog } from './backlog.ts';
import type { QueueProgress } from './deadline.ts';

/** Reads and writes leave this many of a connection's calls to renewals of leases and to watches. */
const RESERVED_CALLS = 16;
export const MAX_RUNNING_READS = LIMITS.inflightPerConnection - RESERVED_CALLS;

/**
 * The backlogs of a client's reads. Each route has its own, because reads that wait for a quorum or
 * for a silent node must not hold up those that need neither.
 */
export class ReadBacklogs implements QueueProgress {
  readonly #byRoute = new Map<string, Backlog>();
  readonly #runtime: Runtime;
  readonly #finder: LeaderFinder;
  readonly #writes: Backlog;
  readonly #maxRunning: number;

  constructor(runtime: Runtime, finder: LeaderFinder, writes: Backlog, maxRunning = Infinity) {
    this.#runtime = runtime;
    this.#finder = finder;
    this.#writes = writes;
    this.#maxRunning = maxRunning;
  }

  get advancedAt(): number {
    let latest = Number.NEGATIVE_INFINITY;
    for (const { advancedAt } of this.#byRoute.values()) latest = Math.max(latest, advancedAt);
    return latest;
  }

  of({ to, forward }: Pick<ClientCall, 'to' | 'forward'>): Backlog {
    const target = typeof to === 'string' ? to : `node ${to.node}`;
    const route = forward === true ? `forwarded by ${target}` : target;
    const known = this.#byRoute.get(route);
    if (known !== undefined) return known;

    const backlog = new Backlog({
      runtime: this.#runtime,
      isOrdered: false,
      limit: () => this.#limit(to === 'each-in-turn' ? this.#finder.endpoints.length : 1),
      failures: () => this.#finder.failures,
    });
    this.#byRoute.set(route, backlog);
    return backlog;
  }

  close(): void {
    for (const backlog of this.#byRoute.values()) backlog.close();
  }

  /** The writes in flight use the same connection. */
  #limit(connections: number): number {
    const perConnection = MAX_RUNNING_READS - Math.min(WINDOW, this.#writes.running);
    return Math.min(this.#maxRunning, perConnection * Math.max(1, connections));
  }
}
