/**
 * Grants leases during an epoch of a torture test and lets them expire. The history records each
 * expiry at its earliest allowed time, so the linearizability checker detects keys that disappear
 * too early.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LIMITS } from '../../base/limits.ts';
import type { OperationRecorder } from '../../check/operation-recorder.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { historyClockUs } from './recorded-kv.ts';

export interface LeaseHolderOptions {
  readonly kv: KvClient;
  readonly recorder: OperationRecorder;
  readonly prefix: string;
}

const TTL_MS = LIMITS.minLeaseTtlMs;
const ROUND_MS = 150;
const CALL_MS = 400;
/** The highest rate that a clock fault sets. Leases may expire earlier by this factor. */
const FASTEST_CLOCK = 2;
/**
 * Counted from the last keep-alive or change of leader. A leader that stalls may count the time to
 * live twice.
 */
export const MAX_LEASE_EXPIRY_MS = 2 * TTL_MS + 2 * LIMITS.electionMs;

export class LeaseHolder {
  readonly #options: LeaseHolderOptions;
  readonly keys: string[] = [];
  #stopped = false;
  readonly #done: Promise<void>;

  constructor(options: LeaseHolderOptions) {
    this.#options = options;
    this.#done = this.#work();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#done;
  }

  async #work(): Promise<void> {
    while (!this.#stopped) {
      const calledAt = historyClockUs();
      const lease = await this.#options.kv
        .grantLease(TTL_MS, { deadlineMs: CALL_MS })
        .catch(() => null);
      if (lease === null) await sleep(ROUND_MS);
      else await this.#hold(lease.id, calledAt);
    }
  }

  /**
   * Renews a lease until it expires or the epoch ends, then records its expiry. Times are in
   * microseconds.
   */
  async #hold(lease: number, grantedAt: number): Promise<void> {
    const { kv, prefix, recorder } = this.#options;
    const key = `${prefix}${this.keys.length}`;
    this.keys.push(key);
    let renewedAt = grantedAt;
    let isAlive = (await kv.put(key, String(lease), { lease }).catch(() => null)) !== null;
    while (isAlive && !this.#stopped) {
      const calledAt = historyClockUs();
      const left = await kv
        .keepLeasesAlive([lease], { deadlineMs: CALL_MS })
        .catch(() => undefined);
      if (typeof left?.[0] === 'number') renewedAt = calledAt;
      isAlive = left?.[0] !== null;
      await kv.get(key).catch(() => null);
      await sleep(ROUND_MS);
    }

    const earliest = renewedAt + (TTL_MS * 1_000) / FASTEST_CLOCK;
    recorder.unknown(
      recorder.call(`lease ${lease}`, earliest, { op: 'revoke', lease: String(lease) }),
    );
  }
}
