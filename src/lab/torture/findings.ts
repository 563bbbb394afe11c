import type { TortureObserver } from './observer.ts';

/**
 * What has gone wrong in a torture run. Each part of the run adds to it, and any finding ends the
 * run after its epoch.
 */
export class TortureFindings {
  /** Invariants that the cluster has violated. */
  readonly violations: string[] = [];
  /** Recoveries and checks that did not finish, which prove nothing about safety. */
  readonly failures: string[] = [];
  readonly #observer: TortureObserver;
  readonly #signal: AbortSignal;

  constructor(observer: TortureObserver, signal: AbortSignal) {
    this.#observer = observer;
    this.#signal = signal;
  }

  get isOver(): boolean {
    return this.#signal.aborted || this.violations.length > 0 || this.failures.length > 0;
  }

  /**
   * If so, the run stops waiting for convergence, since a node with different data never catches
   * up.
   */
  get isViolated(): boolean {
    return this.#observer.violations.length > 0;
  }

  /** Adds what the observer has seen: violations, and processes that ended without a fault. */
  collect(): void {
    const ended = this.#observer.unexpectedExits
      .splice(0)
      .map((text) => `a node ended by itself: ${text}`);
    const violations = this.#observer.violations.filter((text) => !this.violations.includes(text));
    this.violations.push(...ended, ...violations);
  }
}
