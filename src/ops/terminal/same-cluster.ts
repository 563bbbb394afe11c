import { resolve } from 'node:path';
import type { CliCommandInvocation } from './io.ts';

/** The options that select the same cluster in a suggested command: ` --cluster demo`. */
export function formatClusterSelectionFlags({ globals }: CliCommandInvocation): string {
  const cluster = globals.cluster === 'default' && globals.named?.cluster == null ? '' : ` --cluster ${globals.cluster}`;
  return globals.named?.home != null ? `${cluster} --home '${resolve(globals.named.home)}'` : cluster;
}
