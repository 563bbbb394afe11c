/**
 * Measures how close this node's process is to the limits at which the operating system or V8 ends
 * it or refuses its writes.
 */

import { totalmem } from 'node:os';
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { readProcFile } from '../../../base/platform.ts';
import { MEMORY_WARNING_SHARE, type MemoryLimitUsage } from '../../replica/growth-guard.ts';
import { limitIn, type MemoryLimit, PROCESS_LIMITS, readMemoryLimit } from './memory-limits.ts';
import { measureBufferBytes, measureResidentBytes } from './memory-usage.ts';
import { ReusableMemory } from './reusable-memory.ts';
import { YoungGeneration } from './young-generation.ts';

interface ProcessLimit {
  readonly limit: string;
  /**
   * Name of the line in /proc/self/status whose value counts toward this process limit, such as
   * `VmSize`.
   */
  readonly counter: string;
  readonly limitBytes: number;
  /** Value of the line `counter` in bytes before the node has loaded any data. */
  readonly baseBytes: number;
}

/** A node that is short of memory collects garbage each time its data have shrunk by this share. */
const COLLECT_SHARE = 0.05;
/** The limit of a cgroup can change while the node runs, but reading it takes several files. */
const GROUP_LIMIT_MS = 2_000;

/** A node that starts again in the same process replaces its monitor, and with it this observer. */
let collections: PerformanceObserver | null = null;

/** Create it before the node loads its data, since it measures what an empty node uses. */
export class MemoryLimitMonitor {
  /** Number of nodes of this cluster that run on this machine and share its memory. */
  readonly #nodesHere: number;
  readonly #processLimits: readonly ProcessLimit[];
  /**
   * Maximum size of a file that this process may write, in bytes; null for no limit. A snapshot
   * must fit into one file.
   */
  readonly fileBytes: number | null;
  readonly #reusable = new Map<string, ReusableMemory>();
  readonly #young = new YoungGeneration();
  /** The largest size of the data since the last collection. */
  #uncollectedPeakBytes = 0;
  /** Stands in while the process can open no file. */
  #lastStatus = '';
  #cached: { readonly limit: MemoryLimit; readonly readAt: number } | null = null;

