/**
 * Polls one etcd member for its status: less than twice a second, and less often while the member
 * responds slowly.
 */

import { clamp } from '../../base/numbers.ts';

/** Clock and timers for polling etcd members. Tests replace them, so that they need not wait. */
export interface EtcdMonitorTimers {
  now(): number;
  after(delayMs: number, run: () => void): () => void;
}

export const ETCD_MONITOR_SYSTEM_TIMERS: EtcdMonitorTimers = {
  now: () => performance.now(),
  after: (delayMs, run) => {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
};

/** `raft` is small and changes with each election; `metrics` returns a page of 150 KB. */
export type EtcdMemberPollKind = 'raft' | 'status' | 'metrics';

/** Together they cause 1.4 requests per second. */
const INTERVALS_MS: Readonly<Record<EtcdMemberPollKind, number>> = {
  raft: 1_000,
  status: 3_000,
  metrics: 15_000,
};
const QUESTIONS: readonly EtcdMemberPollKind[] = ['raft', 'status', 'metrics'];
/** Each slower response doubles the polling intervals, up to the factor `MAX_SLOWDOWN`. */
const SLOW_MS = 300;
const MAX_SLOWDOWN = 8;
/**
 * Maximum polling interval of an unreachable etcd member in milliseconds, so that its return is
 * noticed.
 */
const LONGEST_PAUSE_MS = 4_000;
const TIMEOUT_MS = 1_500;

export interface MemberMonitorOptions {
  readonly timers: EtcdMonitorTimers;
  readonly query: (question: EtcdMemberPollKind, timeoutMs: number) => Promise<void>;
  readonly onSilence: (error: unknown) => void;
}

export class EtcdMemberMonitor {
  readonly #options: MemberMonitorOptions;
  readonly #dueAt: Record<EtcdMemberPollKind, number> = { raft: 0, status: 0, metrics: 0 };
  #slowdown = 1;
  #cancel: (() => void) | null = null;
  #isStopped = false;

  constructor(options: MemberMonitorOptions) {
    this.#options = options;
  }

  get isSlowedDown(): boolean {
    return this.#slowdown > 1;
  }

  start(): void {
    void this.#queryDue();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  /**
   * Sends all kinds of status request to the etcd member immediately, whether or not they are due.
   * Resolves with whether it answered.
   */
  async refresh(timeoutMs: number): Promise<boolean> {
    for (const question of QUESTIONS) if (!(await this.#query(question, timeoutMs))) return false;
    return true;
  }

  /**
   * Sends one request at a time, so that a slow member never has more than one from this program.
   */
  async #queryDue(): Promise<void> {
    const { timers } = this.#options;
    for (const question of QUESTIONS) {
      if (this.#isStopped) return;
      if (this.#dueAt[question] > timers.now()) continue;
      if (!(await this.#query(question, TIMEOUT_MS))) break;
    }

    if (this.#isStopped) return;
    const wait = Math.min(...Object.values(this.#dueAt)) - timers.now();
    this.#cancel = timers.after(
      clamp(wait, INTERVALS_MS.raft / 2, LONGEST_PAUSE_MS),
      () => void this.#queryDue(),
    );
  }

  async #query(question: EtcdMemberPollKind, timeoutMs: number): Promise<boolean> {
    const { query, onSilence, timers } = this.#options;
    const sentAt = timers.now();
    try {
      await query(question, timeoutMs);
      const isSlow = timers.now() - sentAt > SLOW_MS;
      this.#slowdown = isSlow
        ? Math.min(MAX_SLOWDOWN, this.#slowdown * 2)
        : Math.max(1, this.#slowdown / 2);
      this.#dueAt[question] = sentAt + INTERVALS_MS[question] * this.#slowdown;
      return true;
    } catch (error) {
      this.#slowdown = Math.min(MAX_SLOWDOWN, this.#slowdown * 2);
      this.#dueAt[question] =
        timers.now() + Math.min(LONGEST_PAUSE_MS, INTERVALS_MS.raft * this.#slowdown);
      if (!this.#isStopped) onSilence(error);
      return false;
    }
  }
}
