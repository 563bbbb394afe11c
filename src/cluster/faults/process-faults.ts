/**
 * Describes each fault of whole processes in one place. cluster/faults/fault-controller.ts
 * implements them.
 */
import type { NodeId } from '../../base/brand.ts';
import { type FaultCommandDescriptor, pickTortureFaultTarget } from './descriptor.ts';

/** The fault expires after `forMs`; with null, it lasts until it is healed. */
export type ProcessFaultAction = {
  readonly type: 'kill' | 'pause';
  readonly nodes: readonly NodeId[];
  readonly forMs: number | null;
};

/**
 * Kills the nodes and discards a random part of their unsynced data. The same seed and log lose the
 * same part.
 */
export interface PowerLossFaultAction {
  readonly type: 'power-loss';
  readonly nodes: readonly NodeId[];
  readonly seed: number | null;
  readonly forMs: number | null;
}

/**
 * Fault action: blocks the event loops of nodes once, for `stallMs` milliseconds. It needs no
 * healing.
 */
export interface EventLoopStallFaultAction {
  readonly type: 'stall';
  readonly nodes: readonly NodeId[];
  readonly stallMs: number;
}

/**
 * Flips bits in the logs of killed nodes. Damaging more than a minority over the cluster's life
 * needs `force`.
 */
export interface LogCorruptionFaultAction {
  readonly type: 'rot';
  readonly nodes: readonly NodeId[];
  readonly seed: number | null;
  readonly force: boolean;
}

const affectedNodes = ({ nodes }: { readonly nodes: readonly NodeId[] }): readonly NodeId[] =>
  nodes;
const formatCommand = ({
  type,
  nodes,
}: {
  readonly type: string;
  readonly nodes: readonly NodeId[];
}): string => `${type} ${nodes.join(',')}`;

function on(type: ProcessFaultAction['type'], nodes: readonly NodeId[]): ProcessFaultAction | null {
  return nodes.length === 0 ? null : { type, nodes, forMs: null };
}

export const PROCESS_FAULTS = {
  kill: {
    summary: 'Kill nodes, as kill -9 does; heal or restart starts them again.',
    examples: ['kill leader', 'kill n2,n3 --for 10s'],
    needs: 'process-faults',
    stopsProcesses: true,
    affectedNodes,
    formatCommand,
    torture: {
      'kill-leader': ({ leader }) => on('kill', [leader]),
      'kill-follower': ({ followers }) => on('kill', followers.slice(0, 1)),
      'kill-minority': ({ all, minority }) => on('kill', all.slice(0, minority)),
      'kill-all': ({ all }) => on('kill', all),
    },
  } satisfies FaultCommandDescriptor<ProcessFaultAction>,
  pause: {
    summary: 'Pause nodes (SIGSTOP): they keep their memory, but do not answer.',
    examples: ['pause leader --for 5s', 'pause n3'],
    needs: 'process-faults',
    stopsProcesses: true,
    affectedNodes,
    formatCommand,
    torture: {
      'pause-leader': ({ leader }) => on('pause', [leader]),
      'pause-follower': ({ followers }) => on('pause', followers.slice(0, 1)),
    },
  } satisfies FaultCommandDescriptor<ProcessFaultAction>,
  stall: {
    summary: 'Block the event loop of nodes once, as a long computation would.',
    examples: ['stall leader 800ms', 'stall n2,n3 2s'],
    needs: 'node-faults',
    affectedNodes,
    formatCommand: ({ nodes, stallMs }) => `stall ${nodes.join(',')} ${stallMs}ms`,
    torture: {
      stall: (targets) => {
        const nodes = [pickTortureFaultTarget(targets)];
        return { type: 'stall', nodes, stallMs: targets.random.integer(100, 2_000) };
      },
    },
  } satisfies FaultCommandDescriptor<EventLoopStallFaultAction>,
  'power-loss': {
    summary:
      'Simulate a power failure: any unsynced write may be lost (needs start --operation-log).',
    examples: ['power-loss n2', 'power-loss all --for 2s'],
    needs: 'power-loss',
    stopsProcesses: true,
    warning: 'unsynced writes may be lost',
    affectedNodes,
    formatCommand,
    torture: {
      'power-loss': (targets) => ({
        type: 'power-loss',
        nodes: [pickTortureFaultTarget(targets)],
        seed: targets.seed,
        forMs: null,
      }),
      'power-loss-all': ({ all, seed }) => ({ type: 'power-loss', nodes: all, seed, forMs: null }),
    },
  } satisfies FaultCommandDescriptor<PowerLossFaultAction>,
  rot: {
    summary: 'Flip bits in the logs of a minority of nodes. Cannot be undone.',
    examples: ['rot n4', 'rot minority'],
    needs: 'process-faults',
    affectedNodes,
    formatCommand,
    torture: {
      rot: ({ damaged, followers, minority, seed }) => {
        const again = followers.find((id) => damaged.has(id));
        const node = damaged.size < minority ? followers.find((id) => !damaged.has(id)) : again;
        return node === undefined ? null : { type: 'rot', nodes: [node], seed, force: false };
      },
    },
  } satisfies FaultCommandDescriptor<LogCorruptionFaultAction>,
};
