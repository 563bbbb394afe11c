/** `debug [COUNT | SCENARIO]`: the console on a virtual cluster whose time the user owns. */

import { LIMITS } from '../../base/limits.ts';
import { UsageError } from '../../base/usage-error.ts';
import { parseIntegerInRange } from '../../commands/flag.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import { EXERCISES, readScenarioScript } from '../../lab/commands/scenario-files.ts';
import { DebugDriver } from '../../lab/debug/debug-driver.ts';
import { exerciseOf, loadScenario, resumeExercise } from '../../lab/debug/load-scenario.ts';
import { DebugSession } from '../../lab/debug/session.ts';
import { Timeline } from '../../lab/debug/timeline.ts';
import { SYSTEM_TIMERS } from '../frame/feed.ts';
import { hasInteractiveTerminal, preloadConsole, runFullScreenConsole } from './open-console.ts';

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
  const session = new DebugSession(await open());
  const driver = new DebugDriver(session);
  const timers = { ...SYSTEM_TIMERS, wall: () => session.timeline.run.env.now };
  try {
    return await runFullScreenConsole(invocation, driver, { timers });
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
