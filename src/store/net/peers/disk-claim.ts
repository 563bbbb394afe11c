/**
 * Builds the claim with which a node describes its disk in a handshake. disk-judge.ts judges it on
 * the other side.
 */
import { crc32 } from 'node:zlib';
import type { NodeId } from '../../../base/brand.ts';
import type { LogEntry } from '../../../protocol/raft/log-entry.ts';
import type { DiskClaim, DiskHistory } from './disk-messages.ts';

export interface DiskFacts
  extends Pick<
    DiskClaim,
    'committed' | 'halt' | 'last' | 'life' | 'lineage' | 'process' | 'state' | 'url'
  > {
  readonly history: DiskHistory;
  /** Whether the node is a voter in the newest configuration of its own log. */
  readonly isVoter: boolean;
  /** Whether the process was started with --new-cluster. */
  readonly isFirstStart: boolean;
  /** The leader with which the node serves; null if it does not serve. */
  readonly servesWith: NodeId | null;
  /** Undefined if it is compacted. */
  readonly lastEntry: Pick<LogEntry, 'data' | 'index' | 'term' | 'time'> | undefined;
}

export function createDiskClaim({
  history,
  isVoter,
  isFirstStart,
  servesWith,
  lastEntry,
  ...facts
}: DiskFacts): DiskClaim {
  // A learner needs no repair, but its new disk lacks what the former one had. Only the process
  // that found the disk empty knows that no later disk exists.
  const isNewLearner =
    facts.state === 'whole' && !isVoter && history.beganEmpty && history.runs.length === 1;
  return {
    ...history,
    ...facts,
    state: isNewLearner ? 'repairing' : facts.state,
    isServing: servesWith !== null,
    leader: servesWith ?? undefined,
    isFirstStart: isFirstStart && facts.state === 'empty',
    lastEntry: lastEntry && {
      term: lastEntry.term,
      index: lastEntry.index,
      time: lastEntry.time,
      checksum: facts.halt === undefined ? undefined : crc32(lastEntry.data),
    },
  };
}
