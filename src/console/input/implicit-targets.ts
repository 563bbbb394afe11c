import type { ClusterAction } from '../../ops/cluster/driver.ts';

/**
 * Returns the target nodes (`n1,n2`) of a command line that does not name them itself, such as `kill leader`; empty if
 * it names them.
 */
export function findImplicitTargetNodes(line: string, action: ClusterAction | null): string {
  if (action === null || !('nodes' in action)) return '';
  const words = line.split(/[\s,]+/);
  return action.nodes.every((id) => words.includes(id)) ? '' : action.nodes.join(',');
}

/** Prefixes the predicted consequence of a command with the affected nodes, unless the command line or the text names them. */
export function prefixTextWithImplicitTargetNodes(line: string, action: ClusterAction | null, text: string): string {
  const nodes = findImplicitTargetNodes(line, action);
  return nodes === '' || text.startsWith(`${nodes} `) ? text : `${nodes}: ${text}`;
}
