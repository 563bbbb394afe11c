/**
 * Faults of the disks of simulated nodes: slow, hung and full disks, I/O errors, bit rot, and lost
 * disks.
 */
import type { NodeId } from '../../../../base/brand.ts';
import { majority } from '../../../../base/majority.ts';
import type { SimDiskOperationKind } from '../../../../store/storage/memory/memory-disk.ts';
import type { MillisecondRange } from '../../machine/disk.ts';
import {
  defineSimFault,
  defineSimNodeFault,
  type SimFaultContext,
  type SimFaultDescriptor,
} from './descriptor.ts';
import type { SimFaultTarget } from './fault-randomizer.ts';

export interface SimDiskFaultOptions {
  readonly node: SimFaultTarget;
}

export type SimBitRotFileKind = 'log' | 'vote' | 'mark' | 'snapshot' | 'history' | 'small';

/**
 * Files of a simulated node that bit rot may hit. Never both copies of the vote: a node without
 * either cannot recover.
 */
export const ROTTING_FILES: Readonly<Record<SimBitRotFileKind, RegExp>> = {
  log: /^\/data\/wal\/\d+\.log$/,
  vote: /^\/data\/meta-b$/,
  mark: /^\/data\/mark$/,
  snapshot: /^\/data\/snap\/.*\.snap$/,
  history: /^\/data\/snap\/.*(?<!\.snap)$/,
  small: /^\/data\/(?!meta-|mark$|reserve$)[^/]+$/,
};

const defineWriteError = (operation: 'write' | 'sync'): SimFaultDescriptor<SimDiskFaultOptions> =>
  defineSimNodeFault({
    draw: (draw) => ({ node: draw.diskValues().node }),
    inject: ({ disk }) => disk.failNext(operation),
  });

/**
 * Defines a simulated error of opening, reading or renaming a file. Nodes do that mostly when they
 * start, so the process is killed. After its restart, `passed` such operations succeed and the next
 * one fails.
 */
const defineFileError = (
  operation: SimDiskOperationKind,
): SimFaultDescriptor<SimDiskFaultOptions & { readonly passed: number; readonly downMs: number }> =>
  defineSimNodeFault({
    inject: (node, { passed, downMs }, { later }) => {
      node.disk.failNext(operation, passed);
      node.crash(`killed before an ${operation}-error`);
      later(downMs, () => node.start());
    },
  });

/**
 * Waits until all members run and know the last change, so that it is clear which disks are a
 * majority.
 */
function loseMostDisks(awayMs: readonly number[], context: SimFaultContext): void {
  const { cluster, find, later, memberChanges } = context;
  const { membership } = cluster.referee;
  const nodes = cluster.committedMembers.flatMap((id) => find(id) ?? []);
  const isSettled = nodes.every(({ id, replica, hasEntries }) => {
    const status = replica?.coreStatus();
    const changedAt = Math.max(
      membership.heldBy(id).at(-1)?.index ?? 0,
      membership.committed?.index ?? 0,
    );
    return (
      hasEntries &&
      status?.repairing === false &&
      status.commitIndex >= changedAt &&
      status.configuration.voters.length === nodes.length
    );
  });

  memberChanges.heal();
  if (!isSettled || nodes.length < 3 || memberChanges.hasPendingRequest) {
    later(100, () => loseMostDisks(awayMs, context));
    return;
  }

  for (const [i, node] of nodes.slice(-majority(nodes.length)).entries()) {
    cluster.replaceDisk(node);
    later(awayMs[i] ?? 0, () => node.start());
  }
}

