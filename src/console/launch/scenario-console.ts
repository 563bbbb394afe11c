/**
 * Plays a scenario in the console. Each sentence is shown above the keys and among the events, then
 * executed.
 */

import { toError } from '../../base/cluster-error.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import type { ScenarioEnvironmentFactory } from '../../lab/scenario/environment.ts';
import { runScenarioScript, type ScenarioResult } from '../../lab/scenario/run.ts';
import type { ScenarioScript } from '../../lab/scenario/script.ts';
import { Narrator } from './narrator.ts';
import { runFullScreenConsole } from './open-console.ts';
import { withoutDetach } from './own-cluster.ts';

export interface ConsoleScenarioOptions {
  readonly open: ScenarioEnvironmentFactory;
  readonly speed: number;
  /** Aborts the scenario when the console closes. */
  readonly leaving: AbortController;
}

/**
 * Plays a scenario in the console. Resolves when the user leaves the console. An unfinished
 * scenario has no report.
 */
export async function runScenarioInConsole(
  invocation: CliCommandInvocation,
  script: ScenarioScript,
  options: ConsoleScenarioOptions,
): Promise<ScenarioResult> {
  const { io } = invocation;
  const { open, speed, leaving } = options;
  io.err.write(`starting ${formatCountWithNoun(script.shape.nodes, 'node')}\n`);
  const env = await open(script.shape);
  const narrator = new Narrator(speed, leaving.signal);
  const driver = { ...withoutDetach(env.driver), onEvent: narrator.eventsOf(env.driver) };
  try {
    const playing = runScenarioScript(script, () => Promise.resolve(env), {
      audience: narrator.audience,
      keepsEnv: true,
    });
    playing.then(
      ({ failure }) => narrator.end(failure),
      (error: unknown) => narrator.end(toError(error)),
    );
    await runFullScreenConsole(invocation, driver, {
      narration: narrator.narration,
      createdDir: driver.status().dir,
    });
    leaving.abort();
    const result = await playing.catch((error: unknown): ScenarioResult => {
      if (error instanceof Error && error.name === 'AbortError') {
        return { outputs: [], failure: null };
      }
      throw error;
    });
    if (result.failure !== null) io.err.write(`${result.failure.message}\n`);
    return result;
  } finally {
    await env.close();
  }
}
