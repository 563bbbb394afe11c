import type { NodeId } from '../../base/brand.ts';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { pause } from '../../base/wait.ts';
import { type ClusterAction, isMembershipChangeAction } from '../../cluster/actions.ts';
import { findConvergenceObstacle, highestNodeCommitIndex } from './convergence.ts';
import { resolvePlannedFault } from './fault-actions.ts';
import type { TortureFindings } from './findings.ts';
import type { TortureObserver } from './observer.ts';
import type { TortureFaultResult } from './progress.ts';
import { CONVERGENCE_MS, REFRESH_MS, type TortureRunContext } from './run-context.ts';
import type { TortureEpochFaultPlan } from './schedule.ts';

/** Milliseconds between a member change and the other fault of the same epoch in a torture test. */
const MEMBER_CHANGE_LEAD_MS = 700;
const POLL_MS = 50;

/**
 * Injects faults, tells the observer which exits they explain, and brings the nodes back
 * afterwards.
 */
export class TortureFaultInjector {
  readonly #parts: TortureRunContext;
  readonly #observer: TortureObserver;
  readonly #findings: TortureFindings;
  readonly #corrupted = new Set<NodeId>();

  constructor(parts: TortureRunContext, observer: TortureObserver, findings: TortureFindings) {
    this.#parts = parts;
    this.#observer = observer;
    this.#findings = findings;
  }

  /** A member change may continue until the other faults are healed. */
  async inject({ faults }: TortureEpochFaultPlan): Promise<readonly Promise<TortureFaultResult>[]> {
    const { driver } = this.#parts;
    const done: Promise<TortureFaultResult>[] = [];
    for (const fault of faults) {
      if (this.#parts.signal.aborted) break;
      const action = resolvePlannedFault(fault, driver.status(), this.#corrupted);
      const { kind } = fault;
      if (action === null) {
        done.push(Promise.resolve({ kind, text: 'not possible in this cluster', hit: false }));
        continue;
      }
      this.#expectEffects(action);
      const result = driver.act(action).then(
        ({ text }): TortureFaultResult => ({ kind, text, hit: true }),
        (error: Error): TortureFaultResult => ({ kind, text: error.message, hit: false }),
      );
      done.push(result);
      // A member change in a torture test gets only a head start, so that the next fault happens
      // while the new member is catching up.
      await (isMembershipChangeAction(action)
        ? Promise.race([result, pause(MEMBER_CHANGE_LEAD_MS, this.#parts.signal)])
        : result);
    }

    return done;
  }

  /**
   * Returns null once all nodes have converged after the change, and otherwise what prevents it.
   */
  changeMembers(action: ClusterAction): Promise<string | null> {
    this.#expectEffects(action);
    return this.#parts.driver.act(action).then(() => this.waitForConvergence(), errorMessageOf);
  }

  #expectEffects(action: ClusterAction): void {
    if (action.type === 'remove-member' || action.type === 'update-member') {
      this.#observer.expectExit([action.node], false);
    }
    if (!('nodes' in action)) return;
    if (action.type === 'rot') for (const node of action.nodes) this.#corrupted.add(node);
    const stalls = action.type === 'stall' || action.type === 'pause';
    if (action.type !== 'isolate' && action.type !== 'clock') {
      this.#observer.expectExit(action.nodes, stalls);
    }
  }

  /**
   * Waits until all nodes have converged. Returns null then, or the remaining obstacle after a
   * timeout.
   */
  async waitForConvergence(): Promise<string | null> {
    const { driver } = this.#parts;
    const deadline = performance.now() + CONVERGENCE_MS;
    let goal = 0;
    for (;;) {
      await this.#restartExited();
      await driver.refresh(REFRESH_MS);
      const status = driver.status();
      if (goal === 0) goal = highestNodeCommitIndex(status);
      const obstacle = findConvergenceObstacle(status, goal);
      if (
        obstacle === null ||
        this.#parts.signal.aborted ||
        this.#findings.isViolated ||
        performance.now() > deadline
      ) {
        return obstacle;
      }
      await pause(POLL_MS, this.#parts.signal);
    }
  }

  /** A node may hit its failing disk just before the fault is healed, and so be down afterwards. */
  async #restartExited(): Promise<void> {
    const { driver } = this.#parts;
    const down = driver.status().nodes.filter(({ state }) => state === 'down');
    if (down.length > 0) {
      await driver.act({ type: 'restart', nodes: down.map(({ id }) => id) }).catch(() => null);
    }
  }
}
