/** Member changes during a simulated run, which are scheduled like faults. */
import type { NodeId } from '../../../../base/brand.ts';
import { defineSimFault } from './descriptor.ts';

export const SIM_MEMBER_FAULTS = {
  'add-member': defineSimFault<{ readonly node: NodeId; readonly staysLearner: boolean }>({
    inject: ({ node, staysLearner }, { memberChanges }) => memberChanges.add(node, staysLearner),
  }),
  'remove-member': defineSimFault<{ readonly node: NodeId | 'leader' }>({
    inject: ({ node }, { memberChanges }) => memberChanges.remove(node),
  }),
  'promote-member': defineSimFault<{ readonly node: NodeId; readonly isForced: boolean }>({
    inject: ({ node, isForced }, { memberChanges }) => memberChanges.promote(node, isForced),
  }),
  /**
   * The operator adds a node under the name of the member that was removed last, which the leader
   * must refuse.
   */
  'reuse-name': defineSimFault<object>({
    inject: (_, { memberChanges }) => memberChanges.reuseName(),
  }),
  'update-member': defineSimFault<{ readonly node: NodeId | 'leader' }>({
    inject: ({ node }, { memberChanges }) => memberChanges.update(node),
  }),
};
