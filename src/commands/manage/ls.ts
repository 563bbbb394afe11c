import { formatLine } from '../../base/text/advised-line.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { listClusters } from '../../hosting/local/launch/lifecycle.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';

export async function runListClustersCommand({
  io,
  globals,
}: CliCommandInvocation): Promise<number> {
  const clusters = await (globals.home === null ? listClusters() : listClusters(globals.home));
  const rows = clusters.map(({ name, dir, nodes, problem }) => {
    const up = nodes.filter((node) => node.state !== 'down').length;
    return [name, problem === null ? `${up}/${nodes.length} up` : 'damaged', problem ?? dir];
  });

  const lines =
    rows.length === 0
      ? [
          `no clusters yet; start one with: ${formatLine('argv', 'start', [], globals.clusterFlags)}`,
        ]
      : alignTextColumns([['CLUSTER', 'NODES', 'FOLDER'], ...rows]);

  await printLinesOrJson(io, globals, lines, {
    clusters: clusters.map(({ name, dir, nodes, createdAt, problem }) => ({
      name,
      dir,
      createdAt,
      problem,
      nodes: nodes.map(({ id, url, pid, state }) => ({ id, url, pid, state })),
    })),
  });

  return 0;
}
