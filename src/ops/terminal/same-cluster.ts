import { resolve } from 'node:path';
import type { CliCommandInvocation } from './io.ts';

/**
 * The options with which another command selects the same cluster as this one: ` --cluster demo`. Shown in suggested commands.
 */
export function formatClusterSelectionFlags({ globals }: CliCommandInvocation): string {
  const cluster = globals.cluster === 'default' && globals.named?.cluster == null ? '' : ` --cluster ${globals.cluster}`;
  return globals.named?.home != null ? `${cluster} --home '${resolve(globals.named.home)}'` : cluster;
}
