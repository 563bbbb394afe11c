/**
 * Predicts the effect of compacting, defragmenting and disarming, with the space that they free.
 */

import { majority } from '../base/majority.ts';
import { formatByteSize } from '../base/text/byte-size.ts';
import type { ClusterAction } from '../cluster/actions.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import { listVoters } from './connectivity.ts';
import { observeMargin } from './diagnosis/margin.ts';

type DatabaseAction = Extract<
  ClusterAction,
  { readonly type: 'compact' | 'defragment' | 'disarm' }
>;

/** Level 0 runs immediately; level 1 must be confirmed by the user. */
export interface DatabaseConsequence {
  readonly level: 0 | 1;
  readonly text: string;
  readonly harm?: string;
}

/** 15 s for 4 GB were measured on one machine; others differ. */
const DEFRAGMENT_BYTES_PER_SECOND = 4e9 / 15;

export function predictEtcdDatabaseAction(
  status: ClusterStatus,
  action: DatabaseAction,
): DatabaseConsequence {
  switch (action.type) {
    case 'compact':
      return predictCompact(status, action.revision);
    case 'defragment':
      return predictDefragment(status, action);
    case 'disarm':
      return predictDisarm(status);
  }
}

/**
 * Predicts the effect of compacting etcd's old revisions. It cannot be undone, so the user must
 * confirm it.
 */
function predictCompact({ nodes }: ClusterStatus, revision: number | null): DatabaseConsequence {
  const newest = Math.max(0, ...nodes.map(({ status }) => status?.revision ?? 0));
  const below = revision === null ? `${newest} (the newest)` : String(revision);
  const harm = 'can no longer be read, and watches that still need them are cancelled';
  return { level: 1, text: `revisions before ${below} ${harm}; all keys stay as they are`, harm };
}

function predictDefragment(
  status: ClusterStatus,
  { nodes }: DatabaseAction & { readonly type: 'defragment' },
): DatabaseConsequence {
  const selected = status.nodes.filter(({ id, state }) => nodes.includes(id) && state === 'up');
  if (selected.length === 0) {
    return { level: 0, text: `${nodes.join(', ')}: no answer, so nothing can be defragmented` };
  }

  const freed = selected.reduce(
    (sum, { database }) =>
      sum + (database === undefined ? 0 : database.allocatedBytes - database.usedBytes),
    0,
  );

  const order = selected
    .map(({ id }) => id)
    .toSorted((one, other) => Number(one === status.leader) - Number(other === status.leader));

  const max = Math.max(0, ...selected.map(secondsOf));
  const each = `${order.join(', then ')}: each stops answering for about ${max < 1 ? 'a second' : `${Math.ceil(max)} s`}`;
  const { running } = observeMargin(status);
  const voters = listVoters(status);
  const left = voters.filter((id) => running.has(id)).length - 1;
  const quorum = majority(voters.length);
  const stops =
    left < quorum
      ? `; writes stop meanwhile, with only ${left} of ${voters.length} voters left`
      : '';

  const harm = `${each}${stops}`;
  const skipped = nodes
    .filter((id) => !order.includes(id))
    .map((id) => `; ${id} is skipped, since it cannot be asked`);

  // etcd counts the space that a compaction has freed only after its next write.
  const gain =
    freed === 0
      ? 'etcd reports no unused space yet'
      : `this frees at least ${formatByteSize(freed)}`;

  const text = `${harm}${skipped.join('')}; ${gain}`;
  return { level: stops === '' && nodes.length === 1 ? 0 : 1, text, harm };
}

const secondsOf = ({ database }: ObservedNode): number =>
  (database?.allocatedBytes ?? 0) / DEFRAGMENT_BYTES_PER_SECOND;

/**
 * Predicts the effect of disarming etcd's alarms. A database that is still full raises its alarm
 * again at the next write.
 */
function predictDisarm({ databases, nodes }: ClusterStatus): DatabaseConsequence {
  const armed = nodes.filter(({ alarms = [] }) => alarms.length > 0);
  if (armed.length + (databases?.formerAlarms?.length ?? 0) === 0) {
    return { level: 0, text: 'no alarm is known' };
  }

  const full = armed.filter(
    ({ database }) =>
      database?.quotaBytes != null && database.allocatedBytes >= database.quotaBytes,
  );

  const again =
    full.length === 0
      ? ''
      : `; ${full.map(({ id }) => id).join(', ')} is still full: compact and defragment first`;

  return { level: full.length === 0 ? 0 : 1, text: `writes are accepted again${again}` };
}
