import { z } from 'zod';
import { LIMITS } from '../../base/limits.ts';
import type { NodeConnection } from '../connection/connection.ts';
import type { ConnectionPool, NodeEndpoint } from '../connection/connection-pool.ts';

/** Long enough for any link on which a call can succeed within the default deadline. */
const PROBE_TIMEOUT_MS = LIMITS.requestDeadlineMs;
/**
 * A machine that has lost power has forgotten its connections, but the client learns that only when
 * it sends something.
 */
const REMIND_AFTER_MS = 1_000;
const STALLED_AFTER_MS = 500;

const RoleStatus = z.object({
  id: z.string().min(1).max(64),
  role: z.string(),
  term: z.int().min(0),
  waitsFor: z.string().max(4_096).optional(),
  /** Id of the leader that the responding node follows; null if it knows none. */
  leader: z.string().nullable().default(null),
  /** Whether the node will send `node.leader` when it next learns of a leader. */
  willNotify: z.boolean().default(false),
});

export interface RoleAnswer {
  readonly endpoint: NodeEndpoint;
  /** Null if the request has failed. */
  readonly status: z.infer<typeof RoleStatus> | null;
  /** The error of the request, or the reason why the node cannot elect a leader. */
  readonly problem: unknown;
  readonly tookMs: number;
}

interface PendingProbe {
  readonly askedAt: number;
  readonly answer: Promise<RoleAnswer>;
  remindedAt: number;
}

/**
 * Asks nodes for their Raft role. A survey is short, so that a silent node does not delay it, and a
 * distant node may need longer than that. All surveys therefore share one request to each node,
 * until it ends.
 */
export class RoleProbes {
  readonly #pool: ConnectionPool;
  readonly #pending = new WeakMap<NodeEndpoint, PendingProbe>();
  readonly #answers = new WeakMap<NodeEndpoint, RoleAnswer>();

  constructor(pool: ConnectionPool) {
    this.#pool = pool;
  }

  /** Never rejects. */
  ask(endpoint: NodeEndpoint): Promise<RoleAnswer> {
    const now = this.#pool.runtime.clock.now();
    const pending = this.#pending.get(endpoint) ?? {
      askedAt: now,
      remindedAt: now,
      answer: this.#request(endpoint, now),
    };

    this.#pending.set(endpoint, pending);
    if (now - pending.remindedAt >= this.#pool.stretch(REMIND_AFTER_MS)) {
      pending.remindedAt = now;
      this.#remind(endpoint);
    }

    return pending.answer;
  }

  isAsking(endpoint: NodeEndpoint): boolean {
    return this.#pending.has(endpoint);
  }

  /** For how long the node has been asked without a response. */
  silenceMs(endpoint: NodeEndpoint): number {
    const now = this.#pool.runtime.clock.now();
    return now - (this.#pending.get(endpoint)?.askedAt ?? now);
  }

  /**
   * Whether other calls to the node are advancing. On a narrow link, the question about its role is
   * queued after them.
   */
  isAdvancing(endpoint: NodeEndpoint): boolean {
    return (this.#pool.current(endpoint)?.stalledMs ?? Number.POSITIVE_INFINITY) < STALLED_AFTER_MS;
  }

  lastAnswer(endpoint: NodeEndpoint): RoleAnswer | null {
    return this.#answers.get(endpoint) ?? null;
  }

  /**
   * Repeats the question. Its response is not needed: either the first one arrives before it, or
   * the connection closes.
   */
  #remind(endpoint: NodeEndpoint): void {
    const connection = this.#pool.current(endpoint);
    if (connection !== null) this.#askForRole(connection).catch(() => {});
  }

  async #request(endpoint: NodeEndpoint, askedAt: number): Promise<RoleAnswer> {
    let status: RoleAnswer['status'] = null;
    let problem: unknown;
    try {
      const connection = await this.#pool.connect(endpoint);
      status = RoleStatus.parse(await this.#askForRole(connection));
      endpoint.id = status.id;
      problem = status.waitsFor ?? null;
    } catch (error) {
      problem = error;
    }

    const answer = { endpoint, status, problem, tookMs: this.#pool.runtime.clock.now() - askedAt };
    this.#pending.delete(endpoint);
    this.#answers.set(endpoint, answer);
    return answer;
  }

  #askForRole(connection: NodeConnection): Promise<unknown> {
    const timeoutMs = this.#pool.stretch(PROBE_TIMEOUT_MS);
    return connection.request('node.role', { notify: !this.#pool.isCrowded }, timeoutMs);
  }
}
