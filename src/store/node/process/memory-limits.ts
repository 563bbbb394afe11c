/** Reads the limits at which the operating system ends this process, or refuses its allocations. */
import { totalmem } from 'node:os';
import { HAS_PROC, readProcFile } from '../../../base/platform.ts';
import { readGroupMemory } from '../health/cgroup.ts';

/** The limits in /proc/self/limits at which allocations fail, and the lines of /proc/self/status that count toward them. */
export const PROCESS_LIMITS = [
  { name: 'Max address space', counter: 'VmSize', limit: 'the address space of the process (ulimit -v)' },
  { name: 'Max data size', counter: 'VmData', limit: 'the data size of the process (ulimit -d)' },
] as const;

/** Returns a limit of the text of /proc/self/limits; null if it is not set. */
export function limitIn(limits: string, name: string): number | null {
  const digits = new RegExp(`^${name} +(\\d+)`, 'm').exec(limits)?.[1];
  return digits === undefined ? null : Number(digits);
}

/**
 * The memory that this process may use: that of the machine, or less. On Linux, Node's `constrainedMemory` would include the soft
 * limit of cgroup v1, which ends no process.
 */
export function readMemoryLimitBytes(
  groupBytes: number | null = readGroupMemory()?.limitBytes ?? null,
  limits: string = readProcFile('self/limits').toString(),
): number {
  const known = HAS_PROC
    ? [groupBytes, ...PROCESS_LIMITS.map(({ name }) => limitIn(limits, name))]
    : [process.constrainedMemory()];
  return Math.min(totalmem(), ...known.map((bytes) => bytes || Number.POSITIVE_INFINITY));
}
