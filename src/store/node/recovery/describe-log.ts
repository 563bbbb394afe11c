/** What a running node tells a recovery about its log. */
import { asLogIndex, asTerm, logIndexAfter } from '../../../base/brand.ts';
import type { RecoveryState } from '../../../protocol/calls/recovery-methods.ts';
import { extend } from '../../net/peers/lineage.ts';
import type { Replica } from '../../replica/replica.ts';

type Elsewhere = 'clusterName' | 'configuredId' | 'lineage' | 'quotaBytes';

export function describeLog(replica: Replica): Omit<RecoveryState, Elsewhere> {
  const { commitIndex, compactedIndex, id, lastIndex, lastTerm, leader, term } =
    replica.coreStatus();
  const { voters, outgoing, learners, joining = [], removed = [] } = replica.log.configuration;
  const { halted, log } = replica;
  const whole = {
    compactedIndex,
    commitIndex: lastIndex,
    termAt: log.termAt.bind(log),
    entries: () => [],
  };

  return {
    id,
    disk: conditionOf(replica),
    halt: halted?.cause,
    isReplaced: halted?.recovery === 'replaced-cluster',
    leader,
    term,
    last: { index: lastIndex, term: lastTerm },
    lastTime: lastIndex > compactedIndex ? (replica.entries(lastIndex, 1)[0]?.time ?? null) : null,
    // After a log conflict, the replica counts all its entries as committed.
    commitIndex: halted?.index ?? commitIndex,
    terms: extend([], whole).map(([spanTerm, first]) => ({
      index: asLogIndex(first),
      term: asTerm(spanTerm),
    })),
    keys: replica.gauges.appliedCounts.keys,
    leases: replica.gauges.appliedCounts.leases,
    revision: replica.gauges.appliedCounts.revision,
    hasUnappliedWrites: hasUnappliedWrites(replica),
    configuration: { voters, outgoing, learners, joining, removed },
    members: [...replica.members.addresses].map(([member, url]) => ({ id: member, url })),
  };
}

function conditionOf({
  disk,
  halted,
  log,
  stateExchange,
  suspension,
}: Replica): RecoveryState['disk'] {
  if (stateExchange.isStopped) return 'diverged';
  if (log.lastIndex === 0) return 'empty';
  const isTrusted = suspension === null && (halted === null || halted.recovery === 'left-cluster');
  return disk.state === 'whole' && isTrusted ? 'whole' : 'damaged';
}

function hasUnappliedWrites({ appliedIndex, log }: Replica): boolean {
  if (appliedIndex < log.compactedIndex) return true;
  for (
    let index = logIndexAfter(appliedIndex);
    index <= log.lastIndex;
    index = logIndexAfter(index)
  ) {
    if (log.entries(index, 1)[0]?.kind === 'command') return true;
  }
  return false;
}
