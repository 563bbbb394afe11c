/**
 * Reads the memory limits of this process's cgroup and of its parents. Node's `constrainedMemory`
 * knows only the first.
 */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { readProcFile } from '../../../base/platform.ts';
import type { GroupMemory } from '../../../protocol/status/status.ts';

/** Where the kernel describes the cgroups. Tests pass their own. */
export interface CgroupSource {
  /** The text of /proc/self/cgroup. */
  readonly membership: string;
  readonly mount: string;
}

interface Hierarchy {
  readonly mount: string;
  /** The process's own group first, then its parents. */
  readonly groups: readonly string[];
  readonly limitFiles: readonly string[];
  /** The lines of memory.stat that count memory which the kernel cannot drop. */
  readonly usageCounters: readonly string[];
  readonly eventsFile: string;
}

const VERSION_1 = {
  limitFiles: ['memory.limit_in_bytes'],
  usageCounters: ['total_rss', 'total_shmem'],
  eventsFile: 'memory.oom_control',
};
const VERSION_2 = {
  limitFiles: ['memory.max', 'memory.high'],
  usageCounters: ['anon', 'shmem'],
  eventsFile: 'memory.events',
};

const ofThisProcess = (): CgroupSource => ({
  membership: readProcFile('self/cgroup').toString(),
  mount: '/sys/fs/cgroup',
});

/** Returns the group with the lowest limit; null if none has a limit below the machine's memory. */
export function readGroupMemory(source: CgroupSource = ofThisProcess()): GroupMemory | null {
  const hierarchy = findHierarchy(source);
  if (hierarchy === null) return null;

  const { groups, limitFiles, mount, usageCounters } = hierarchy;
  const limits = groups.flatMap((group) =>
    limitFiles.map((name) => ({
      group,
      limitBytes: Number.parseInt(readText(join(mount, group, name)), 10),
    })),
  );

  // In a container, version 1 also tells the limit of parents that are out of sight.
  const inherited = groups.map((group) => ({
    group,
    limitBytes:
      counterIn(readText(join(mount, group, 'memory.stat')), 'hierarchical_memory_limit') ??
      Number.NaN,
  }));

  const [lowest] = [...limits, ...inherited]
    .filter(({ limitBytes }) => limitBytes < totalmem())
    .sort((a, b) => a.limitBytes - b.limitBytes);
  if (lowest === undefined) return null;

  const stat = readText(join(mount, lowest.group, 'memory.stat'));
  return {
    ...lowest,
    usedBytes: usageCounters.reduce((sum, name) => sum + (counterIn(stat, name) ?? 0), 0),
  };
}

/**
 * How many processes of this cgroup the kernel has killed for lack of memory; undefined if that is
 * unknown.
 */
export function countOutOfMemoryKills(source: CgroupSource = ofThisProcess()): number | undefined {
  const hierarchy = findHierarchy(source);
  return hierarchy === null
    ? undefined
    : counterIn(
        readText(join(hierarchy.mount, hierarchy.groups[0] ?? '', hierarchy.eventsFile)),
        'oom_kill',
      );
}

function findHierarchy({ membership, mount }: CgroupSource): Hierarchy | null {
  const inVersion1 = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(\/.*)$/m.exec(membership)?.[1];
  const own = inVersion1 ?? /^0::(\/.*)$/m.exec(membership)?.[1];
  if (own === undefined) return null;
  const groups = [own];
  for (let group = own; group !== '/'; group = dirname(group)) groups.push(dirname(group));
  return inVersion1 === undefined
    ? { ...VERSION_2, mount, groups }
    : { ...VERSION_1, mount: join(mount, 'memory'), groups };
}

/** A container sees only a part of the tree, so many of these files do not exist. */
function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function counterIn(text: string, name: string): number | undefined {
  const digits = new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
