/**
 * Observes a cluster under torture: changes of leader, processes that ended without a fault,
 * blocked event loops, snapshots.
 */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterDriver, ClusterEvent } from '../../cluster/driver.ts';
import type { InvariantCheckResult } from '../../cluster/safety-checks.ts';

const MAX_EVENTS = 4_096;
/**
 * A node reports its longest stall for this long, so a stall that a fault caused is ignored for as
 * long.
 */
const STALL_WINDOW_MS = 21_000;

export class TortureObserver {
  readonly events: ClusterEvent[] = [];
  /**
   * Descriptions of nodes whose process ended although no fault of the torture test could have
   * caused it.
   */
  readonly unexpectedExits: string[] = [];
  longestStallMs = 0;
  leaderChanges = 0;
  /** When the latest leader was first seen, by `performance.now()`. */
  leaderSince = 0;
  readonly snapshots = { taken: 0, installed: 0 };
  readonly #driver: ClusterDriver;
  readonly #mayExit = new Set<NodeId>();
  /**
   * Time until which a blocked event loop counts as caused by a fault of the torture test, by node.
   */
  readonly #stalled = new Map<NodeId, number>();
  readonly #stop: readonly (() => void)[];
  #leader: NodeId | null;
  #term: number;

  constructor(driver: ClusterDriver) {
    this.#driver = driver;
    const { leader, term } = driver.status();
    this.#leader = leader;
    this.#term = term;
    const startedAt = Date.now();
    this.#stop = [
      driver.onStatus?.(() => this.#poll()) ?? (() => {}),
      driver.onEvent((event) => {
        if (event.time >= startedAt) this.#onEvent(event);
      }),
    ];
  }

  get invariants(): readonly InvariantCheckResult[] {
    return this.#driver.checks?.status()?.promises ?? [];
  }

  /**
   * Invariants that the cluster has violated, including violations found in the responses to the
   * driver's own calls.
   */
  get violations(): readonly string[] {
    const checks = this.#driver.checks?.status() ?? null;
    if (checks === null) return [];
    const { promises, traffic } = checks;
    const violations = promises
      .filter(({ state }) => state === 'broken')
      .map(({ id, detail }) => `${id}: ${detail}`);
    return traffic.verdict === 'not-linearizable'
      ? [...violations, `not linearizable: ${traffic.detail}`]
      : violations;
  }

  /**
   * A fault may end these processes or, with `stalls`, block them. Neither then counts as a
   * failure.
   */
  expectExit(nodes: readonly NodeId[], stalls: boolean): void {
    for (const node of nodes) {
      this.#mayExit.add(node);
      if (stalls) this.#stalled.set(node, performance.now() + STALL_WINDOW_MS);
    }
  }

  /**
   * Called after the torture test has healed its faults: from then on an ended process is a
   * failure.
   */
  clearExpectedExits(): void {
    this.#mayExit.clear();
  }

  stop(): void {
    for (const end of this.#stop) end();
  }

  #poll(): void {
    const { leader, term, nodes } = this.#driver.status();
    if (leader !== null && (leader !== this.#leader || term !== this.#term)) {
      if (this.#leader !== null) this.leaderChanges += 1;
      this.leaderSince = performance.now();
      this.#leader = leader;
      this.#term = term;
    }

    const now = performance.now();
    for (const { id, status } of nodes) {
      if (status === null || (this.#stalled.get(id) ?? 0) > now) continue;
      this.longestStallMs = Math.max(this.longestStallMs, status.loopDelay.maxMs);
    }
  }

  #onEvent(event: ClusterEvent): void {
    if (this.events.length < MAX_EVENTS) this.events.push(event);
    const { raft } = event;
    if (raft?.type === 'snapshot' && raft.state !== 'sending') this.snapshots[raft.state] += 1;
    const isExit = event.kind === 'process' && event.severity === 'error' && event.node !== null;
    if (isExit && event.node !== null && !this.#mayExit.has(event.node)) {
      this.unexpectedExits.push(`${event.node} ${event.text}`);
    }
  }
}
