import type { ConnectionPool, NodeEndpoint } from '../connection/connection-pool.ts';

/**
 * Longer than a healthy node needs for a response, and shorter than the time that most programs
 * give a call.
 */
const SILENT_AFTER_MS = 250;

interface Silence {
  /** When the first unanswered attempt began. */
  readonly since: number;
  /** When the client last stopped waiting for the node. */
  readonly leftAt: number;
}

/**
 * Remembers the nodes that have left attempts unanswered, until they answer one. A call with a
 * short deadline or signal ends before it can leave a silent node, so later calls must learn from
 * it.
 */
export class Silences {
  readonly #pool: ConnectionPool;
  readonly #silences = new WeakMap<NodeEndpoint, Silence>();

  constructor(pool: ConnectionPool) {
    this.#pool = pool;
  }

  noteUnanswered(endpoint: NodeEndpoint, begunAt: number): void {
    const since = this.#silences.get(endpoint)?.since ?? begunAt;
    this.#silences.set(endpoint, { since, leftAt: this.#pool.runtime.clock.now() });
  }

  noteAnswer(endpoint: NodeEndpoint): void {
    this.#silences.delete(endpoint);
  }

  isSilent(endpoint: NodeEndpoint): boolean {
    const silence = this.#silences.get(endpoint);
    return (
      silence !== undefined && silence.leftAt - silence.since >= this.#pool.stretch(SILENT_AFTER_MS)
    );
  }

  /**
   * Leaves out the silent nodes. If all are silent, it returns the one that has had the most time
   * to recover.
   */
  prefer(endpoints: readonly NodeEndpoint[]): readonly NodeEndpoint[] {
    const answering = endpoints.filter((endpoint) => !this.isSilent(endpoint));
    if (answering.length > 0) return answering;
    const leftAt = (endpoint: NodeEndpoint): number => this.#silences.get(endpoint)?.leftAt ?? 0;
    return endpoints.toSorted((a, b) => leftAt(a) - leftAt(b)).slice(0, 1);
  }
}
