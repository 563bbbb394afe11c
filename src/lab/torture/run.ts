import type { NodeId } from '../../base/brand.ts';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { LIMITS } from '../../base/limits.ts';
import { createSeededRandom } from '../../base/random.ts';
import { pause, poll } from '../../base/wait.ts';
import type { RecordedOperation } from '../../check/history.ts';
import { OperationRecorder } from '../../check/operation-recorder.ts';
import type { ClusterClient } from '../../client/cluster-client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterDriver } from '../../ops/cluster/driver.ts';
import { type ClusterAction, isMembershipChangeAction } from '../../ops/cluster/driver.ts';
import type { HistoryVerdict } from '../../ops/cluster/watch/check-thread.ts';
import { CheckWorker } from '../../ops/cluster/watch/check-worker.ts';
import {
  findConvergenceObstacle,
  findDataMismatches,
  findStateHashMismatches,
  highestNodeCommitIndex,
  readKeysWithPrefixFromNode,
} from './convergence.ts';
import { DiagnosisCheck } from './diagnosis-check.ts';
import { tortureEngineOf } from './engine.ts';
import { resolvePlannedFault } from './fault-actions.ts';
import { type AllowedValues, allowedFinalValues, describeOverdueLeases, describeUnexpectedValues } from './final-values.ts';
import { MAX_LEASE_EXPIRY_MS } from './lease-holder.ts';
import { TortureLoad, tortureEpochKeys } from './load.ts';
import { LongLivedClients } from './long-lived-clients.ts';
import { TortureObserver } from './observer.ts';
import { OperationRateMeter } from './operation-rate-meter.ts';
import type { TortureEpochReport, TortureFaultResult, TorturePhase, TortureProgress } from './progress.ts';
import { historyLog, recordedClient } from './recorded-kv.ts';
import type { TortureOptions, TortureResult } from './result.ts';
import { generateTortureEpochs, type TortureEpochFaultPlan } from './schedule.ts';

/** What a torture run needs: a cluster, clients for the load, options, and callbacks. */
export interface TortureRunContext {
  readonly driver: ClusterDriver;
  readonly clients: readonly KvClient[];
  /** Creates the long-lived clients. Null on etcd, since they rely on sessions. */
  readonly connect: (() => ClusterClient) | null;
  readonly options: TortureOptions;
  readonly onOperation: (operation: RecordedOperation) => void;
  readonly onProgress: (progress: TortureProgress) => void;
  readonly signal: AbortSignal;
}

const RATE_WINDOW_MS = 1_000;
const BACK_WINDOW_MS = 500;
const RECOVERY_MS = 10_000;
const CONVERGENCE_MS = 20_000;
/** Milliseconds between a member change and the other fault of the same epoch in a torture test. */
const MEMBER_CHANGE_LEAD_MS = 700;
const REFRESH_MS = 1_000;
const POLL_MS = 50;
/** The typical duration. No epoch starts if it would end after the planned end of the run. */
const EPOCH_MS = 5_000;
const FINAL_READ_MS = 10_000;
const PREFIX = 'torture/';

export class TortureRun {
  readonly #parts: TortureRunContext;
  readonly #checker = new CheckWorker();
  readonly #meter = new OperationRateMeter();
  readonly #observer: TortureObserver;
  readonly #diagnosis: DiagnosisCheck;
  readonly #recorder: OperationRecorder;
  readonly #longLived: LongLivedClients | null;
  readonly #firstMembers: readonly NodeId[];
  readonly #startedAt = performance.now();
  readonly #leasedKeys: string[] = [];
  /** No lease was renewed after this time. */
  #loadStoppedAt = 0;
  readonly #epochs: TortureEpochReport[] = [];
  readonly #violations: string[] = [];
  readonly #failed: string[] = [];
  readonly #counterexamples: HistoryVerdict[] = [];
  readonly #settled: AllowedValues[] = [];
  readonly #verdicts: Promise<void>[] = [];
  readonly #corrupted = new Set<NodeId>();
  #operations: RecordedOperation[] = [];
  #phase: TorturePhase = 'steady';
  #epoch = 0;
  #judged = 0;
  #equalState = false;
  #hasInjected = false;

