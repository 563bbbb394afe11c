/**
 * What to check when connections to a running node fail. The step follows from how they fail, and
 * claims no cause.
 */

import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type RemedyStep } from '../finding.ts';
import { foreignEngineOf } from './foreign-engine.ts';
import { addressOf, describeCheck, formatLogCommands, onMachines, onPlatform } from './remedies.ts';

/** `from` says where the connections to `id` start: `this machine`, or the names of nodes. */
export function checkPath(
  cluster: ClusterStatus,
  from: string,
  id: string,
  cause: string | undefined,
): RemedyStep {
  const address = addressOf(cluster, id);
  const hint =
    foreignEngineOf(cluster) === null
      ? `; to see whether ${id} listens elsewhere, ${describeCheck(cluster, id)}`
      : '';

  if (cause === 'no-such-host') return byHand(`check the DNS entry of ${address} on ${from}`);
  if (cause === 'not-listening') {
    return onMachines(
      cluster,
      [id],
      `check that ${id} listens at ${address}, that this address leads to its machine, and that nothing rejects connections from ${from}, such as a firewall${hint}`,
    );
  }
  if (cause === 'silent') {
    return byHand(`check the network path from ${from} to ${address}, including any firewall`);
  }

  return onPlatform(
    cluster,
    [id],
    `read the log of ${id}${formatLogCommands(cluster, [id])}, and check what answers at ${address}`,
  );
}
