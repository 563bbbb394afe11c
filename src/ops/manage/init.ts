/** `init`: creates the configuration of a cluster that spans several machines, as one folder to copy to each machine. */

import { relative } from 'node:path';
import { LIMITS } from '../../base/limits.ts';
import { quoteWordIfNeeded } from '../../base/text/quote.ts';
import { UsageError } from '../../base/usage-error.ts';
import { type MachineAddress, parseMachineAddresses } from '../cluster/files/machine-address.ts';
import { createMachineFolders, type MachineFolders } from '../cluster/files/machine-folders.ts';
import { nodeSettings } from '../commands/program-commands.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';

const EXAMPLE = 'raftkv-tui init --node n1=host1:7000 --node n2=host2:7000 --node n3=host3:7000 --out prod';

export async function runInitCommand({ io, globals, flags }: CliCommandInvocation<'init'>): Promise<number> {
  const { node: nodes, out, name } = flags;
  if (nodes.length === 0 || out === null) {
    throw new UsageError(nodes.length > 0 ? 'init needs --out DIR' : 'init needs a --node for each machine', {
      next: EXAMPLE,
    });
  }
  const machines = parseMachineAddresses(nodes);
  if (machines.length > LIMITS.maxNodes) throw new UsageError(`a cluster has at most ${LIMITS.maxNodes} nodes`);
  const created = await createMachineFolders({
    out,
    machines,
    settings: nodeSettings(flags),
    ...(typeof name === 'string' ? { clusterName: name } : {}),
  });
  if (machines.length % 2 === 0 && !globals.quiet) {
    const fewer = machines.length - 1;
    io.err.write(`${machines.length} nodes tolerate only as many failures as ${fewer}: an odd number is better\n`);
  }
  await printLinesOrJson(io, globals, describeMachineFolders(created, machines), created);
  return 0;
}

export function describeMachineFolders(created: MachineFolders, machines: readonly MachineAddress[]): readonly string[] {
  const dir = relative(process.cwd(), created.dir) || '.';
  const shown = quoteWordIfNeeded(dir.startsWith('..') ? created.dir : dir);
  return [
    `${created.clusterName}: wrote the folders of ${machines.map(({ id }) => id).join(', ')} to ${created.dir}`,
    'Copy each to its machine, and start the node there:',
    ...machines.map(({ id, host }) => `  scp -r ${shown}/${id} ${host.includes(':') ? `[${host}]` : host}:`),
    ...machines.map(({ id, host }) => `  ${host}: raftkv-tui node --config ${id}/node.json`),
    `Keep the rest of ${shown} here: ca.key signs the certificates of new nodes.`,
  ];
}
