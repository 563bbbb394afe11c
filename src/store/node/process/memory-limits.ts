/** Reads the limits at which the operating system ends this process, or refuses its allocations. */
import { totalmem } from 'node:os';
import { HAS_PROC, readProcFile } from '../../../base/platform.ts';
import { readGroupMemory } from '../health/cgroup.ts';

/**
 * The limits in /proc/self/limits at which allocations fail, and the lines of /proc/self/status
 * that count toward them.
 */
export const PROCESS_LIMITS = [
  {
    name: 'Max address space',
    counter: 'VmSize',
    limit: 'the address space of the process (ulimit -v)',
  },
  { name: 'Max data size', counter: 'VmData', limit: 'the data size of the process (ulimit -d)' },
] as const;

/** Returns a limit of the text of /proc/self/limits; null if it is not set. */
export function limitIn(limits: string, name: string): number | null {
  const digits = new RegExp(`^${name} +(\\d+)`, 'm').exec(limits)?.[1];
  return digits === undefined ? null : Number(digits);
}

export interface MemoryLimit {
  readonly bytes: number;
  /** The number of nodes whose memory counts toward this limit. */
  readonly sharedBy: number;
}

/**
 * The limit that leaves the least memory to this node. The nodes on a machine share its memory and
 * their cgroup, but each has its own ulimits. On Linux, Node's `constrainedMemory` would include
 * the soft limit of cgroup v1, which ends no process.
 */
export function readMemoryLimit(
  nodesHere: number,
  groupBytes: number | null = readGroupMemory()?.limitBytes ?? null,
  limits: string = readProcFile('self/limits').toString(),
): MemoryLimit {
  const sharedBytes = lowestLimit([
    totalmem(),
    HAS_PROC ? groupBytes : process.constrainedMemory(),
  ]);
  const ownBytes = lowestLimit(PROCESS_LIMITS.map(({ name }) => limitIn(limits, name)));
  const sharedBy = Math.max(1, nodesHere);
  return ownBytes < sharedBytes / sharedBy
    ? { bytes: ownBytes, sharedBy: 1 }
    : { bytes: sharedBytes, sharedBy };
}

/** Both null and 0 mean that a limit is not set. */
function lowestLimit(limits: readonly (number | null)[]): number {
  return Math.min(...limits.map((bytes) => bytes || Number.POSITIVE_INFINITY));
}
