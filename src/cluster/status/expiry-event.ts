import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import type { ExpiryBatch } from '../../protocol/status/lease-expiry.ts';
import type { ClusterEventDescription } from './event-formatter.ts';

const MAX_NAMED_LOCKS = 3;

/** The text follows the leader's name. The locks come first, since a narrow list cuts the end. */
export function describeExpiries(batch: ExpiryBatch): ClusterEventDescription {
  const { count, hasMoreLocks, lease, locks } = batch;
  const expired = `${count === 1 ? `lease ${lease}` : formatCountWithNoun(count, 'lease')} expired`;
  if (locks.length === 0) {
    return { kind: 'note', severity: 'info', text: `reports that ${expired}` };
  }

  const others = hasMoreLocks || locks.length > MAX_NAMED_LOCKS ? ['others'] : [];
  const names = [...locks.slice(0, MAX_NAMED_LOCKS), ...others];
  const freed = `${names.length === 1 ? 'lock' : 'locks'} ${joinWithConjunction(names)}`;
  return { kind: 'note', severity: 'warn', text: `revokes ${freed}: ${expired}` };
}
