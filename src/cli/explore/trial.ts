/** One run of a command on a new cluster of real processes. */
import { asNodeId } from '../../base/brand.ts';
import { pause } from '../../base/wait.ts';
import { findCluster } from '../../hosting/local/processes/find-cluster.ts';
import { createLocalClusterClient } from '../../hosting/local/processes/local-client.ts';
import type { FaultSchedule } from '../../lab/explore/fault-schedule.ts';
import type { Fault } from '../../lab/explore/faults.ts';
import { startCluster } from '../testing/testing-library.ts';
import { type DriverEndpoint, openDriverEndpoint } from './driver-endpoint.ts';
import {
  type RecordedRequest,
  RequestInjector,
  type RequestInjectorOptions,
} from './request-injector.ts';
import { StepOutput } from './step-output.ts';
import { type ProcessOutcome, StepProcess } from './step-process.ts';

const RESTART_MS = 200;
/** A service gets this long to reconnect between its last fault and the check. */
const RECONNECT_MS = 3_000;
/** A driver that does not use ETCDCTL_ENDPOINTS is known by this client name. */
const DRIVER_NAME = 'explore-driver';

export interface TrialSetting {
  readonly command: readonly string[];
  /** Lines of shell code. With a driver, the command is a service. */
  readonly setup: string | null;
  readonly driver: string | null;
  readonly check: string | null;
  readonly prefix: string | null;
  readonly restart: boolean;
  /** The exit codes with which the program may give up after a fault. */
  readonly allowExit: readonly number[] | null;
  readonly nodes: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export interface TrialResult {
  readonly schedule: FaultSchedule;
  readonly requests: readonly RecordedRequest[];
  readonly writes: readonly RecordedRequest[];
  readonly skipped: RequestInjector['skipped'];
  /** The processes that have run, in the order of their starts. */
  readonly steps: readonly ProcessOutcome[];
  /** The receiver of the result must dispose of these. */
  readonly outputs: ReadonlyMap<ProcessOutcome['step'], StepOutput>;
  readonly failed: ProcessOutcome | null;
  /** Whether the program has ended with an error that is allowed. */
  readonly hasGivenUp: boolean;
}

export interface TrialCluster extends Pick<RequestInjectorOptions, 'admin' | 'nodes'> {
  readonly env: NodeJS.ProcessEnv;
}

export async function runTrial(
  setting: TrialSetting,
  faults: readonly Fault[],
): Promise<TrialResult> {
  setting.signal.throwIfAborted();
  await using cluster = await startCluster({ nodes: setting.nodes, etcdApi: 'no-login' });

  // The user's own variables would add a login or a certificate of another cluster.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('ETCDCTL_'));
  const env = {
    ...Object.fromEntries(inherited),
    ...(await cluster.etcdEnv()),
    RAFTKV_HOME: cluster.home,
  };

  const { dir, file } = await findCluster({ home: cluster.home });
  const admin = await createLocalClusterClient(dir, file, 'admin');
  try {
    return await new Trial(setting, faults, {
      admin,
      env,
      nodes: file.nodes.map(({ id }) => asNodeId(id)),
    }).run();
  } finally {
    admin.close();
  }
}

/**
 * Runs the setup, then the command and its driver under faults, and then the check. A service runs
 * until after the check.
 */
export class Trial {
  readonly #setting: TrialSetting;
  readonly #env: NodeJS.ProcessEnv;
  readonly #injector: RequestInjector;
  readonly #processes: StepProcess[] = [];
  readonly #outputs = new Map<ProcessOutcome['step'], StepOutput>();
  #command: StepProcess | null = null;
  #driverEndpoint: DriverEndpoint | null = null;
  #hasGivenUp = false;
  #isOver = false;

