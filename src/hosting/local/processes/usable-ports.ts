/**
 * Chooses ports when a stopped cluster starts again, since another program may use one of the old
 * ones.
 */
import { ClusterError } from '../../../base/cluster-error.ts';
import { findFreePorts, isPortFree } from '../../system/ports.ts';
import { writeClusterConfig } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { describeTakenPort } from './taken-port.ts';
import type { UnavailableNode } from './unavailable-nodes.ts';

const HOST = '127.0.0.1';

export interface NodePortReplacementResult {
  readonly file: ClusterConfig;
  /**
   * Nodes that cannot start, since their ports are in use by other programs and cannot be replaced.
   */
  readonly blocked: readonly UnavailableNode[];
}

interface PortChangeOptions {
  readonly basePort?: number;
  readonly fixedPortsReason: string | undefined;
  readonly beforeChange?: () => void;
}

/**
 * Keeps ports that the user chose or that running nodes rely on. `missing` are the nodes that are
 * down.
 */
export async function replaceOccupiedNodePorts(
  dir: string,
  file: ClusterConfig,
  missing: readonly string[],
  { basePort: wanted, fixedPortsReason, beforeChange }: PortChangeOptions,
): Promise<NodePortReplacementResult> {
  const allDown = missing.length === file.nodes.length;
  const basePort = wanted ?? file.options.basePort;
  const moved = wanted !== undefined && wanted !== file.options.basePort;
  if (moved && fixedPortsReason !== undefined) {
    throw new ClusterError(
      `The ports of '${file.name}' cannot be changed: ${fixedPortsReason}. Leave out --base-port.`,
    );
  }
  if (moved && !allDown) {
    throw new ClusterError(
      `'${file.name}' runs on other ports. Stop it before you move it to --base-port ${wanted}.`,
    );
  }

  const nodes = moved
    ? consecutivePorts(wanted, file.nodes.length).map((port, index) =>
        createMemberConfig(`n${index + 1}`, port),
      )
    : file.nodes;

  const taken = await findNodesWithOccupiedPorts(nodes.filter(({ id }) => missing.includes(id)));
  if (moved) assertNoOccupiedPorts(taken);
  const isFixed = basePort !== null || !allDown || fixedPortsReason !== undefined;
  const otherPorts =
    basePort === null ? 'start it again for other ports' : 'choose another --base-port';
  const alternative = fixedPortsReason === undefined ? otherPorts : null;
  if (taken.length > 0 && isFixed) {
    return { file, blocked: taken.map((node) => portProblem(node, alternative)) };
  }
  if (taken.length === 0 && !moved) return { file, blocked: [] };

  beforeChange?.();
  const fresh = await findFreePorts(taken.length);
  const replacement = new Map(taken.map(({ id }, index) => [id, fresh[index]]));
  const changed: ClusterConfig = {
    ...file,
    nodes: nodes.map(({ id, port }) => createMemberConfig(id, replacement.get(id) ?? port)),
    options: { ...file.options, basePort },
  };

  await writeClusterConfig(dir, changed);
  return { file: changed, blocked: [] };
}

type Member = ClusterConfig['nodes'][number];

export async function findNodesWithOccupiedPorts<Node extends Member>(
  nodes: readonly Node[],
): Promise<readonly Node[]> {
  const isFree = await Promise.all(nodes.map(({ port }) => isPortFree(port)));
  return nodes.filter((_, index) => isFree[index] === false);
}

/** Throws a ClusterError that suggests another --base-port if `taken` is not empty. */
export function assertNoOccupiedPorts(taken: readonly Member[]): void {
  if (taken.length === 0) return;
  const ports = taken.map(({ port }) => port).join(', ');
  throw new ClusterError(`Port ${ports} is in use by another program. Choose another --base-port.`);
}

/** `alternative` says how a stopped cluster gets other ports. It is null if the cluster cannot. */
export function portProblem({ id, port }: Member, alternative: string | null): UnavailableNode {
  const next =
    alternative === null ? 'and start it again' : `or stop the whole cluster and ${alternative}`;
  return {
    node: id,
    reason: describeTakenPort(port, next),
  };
}

export async function choosePorts(
  count: number,
  basePort: number | undefined,
): Promise<readonly number[]> {
  return basePort === undefined ? findFreePorts(count) : consecutivePorts(basePort, count);
}

function consecutivePorts(basePort: number, count: number): readonly number[] {
  if (!Number.isInteger(basePort) || basePort < 1 || basePort + count - 1 > 65_535) {
    throw new ClusterError(
      `There are no ${count} ports from ${basePort} on: choose a --base-port between 1024 and ${65_536 - count}.`,
    );
  }
  return Array.from({ length: count }, (_, index) => basePort + index);
}

export function createMemberConfig(id: string, port: number): Member {
  return { id, url: `ws://${HOST}:${port}`, port };
}