  constructor(nodesHere: number) {
    this.#nodesHere = nodesHere;
    const limits = readProcFile('self/limits').toString();
    const status = readProcFile('self/status').toString();
    this.#processLimits = PROCESS_LIMITS.flatMap(({ name, counter, limit }) => {
      const limitBytes = limitIn(limits, name);
      return limitBytes === null
        ? []
        : [{ limit, counter, limitBytes, baseBytes: counterIn(status, counter) }];
    });

    this.fileBytes = limitIn(limits, 'Max file size');
    // The young generation grows only in a collection, and that can happen while nothing asks for
    // `uses`.
    collections?.disconnect();
    collections =
      this.#processLimits.length === 0
        ? null
        : new PerformanceObserver(() => this.#checkYoungGeneration());

    collections?.observe({ type: 'gc' });
  }

  /**
   * The used memory and the expected file size, each with its limit. A snapshot stores `dataBytes`
   * in one file.
   */
  uses(dataBytes: number): readonly MemoryLimitUsage[] {
    const { bytes, sharedBy } = this.#readLimit();
    const isConstrained = bytes < totalmem();
    const heap = getHeapStatistics();
    const status = this.#readStatus();
    this.#young.measure(measureYoungBytes());
    const arrayBuffers = measureBufferBytes();
    const memory = {
      limit: isConstrained ? 'the memory that this process may use' : 'the memory of this machine',
      usedBytes: privateBytes(status) * sharedBy,
      limitBytes: bytes,
    };

    const processUses = this.#processLimits.map(({ limit, counter, limitBytes, baseBytes }) => ({
      limit,
      usedBytes: counterIn(status, counter) - baseBytes,
      limitBytes: limitBytes - baseBytes,
    }));

    const uses = [
      this.#adjust(memory, arrayBuffers, sharedBy),
      { limit: "V8's heap", usedBytes: heap.used_heap_size, limitBytes: heap.heap_size_limit },
      ...(this.fileBytes === null
        ? []
        : [
            {
              limit: 'the size of a file (ulimit -f)',
              usedBytes: dataBytes,
              limitBytes: this.fileBytes,
              isFileSize: true,
            },
          ]),
      ...processUses.map((use) => this.#adjust(use, arrayBuffers, 1)),
    ];

    this.#collectDeletedData(dataBytes, uses);
    return uses;
  }

  collect(done: () => void): void {
    void collectGarbage().then(done);
  }

  #readStatus(): string {
    this.#lastStatus = readProcFile('self/status').toString() || this.#lastStatus;
    return this.#lastStatus;
  }

  #checkYoungGeneration(): void {
    const status = this.#readStatus();
    const freeBytes = Math.min(
      ...this.#processLimits.map(
        ({ counter, limitBytes }) => limitBytes - counterIn(status, counter),
      ),
    );
    this.#young.measure(measureYoungBytes());
    if (this.#young.mustShrink(freeBytes)) void collectGarbage();
  }

  #readLimit(): MemoryLimit {
    const now = performance.now();
    if (this.#cached === null || now - this.#cached.readAt >= GROUP_LIMIT_MS) {
      this.#cached = { limit: readMemoryLimit(this.#nodesHere), readAt: now };
    }
    return this.#cached.limit;
  }

  /**
   * Takes off the memory that new values can reuse, and adds the young generation's reserve.
   * `nodes` share the limit.
   */
  #adjust(use: MemoryLimitUsage, bufferBytes: number, nodes: number): MemoryLimitUsage {
    const { limit, limitBytes, usedBytes } = use;
    const reusable = this.#reusable.get(limit) ?? new ReusableMemory();
    this.#reusable.set(limit, reusable);
    const freeBytes = reusable.measure(usedBytes, bufferBytes * nodes, limitBytes);
    const reserveBytes = nodes * this.#young.reserveBytes(limitBytes / nodes);
    return { ...use, usedBytes: Math.min(limitBytes, usedBytes - freeBytes + reserveBytes) };
  }

  /**
   * V8 does not collect the pages of deleted values by itself, least of all on a node that refuses
   * writes and so is idle.
   */
  #collectDeletedData(dataBytes: number, uses: readonly MemoryLimitUsage[]): void {
    this.#uncollectedPeakBytes = Math.max(this.#uncollectedPeakBytes, dataBytes);
    const hasShrunk = dataBytes < (1 - COLLECT_SHARE) * this.#uncollectedPeakBytes;
    const isShort = uses.some(
      ({ usedBytes, limitBytes }) => usedBytes >= MEMORY_WARNING_SHARE * limitBytes,
    );
    if (!hasShrunk || !isShort) return;
    this.#uncollectedPeakBytes = dataBytes;
    void collectGarbage();
  }
}

/**
 * Uses the inspector's protocol within this process, which opens no port. Node can be built without
 * it.
 */
export async function collectGarbage(): Promise<void> {
  if (!process.features.inspector) return;
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  session.connect();
  // A session must not end within one of its own callbacks.
  await new Promise((resolve) =>
    session.post('HeapProfiler.collectGarbage', () => setImmediate(resolve)),
  );
  session.disconnect();
}

const measureYoungBytes = (): number =>
  getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0;

/**
 * Leaves out the pages of the program file: all nodes on a machine share those, and the system can
 * reload them.
 */
function privateBytes(status: string): number {
  return counterIn(status, 'RssAnon') + counterIn(status, 'RssShmem') || measureResidentBytes();
}

const counterIn = (status: string, counter: string): number =>
  1_024 * Number(new RegExp(`^${counter}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0);
