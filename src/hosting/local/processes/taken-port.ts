/** Keeps a node from being launched while another program listens on its port. */
import { ClusterError } from '../../../base/cluster-error.ts';
import { poll } from '../../../base/wait.ts';
import { isPortFree } from '../../system/ports.ts';
import { readUncheckedClusterConfig } from '../folder/directory.ts';

/** A process that was just killed may still hold its port. */
const PORT_RELEASE_MS = 2_000;

export const describeTakenPort = (port: number, next: string): string =>
  `cannot start: port ${port} is in use by another program. End that program, ${next}.`;

/** While a node's process runs, commands and peers send their tokens to its port. */
export async function assertPortFree(dir: string, node: string): Promise<void> {
  const member = (await readUncheckedClusterConfig(dir))?.nodes.find(({ id }) => id === node);
  if (member === undefined) return;
  if (await poll(() => isPortFree(member.port), { timeoutMs: PORT_RELEASE_MS })) return;
  throw new ClusterError(`${node} ${describeTakenPort(member.port, 'and start it again')}`);
}
