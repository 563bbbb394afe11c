/**
 * The prompt for the filter of a list. The list is filtered while the user types, and Esc restores
 * the previous filter.
 */
import {
  EMPTY_LINE_EDITOR_STATE,
  type LineEditorState,
  replaceEditorText,
} from '../../../shell/line-editor.ts';
import { keyName } from '../../input/key-input.ts';
import type { Filter, Overlay } from '../../state/pane.ts';
import { typeIntoSearch } from '../../state/search-field.ts';
import { closed, type State, withOverlay } from '../../state/state.ts';
import { renderPromptLine } from '../../widgets/prompt.ts';

interface FilterPrompt {
  readonly type: 'filter';
  readonly filter: Filter;
  readonly line: LineEditorState;
  readonly before: string;
}

export const filterPrompt: Overlay<FilterPrompt> = {
  type: 'filter',
  kind: 'prompt',
  isField: () => true,
  opens: {
    filter: (state, { filter }) => {
      const before = filter.get(state);
      return withOverlay<FilterPrompt>(state, {
        type: 'filter',
        filter,
        before,
        line: replaceEditorText(EMPTY_LINE_EDITOR_STATE, before),
      });
    },
  },
  statusLine: (_, { filter, line }, width, glyphs) =>
    renderPromptLine(` ${filter.label}: `, line, width, glyphs),
  hints: (_, { filter }) => [['Enter', 'apply'], ['Esc', 'cancel'], ...(filter.examples ?? [])],
  onKey: (state, own, key) => {
    const filterBy = (text: string): State =>
      own.filter.get(state) === text ? state : own.filter.set(state, text);
    if (keyName(key) === 'escape') return closed(own.filter.stop?.(state) ?? filterBy(own.before));
    if (keyName(key) === 'down') return closed(state);

    const { line, isSubmitted } = typeIntoSearch(own.line, key);
    return isSubmitted ? closed(state) : withOverlay(filterBy(line.text), { ...own, line });
  },
};
