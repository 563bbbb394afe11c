import { formatLine } from '../../base/text/advised-line.ts';
import { alignTextColumns } from '../../base/text/columns.ts';
import { UsageError } from '../../base/usage-error.ts';
import { formatHealthCells } from '../cluster-health.ts';
import type { ListedCluster } from '../other-clusters.ts';
import { ClusterDirectory } from '../terminal/cluster-directory.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';

export async function runListClustersCommand({
  io,
  globals,
}: CliCommandInvocation): Promise<number> {
  if (globals.unclear != null) {
    throw new UsageError(globals.unclear, {
      next: 'correct the file, which may name your clusters',
    });
  }

  const clusters = await new ClusterDirectory(io, globals.home).survey();
  const start = formatLine('argv', 'start', [], globals.clusterFlags);
  const lines =
    clusters.length === 0 ? [`no clusters yet; start one with: ${start}`] : formatTable(clusters);

  await printLinesOrJson(io, globals, lines, {
    clusters: clusters.map((each) => ({
      ...each,
      problem: each.state === 'damaged' ? each.detail : null,
    })),
  });

  return 0;
}

/** The problems follow the table, since a long one would push the last column off the screen. */
function formatTable(clusters: readonly ListedCluster[]): readonly string[] {
  const rows = clusters.map((each) => [
    ...formatHealthCells(each),
    `${each.dir ?? each.addresses.join(',')}${each.readOnly ? '  (read-only)' : ''}`,
  ]);

  return [
    ...alignTextColumns([['CLUSTER', 'NODES', 'LEADER', 'STATE', 'FOLDER OR ADDRESS'], ...rows]),
    ...clusters.flatMap(({ name, detail }) => (detail === null ? [] : `! ${name}: ${detail}`)),
  ];
}
