/**
 * The guard process. After a console was killed, it heals the console's faults and stops the nodes
 * that the console launched. For a command with a time limit, it heals one fault at a set time.
 *
 * The process only waits; other modules are loaded when there is something to clean up.
 */

import { watchFileIn } from '../../../base/file-system.ts';
import { clamp } from '../../../base/numbers.ts';
import { GUARD_KEEP_NODES, GUARD_RELEASE } from '../processes/guard-messages.ts';

export interface ClusterCleanupGuardOptions {
  readonly dir: string;
  /**
   * Owner whose faults this guard process heals when its standard input closes; null for a guard
   * that only ends one fault.
   */
  readonly owner: string | null;
  readonly stopNodes: boolean;
  /**
   * The wall-clock time at which to heal `fault`; null for a guard that waits for its standard
   * input to close.
   */
  readonly at: number | null;
  readonly fault: number | null;
}

const LONGEST_TIMER_MS = 2_147_483_647;

/**
 * `raftkv-tui guard`: cleans up after a console, or heals one fault at a set time. Resolves with
 * the exit code.
 */
export async function runFaultCleanupGuardProcess(
  options: ClusterCleanupGuardOptions,
): Promise<number> {
  // This guard process ignores signals meant for the console, since it must clean up after the
  // console has ended.
  for (const signal of ['SIGINT', 'SIGHUP'] as const) process.on(signal, () => {});
  if (options.at !== null && options.fault !== null) {
    return waitForTime(options.dir, options.at, options.fault);
  }

  const words = await readToEnd();
  if (words.includes(GUARD_RELEASE) || options.owner === null) return 0;

  const { cleanUpClusterAfterConsole } = await import('./guard-work.ts');
  await cleanUpClusterAfterConsole(
    options.dir,
    options.owner,
    options.stopNodes && !words.includes(GUARD_KEEP_NODES),
  );

  return 0;
}

/**
 * Reads the console's messages to this guard process from standard input, until the console ends
 * and so closes it.
 */
async function readToEnd(): Promise<readonly string[]> {
  let text = '';
  try {
    for await (const chunk of process.stdin) text = (text + String(chunk)).slice(-4_096);
  } catch {
    // A broken pipe from the console is treated like a closed one: the console has ended.
  }
  return text.split('\n');
}

/**
 * Waits until `at`, or until another process has healed the fault. Then heals all expired faults.
 */
async function waitForTime(dir: string, at: number, fault: number): Promise<number> {
  const { healExpiredFaults, isFaultActive } = await import('./guard-work.ts');
  if (await isFaultActive(dir, fault)) await timeOrChange(dir, at, () => isFaultActive(dir, fault));
  await healExpiredFaults(dir, Date.now());
  return 0;
}

/**
 * Resolves at the time `at`, or as soon as `isActive` returns false after a change of
 * `faults.json`.
 */
function timeOrChange(dir: string, at: number, isActive: () => Promise<boolean>): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      stopWatching();
      resolve();
    };

    const timer = setTimeout(end, clamp(at - Date.now(), 0, LONGEST_TIMER_MS));
    const stopWatching = watchFileIn(
      dir,
      'faults.json',
      () => void isActive().then((active) => active || end()),
      end,
    );
  });
}
