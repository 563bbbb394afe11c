/** Measures how close this node's process is to the limits at which the operating system or V8 ends it or refuses its writes. */

import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { readProcFile } from '../../../base/platform.ts';
import { MEMORY_WARNING_SHARE, type MemoryLimitUsage } from '../../replica/growth-guard.ts';
import { readMemoryLimitBytes } from '../health/cgroup.ts';
import { measureBufferBytes, measureResidentBytes } from './memory-usage.ts';
import { ReusableMemory } from './reusable-memory.ts';

interface ProcessLimit {
  readonly limit: string;
  /** Name of the line in /proc/self/status whose value counts toward this process limit, such as `VmSize`. */
  readonly counter: string;
  readonly limitBytes: number;
  /** Value of the line `counter` in bytes before the node has loaded any data. */
  readonly baseBytes: number;
}

/** The limits in /proc/self/limits at which allocations fail, which kills the process. */
const PROCESS_LIMITS = [
  { name: 'Max address space', counter: 'VmSize', limit: 'the address space of the process (ulimit -v)' },
  { name: 'Max data size', counter: 'VmData', limit: 'the data size of the process (ulimit -d)' },
] as const;

/** Free memory may be too fragmented for new values. If the process still grows to this share of a limit, none counts as free. */
const CRITICAL_SHARE = 0.95;
/** A node that is short of memory collects garbage each time its data have shrunk by this share. */
const COLLECT_SHARE = 0.05;
/** The limit of a cgroup can change while the node runs, but reading it takes several files. */
const GROUP_LIMIT_MS = 2_000;

/** Create it before the node loads its data, since it measures what an empty node uses. */
export class MemoryLimitMonitor {
  /** Number of nodes of this cluster that run on this machine and share its memory. */
  readonly #nodesHere: number;
  readonly #processLimits: readonly ProcessLimit[];
  /** Maximum size of a file that this process may write, in bytes; null for no limit. A snapshot must fit into one file. */
  readonly fileBytes: number | null;
  readonly #reusable = new Map<string, ReusableMemory>();
  /** The largest size of the data since the last collection. */
  #uncollectedPeakBytes = 0;
  /** Stands in while the process can open no file. */
  #lastStatus = '';
  #group = { limitBytes: 0, readAt: Number.NEGATIVE_INFINITY };

  constructor(nodesHere: number) {
    this.#nodesHere = nodesHere;
    const limits = readProcFile('self/limits').toString();
    const status = readProcFile('self/status').toString();
    this.#processLimits = PROCESS_LIMITS.flatMap(({ name, counter, limit }) => {
      const limitBytes = limitIn(limits, name);
      return limitBytes === null ? [] : [{ limit, counter, limitBytes, baseBytes: counterIn(status, counter) }];
    });
    this.fileBytes = limitIn(limits, 'Max file size');
  }

  /** The used memory and the expected file size, each with its limit. A snapshot stores `dataBytes` in one file. */
  uses(dataBytes: number): readonly MemoryLimitUsage[] {
    const machineBytes = totalmem();
    const groupBytes = this.#readGroupLimit();
    const isConstrained = groupBytes < machineBytes;
    const heap = getHeapStatistics();
    const status = readProcFile('self/status').toString() || this.#lastStatus;
    this.#lastStatus = status;
    const arrayBuffers = measureBufferBytes();
    const memory = {
      limit: isConstrained ? 'the memory that this process may use' : 'the memory of this machine',
      usedBytes: privateBytes(status) * this.#nodesHere,
      limitBytes: isConstrained ? groupBytes : machineBytes,
    };
    const processUses = this.#processLimits.map(({ limit, counter, limitBytes, baseBytes }) => ({
      limit,
      usedBytes: counterIn(status, counter) - baseBytes,
      limitBytes: limitBytes - baseBytes,
    }));
    const uses = [
      this.#withoutFreeMemory(memory, arrayBuffers * this.#nodesHere),
      { limit: "V8's heap", usedBytes: heap.used_heap_size, limitBytes: heap.heap_size_limit },
      ...(this.fileBytes === null
        ? []
        : [{ limit: 'the size of a file (ulimit -f)', usedBytes: dataBytes, limitBytes: this.fileBytes, isFileSize: true }]),
      ...processUses.map((use) => this.#withoutFreeMemory(use, arrayBuffers)),
    ];
    this.#collectDeletedData(dataBytes, uses);
    return uses;
  }

  collect(done: () => void): void {
    void collectGarbage().then(done);
  }

  #readGroupLimit(): number {
    const now = performance.now();
    if (now - this.#group.readAt >= GROUP_LIMIT_MS) this.#group = { limitBytes: readMemoryLimitBytes(), readAt: now };
    return this.#group.limitBytes;
  }

  #withoutFreeMemory(use: MemoryLimitUsage, bufferBytes: number): MemoryLimitUsage {
    const { limit, limitBytes, usedBytes } = use;
    const reusable = this.#reusable.get(limit) ?? new ReusableMemory();
    this.#reusable.set(limit, reusable);
    const freeBytes = reusable.measure(usedBytes, bufferBytes);
    return usedBytes >= CRITICAL_SHARE * limitBytes ? use : { ...use, usedBytes: usedBytes - freeBytes };
  }

  /** V8 does not collect the pages of deleted values by itself, least of all on a node that refuses writes and so is idle. */
  #collectDeletedData(dataBytes: number, uses: readonly MemoryLimitUsage[]): void {
    this.#uncollectedPeakBytes = Math.max(this.#uncollectedPeakBytes, dataBytes);
    const hasShrunk = dataBytes < (1 - COLLECT_SHARE) * this.#uncollectedPeakBytes;
    const isShort = uses.some(({ usedBytes, limitBytes }) => usedBytes >= MEMORY_WARNING_SHARE * limitBytes);
    if (!hasShrunk || !isShort) return;
    this.#uncollectedPeakBytes = dataBytes;
    void collectGarbage();
  }
}

/** Uses the inspector's protocol within this process, which opens no port. Node can be built without it. */
export async function collectGarbage(): Promise<void> {
  if (!process.features.inspector) return;
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  session.connect();
  // A session must not end within one of its own callbacks.
  await new Promise((resolve) => session.post('HeapProfiler.collectGarbage', () => setImmediate(resolve)));
  session.disconnect();
}

function limitIn(limits: string, name: string): number | null {
  const digits = new RegExp(`^${name} +(\\d+)`, 'm').exec(limits)?.[1];
  return digits === undefined ? null : Number(digits);
}

/** Leaves out the pages of the program file: all nodes on a machine share those, and the system can reload them. */
function privateBytes(status: string): number {
  return counterIn(status, 'RssAnon') + counterIn(status, 'RssShmem') || measureResidentBytes();
}

const counterIn = (status: string, counter: string): number =>
  1_024 * Number(new RegExp(`^${counter}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0);
