/** The `use` command: switches a shell or a console to another cluster. */

import { UsageError } from '../base/usage-error.ts';
import { throwIfInterrupted } from '../cluster/action-handlers.ts';
import { isPath } from '../hosting/local/folder/home.ts';
import { type CommandContext, type CommandResult, defineCommand } from './command.ts';

export const USE_COMMAND = defineCommand({
  name: 'use',
  group: 'shell',
  summary: 'Switch to another cluster; without a name, list them.',
  params: [
    {
      name: 'name',
      kind: 'cluster',
      summary: 'a name from ls, or a folder',
      required: false,
    },
  ],
  examples: ['use staging', 'use ./prod'],
  surfaces: ['shell'],
  effect: 'reads',
  describeLoss: async ({ clusters, clusterSwitch }, { values }) => {
    const name = values.get('name');
    if (name === undefined || clusterSwitch === undefined || clusterSwitch.findRefusal?.()) {
      return null;
    }
    const isKnown = isPath(name) || (await clusters?.listNames())?.includes(name);
    return isKnown ? clusterSwitch.describeLoss() : null;
  },
  run: async (context, { values }) => {
    const { clusterSwitch, signal } = context;
    if (clusterSwitch === undefined) {
      throw new UsageError('lessons, scenarios, torture, replay and debug keep their cluster', {
        next: 'to open another one: raftkv-tui attach NAME',
      });
    }
    const refusal = clusterSwitch.findRefusal?.();
    if (refusal) throw refusal;

    const name = values.get('name');
    if (name === undefined) return offerNames(context);

    const warnings = await clusterSwitch.use(name, signal).catch((error: unknown) => {
      throwIfInterrupted(signal);
      throw error;
    });
    return {
      lines: [`Using ${name}.`, ...warnings],
      raw: '',
      json: { cluster: name, ...(warnings.length > 0 && { warnings }) },
      ...(warnings.length > 0 && { notice: warnings.join(' ') }),
      exit: 0,
    };
  },
});

/** Outside the console this fails, since a script with an empty variable must not continue. */
async function offerNames({ clusters, console }: CommandContext): Promise<CommandResult> {
  const names = (await clusters?.listNames()) ?? [];
  if (console !== undefined) return { lines: [], json: null, exit: 0, toChooseCluster: names };
  throw new UsageError('use needs the name of a cluster', {
    next:
      names.length === 0
        ? 'raftkv-tui cluster add names a remote one'
        : `choose ${names.join(', ')}`,
  });
}
