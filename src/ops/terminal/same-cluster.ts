import { resolve } from 'node:path';
import type { CliCommandInvocation } from './io.ts';

/**
 * The options with which another command selects the same cluster as this one: ` --cluster demo`. Shown in suggested commands.
 */
export function formatClusterSelectionFlags({ globals, options }: CliCommandInvocation): string {
  const cluster = globals.cluster === 'default' && options['cluster'] === undefined ? '' : ` --cluster ${globals.cluster}`;
  return typeof options['home'] === 'string' ? `${cluster} --home '${resolve(options['home'])}'` : cluster;
}