  constructor(setting: TrialSetting, faults: readonly Fault[], { env, ...cluster }: TrialCluster) {
    this.#setting = setting;
    this.#env = env;
    this.#injector = new RequestInjector({
      ...cluster,
      faults,
      prefix: setting.prefix,
      isExempt: ({ client, etcdClientPort }) =>
        client === DRIVER_NAME ||
        this.#driverEndpoint?.clientPorts.has(etcdClientPort ?? -1) === true,
      crash: setting.restart ? async () => this.#command?.end('crash') : null,
    });
  }

  async run(): Promise<TrialResult> {
    const failed = await this.#runSteps().finally(() => this.#cleanUp());
    this.#setting.signal.throwIfAborted();
    const { requests, schedule, skipped, writes } = this.#injector;
    const steps = await Promise.all(this.#processes.map(({ outcome }) => outcome));
    return {
      requests,
      schedule,
      skipped,
      writes,
      steps,
      outputs: this.#outputs,
      failed,
      hasGivenUp: this.#hasGivenUp,
    };
  }

  /** Resolves with the step that has failed. */
  async #runSteps(): Promise<ProcessOutcome | null> {
    const { check, driver, setup } = this.#setting;
    const prepared =
      setup === null ? null : await this.#finish(this.#start('setup', ['sh', '-c', setup]));
    if (prepared !== null && prepared.exitCode !== 0) return prepared;

    await this.#injector.start();
    const main = await (driver === null ? this.#supervise() : this.#drive(driver));
    if (main.exitCode !== 0 && !this.#mayGiveUp(main)) return main;

    this.#hasGivenUp ||= main.exitCode !== 0;
    if (check === null) return null;

    await this.#injector.stop();
    const checked = await this.#finish(
      this.#start('check', ['sh', '-c', check], { RAFTKV_EXIT_CODE: String(main.exitCode ?? '') }),
    );

    return checked.exitCode === 0 ? null : checked;
  }

  /**
   * Runs the command, and again after a crash. A service is also started again after it has given
   * up.
   */
  async #supervise(): Promise<ProcessOutcome> {
    const { command, driver, restart } = this.#setting;
    for (;;) {
      const running = this.#start('command', command);
      this.#command = running;
      const outcome = await (driver === null ? this.#finish(running) : running.outcome);
      const givesUp =
        driver !== null &&
        restart &&
        running.endedBy === null &&
        outcome.exitCode !== 0 &&
        this.#mayGiveUp(outcome);
      if (running.endedBy !== 'crash' && !givesUp) return outcome;
      this.#hasGivenUp ||= givesUp;
      await running.end('crash');
      await pause(RESTART_MS);
      if (this.#isOver) return outcome;
    }
  }

  /**
   * Resolves with the outcome of the driver, or with that of the service if it ends with an error
   * first.
   */
  async #drive(line: string): Promise<ProcessOutcome> {
    const [target = ''] = (this.#env['ETCDCTL_ENDPOINTS'] ?? '').split(',');
    this.#driverEndpoint = await openDriverEndpoint(target);
    const driver = this.#start('driver', ['sh', '-c', line], {
      ETCDCTL_ENDPOINTS: this.#driverEndpoint.address,
    });

    const served = this.#supervise();
    const driven = this.#finish(driver).then(async (outcome) => {
      this.#injector.schedule.isDisarmed = true;
      if (outcome.exitCode === 0) await this.#letServiceRecover();
      return outcome;
    });

    const first = await Promise.race([
      driven,
      served.then((outcome) => (outcome.exitCode === 0 ? driven : outcome)),
    ]);

    await driver.end('stop');
    return first;
  }

  async #letServiceRecover(): Promise<void> {
    const { check, signal } = this.#setting;
    const { quietAt, schedule } = this.#injector;
    const lastHit = schedule.hits.at(-1);
    if (check === null || lastHit === undefined) return;
    await pause(Math.max(quietAt, lastHit.atMs) + RECONNECT_MS - performance.now(), signal);
  }

  #mayGiveUp({ exitCode, step, timedOut }: ProcessOutcome): boolean {
    const { allowExit, check } = this.#setting;
    if (timedOut || this.#injector.schedule.hits.length === 0) return false;
    return allowExit === null
      ? check !== null && step === 'command'
      : allowExit.some((code) => code === exitCode);
  }

  #start(
    step: ProcessOutcome['step'],
    words: readonly string[],
    env: NodeJS.ProcessEnv = {},
  ): StepProcess {
    this.#setting.signal.throwIfAborted();
    const output = this.#outputs.getOrInsertComputed(step, () => new StepOutput());
    const started = new StepProcess(step, words, { ...this.#env, ...env }, output);
    this.#processes.push(started);
    return started;
  }

  /** Waits for a process. Its time limit counts from the end of the last fault. */
  async #finish(running: StepProcess): Promise<ProcessOutcome> {
    const { signal, timeoutMs } = this.#setting;
    const ended = new AbortController();
    const either = AbortSignal.any([signal, ended.signal]);
    const startedAt = performance.now();
    const leftMs = (): number =>
      Math.max(startedAt, this.#injector.quietAt) + timeoutMs - performance.now();
    const limit = async (): Promise<void> => {
      while (!either.aborted && leftMs() > 0) await pause(leftMs(), either);
      if (running.isRunning) await running.end('timeout');
    };

    const [outcome] = await Promise.all([running.outcome.finally(() => ended.abort()), limit()]);
    return outcome;
  }

  async #cleanUp(): Promise<void> {
    this.#isOver = true;
    try {
      await this.#injector.stop();
    } finally {
      const isService = (each: StepProcess): boolean =>
        each === this.#command && this.#setting.driver !== null;
      await Promise.all(
        this.#processes
          .filter((each) => each.isRunning || isService(each))
          .map((each) => each.end('stop')),
      );
      this.#driverEndpoint?.[Symbol.dispose]();
    }
  }
}
