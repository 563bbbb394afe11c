/** What to check when connections to a running node fail. The step follows from how they fail, and claims no cause. Pure. */
import { classifyConnectFailure } from '../../../store/net/connect-problem.ts';
import type { ClusterStatus } from '../../cluster/driver.ts';
import { byHand, type RemedyStep } from '../finding.ts';
import { addressOf, onMachines } from './remedies.ts';

const LOST_PACKETS = /does not answer|no answer|in time|no sign of life|timed? ?out|\bE(?:HOST|NET)UNREACH\b/i;

/** Whether the failure shows that nothing came back, as opposed to an answer that ended the connection. */
export const isSilentFailure = (failure: string): boolean => LOST_PACKETS.test(failure);

/** Drops the hint about TLS, which does not apply to an address that the cluster itself uses. */
export const withoutTlsHint = (failure: string): string => failure.replace(/: if it speaks (?:no )?TLS.*$/, '');

/** `from` says where the connections to `id` start: `this machine`, or the names of nodes. */
export function checkPath(cluster: ClusterStatus, from: string, id: string, failure: string): RemedyStep {
  const address = addressOf(cluster, id);
  const cause = classifyConnectFailure(failure);
  if (cause === 'no-such-host') return byHand(`check the DNS entry of ${address} on ${from}`);
  if (cause === 'not-listening')
    return onMachines(cluster, [id], `check that ${id} listens at ${address}, and that nothing rejects connections from ${from}`);
  if (isSilentFailure(failure)) return byHand(`check the network path from ${from} to ${address}`);
  return onMachines(cluster, [id], `read the log of ${id}, and check what answers at ${address}`);
}
