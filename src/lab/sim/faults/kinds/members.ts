/** Member changes during a simulated run, which are scheduled like faults. */
import type { NodeId } from '../../../../base/brand.ts';
import { defineSimFault } from './descriptor.ts';
import type { SimFaultTarget } from './draw.ts';

export const SIM_MEMBER_FAULTS = {
  /** Scheduled like a simulated fault: a new machine with an empty disk joins the cluster. */
  'add-member': defineSimFault<{ readonly node: NodeId; readonly staysLearner: boolean }>({
    inject: ({ node, staysLearner }, { memberChanges }) => memberChanges.add(node, staysLearner),
  }),
  'remove-member': defineSimFault<{ readonly node: SimFaultTarget }>({
    inject: ({ node }, { memberChanges }) => memberChanges.remove(node),
  }),
  /** Scheduled like a simulated fault: a member of the cluster gets another address. */
  'update-member': defineSimFault<{ readonly node: SimFaultTarget }>({
    inject: ({ node }, { memberChanges }) => memberChanges.update(node),
  }),
};
