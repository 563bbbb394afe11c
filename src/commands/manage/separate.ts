import { formatLine } from '../../base/text/advised-line.ts';
import { assignNewClusterIdentity } from '../../hosting/local/launch/separate.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { clusterSelectionFromOptions } from './stop.ts';

export async function runSeparateCommand(invocation: CliCommandInvocation): Promise<number> {
  const { io, globals } = invocation;
  const { dir, file } = await assignNewClusterIdentity(clusterSelectionFromOptions(globals));
  const lines = [
    `${file.name} is now independent: it has a new id, new ports and new tokens, and the same data`,
    ...file.nodes.map(({ id, url }) => `  ${id}  ${url}`),
    `  start:  ${formatLine('argv', 'start', [], invocation.globals.clusterFlags)}`,
  ];

  await printLinesOrJson(io, globals, lines, {
    cluster: file.name,
    dir,
    clusterId: file.clusterId,
    nodes: file.nodes,
  });

  return 0;
}
