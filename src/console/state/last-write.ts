/** The last typed write, and whether its answer offers its journey. */

import { isJourney } from '../../explain/journey/journey.ts';
import { keyFor } from '../input/keymap.ts';
import type { TypedWrite } from './messages.ts';
import { slot } from './slot.ts';
import type { State } from './state.ts';

export const lastWrite = slot<TypedWrite>({ id: null, label: '', journey: 'no-write' });

/**
 * Null if the command with this id has no journey, or if the user has given the key to another
 * action.
 */
export function findJourneyKey(state: State, id: number | null): string | null {
  const write = lastWrite.get(state);
  if (write.id !== id || !isJourney(write.journey)) return null;
  const hasKey = state.keymap.some(({ action, keys }) => action === 'journey' && keys.length > 0);
  return hasKey ? keyFor(state.keymap, 'journey') : null;
}
