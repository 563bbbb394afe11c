/**
 * Windows: states of a node that are so short or rare that a fault at a random time seldom hits
 * them.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { RaftStatus } from '../../../protocol/raft/status.ts';
import type { Replica } from '../../../store/replica/replica.ts';
import type { PendingSimDiskOperation } from '../../../store/storage/memory/memory-disk.ts';
import type { ConfigEntry } from '../membership-monitor.ts';

/** A leader after a turn of its loop. */
export interface LeaderView {
  readonly status: RaftStatus;
  readonly replica: Replica;
  readonly configurations: readonly ConfigEntry[];
  readonly hasCommitted: boolean;
  readonly isQuotaFull: boolean;
  readonly isReplaying: (peer: NodeId) => boolean;
}

const LEADER_WINDOWS = {
  'new-leader': ({ hasCommitted }) => !hasCommitted,
  'uncommitted-configuration': ({ configurations, status }) =>
    (configurations.at(-1)?.index ?? 0) > status.commitIndex,
  'joint-configuration': ({ status }) => status.configuration.outgoing.length > 0,
  'committed-joint': ({ configurations, status }) =>
    (configurations.findLast(({ index }) => index <= status.commitIndex)?.configuration.outgoing
      .length ?? 0) > 0,
  'removed-leader': ({ status: { id, configuration } }) =>
    configuration.outgoing.length === 0 && !configuration.voters.includes(id),
  'removed-from-pair': ({
    status: {
      id,
      configuration: { outgoing, voters },
    },
  }) => outgoing.length === 0 && voters.length === 1 && voters[0] !== id,
  'bare-quorum': ({
    status: {
      commitIndex,
      configuration: { voters },
      peers,
    },
  }) => {
    const behind = peers.filter(
      ({ id, matchIndex }) =>
        matchIndex < commitIndex - LAG_ENTRIES && matchIndex > 0 && voters.includes(id),
    );
    return behind.length > 0 && 2 * (behind.length + 1) >= voters.length;
  },
  'full-quota': ({ isQuotaFull }) => isQuotaFull,
  'large-revision': ({ replica }) => replica.machine.hasUnfinishedRevision,
  'expiring-lease': ({ replica: { leases, machine } }) =>
    leases.isCounting &&
    [...machine.leases.keys()].some((lease) => leases.remainingMs(lease) === null),
  'replaying-voter': ({ isReplaying, status: { configuration, peers } }) =>
    peers.some(
      ({ id, state }) =>
        isReplaying(id) && state === 'replicate' && configuration.voters.includes(id),
    ),
  'outrun-snapshot': ({ replica }) => replica.gauges.isSnapshotOutrun,
} satisfies Record<string, (leader: LeaderView) => boolean>;

/**
 * A voter that lacks more committed entries than this is behind, and not just the last to answer.
 */
const LAG_ENTRIES = 3;

type LeaderWindow = keyof typeof LEADER_WINDOWS;
const LEADER_NAMES = Object.keys(LEADER_WINDOWS) as readonly LeaderWindow[];

export const WINDOWS = [...LEADER_NAMES, 'segment-deletion', 'snapshot-rename'] as const;
export type Window = (typeof WINDOWS)[number];

/** How often a node entered each window, and how many of these times started a fault. */
export type WindowCounts = Record<Window, { reached: number; hit: number }>;

/** From this number of seeds on, a run fails unless faults have hit every window. */
export const MIN_SEEDS_FOR_WINDOWS = 300;

export function windowsOfLeader(leader: LeaderView): readonly Window[] {
  return LEADER_NAMES.filter((name) => LEADER_WINDOWS[name](leader));
}

/** The window between a step of a disk and the sync of its directory. */
export function windowOfDisk({ operation, path }: PendingSimDiskOperation): Window | null {
  if (operation === 'unlink' && path.includes('/wal/') && path.endsWith('.log')) {
    return 'segment-deletion';
  }
  return operation === 'rename' && path.includes('/snap/') ? 'snapshot-rename' : null;
}

export function sumWindowCounts(runs: readonly WindowCounts[]): WindowCounts {
  const sum = (name: Window, part: 'reached' | 'hit'): number =>
    runs.reduce((total, run) => total + run[name][part], 0);
  return Object.fromEntries(
    WINDOWS.map((name) => [name, { reached: sum(name, 'reached'), hit: sum(name, 'hit') }]),
  ) as WindowCounts;
}
