/** The line that `/` opens. */

import {
  applyLineEditorInput,
  type LineEditorInputEvent,
  type LineEditorState,
} from '../../shell/line-editor.ts';
import { slot } from './slot.ts';

/**
 * The text after a `/` where nothing can be searched. It goes to this line, because its letters
 * would otherwise act as shortcuts, or answer a question.
 */
export const idleSearch = slot<{ readonly line: LineEditorState | null }>({ line: null });

export function typeIntoSearch(
  line: LineEditorState,
  key: LineEditorInputEvent,
): { readonly line: LineEditorState; readonly isSubmitted: boolean } {
  // A search is not a command, so a paste needs no quotes.
  const typed =
    key.type === 'paste'
      ? ({ type: 'text', text: key.text.trim().replace(/\s/g, ' ') } as const)
      : key;

  const { state, effect } = applyLineEditorInput(line, typed, []);
  return { line: effect === null ? state : line, isSubmitted: effect === 'submit' };
}
