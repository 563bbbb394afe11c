/**
 * Mistakes with the data folders of simulated nodes. folder-operator.ts carries them out, and
 * wrong-folders.ts draws them.
 */
import type { NodeId } from '../../../../base/brand.ts';
import { defineSimFault, defineSimNodeFault } from './descriptor.ts';

export interface OnNode {
  readonly node: NodeId;
}

export const SIM_FOLDER_FAULTS = {
  'copy-folder': defineSimNodeFault<OnNode>({
    inject: (node, _, { folders }) => folders.copy(node),
  }),

  'restore-folder': defineSimNodeFault<
    OnNode & { readonly age: number; readonly downMs: number; readonly keepsFlag: boolean }
  >({
    inject: (node, { age, downMs, keepsFlag }, { folders }) =>
      folders.restore(node, age, downMs, keepsFlag),
  }),

  'roll-back-folders': defineSimFault<{
    readonly nodes: readonly NodeId[];
    readonly absent: readonly NodeId[];
    readonly silence: 'hang' | 'reboot';
  }>({
    inject: ({ nodes, absent, silence }, { find, folders }) =>
      folders.rollBack(
        nodes.flatMap((id) => find(id) ?? []),
        absent.flatMap((id) => find(id) ?? []),
        silence,
      ),
  }),

  'clone-folder': defineSimNodeFault<
    OnNode & { readonly age: number; readonly hasOwnAddress: boolean; readonly forMs: number }
  >({
    inject: (node, { age, hasOwnAddress, forMs }, { folders }) =>
      folders.clone(node, age, hasOwnAddress, forMs),
  }),

  'swap-folders': defineSimNodeFault<OnNode & { readonly other: NodeId; readonly forMs: number }>({
    inject: (node, { other, forMs }, { find, folders }) => {
      const second = find(other);
      if (second !== null) folders.swap(node, second, forMs);
    },
  }),

  unmount: defineSimNodeFault<OnNode & { readonly downMs: number; readonly forMs: number }>({
    inject: (node, { downMs, forMs }, { folders }) => folders.unmount(node, downMs, forMs),
  }),

  'unmount-in-use': defineSimNodeFault<OnNode>({
    inject: (node, _, { folders }) => folders.detach(node),
  }),

  'unmount-all': defineSimFault<{ readonly elections: number; readonly gapMs: number }>({
    inject: ({ elections, gapMs }, { folders }) => folders.unmountAll(elections, gapMs),
  }),

  'rehearsal-folder': defineSimNodeFault<
    OnNode & { readonly forMs: number; readonly newDisks?: readonly NodeId[] }
  >({
    inject: (node, { forMs, newDisks = [] }, { find, folders }) =>
      folders.rehearse(
        node,
        forMs,
        newDisks.flatMap((id) => find(id) ?? []),
      ),
  }),
};
