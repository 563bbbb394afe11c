/**
 * Judges the remaining disks for both forms of `recover` (docs/decisions/0013-recovery.md).
 * survivors.ts describes the folders of stopped nodes to it, and live-plan.ts the answers of
 * running ones.
 */
import type { NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import { clusterIdOf, type RecoveryState } from '../../../protocol/calls/recovery-methods.ts';
import type { MembershipConfiguration } from '../../../protocol/raft/log-entry.ts';
import { containsVoterMajority, listMemberIds, tallyVotes } from '../../../protocol/raft/quorum.ts';
import { areInConflict } from '../../net/peers/lineage.ts';

/** A reason not to continue. Its message can follow "Nothing was changed: ". */
export class Obstacle extends ClusterError {}

type Identity = 'id' | 'configuredId' | 'successor' | 'life';
type Log = 'last' | 'lastTime' | 'commitIndex' | 'terms' | 'lineage';
type Contents = 'disk' | 'keys' | 'leases' | 'hasUnappliedWrites' | 'leader';

export interface DiskFacts extends Pick<RecoveryState, Identity | Log | Contents> {
  readonly configuration: MembershipConfiguration;
  /** The checksum of an entry that is in the log. Only a stopped node's folder has these. */
  readonly checksumAt?: (index: number) => number | undefined;
}

export interface PassedOverDisk {
  readonly id: NodeId;
  readonly lastIndex: number;
  readonly reason: 'diverged' | 'other-store' | 'superseded';
}

export interface RecoveryPlan<Disk extends DiskFacts = DiskFacts> {
  /**
   * The disk from which the new cluster starts; null if none has a log. It has diverged only if all
   * with a log have.
   */
  readonly best: Disk | null;
  /** The undamaged disks of the same history as `best`. */
  readonly intact: readonly Disk[];
  /** The disks whose logs are longer than that of `best`. */
  readonly longer: readonly PassedOverDisk[];
}

export const originOf = ({ successor }: DiskFacts): number => successor?.origin ?? 0;
export const idsOf = (disks: readonly DiskFacts[]): readonly NodeId[] => disks.map(({ id }) => id);

export const describeGroups = (groups: readonly (readonly DiskFacts[])[]): string =>
  groups.map((group) => idsOf(group).join(', ')).join(' | ');

/** A node without a leader has not applied its last entries, which may be acknowledged writes. */
export const mayHaveKeys = ({ hasUnappliedWrites, keys, leader }: DiskFacts): boolean =>
  keys > 0 || (hasUnappliedWrites && leader === null);

/** Throws an Obstacle that ends with `advice` if only the operator can choose between two disks. */
export function planRecovery<Disk extends DiskFacts>(
  disks: readonly Disk[],
  advice: string,
): RecoveryPlan<Disk> {
  const history = chooseHistory(disks, advice);
  const conflict = history.some(mayHaveKeys) ? describeConflict(history) : null;
  if (conflict !== null) throw new Obstacle(`${conflict} ${advice}`);

  const best = history.reduce<Disk | null>((a, b) => (a === null || hasMore(b, a) ? b : a), null);
  const reasonFor = (disk: Disk): PassedOverDisk['reason'] => {
    if (history.includes(disk)) return 'superseded';
    return disk.disk === 'diverged' ? 'diverged' : 'other-store';
  };

  return {
    best,
    intact: history.filter(({ disk }) => disk === 'whole'),
    longer: disks
      .filter(({ last }) => best !== null && last.index > best.last.index)
      .map((disk) => ({ id: disk.id, lastIndex: disk.last.index, reason: reasonFor(disk) })),
  };
}

export const isQuorumFor = ({ configuration }: DiskFacts, ids: readonly NodeId[]): boolean =>
  tallyVotes(configuration, new Set(ids), new Set()) === 'won';

export const hasIntactQuorum = ({ best, intact }: RecoveryPlan): boolean =>
  best !== null && isQuorumFor(best, idsOf(intact));

/** Whether every acknowledged write is on an intact disk. */
export function losesNothing({ best, intact }: RecoveryPlan): boolean {
  if (best === null) return false;
  const others = listMemberIds(best.configuration).filter((id) => !idsOf(intact).includes(id));
  return !containsVoterMajority(best.configuration, new Set(others));
}

/**
 * Logs can be compared only within one cluster and one life. A life without keys gives way to one
 * with keys.
 */
function chooseHistory<Disk extends DiskFacts>(
  disks: readonly Disk[],
  advice: string,
): readonly Disk[] {
  const trusted = disks.filter(({ disk }) => disk === 'whole' || disk === 'damaged');
  const usable =
    trusted.length > 0
      ? trusted
      : disks.filter(({ disk, last }) => disk === 'diverged' && last.index > 0);

  const newest = usable.filter((disk) => originOf(disk) === Math.max(...usable.map(originOf)));
  const lives = [...Map.groupBy(newest, (disk) => `${clusterIdOf(disk)} ${disk.life}`).values()];
  const known = lives.filter(([first]) => first?.life !== undefined);
  if (known.length < 2) return newest;

  const withKeys = known.filter((life) => life.some(mayHaveKeys));
  if (withKeys.length > 1) {
    throw new Obstacle(
      `the members hold different stores (${describeGroups(withKeys)}). ${advice}`,
    );
  }

  return withKeys[0] ?? known[0] ?? [];
}

/** If two logs conflict, each may have acknowledged writes that the other lacks. */
function describeConflict(disks: readonly DiskFacts[]): string | null {
  for (const one of disks) {
    const rival = disks.find(
      (other) =>
        other !== one && (areInConflict(one.lineage, other.lineage) || haveForked(one, other)),
    );
    if (rival !== undefined) {
      return `${one.id} and ${rival.id} have committed different entries. One of them may have a folder from a rehearsal.`;
    }
  }
  return null;
}

/**
 * Folders of releases before 0.6.0 have no lineage. In one history, an index and a term identify an
 * entry (Raft §5.3). So the last committed entry of one log is compared with the other log, as far
 * as that reaches.
 */
function haveForked(one: DiskFacts, other: DiskFacts): boolean {
  return [one, other].some(({ commitIndex }) => {
    const index = Math.min(commitIndex, one.last.index, other.last.index);
    const a = one.checksumAt?.(index);
    const b = other.checksumAt?.(index);
    return (
      a !== undefined && b !== undefined && a !== b && termAt(one, index) === termAt(other, index)
    );
  });
}

/**
 * Compares the entries known to be committed first, then the last entries as in an election (Raft
 * §5.4.1).
 */
function hasMore(one: DiskFacts, other: DiskFacts): boolean {
  if (!holdsCommitted(one, other)) return false;
  if (!holdsCommitted(other, one)) return true;
  const a = one.last;
  const b = other.last;
  return a.term > b.term || (a.term === b.term && a.index > b.index);
}

/** Whether the log of `disk` contains every entry that `other` knows to be committed. */
function holdsCommitted(disk: DiskFacts, other: DiskFacts): boolean {
  const { commitIndex } = other;
  // Everything in a snapshot is committed, and so the same on all nodes.
  if (commitIndex < (disk.terms[0]?.index ?? 1)) return true;
  return disk.last.index >= commitIndex && termAt(disk, commitIndex) === termAt(other, commitIndex);
}

export const termAt = ({ terms }: Pick<DiskFacts, 'terms'>, index: number): number | null =>
  terms.findLast((first) => first.index <= index)?.term ?? null;
