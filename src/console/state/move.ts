/** Takes back a move of the cursor in any view, and keeps the data that have arrived since. */

import { takeEffects } from './messages.ts';
import type { Slot } from './slot.ts';
import type { State } from './state.ts';

export interface Move {
  readonly before: State;
  readonly after: State;
}

type Fields = Readonly<Record<string, unknown>>;

export function takeBackMove(state: State, move: Move): State {
  // A move that has submitted something, as in Links, stays.
  if (move.after.transcript !== move.before.transcript) return state;
  const [before, after] = [takeEffects(move.before).state, takeEffects(move.after).state];
  let next = before.nodeCursor === after.nodeCursor ? state : { ...state, nodeCursor: before.nodeCursor };
  if (state.overlay === after.overlay) next = { ...next, overlay: before.overlay };
  if (state.flash === after.flash) next = { ...next, flash: before.flash };
  for (const own of after.slots.keys() as Iterable<Slot<Fields>>) {
    const [old, moved] = [own.get(before), own.get(after)];
    const changed = Object.entries(old).filter(([name, value]) => value !== moved[name] && name !== 'effects');
    // A move in a paged list may have loaded other rows, so the list returns as a whole.
    if (changed.length > 0) next = own.set(next, 'loading' in old ? { ...old, loading: null } : Object.fromEntries(changed));
  }
  return next;
}
