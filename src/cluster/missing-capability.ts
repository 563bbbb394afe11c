import type { DriverCapability } from './driver.ts';

const NEEDS_LOCAL_NODES =
  'it needs nodes that raftkv-tui start has launched on this machine, selected with --cluster NAME';
const NEEDS_LOCAL_STORE =
  'it needs nodes of this store that raftkv-tui start has launched on this machine';

const REASONS: Readonly<Partial<Record<DriverCapability, string>>> = {
  'process-faults': NEEDS_LOCAL_NODES,
  'link-faults': NEEDS_LOCAL_NODES,
  'stop-cluster': NEEDS_LOCAL_NODES,
  'client-faults': NEEDS_LOCAL_STORE,
  'node-faults': NEEDS_LOCAL_STORE,
  'power-loss': 'it needs a local cluster of this store that was started with --operation-log',
  elections: 'its nodes cannot be told to start an election. To choose a leader, use transfer',
  defragmentation: 'its nodes have no database files to defragment',
  alarms: 'it has no alarms to disarm',
};

/**
 * Tells a user why a command does not work on a cluster whose driver lacks the part that it needs.
 */
export function explainMissingCapability(command: string, needs: DriverCapability | null): string {
  const reason = needs === null ? undefined : REASONS[needs];
  const refusal = `${command} does not work on this cluster`;
  return reason === undefined ? `${refusal}.` : `${refusal}: ${reason}.`;
}
