import { poll } from '../../base/wait.ts';
import type { RecordedOperation } from '../../check/history.ts';
import type { OperationRecorder } from '../../check/operation-recorder.ts';
import {
  findDataMismatches,
  findStateHashMismatches,
  readKeysWithPrefixFromNode,
} from './convergence.ts';
import {
  type AllowedValues,
  allowedFinalValues,
  describeOverdueLeases,
  describeUnexpectedValues,
} from './final-values.ts';
import type { TortureFindings } from './findings.ts';
import { MAX_LEASE_EXPIRY_MS } from './lease-holder.ts';
import { tortureEpochKeys } from './load.ts';
import type { TortureObserver } from './observer.ts';
import { historyLog, recordedClient } from './recorded-kv.ts';
import { CONVERGENCE_MS, RECOVERY_MS, REFRESH_MS, type TortureRunContext } from './run-context.ts';

const FINAL_READ_MS = 10_000;
const PREFIX = 'torture/';

/** Checks the stored data while no load runs: after each epoch, and once more at the end. */
export class StateChecks {
  /** The result of the last comparison. */
  areStatesEqual = false;
  readonly #parts: TortureRunContext;
  readonly #observer: TortureObserver;
  readonly #findings: TortureFindings;
  readonly #settled: AllowedValues[] = [];
  readonly #leasedKeys: string[] = [];
  /** No lease was renewed after this time. */
  #loadStoppedAt = 0;

  constructor(parts: TortureRunContext, observer: TortureObserver, findings: TortureFindings) {
    this.#parts = parts;
    this.#observer = observer;
    this.#findings = findings;
  }

  onLoadStopped(leasedKeys: readonly string[]): void {
    this.#loadStoppedAt = performance.now();
    this.#leasedKeys.push(...leasedKeys);
  }

  /**
   * Reads each key of the epoch into the history, where the linearizability checker finds lost
   * writes. `recorder` adds the reads to `operations`.
   */
  async settle(
    epoch: number,
    recorder: OperationRecorder,
    operations: readonly RecordedOperation[],
  ): Promise<void> {
    const reader = recordedClient(
      this.#parts.driver.kv,
      historyLog(recorder, 'reader'),
      FINAL_READ_MS,
    );

    const final = new Map<string, string | null>();
    for (const key of tortureEpochKeys(epoch)) {
      if (this.#parts.signal.aborted) return;
      const response = await reader.get(key).catch(() => null);
      if (response === null) {
        this.#findings.failures.push(`epoch ${epoch}: ${key} could not be read after healing`);
      } else {
        final.set(key, response.kv?.value ?? null);
      }
    }

    this.#settled.push(...allowedFinalValues(final, operations));
  }

  /**
   * Final check of the torture test: the values of all epochs still exist, and all nodes have the
   * same state.
   */
  async checkAll(): Promise<void> {
    const { driver } = this.#parts;
    const expiredKeys = await this.#waitForLeaseExpiry();
    const found = await readKeysWithPrefixFromNode(driver, null, PREFIX).catch(
      (error: Error) => error,
    );

    if (found instanceof Error) {
      this.#findings.failures.push(`the final read failed: ${found.message}`);
    } else {
      this.#findings.violations.push(
        ...describeUnexpectedValues(this.#settled, found),
        ...describeOverdueLeases(expiredKeys, found),
      );
    }

    await this.compareStates('the final check');
  }

  /**
   * Returns the leased keys that must be gone. Each new leader gives a lease its full time to live
   * again, and the replacement of the members can change the leader several times in that time. So
   * the wait starts again with each leader.
   */
  async #waitForLeaseExpiry(): Promise<readonly string[]> {
    const { driver, signal } = this.#parts;
    if (this.#leasedKeys.length === 0) return [];

    const hasServedLongEnough = async (): Promise<boolean> => {
      await driver.refresh(REFRESH_MS);
      const since = Math.max(this.#loadStoppedAt, this.#observer.leaderSince);
      return driver.status().leader !== null && performance.now() - since >= MAX_LEASE_EXPIRY_MS;
    };
    if (await poll(hasServedLongEnough, { timeoutMs: CONVERGENCE_MS, signal })) {
      return this.#leasedKeys;
    }

    if (!this.#parts.signal.aborted) {
      this.#findings.failures.push(
        'the final check: no leader served long enough for the leases to expire',
      );
    }

    return [];
  }

  /**
   * Without load, all nodes reach the same index, where their states must be equal (Raft, State
   * Machine Safety).
   */
  async compareStates(when: string): Promise<void> {
    const { driver } = this.#parts;
    const unequal = await poll(
      async () => {
        await driver.refresh(REFRESH_MS);
        return driver.compareData
          ? findDataMismatches(driver, this.#parts.signal)
          : findStateHashMismatches(driver.status());
      },
      { timeoutMs: RECOVERY_MS, signal: this.#parts.signal },
    );

    this.areStatesEqual = unequal?.length === 0;
    if (this.#parts.signal.aborted) return;

    if (unequal === null) {
      this.#findings.failures.push(`${when}: the nodes never reached the same index`);
    } else {
      this.#findings.violations.push(
        ...unequal.filter((text) => !this.#findings.violations.includes(text)),
      );
    }
  }
}
