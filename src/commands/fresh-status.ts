/**
 * The one rule for how fresh the status must be before a command is prepared. Asking the nodes can
 * take a second if one is silent, so most commands do without. The console does not use this rule:
 * it acts on the live status that its user sees.
 */

import type { ClusterDriver } from '../cluster/driver.ts';
import { type CommandArgs, type CommandSpec, effectOf } from './command.ts';
import { namesRole } from './node-set.ts';

const REFRESH_MS = 1_000;

/** `at` is the node of `at NODE COMMAND`. */
export async function refreshFor(
  spec: CommandSpec,
  args: CommandArgs,
  driver: ClusterDriver,
  at: string | null = null,
): Promise<void> {
  if ((at !== null && namesRole(at)) || mustAskNodes(spec, args, driver)) {
    await driver.refresh(REFRESH_MS);
  } else if (spec.group !== 'keys and values') {
    await driver.poll?.();
  }
}

function mustAskNodes(spec: CommandSpec, args: CommandArgs, driver: ClusterDriver): boolean {
  // A command that reports on the nodes asks them itself.
  if (spec.action === undefined || effectOf(spec, args) === 'reads') return false;
  // The gate cannot predict an action on nodes that have never been asked.
  if (driver.status().nodes.every(({ seenAt }) => seenAt === null)) return true;
  // Actions such as a member change are checked against the current leader and voters, whatever
  // they name.
  return spec.group === 'clusters' || [...args.values.values(), ...args.rest].some(namesRole);
}
