/** The keys of the lease list, which the keys view shows instead of the keys. */
import { visibleListHeight } from '../drawing/layout.ts';
import type { ConsoleAction } from '../input/console-action.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import { showFlashMessage } from '../update/flash.ts';
import { runConsoleCommandLine } from '../update/update-commands.ts';
import { filterLeases, leaseCursor } from './lease-state.ts';

const FOR_KEYS: readonly ConsoleAction[] = [
  'new-key',
  'edit-key',
  'edit-in-editor',
  'restore-version',
  'search-keys',
  'key-usage',
];

const still = (state: ConsoleState): ConsoleUpdateResult<ConsoleState> => ({ state, effects: [] });

export function selectLease(state: ConsoleState, position: number): ConsoleState {
  const leases = filterLeases(state);
  const selected = leases[Math.max(0, Math.min(leases.length - 1, position))]?.id ?? null;
  return { ...state, leases: { ...state.leases, selected } };
}

/** Null for actions that mean the same as in other lists. */
export function handleLeaseAction(state: ConsoleState, action: ConsoleAction): ConsoleUpdateResult<ConsoleState> | null {
  const { isOpen } = state.leases;
  if (state.view !== 'keys') return null;
  if (action === 'leases' || (isOpen && action === 'back' && state.filters.leases === ''))
    return still({ ...state, leases: { ...state.leases, isOpen: !isOpen } });
  if (!isOpen) return null;
  if (FOR_KEYS.includes(action))
    return still(showFlashMessage(state, 'This works in the list of keys. Esc returns to it.', 'info'));
  const page = visibleListHeight(state);
  const steps: Partial<Record<ConsoleAction, number>> = {
    up: -1,
    down: 1,
    'page-up': -page,
    'page-down': page,
    first: -Infinity,
    last: Infinity,
  };
  const step = steps[action];
  if (step !== undefined) return still(selectLease(state, leaseCursor(state) + step));
  if (action !== 'open' && action !== 'delete-key' && action !== 'copy') return null;
  const lease = state.moment === null ? filterLeases(state)[leaseCursor(state)] : undefined;
  if (lease === undefined) return still(showFlashMessage(state, 'No lease under the cursor.', 'info'));
  if (action === 'copy')
    return {
      state: showFlashMessage(state, `Copied ${lease.id}, if your terminal allows it (OSC 52).`, 'info'),
      effects: [{ type: 'copy', text: String(lease.id) }],
    };
  return runConsoleCommandLine(state, action === 'open' ? `lease ttl ${lease.id} --keys` : `lease revoke ${lease.id}`, 'key');
}
