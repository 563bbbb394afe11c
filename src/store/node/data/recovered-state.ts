/** Checks what a node has read from its disk before it starts to serve. */
import { originOf } from '../../replica/origin.ts';
import type { RecoveredNodeState } from '../../replica/ports.ts';
import { type LoadedNodeConfig, NodeConfigError } from '../config/load-config.ts';
import type { NodeLogger } from '../log/node-log.ts';

/**
 * If --new-cluster stayed in a service file, a node whose disk was later replaced by an empty one
 * would vote.
 */
export function refuseNewClusterWithData(
  { config, dataDir }: LoadedNodeConfig,
  recovered: RecoveredNodeState,
): void {
  if (isNodeStateEmpty(recovered)) return;
  throw new NodeConfigError(
    `${config.id} has data in ${dataDir}, so its cluster is not new. Start it without --new-cluster, which is for the first start only.`,
  );
}

/**
 * Whether a node has never written anything to its disk. The disk may hold what `restore` wrote.
 */
export function isNodeStateEmpty({ entries, hardState, snapshot }: RecoveredNodeState): boolean {
  const origin = originOf({ snapshot });
  return (
    hardState.term === origin.term &&
    entries.length === 0 &&
    (snapshot?.snapshot.last.index ?? 0) === origin.index
  );
}

export function logDamageFoundInStorage(
  log: NodeLogger,
  { damage, hardState }: RecoveredNodeState,
): void {
  const { term, repairFrom } = hardState;
  if (damage !== null) {
    log('warn', 'damaged log: the entries after the damage are kept in quarantine', { ...damage });
  }
  if (repairFrom !== null) {
    const message = 'repairing: no vote until the lost entries are restored';
    log('warn', message, { since: repairFrom }, 'repairing');
  } else if (damage !== null && term > 0) {
    log('warn', 'data loss accepted by the operator', { firstLost: damage.firstLost, term });
  }
}
