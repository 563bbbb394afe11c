/**
 * A driver gives one handler for each group of actions that it supports. Commands and keys are
 * offered for those groups.
 */
import { ClusterError } from '../base/cluster-error.ts';
import type {
  ActionGroup,
  ActionGroups,
  ActionOptions,
  ClusterAction,
  ClusterActionResult,
} from './actions.ts';
import { isClientFaultAction } from './faults/client-faults.ts';
import { isNodeFaultAction, PROCESS_AND_LINK_FAULTS } from './faults/cluster-faults.ts';

type Handler<Action> = (
  action: Action,
  options: ActionOptions,
) => Promise<ClusterActionResult> | ClusterActionResult;

export type ActionHandlers = { readonly [Group in ActionGroup]?: Handler<ActionGroups[Group]> };

const GROUPS = {
  restart: 'process-faults',
  resume: 'process-faults',
  heal: 'process-faults',
  undo: 'process-faults',
  transfer: 'transfer-leadership',
  campaign: 'elections',
  'add-member': 'member-changes',
  'remove-member': 'member-changes',
  'promote-member': 'member-changes',
  'update-member': 'member-changes',
  refill: 'refill',
  trust: 'trust',
  compact: 'compaction',
  defragment: 'defragmentation',
  disarm: 'alarms',
  stop: 'stop-cluster',
} as const;

const isFault = (type: string): type is keyof typeof PROCESS_AND_LINK_FAULTS =>
  Object.hasOwn(PROCESS_AND_LINK_FAULTS, type);

export function groupOf(action: ClusterAction): ActionGroup {
  if (isClientFaultAction(action)) return 'client-faults';
  if (isNodeFaultAction(action)) return 'node-faults';
  return isFault(action.type) ? PROCESS_AND_LINK_FAULTS[action.type].needs : GROUPS[action.type];
}

export const groupsOf = (handlers: ActionHandlers): readonly ActionGroup[] =>
  Object.keys(handlers) as ActionGroup[];

/**
 * Undefined if the action's group has no handler. The cast is safe because the action selects its
 * handler.
 */
export function runHandler(
  handlers: ActionHandlers,
  action: ClusterAction,
  options: ActionOptions = {},
): ReturnType<Handler<ClusterAction>> | undefined {
  return (handlers[groupOf(action)] as Handler<ClusterAction> | undefined)?.(action, options);
}

/** An action calls this after each wait, until it has begun to change something. */
export function throwIfInterrupted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) {
    throw new ClusterError('The command was interrupted, so nothing was changed.');
  }
}
