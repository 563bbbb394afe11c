/** Handles the mouse wheel in the console. It scrolls text and lists, and never acts as a key in a typed line. */
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import { scrollConsoleShellTranscript } from '../views/transcript.ts';
import { handleConsoleAction } from './update-actions.ts';
import { handleConsoleOverlayKey } from './update-overlay.ts';

/** Rows that one step of the mouse wheel scrolls. A cursor on nodes, links or faults moves by one row instead. */
const WHEEL_ROWS = 3;

export function handleConsoleMouseWheel(state: ConsoleState, direction: 'up' | 'down'): ConsoleUpdateResult<ConsoleState> {
  const { overlay, view } = state;
  if (overlay === null) {
    if (view === 'shell')
      return { state: scrollConsoleShellTranscript(state, direction === 'up' ? WHEEL_ROWS : -WHEEL_ROWS), effects: [] };
    return repeat(state, view === 'keys' || view === 'events' ? WHEEL_ROWS : 1, (each) => handleConsoleAction(each, direction));
  }
  if (['command', 'filter', 'edit', 'confirm', 'event'].includes(overlay.type)) return { state, effects: [] };
  const rows = overlay.type === 'menu' ? 1 : WHEEL_ROWS;
  return repeat(state, rows, (each) =>
    each.overlay === null
      ? { state: each, effects: [] }
      : handleConsoleOverlayKey(each, each.overlay, { type: 'key', name: direction }),
  );
}

function repeat(
  state: ConsoleState,
  times: number,
  step: (state: ConsoleState) => ConsoleUpdateResult<ConsoleState>,
): ConsoleUpdateResult<ConsoleState> {
  let result: ConsoleUpdateResult<ConsoleState> = { state, effects: [] };
  for (let i = 0; i < times; i += 1) {
    const next = step(result.state);
    result = { state: next.state, effects: [...result.effects, ...next.effects] };
  }
  return result;
}