  constructor(parts: TortureRunContext) {
    this.#parts = parts;
    this.#longLived = parts.connect && new LongLivedClients(parts.connect);
    this.#firstMembers = this.#members;
    this.#observer = new TortureObserver(parts.driver);
    this.#diagnosis = new DiagnosisCheck(parts.driver);
    this.#recorder = new OperationRecorder((operation) => {
      this.#operations.push(operation);
      if (operation.op === 'put' && operation.outcome === 'ok') this.#diagnosis.putSucceeded();
      parts.onOperation(operation);
    });
  }

  /** Runs the torture test. Never rejects for failures of the cluster; always heals all faults at the end. */
  async run(): Promise<TortureResult> {
    const { options, driver } = this.#parts;
    const ticking = setInterval(() => this.#report(), 200);
    try {
      await this.#checkLongLived('the start');
      for (const planned of generateTortureEpochs(options.seed, options.kinds)) {
        await this.#runEpoch({ ...planned, holdMs: planned.holdMs + tortureEngineOf(options).extraHoldMs });
        // A run without a fault does not count, so it continues until each kind has had its turn.
        const needsFault = !this.#hasInjected && planned.number < options.kinds.length;
        const isLast = !needsFault && this.#elapsed() + EPOCH_MS > options.seconds * 1_000;
        // The torture test ends early if an invariant was violated or the cluster did not recover: further epochs would show
        // nothing new.
        if (isLast || this.#isOver) break;
      }
      if (options.kinds.includes('add-node') && options.kinds.includes('remove-node')) await this.#replaceMembers();
      if (!this.#aborted) await this.#checkAll();
    } finally {
      await this.#longLived?.stop();
      await driver.act({ type: 'heal', fault: null }).catch(() => null);
      this.#enter('judging');
      await Promise.all(this.#verdicts);
      await this.#checker.close();
      this.#collectViolations();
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

  get #isOver(): boolean {
    return this.#aborted || this.#violations.length > 0 || this.#failed.length > 0;
  }

  get #aborted(): boolean {
    return this.#parts.signal.aborted;
  }

  /** If so, the run stops waiting for convergence, since a node with different data never catches up. */
  get #isViolated(): boolean {
    return this.#observer.violations.length > 0;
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
      onWritten: (written) => written.index > 0 && this.#parts.driver.checks?.acknowledged?.(written),
    });
    const stopWork = this.#longLived?.work();
    if (this.#hasStoreTimeouts) this.#diagnosis.start();
    try {
      const rateBefore = await this.#waitForRate();
      this.#enter('fault');
      const injected = rateBefore === null ? [] : await this.#inject(planned);
      const [ackedBefore, since] = [meter.acked, performance.now()];
      await pause(planned.holdMs, this.#parts.signal);
      const rateDuring = Math.round(((meter.acked - ackedBefore) * 1_000) / Math.max(1, performance.now() - since));
      this.#enter('recovering');
      const { recoveryMs, convergenceMs } = await this.#heal(planned.number, injected);
      const faults = await Promise.all(injected);
      this.#hasInjected ||= faults.some(({ hit }) => hit);
      this.#observer.clearExpectedExits();
      await this.#checkDiagnosis(planned.number);
      this.#enter('reading');
      await Promise.all([load.stop(), stopWork?.()]);
      this.#loadStoppedAt = performance.now();
      await this.#settle(planned.number);
      this.#leasedKeys.push(...load.leasedKeys);
      await this.#checkLongLived(`epoch ${planned.number}`);
      await this.#compareStates(`epoch ${planned.number}`);
      const operations = this.#operations;
      const unknown = operations.filter(({ outcome }) => outcome === 'unknown').length;
      const report = { epoch: planned.number, atMs, faults, holdMs: planned.holdMs, rateBefore: rateBefore ?? 0, rateDuring };
      this.#checkEpoch(operations, { ...report, recoveryMs, convergenceMs, operations: operations.length, unknown });
    } finally {
      this.#diagnosis.stop();
      await Promise.all([load.stop(), stopWork?.()]);
    }
    this.#collectViolations();
  }

  async #checkDiagnosis(epoch: number): Promise<void> {
    const diagnosis = this.#diagnosis;
    diagnosis.stop();
    if (!this.#hasStoreTimeouts || this.#isOver || this.#isViolated) return;
    if (diagnosis.missed > 0) this.#failed.push(`epoch ${epoch}: puts failed for 3 s, and no finding was an error`);
    await poll(() => diagnosis.problems().length === 0, { timeoutMs: RECOVERY_MS, signal: this.#parts.signal });
    const [left] = this.#aborted ? [] : diagnosis.problems();
    if (left !== undefined) this.#failed.push(`epoch ${epoch}: the healed cluster has a finding: ${left.text}`);
  }

  /** Clients cannot be judged in a cluster that has not recovered. */
  async #checkLongLived(when: string): Promise<void> {
    if (this.#longLived === null || this.#isOver || this.#isViolated) return;
    this.#violations.push(...(await this.#longLived.check(this.#parts.signal)).map((text) => `${when}: ${text}`));
  }

  /** Replaces the first members that are left, so that no address remains which the long-lived clients were given. */
  async #replaceMembers(): Promise<void> {
    const add: ClusterAction = { type: 'add-member', node: null, address: null, out: null, staysLearner: false, force: false };
    for (const node of this.#firstMembers.filter((id) => this.#members.includes(id))) {
      const remove: ClusterAction = { type: 'remove-member', node, force: false };
      for (const action of this.#members.length < LIMITS.maxNodes ? [add, remove] : [remove, add]) {
        if (this.#isOver) return;
        this.#enter('fault');
        this.#expectEffects(action);
        const obstacle = await this.#parts.driver.act(action).then(() => this.#waitForConvergence(), errorMessageOf);
        if (obstacle !== null && !this.#aborted) this.#failed.push(`replacing ${node}: ${obstacle}`);
      }
    }
    await this.#checkLongLived('after the replacement of all members');
  }

  /** Adds what the observer has seen to the result: violations, and processes that ended without a fault. */
  #collectViolations(): void {
    const ended = this.#observer.unexpectedExits.splice(0).map((text) => `a node ended by itself: ${text}`);
    const violations = this.#observer.violations.filter((text) => !this.#violations.includes(text));
    this.#violations.push(...ended, ...violations);
  }

  /** Waits until the required rate is reached, and returns the rate; null if it is not reached in time. */
  async #waitForRate(): Promise<number | null> {
    const { minPerSecond } = this.#parts.options;
    await pause(RATE_WINDOW_MS, this.#parts.signal);
    const reached = await poll(() => this.#rate(RATE_WINDOW_MS) >= minPerSecond, {
      timeoutMs: RECOVERY_MS,
      signal: this.#parts.signal,
    });
    const rate = Math.round(this.#rate(RATE_WINDOW_MS));
    if (reached !== null || this.#aborted) return rate;
    this.#failed.push(
      `epoch ${this.#epoch}: only ${rate} operations/s were acknowledged before the fault; ${minPerSecond} are required`,
    );
    return null;
  }

  /** A member change may continue until the other faults are healed. */
  async #inject({ faults }: TortureEpochFaultPlan): Promise<readonly Promise<TortureFaultResult>[]> {
    const { driver } = this.#parts;
    const done: Promise<TortureFaultResult>[] = [];
    for (const fault of faults) {
      if (this.#aborted) break;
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
      // A member change in a torture test gets only a head start, so that the next fault happens while the new member is catching
      // up.
      await (isMembershipChangeAction(action)
        ? Promise.race([result, pause(MEMBER_CHANGE_LEAD_MS, this.#parts.signal)])
        : result);
    }
    return done;
  }

  #expectEffects(action: ClusterAction): void {
    if (action.type === 'remove-member' || action.type === 'update-member') this.#observer.expectExit([action.node], false);
    if (!('nodes' in action)) return;
    if (action.type === 'rot') for (const node of action.nodes) this.#corrupted.add(node);
    const stalls = action.type === 'stall' || action.type === 'pause';
    if (action.type !== 'isolate' && action.type !== 'clock') this.#observer.expectExit(action.nodes, stalls);
  }

  /** Returns the times until the required rate was reached and until all nodes had converged. */
  async #heal(
    epoch: number,
    injected: readonly Promise<TortureFaultResult>[],
  ): Promise<Pick<TortureEpochReport, 'recoveryMs' | 'convergenceMs'>> {
    const { driver, options } = this.#parts;
    const since = performance.now();
    await driver.act({ type: 'heal', fault: null }).catch((error: Error) => this.#failed.push(`healing: ${error.message}`));
    // Waits for the injected faults to complete before the nodes are compared: a member change may still be starting its new
    // node.
    const level = Promise.all(injected).then(() => this.#waitForConvergence());
    const isBack = (): true | null => (this.#rate(BACK_WINDOW_MS) >= options.minPerSecond ? true : null);
    const recovered = await poll(isBack, { timeoutMs: RECOVERY_MS, signal: this.#parts.signal });
    const recoveryMs = recovered === null ? null : Math.round(performance.now() - since);
    if (recoveryMs === null && !this.#aborted) {
      const rate = Math.round(this.#rate(BACK_WINDOW_MS));
      this.#failed.push(
        `epoch ${epoch}: only ${rate} operations/s were acknowledged ${RECOVERY_MS / 1_000} s after healing; ${options.minPerSecond} are required`,
      );
    }
    const obstacle = await level;
    const convergenceMs = obstacle === null ? Math.round(performance.now() - since) : null;
    if (obstacle !== null && !this.#aborted && !this.#isViolated) {
      this.#failed.push(`epoch ${epoch}: the cluster had not converged ${CONVERGENCE_MS / 1_000} s after healing: ${obstacle}`);
    }
    return { recoveryMs, convergenceMs };
  }

  /** Waits until all nodes have converged. Returns null then, or the remaining obstacle after a timeout. */
  async #waitForConvergence(): Promise<string | null> {
    const { driver } = this.#parts;
    const deadline = performance.now() + CONVERGENCE_MS;
    let goal = 0;
    for (;;) {
      await this.#restartExited();
      await driver.refresh(REFRESH_MS);
      const status = driver.status();
      if (goal === 0) goal = highestNodeCommitIndex(status);
      const obstacle = findConvergenceObstacle(status, goal);
      if (obstacle === null || this.#aborted || this.#isViolated || performance.now() > deadline) return obstacle;
      await pause(POLL_MS, this.#parts.signal);
    }
  }

  /** A node may hit its failing disk just before the fault is healed, and so be down afterwards. */
  async #restartExited(): Promise<void> {
    const { driver } = this.#parts;
    const down = driver.status().nodes.filter(({ state }) => state === 'down');
    if (down.length > 0) await driver.act({ type: 'restart', nodes: down.map(({ id }) => id) }).catch(() => null);
  }

  /** Reads each key of the epoch into the history, where the linearizability checker finds lost writes. */
  async #settle(epoch: number): Promise<void> {
    const reader = recordedClient(this.#parts.driver.kv, historyLog(this.#recorder, 'reader'), FINAL_READ_MS);
    const final = new Map<string, string | null>();
    for (const key of tortureEpochKeys(epoch)) {
      if (this.#aborted) return;
      const response = await reader.get(key).catch(() => null);
      if (response === null) this.#failed.push(`epoch ${epoch}: ${key} could not be read after healing`);
      else final.set(key, response.kv?.value ?? null);
    }
    this.#settled.push(...allowedFinalValues(final, this.#operations));
  }

  #checkEpoch(operations: readonly RecordedOperation[], report: Omit<TortureEpochReport, 'verdict'>): void {
    const verdict = this.#checker.check(`epoch ${report.epoch}`, operations).then(
      (judgement) => {
        this.#judged += 1;
        this.#epochs.push({ ...report, verdict: judgement.verdict });
        if (judgement.verdict === 'linearizable') return;
        if (judgement.verdict === 'gave-up') this.#failed.push(`epoch ${report.epoch}: the checker gave up on its history`);
        this.#violations.push(...judgement.violations.map((text) => `epoch ${report.epoch}: ${text}`));
        this.#counterexamples.push(judgement);
      },
      (error: Error) => void this.#failed.push(`epoch ${report.epoch} was not checked: ${error.message}`),
    );
    this.#verdicts.push(verdict);
  }

  /** Final check of the torture test: the values of all epochs still exist, and all nodes have the same state. */
  async #checkAll(): Promise<void> {
    const { driver } = this.#parts;
    this.#enter('last look');
    const expiredKeys = await this.#waitForLeaseExpiry();
    const found = await readKeysWithPrefixFromNode(driver, null, PREFIX).catch((error: Error) => error);
    if (found instanceof Error) this.#failed.push(`the final read failed: ${found.message}`);
    else this.#violations.push(...describeUnexpectedValues(this.#settled, found), ...describeOverdueLeases(expiredKeys, found));
    await this.#compareStates('the final check');
  }

  /**
   * Returns the leased keys that must be gone. Each new leader gives a lease its full time to live again, and the replacement of
   * the members can change the leader several times in that time. So the wait starts again with each leader.
   */
  async #waitForLeaseExpiry(): Promise<readonly string[]> {
    const { driver, signal } = this.#parts;
    if (this.#leasedKeys.length === 0) return [];
    const hasServedLongEnough = async (): Promise<boolean> => {
      await driver.refresh(REFRESH_MS);
      const since = Math.max(this.#loadStoppedAt, this.#observer.leaderSince);
      return driver.status().leader !== null && performance.now() - since >= MAX_LEASE_EXPIRY_MS;
    };
    if (await poll(hasServedLongEnough, { timeoutMs: CONVERGENCE_MS, signal })) return this.#leasedKeys;
    if (!this.#aborted) this.#failed.push('the final check: no leader served long enough for the leases to expire');
    return [];
  }

  /** Without load, all nodes reach the same index, where their states must be equal (Raft, State Machine Safety). */
  async #compareStates(when: string): Promise<void> {
    const { driver } = this.#parts;
    const unequal = await poll(
      async () => {
        await driver.refresh(REFRESH_MS);
        return driver.compareData ? findDataMismatches(driver, this.#parts.signal) : findStateHashMismatches(driver.status());
      },
      { timeoutMs: RECOVERY_MS, signal: this.#parts.signal },
    );
    this.#equalState = unequal?.length === 0;
    if (this.#aborted) return;
    if (unequal === null) this.#failed.push(`${when}: the nodes never reached the same index`);
    else this.#violations.push(...unequal.filter((text) => !this.#violations.includes(text)));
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
      judged: this.#judged,
      toJudge: this.#checker.open,
      violations: [...new Set([...this.#violations, ...this.#observer.violations])],
    });
  }

  #result(): TortureResult {
    return {
      options: this.#parts.options,
      nodes: this.#parts.driver.status().nodes.length,
      interrupted: this.#aborted,
      elapsedMs: Math.round(this.#elapsed()),
      epochs: this.#epochs.toSorted((a, b) => a.epoch - b.epoch),
      broken: this.#violations,
      failed: this.#failed,
      counterexamples: this.#counterexamples,
      acked: this.#meter.acked,
      unknown: this.#meter.unknown,
      refused: this.#meter.failed,
      leaderChanges: this.#observer.leaderChanges,
      longestStallMs: this.#observer.longestStallMs,
      snapshots: this.#observer.snapshots,
      promises: this.#observer.invariants,
      longLived: this.#longLived?.counts ?? { events: 0, watchErrors: 0, handovers: 0, compactions: 0 },
      membersReplaced: this.#firstMembers.filter((id) => !this.#members.includes(id)).length,
      equalState: this.#equalState,
      events: this.#observer.events,
    };
  }
}