export const SIM_DISK_FAULTS = {
  'slow-disk': defineSimNodeFault<
    SimDiskFaultOptions & { readonly delayMs: MillisecondRange; readonly forMs: number }
  >({
    draw: (draw) => {
      const { node, forMs } = draw.diskValues();
      return { node, delayMs: [draw.ms(1, 50), draw.ms(50, 600)], forMs };
    },
    inject: ({ disk }, { delayMs, forMs }, { later }) => {
      disk.slow(delayMs);
      later(forMs, () => disk.slow(null));
    },
  }),

  'hung-disk': defineSimNodeFault<SimDiskFaultOptions & { readonly forMs: number }>({
    draw: (draw) => draw.diskValues(),
    inject: ({ disk }, { forMs }, { later }) => {
      disk.hang(true);
      later(forMs, () => disk.hang(false));
    },
  }),

  'full-disk': defineSimNodeFault<SimDiskFaultOptions & { readonly forMs: number }>({
    draw: (draw) => draw.diskValues(),
    inject: ({ disk }, { forMs }, { later }) => {
      disk.fill(true);
      later(forMs, () => disk.fill(false));
    },
  }),

  snapshot: defineSimNodeFault<SimDiskFaultOptions>({
    inject: ({ replica }) => replica?.requestSnapshot(),
  }),

  /**
   * All nodes get a quota that the data of this node exceed a little, so that deletes and puts
   * cross it.
   */
  'tight-quota': defineSimNodeFault<SimDiskFaultOptions & { readonly forMs: number }>({
    inject: ({ replica }, { forMs }, { cluster, later }) => {
      const setQuota = (bytes: number | null): void => {
        for (const node of cluster.nodes.values()) node.setQuota(bytes);
      };
      setQuota(Math.max(1, Math.floor(0.8 * (replica?.machine.dataBytes ?? 0))));
      later(forMs, () => setQuota(null));
    },
  }),

  'sync-error': defineWriteError('sync'),
  'write-error': defineWriteError('write'),

  /**
   * Simulated fault: flips a bit in a file of a node. With `downMs`, the node is stopped for it,
   * and finds it when it starts.
   */
  'bit-rot': defineSimNodeFault<{
    readonly node: NodeId;
    readonly file: SimBitRotFileKind;
    /** Offset of the byte in which the bit is flipped, as a share of the file's length. */
    readonly place: number;
    readonly bit: number;
    readonly downMs: number | null;
  }>({
    draw: (draw) => {
      draw.diskValues();
      const { damageable, random } = draw;
      const node = damageable[random.integer(0, damageable.length)];
      if (node === undefined) return null;

      const file =
        (
          [
            'log',
            'log',
            'log',
            'vote',
            'mark',
            'snapshot',
            'snapshot',
            'history',
            'small',
            'small',
          ] as const
        )[random.integer(0, 10)] ?? 'log';

      const place = random.next();
      const bit = random.integer(0, 8);
      const downMs = draw.ms(20, 1_000);
      return { node, file, place, bit, downMs: downMs % 3 === 0 ? null : downMs };
    },
    inject: (node, { file, place, bit, downMs }, { cluster, later, note }) => {
      // No leader repairs the log of a removed node.
      if (!cluster.canSpareDisks([node.id]) || !cluster.committedMembers.includes(node.id)) return;
      if (node.folder.kind !== 'own') return;

      // Without a majority of votes the cluster must halt.
      const { voters } = cluster;
      const withoutVote = voters.filter((other) => other !== node && !other.keepsVote).length;
      if (withoutVote > 0 && 2 * (withoutVote + 1) >= voters.length) return;

      // A simulated node whose first start was interrupted has only one copy of the vote, which
      // must not be damaged.
      if (file === 'vote' && node.disk.paths(/\/meta-a$/).length === 0) return;
      if (downMs !== null) node.crash('stopped for bit rot');
      note(node.id, `rot ${cluster.flipBit(node, ROTTING_FILES[file], place, bit)}`);
      if (downMs !== null) later(downMs, () => node.start());
    },
  }),

  /**
   * One operation finds the disk full, after `passed` more of its kind. With `downMs`, it is among
   * those of the next start.
   */
  'space-error': defineSimNodeFault<
    SimDiskFaultOptions & {
      readonly operation: SimDiskOperationKind;
      readonly passed: number;
      readonly downMs: number | null;
    }
  >({
    inject: (node, { operation, passed, downMs }, { later }) => {
      node.disk.failNext(operation, passed, 'ENOSPC');
      if (downMs === null) return;
      node.crash('killed before a space-error');
      later(downMs, () => node.start());
    },
  }),

  /** The disks of all other nodes fill up at once, and cannot even overwrite their logs. */
  'full-peers': defineSimNodeFault<SimDiskFaultOptions & { readonly forMs: number }>({
    inject: (node, { forMs }, { cluster, later }) => {
      for (const { disk } of [...cluster.nodes.values()].filter((other) => other !== node)) {
        disk.fill(true, 'copy-on-write');
        later(forMs, () => disk.fill(false));
      }
    },
  }),

  'open-error': defineFileError('open'),
  'read-error': defineFileError('read'),
  'rename-error': defineFileError('rename'),

  /**
   * Machines return with empty disks, each after its time in `awayMs`. Nothing happens unless
   * another node has entries.
   */
  'new-disk': defineSimFault<{
    readonly nodes: readonly NodeId[];
    readonly awayMs: readonly number[];
    readonly isMajority?: true;
  }>({
    inject: ({ nodes: ids, awayMs, isMajority }, context) => {
      const { cluster, find, later } = context;
      if (isMajority && cluster.membersMayChange) return loseMostDisks(awayMs, context);
      if (!cluster.canLoseDisks(ids)) return;
      if (isMajority) context.memberChanges.heal();
      for (const [i, id] of ids.entries()) {
        const node = find(id);
        if (node === null || context.folders.lacksVolume(node)) continue;
        cluster.replaceDisk(node);
        later(awayMs[i] ?? 0, () => node.start());
      }
    },
  }),
};
