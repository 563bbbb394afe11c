/**
 * `:scenario` in the console: plays a scenario on the console's cluster. Its modules are loaded on
 * first use.
 */

import { toError } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { listVoters } from '../../explain/connectivity.ts';
import { assertVoterCount, Cast } from '../../lab/scenario/cast.ts';
import type { ScenarioScript } from '../../lab/scenario/script.ts';
import { Narrator } from './narrator.ts';
import { assertPlayable, assertSuitable, environmentOf } from './own-cluster.ts';

/** How long the console shows the result. */
const RESULT_MS = 15_000;

interface RunningScenario {
  readonly leaving: AbortController;
  /** Resolves when the scenario has ended and its faults are healed. */
  readonly over: Promise<void>;
}

export class ConsoleScenarioPlayer {
  readonly #driver: ClusterDriver;
  readonly narrator: Narrator;
  #running: RunningScenario | null = null;

  constructor(driver: ClusterDriver) {
    this.#driver = driver;
    this.narrator = new Narrator(1, new AbortController().signal);
  }

  /**
   * Resolves once the scenario runs. With `ls`, returns the scenarios for this cluster size. Throws
   * a UsageError.
   */
  async play(name: string): Promise<string> {
    const { loadBundledScenarios, readScenarioScript, scenarioNameFromPath } = await import(
      '../../lab/commands/scenario-files.ts'
    );
    if (name === 'ls') {
      const count = listVoters(this.#driver.status()).length;
      const fitting = loadBundledScenarios().filter(
        ({ shape }) => shape.nodes === count && shape.snapshotEntries === null,
      );
      return fitting.map(({ file, title }) => `${scenarioNameFromPath(file)}  ${title}`).join('\n');
    }

    const { script } = readScenarioScript(name, null);
    this.#check(name, script);
    await this.stop();
    await this.#start(script);
    return '';
  }

  /**
   * Says what a scenario would do to the console's cluster. Throws a UsageError if it does not fit.
   */
  async preview(name: string): Promise<string> {
    const { describeChanges, readScenarioScript } = await import(
      '../../lab/commands/scenario-files.ts'
    );
    const { script } = readScenarioScript(name, null);
    const status = this.#driver.status();
    assertSuitable(this.#driver, 'scenario', onOwnCluster(name));
    if (script.shape.nodes !== listVoters(status).length) this.#check(name, script);
    return `in ${status.name} it ${new Cast(status).toNodes(describeChanges(script))} (raftkv-tui scenario ${name} --live uses a cluster of its own)`;
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = null;
    running?.leaving.abort();
    await running?.over;
    this.narrator.clear();
  }

  /** Shows the scenario's result in the console for a while, and adds it to the event list. */
  #end(failure: Error | null): void {
    this.narrator.end(failure);
    const running = this.#running;
    setTimeout(() => {
      if (this.#running === running) this.narrator.clear();
    }, RESULT_MS).unref();
  }

  #check(name: string, { shape }: ScenarioScript): void {
    const next = onOwnCluster(name);
    assertVoterCount(this.#driver.status(), shape.nodes, 'the scenario', next);
    if (shape.snapshotEntries !== null) {
      throw new UsageError('the scenario needs a cluster that takes snapshots after few entries', {
        next,
      });
    }
    assertPlayable(this.#driver, 'scenario', next);
  }

  async #start(script: ScenarioScript): Promise<void> {
    const { runScenarioScript } = await import('../../lab/scenario/run.ts');
    const leaving = new AbortController();
    const driver = this.#driver;
    const env = await environmentOf(driver, leaving.signal);
    this.narrator.begin(leaving.signal);
    const run = runScenarioScript(script, () => Promise.resolve(env), {
      audience: this.narrator.audience,
      keepsEnv: true,
    });

    const over = run
      .then(
        ({ failure }) => failure,
        (error: unknown) => toError(error),
      )
      .then(async (failure) => {
        if (leaving.signal.aborted) this.narrator.clear();
        else this.#end(failure);
        if (driver.status().faults.length > 0) await driver.act({ type: 'heal', fault: null });
      })
      // Errors while healing a scenario's faults are ignored: a cluster that no longer exists has
      // no faults to heal.
      .catch(() => {});

    this.#running = { leaving, over };
  }
}

const onOwnCluster = (name: string): string =>
  `play it on a cluster of its own: raftkv-tui scenario ${name} --live`;
