/** `debug [COUNT | SCENARIO]`: the console on a virtual cluster whose time the user owns. */

import { LIMITS } from '../../base/limits.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { UsageError } from '../../base/usage-error.ts';
import { parseIntegerInRange } from '../../commands/flag.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import { EXERCISES, readScenarioScript } from '../../lab/commands/scenario-files.ts';
import { DebugDriver } from '../../lab/debug/debug-driver.ts';
import { exerciseOf, loadScenario, resumeExercise } from '../../lab/debug/load-scenario.ts';
import { DebugSession } from '../../lab/debug/session.ts';
import { Timeline } from '../../lab/debug/timeline.ts';
import { OTHER_TIMING } from '../../lab/scenario/run-hash.ts';
import { SYSTEM_TIMERS } from '../frame/feed.ts';
import { hasInteractiveTerminal, preloadConsole, runFullScreenConsole } from './open-console.ts';

const EXIT_UNPLAYED_STEP = 5;

export async function runDebugCommand(
  invocation: CliCommandInvocation<'debug' | 'learn'>,
  what = invocation.args[0] ?? '5',
): Promise<number> {
  const open = openerOf(what);
  if (!hasInteractiveTerminal(invocation) || invocation.globals.json) {
    throw new UsageError('debug needs a terminal, and has no JSON output', {
      next: 'raftkv-tui scenario FILE plays a saved run',
    });
  }

  void preloadConsole(invocation);
  const timeline = await open();
  const session = new DebugSession(timeline);
  const driver = new DebugDriver(session);
  const timers = { ...SYSTEM_TIMERS, wall: () => session.timeline.run.env.now };
  try {
    const exitCode = await runFullScreenConsole(invocation, driver, { timers });
    if (timeline.unplayedSteps.length === 0) return exitCode;

    const lines = [...timeline.unplayedSteps, OTHER_TIMING];
    invocation.io.err.write(`${lines.map(escapeForTerminal).join('\n')}\n`);
    return exitCode === 0 ? EXIT_UNPLAYED_STEP : exitCode;
  } finally {
    await driver.close();
  }
}

function openerOf(what: string): () => Promise<Timeline> {
  if (/^\d+$/.test(what)) {
    const count = parseIntegerInRange(what, 'the number of nodes', 1, LIMITS.maxNodes);
    return () => Timeline.open(`cluster ${count} without sessions`);
  }
  const { script } = readScenarioScript(what, null);
  const exercise = EXERCISES.find((name) => name === exerciseOf(script));
  if (exercise === undefined) return () => loadScenario(script);
  return () => resumeExercise(readScenarioScript(exercise, null).script, script);
}
