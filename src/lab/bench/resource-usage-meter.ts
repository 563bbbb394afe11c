/** Measures the processor time and memory of the nodes and of this program during a benchmark. */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterDriver, ObservedNode } from '../../cluster/driver.ts';

/**
 * Resource usage of one node, or of the benchmark program itself, during the measured period.
 * Unknown numbers are null.
 */
export interface ProcessResourceUsage {
  readonly node: NodeId | null;
  readonly role: string;
  /**
   * Share of one processor core that the process used: 1 is a core that was always busy. Null if
   * unknown.
   */
  readonly coreShare: number | null;
  /**
   * Processor time (user and system) of the process, divided by the number of operations of the
   * whole load, in microseconds.
   */
  readonly microsPerOperation: number | null;
  readonly memoryBytes: number | null;
}

export interface ResourceUsageReport {
  readonly rows: readonly ProcessResourceUsage[];
  /**
   * True if an election or a restart happened during the benchmark: usage then cannot be attributed
   * to leader or follower.
   */
  readonly rolesChanged: boolean;
}

/**
 * Processor time (`busyMs`) that a benchmarked process has used up to the moment `atMs`, both in
 * milliseconds.
 */
interface CpuSample {
  readonly busyMs: number;
  readonly atMs: number;
}

interface Sample {
  readonly nodes: readonly ObservedNode[];
  readonly self: CpuSample;
  readonly completed: number;
  readonly atMs: number;
}

const TIMEOUT_MS = 2_000;

export class ResourceUsageMeter {
  readonly #driver: Pick<ClusterDriver, 'status' | 'refresh'>;
  readonly #samples: Sample[] = [];

  constructor(driver: Pick<ClusterDriver, 'status' | 'refresh'>) {
    this.#driver = driver;
  }

  async poll(completed: number): Promise<void> {
    const atMs = performance.now();
    const { user, system } = process.cpuUsage();
    await this.#driver.refresh(TIMEOUT_MS);
    this.#samples.push({
      nodes: this.#driver.status().nodes,
      self: { busyMs: (user + system) / 1_000, atMs },
      completed,
      atMs,
    });
  }

  /**
   * The measured resource usage; null unless it was read at both the start and the end of the
   * benchmark's measured period.
   */
  report(): ResourceUsageReport | null {
    const [from, to] = this.#samples;
    if (from === undefined || to === undefined) return null;

    const perMs = (to.completed - from.completed) / (to.atMs - from.atMs);
    const rows = to.nodes.map((node) =>
      nodeUsage(from.nodes.find(({ id }) => id === node.id) ?? null, node, perMs),
    );

    const share = shareOf(from.self, to.self);
    const self: ProcessResourceUsage = {
      node: null,
      role: 'this client',
      coreShare: share,
      microsPerOperation: microsOf(share, perMs),
      memoryBytes: process.memoryUsage.rss(),
    };

    const rolesChanged = to.nodes.some((node, i) => !isSame(from.nodes[i], node));
    return { rows: [...rows, self], rolesChanged };
  }
}

function nodeUsage(
  before: ObservedNode | null,
  { id, state, status }: ObservedNode,
  perMs: number,
): ProcessResourceUsage {
  const share = shareOf(cpuSampleOf(before), cpuSampleOf({ status }));
  return {
    node: id,
    role: state === 'up' ? (status?.role ?? 'unknown') : state,
    coreShare: share,
    microsPerOperation: microsOf(share, perMs),
    memoryBytes: status?.memoryBytes ?? null,
  };
}

function cpuSampleOf(node: Pick<ObservedNode, 'status'> | null): CpuSample | null {
  const { processor, uptimeMs } = node?.status ?? {};
  if (processor === undefined || uptimeMs === undefined) return null;
  return { busyMs: processor.userMs + processor.systemMs, atMs: uptimeMs };
}

function shareOf(from: CpuSample | null, to: CpuSample | null): number | null {
  if (from === null || to === null || to.atMs <= from.atMs || to.busyMs < from.busyMs) return null;
  return (to.busyMs - from.busyMs) / (to.atMs - from.atMs);
}

function microsOf(share: number | null, operationsPerMs: number): number | null {
  return share === null || operationsPerMs <= 0 ? null : (share / operationsPerMs) * 1_000;
}

function isSame(before: ObservedNode | undefined, after: ObservedNode): boolean {
  return before?.status?.role === after.status?.role && before?.status?.term === after.status?.term;
}
