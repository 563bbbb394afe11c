/**
 * The `resourceLimits` that every worker thread needs. By default, V8 reserves 512 MiB for each
 * thread's compiled code, and ends the whole process if a ulimit forbids that.
 */
export const THREAD_LIMITS = { codeRangeSizeMb: 16 } as const;
