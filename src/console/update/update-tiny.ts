/** Handles keys while the terminal is too small for any view of the console. */
import type { LineEditorInputEvent } from '../../ops/shell/line-editor.ts';
import { keyPressName } from '../input/key-input.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState } from '../state/state.ts';
import { handleInterruptKey, requestConsoleQuit } from './update-commands.ts';
import { handleConsoleOverlayKey } from './update-overlay.ts';

/** On a tiny screen only quitting and answering a visible question are possible, so that nothing happens unseen. */
export function handleTinyScreenKey(state: ConsoleState, key: LineEditorInputEvent): ConsoleUpdateResult<ConsoleState> {
  const name = keyPressName(key);
  if (name === 'ctrl-z') return { state, effects: [{ type: 'suspend' }] };
  if (state.overlay?.type === 'confirm' && name !== 'ctrl-c') return handleConsoleOverlayKey(state, state.overlay, key);
  const open = state.overlay?.type === 'confirm' ? state : { ...state, overlay: null };
  if (name === 'ctrl-c') return handleInterruptKey(open);
  return name === 'q' ? requestConsoleQuit(open) : { state, effects: [] };
}
