import type { NodeId } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { createSeededRandom } from '../../base/random.ts';
import { pause, poll } from '../../base/wait.ts';
import type { RecordedOperation } from '../../check/history.ts';
import { OperationRecorder } from '../../check/operation-recorder.ts';
import type { ClusterAction } from '../../cluster/actions.ts';
import { DiagnosisCheck } from './diagnosis-check.ts';
import { tortureEngineOf } from './engine.ts';
import { TortureFaultInjector } from './fault-injector.ts';
import { TortureFindings } from './findings.ts';
import { HistoryJudge } from './history-judge.ts';
import { TortureLoad } from './load.ts';
import { LongLivedClients } from './long-lived-clients.ts';
import { TortureObserver } from './observer.ts';
import { OperationRateMeter } from './operation-rate-meter.ts';
import type { TortureEpochReport, TortureFaultResult, TorturePhase } from './progress.ts';
import type { TortureResult } from './result.ts';
import { CONVERGENCE_MS, RECOVERY_MS, type TortureRunContext } from './run-context.ts';
import { generateTortureEpochs, type TortureEpochFaultPlan } from './schedule.ts';
import { StateChecks } from './state-checks.ts';
import { findStuckClients } from './stuck-clients.ts';

const RATE_WINDOW_MS = 1_000;
const BACK_WINDOW_MS = 500;
/** The typical duration. No epoch starts if it would end after the planned end of the run. */
const EPOCH_MS = 5_000;

/**
 * Runs epochs of load, faults and healing until the time is over or something is found, and reports
 * its progress.
 */
export class TortureRun {
  readonly #parts: TortureRunContext;
  readonly #meter = new OperationRateMeter();
  readonly #observer: TortureObserver;
  readonly #diagnosis: DiagnosisCheck;
  readonly #recorder: OperationRecorder;
  readonly #longLived: LongLivedClients | null;
  readonly #firstMembers: readonly NodeId[];
  readonly #startedAt = performance.now();
  readonly #findings: TortureFindings;
  readonly #faults: TortureFaultInjector;
  readonly #judge: HistoryJudge;
  readonly #states: StateChecks;
  #operations: RecordedOperation[] = [];
  #phase: TorturePhase = 'steady';
  #epoch = 0;
  #hasInjected = false;

