/**
 * Names a fault as people type it. Ledgers and `--json` keep its command, which all releases can
 * parse.
 */

import type { NodeId } from '../../base/brand.ts';
import { formatDuration } from '../../base/text/duration.ts';
import { formatFaultCommand, type LastingFaultAction } from './cluster-faults.ts';
import { formatGroups, formatLinkEnds } from './link-faults.ts';
import { bridgePartitionGroups, ringPartitionGroups } from './presets.ts';

export function formatFaultLabel(
  action: LastingFaultAction,
  command = formatFaultCommand(action),
): string {
  if (action.type === 'link') {
    return (
      cutCommandOf(action) ??
      command.replace(
        /(?<=--(?:drop|duplicate) )0\.\d+/g,
        (share) => `${Number((100 * Number(share)).toPrecision(12))}%`,
      )
    );
  }
  if (action.type === 'clock') {
    return command.replace(/(?<=--jump -?)\d+s/, formatDuration(Math.abs(action.effect.offsetMs)));
  }

  const layout = action.type === 'partition' ? nameLayout(action.groups) : null;
  return layout === null ? command : `partition ${layout}`;
}

/** `ring` or `bridge n3`; null for other groups. */
export function nameLayout(groups: readonly (readonly NodeId[])[]): string | null {
  const nodes = [...new Set(groups.flat())].sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
  if (nodes.length === groups.flat().length) return null;
  if (formatGroups(groups) === formatGroups(ringPartitionGroups(nodes))) {
    return nodes.length < 4 ? null : 'ring';
  }
  const bridge = nodes.find(
    (id) => formatGroups(groups) === formatGroups(bridgePartitionGroups(nodes, id)),
  );
  return bridge === undefined ? null : `bridge ${bridge}`;
}

/** The command `cut` that has the same effect; null if the fault does something else. */
export function cutCommandOf(action: LastingFaultAction): string | null {
  if (action.type !== 'link') return null;
  const { bothWays, delayMs, drop, duplicate, only } = action;
  const isCut = drop === 1 && delayMs[1] === 0 && duplicate === 0 && only === undefined;
  return isCut ? `cut ${formatLinkEnds(action)}${bothWays ? ' --both' : ''}` : null;
}