  constructor(parts: TortureRunContext) {
    this.#parts = parts;
    this.#longLived = parts.connect && new LongLivedClients(parts.connect);
    this.#firstMembers = this.#members;
    this.#observer = new TortureObserver(parts.driver);
    this.#findings = new TortureFindings(this.#observer, parts.signal);
    this.#faults = new TortureFaultInjector(parts, this.#observer, this.#findings);
    this.#judge = new HistoryJudge(this.#findings);
    this.#states = new StateChecks(parts, this.#observer, this.#findings);
    this.#diagnosis = new DiagnosisCheck(parts.driver);
    this.#recorder = new OperationRecorder((operation) => {
      this.#operations.push(operation);
      if (operation.op === 'put' && operation.outcome === 'ok') this.#diagnosis.putSucceeded();
      parts.onOperation(operation);
    });
  }

  /**
   * Runs the torture test. Never rejects for failures of the cluster; always heals all faults at
   * the end.
   */
  async run(): Promise<TortureResult> {
    const { options, driver } = this.#parts;
    const ticking = setInterval(() => this.#report(), 200);
    try {
      await this.#checkLongLived('the start');
      for (const planned of generateTortureEpochs(options.seed, options.kinds)) {
        await this.#runEpoch({
          ...planned,
          holdMs: planned.holdMs + tortureEngineOf(options).extraHoldMs,
        });
        // A run without a fault does not count, so it continues until each kind has had its turn.
        const needsFault = !this.#hasInjected && planned.number < options.kinds.length;
        const isLast = !needsFault && this.#elapsed() + EPOCH_MS > options.seconds * 1_000;
        // The torture test ends early if an invariant was violated or the cluster did not recover:
        // further epochs would show nothing new.
        if (isLast || this.#findings.isOver) break;
      }
      await this.#checkClients();
      if (options.kinds.includes('add-node') && options.kinds.includes('remove-node')) {
        await this.#replaceMembers();
      }
      if (!this.#aborted) {
        this.#enter('last look');
        await this.#states.checkAll();
      }
    } finally {
      await this.#longLived?.stop();
      await driver.act({ type: 'heal', fault: null }).catch(() => null);
      this.#enter('judging');
      await this.#judge.finish();
      this.#findings.collect();
      this.#observer.stop();
      this.#enter('over');
      clearInterval(ticking);
    }

    return this.#result();
  }

  get #members(): readonly NodeId[] {
    return this.#parts.driver.status().nodes.map(({ id }) => id);
  }

  get #hasStoreTimeouts(): boolean {
    return tortureEngineOf(this.#parts.options).hasStoreTimeouts;
  }

  get #aborted(): boolean {
    return this.#parts.signal.aborted;
  }

  async #runEpoch(planned: TortureEpochFaultPlan): Promise<void> {
    const { clients, options } = this.#parts;
    const atMs = Math.round(this.#elapsed());
    this.#epoch = planned.number;
    this.#operations = [];
    this.#enter('steady');
    const random = createSeededRandom(options.seed).fork(`load ${planned.number}`);
    const { recorder, meter } = { recorder: this.#recorder, meter: this.#meter };
    const load = new TortureLoad({
      clients,
      recorder,
      meter,
      random,
      perSecond: options.perSecond,
      epoch: planned.number,
      skipsLeases: !this.#hasStoreTimeouts,
      // etcd's API does not report the log entry of a write.
      onWritten: (written) =>
        written.index > 0 && this.#parts.driver.checks?.acknowledged?.(written),
    });

    const stopWork = this.#longLived?.work();
    if (this.#hasStoreTimeouts) this.#diagnosis.start();
    try {
      const rateBefore = await this.#waitForRate();
      this.#enter('fault');
      const injected = rateBefore === null ? [] : await this.#faults.inject(planned);
      const ackedBefore = meter.acked;
      const since = performance.now();
      await pause(planned.holdMs, this.#parts.signal);
      const rateDuring = Math.round(
        ((meter.acked - ackedBefore) * 1_000) / Math.max(1, performance.now() - since),
      );
      this.#enter('recovering');
      const { recoveryMs, convergenceMs } = await this.#heal(planned.number, injected);
      const faults = await Promise.all(injected);
      this.#hasInjected ||= faults.some(({ hit }) => hit);
      this.#observer.clearExpectedExits();
      await this.#checkDiagnosis(planned.number);
      this.#enter('reading');
      await Promise.all([load.stop(), stopWork?.()]);
      this.#states.onLoadStopped(load.leasedKeys);
      await this.#states.settle(planned.number, recorder, this.#operations);
      await this.#checkLongLived(`epoch ${planned.number}`);
      await this.#states.compareStates(`epoch ${planned.number}`);
      const operations = this.#operations;
      const unknown = operations.filter(({ outcome }) => outcome === 'unknown').length;
      const report = {
        epoch: planned.number,
        atMs,
        faults,
        holdMs: planned.holdMs,
        rateBefore: rateBefore ?? 0,
        rateDuring,
      };
      this.#judge.checkEpoch(operations, {
        ...report,
        recoveryMs,
        convergenceMs,
        operations: operations.length,
        unknown,
      });
    } finally {
      this.#diagnosis.stop();
      await Promise.all([load.stop(), stopWork?.()]);
    }

    this.#findings.collect();
  }

  async #checkDiagnosis(epoch: number): Promise<void> {
    const diagnosis = this.#diagnosis;
    diagnosis.stop();
    if (!this.#hasStoreTimeouts || this.#findings.isOver || this.#findings.isViolated) return;

    if (diagnosis.missed > 0) {
      this.#findings.failures.push(
        `epoch ${epoch}: puts failed for 3 s, and no finding was an error`,
      );
    }

    await poll(() => diagnosis.problems().length === 0, {
      timeoutMs: RECOVERY_MS,
      signal: this.#parts.signal,
    });

    const [left] = this.#aborted ? [] : diagnosis.problems();
    if (left !== undefined) {
      this.#findings.failures.push(
        `epoch ${epoch}: the healed cluster has a finding: ${left.text}`,
      );
    }
  }

  /** Clients cannot be judged in a cluster that has not recovered. */
  async #checkLongLived(when: string): Promise<void> {
    if (this.#longLived === null || this.#findings.isOver || this.#findings.isViolated) return;
    this.#findings.violations.push(
      ...(await this.#longLived.check(this.#parts.signal)).map((text) => `${when}: ${text}`),
    );
  }

  async #checkClients(): Promise<void> {
    if (this.#findings.isOver || this.#findings.isViolated) return;
    const stuck = await findStuckClients(this.#parts.clients, {
      deadlineMs: RECOVERY_MS,
      signal: this.#parts.signal,
    });
    if (!this.#aborted) this.#findings.failures.push(...stuck);
  }

  /**
   * Replaces the first members that are left, so that no address remains which the long-lived
   * clients were given.
   */
  async #replaceMembers(): Promise<void> {
    const add: ClusterAction = {
      type: 'add-member',
      node: null,
      address: null,
      out: null,
      staysLearner: false,
      force: false,
    };

    for (const node of this.#firstMembers.filter((id) => this.#members.includes(id))) {
      const remove: ClusterAction = { type: 'remove-member', node, force: false };
      for (const action of this.#members.length < LIMITS.maxNodes ? [add, remove] : [remove, add]) {
        if (this.#findings.isOver) return;
        this.#enter('fault');
        const obstacle = await this.#faults.changeMembers(action);
        if (obstacle !== null && !this.#aborted) {
          this.#findings.failures.push(`replacing ${node}: ${obstacle}`);
        }
      }
    }

    await this.#checkLongLived('after the replacement of all members');
  }

  /**
   * Waits until the required rate is reached, and returns the rate; null if it is not reached in
   * time.
   */
  async #waitForRate(): Promise<number | null> {
    const { minPerSecond } = this.#parts.options;
    await pause(RATE_WINDOW_MS, this.#parts.signal);
    const reached = await poll(() => this.#rate(RATE_WINDOW_MS) >= minPerSecond, {
      timeoutMs: RECOVERY_MS,
      signal: this.#parts.signal,
    });

    const rate = Math.round(this.#rate(RATE_WINDOW_MS));
    if (reached !== null || this.#aborted) return rate;

    this.#findings.failures.push(
      `epoch ${this.#epoch}: only ${rate} operations/s were acknowledged before the fault; ${minPerSecond} are required`,
    );

    return null;
  }

  /** Returns the times until the required rate was reached and until all nodes had converged. */
  async #heal(
    epoch: number,
    injected: readonly Promise<TortureFaultResult>[],
  ): Promise<Pick<TortureEpochReport, 'recoveryMs' | 'convergenceMs'>> {
    const { driver, options } = this.#parts;
    const since = performance.now();
    await driver
      .act({ type: 'heal', fault: null })
      .catch((error: Error) => this.#findings.failures.push(`healing: ${error.message}`));

    // Waits for the injected faults to complete before the nodes are compared: a member change may
    // still be starting its new node.
    const level = Promise.all(injected).then(() => this.#faults.waitForConvergence());
    const isBack = (): true | null =>
      this.#rate(BACK_WINDOW_MS) >= options.minPerSecond ? true : null;
    const recovered = await poll(isBack, { timeoutMs: RECOVERY_MS, signal: this.#parts.signal });
    const recoveryMs = recovered === null ? null : Math.round(performance.now() - since);
    if (recoveryMs === null && !this.#aborted) {
      const rate = Math.round(this.#rate(BACK_WINDOW_MS));
      this.#findings.failures.push(
        `epoch ${epoch}: only ${rate} operations/s were acknowledged ${RECOVERY_MS / 1_000} s after healing; ${options.minPerSecond} are required`,
      );
    }

    const obstacle = await level;
    const convergenceMs = obstacle === null ? Math.round(performance.now() - since) : null;
    if (obstacle !== null && !this.#aborted && !this.#findings.isViolated) {
      this.#findings.failures.push(
        `epoch ${epoch}: the cluster had not converged ${CONVERGENCE_MS / 1_000} s after healing: ${obstacle}`,
      );
    }

    return { recoveryMs, convergenceMs };
  }

  #elapsed(): number {
    return performance.now() - this.#startedAt;
  }

  #rate(windowMs: number): number {
    return this.#meter.rate(performance.now(), windowMs);
  }

  #enter(phase: TorturePhase): void {
    this.#phase = phase;
    this.#report();
  }

  #report(): void {
    const { driver, options, onProgress } = this.#parts;
    onProgress({
      phase: this.#phase,
      epoch: this.#epoch,
      faults: driver.status().faults.map(({ label }) => label),
      opsPerSecond: Math.round(this.#rate(RATE_WINDOW_MS)),
      acked: this.#meter.acked,
      unknown: this.#meter.unknown,
      leftMs: Math.max(0, options.seconds * 1_000 - this.#elapsed()),
      leaderChanges: this.#observer.leaderChanges,
      judged: this.#judge.epochs.length,
      toJudge: this.#judge.pendingCount,
      violations: [...new Set([...this.#findings.violations, ...this.#observer.violations])],
    });
  }

  #result(): TortureResult {
    return {
      options: this.#parts.options,
      nodes: this.#parts.driver.status().nodes.length,
      interrupted: this.#aborted,
      elapsedMs: Math.round(this.#elapsed()),
      epochs: this.#judge.epochs.toSorted((a, b) => a.epoch - b.epoch),
      broken: this.#findings.violations,
      failed: this.#findings.failures,
      counterexamples: this.#judge.counterexamples,
      acked: this.#meter.acked,
      unknown: this.#meter.unknown,
      refused: this.#meter.failed,
      leaderChanges: this.#observer.leaderChanges,
      longestStallMs: this.#observer.longestStallMs,
      snapshots: this.#observer.snapshots,
      promises: this.#observer.invariants,
      longLived: this.#longLived?.counts ?? {
        events: 0,
        watchErrors: 0,
        handovers: 0,
        compactions: 0,
      },
      membersReplaced: this.#firstMembers.filter((id) => !this.#members.includes(id)).length,
      equalState: this.#states.areStatesEqual,
      events: this.#observer.events,
    };
  }
}
