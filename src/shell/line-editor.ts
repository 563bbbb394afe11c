/**
 * The editor for commands and values, with readline's keys. It is a pure reducer: (state, key,
 * history) -> state and, sometimes, an effect. The text may have several lines and any control
 * character; whatever draws it must escape them.
 */
import { measureTextWidth, textPrefixOfWidth } from '../base/text/cell-width.ts';
import {
  nextGraphemeBoundary,
  nextWordEnd,
  previousGraphemeBoundary,
  previousWhitespaceWordStart,
  previousWordStart,
} from '../base/text/graphemes.ts';
import { readCommands } from './command-reader.ts';
import { fitPasteToCommand, restoreLineEnds } from './pasted-text.ts';

/**
 * Input of the command line editor. `text` may have several characters, since fast typing arrives
 * in one chunk.
 */
export type LineEditorInputEvent =
  | { readonly type: 'text'; readonly text: string }
  /** Text that the user pasted (bracketed paste). It never submits the command line. */
  | { readonly type: 'paste'; readonly text: string }
  /** A key that produces no text, such as `ctrl-a`, `alt-b`, `left`, `backspace` or `enter`. */
  | { readonly type: 'key'; readonly name: string };

export interface LineEditorState {
  readonly text: string;
  /** Cursor position in the edited command line in UTF-16 units, always between two graphemes. */
  readonly cursor: number;
  /** Text that Ctrl-K, Ctrl-U or Ctrl-W deleted from the command line; Ctrl-Y inserts it. */
  readonly killed: string;
  /**
   * Number of the history line that the editor shows, counted from the newest (0); null if a new
   * line is being written.
   */
  readonly recalled: number | null;
  /** The unfinished new command line, kept while the editor shows a history line. */
  readonly draft: string;
  /**
   * A Ctrl-R search: its query, the number of the history line that was found, and the text before
   * the search.
   */
  readonly search: {
    readonly query: string;
    readonly found: number | null;
    readonly before: string;
  } | null;
}

export type LineEditorEffect =
  'submit' | 'cancel' | 'end-of-input' | 'complete' | 'redraw' | 'explain-open-value' | null;

/** The answer to Ctrl-D, with which other programs end a text of several lines. */
export const OPEN_VALUE_HINT =
  'The value is still open. Close its quote or bracket, or press Ctrl-C.';

export interface LineEditorResult {
  readonly state: LineEditorState;
  readonly effect: LineEditorEffect;
}

/** Enough for one value of the largest size. Longer input is refused. */
export const MAX_UNITS = 2_200_000;

export const EMPTY_LINE_EDITOR_STATE: LineEditorState = {
  text: '',
  cursor: 0,
  killed: '',
  recalled: null,
  draft: '',
  search: null,
};

export function clearEditorLine(state: LineEditorState): LineEditorState {
  return { ...EMPTY_LINE_EDITOR_STATE, killed: state.killed };
}

export function replaceEditorText(
  state: LineEditorState,
  text: string,
  cursor = text.length,
): LineEditorState {
  return { ...state, text, cursor, recalled: null, search: null };
}

/**
 * Applies one input to the command line editor. `history` is ordered from the oldest to the newest
 * line. Never throws.
 */
export function applyLineEditorInput(
  state: LineEditorState,
  key: LineEditorInputEvent,
  history: readonly string[],
): LineEditorResult {
  if (state.search !== null) return editSearch(state, state.search, key, history);
  if (key.type === 'text') return withoutEffect(insert(state, stripControls(key.text)));
  if (key.type === 'paste') {
    return withoutEffect(
      insert(state, fitPasteToCommand(state.text.slice(0, state.cursor), key.text)),
    );
  }

  const moved =
    key.name === 'up' || key.name === 'down'
      ? moveByLines(state, key.name === 'up' ? -1 : 1)
      : state;
  if (moved !== state) return withoutEffect(moved);

  const recalled = recallKey(state, key.name, history);
  if (recalled !== null) return withoutEffect(recalled);

  const effect = effectOf(state, key.name);
  if (effect !== null) return { state, effect };

  const edit = EDITS[key.name];
  return withoutEffect(edit === undefined ? state : edit(state));
}

/** A write whose key is complete, so that Tab has nothing left to complete in an open word. */
const AFTER_KEY = /^\s*:?(?:put|set)\s+(?:"[^"]*"|'[^']*'|[^\s"'-][^\s"']*)\s/i;

/** Whether the text ends inside a value that has several lines, or may get them. */
function endsInValue(text: string): boolean {
  const { commands, isOpen } = readCommands(text);
  const last = commands.at(-1)?.text ?? '';
  return isOpen && (last.includes('\n') || AFTER_KEY.test(last));
}

/**
 * Like `applyLineEditorInput`, but Enter begins a new line while a word of the command is open, and
 * Tab is text inside a value.
 */
export function applyCommandInput(
  state: LineEditorState,
  key: LineEditorInputEvent,
  history: readonly string[],
): LineEditorResult {
  const result = applyLineEditorInput(state, key, history);
  const { text, cursor } = result.state;
  if (result.effect === 'complete' && endsInValue(text.slice(0, cursor))) {
    return withoutEffect(insert(result.state, '\t'));
  }
  const isEndKey =
    key.type === 'key' && key.name === 'ctrl-d' && state.cursor === state.text.length;
  if (isEndKey && endsInValue(text)) return { ...result, effect: 'explain-open-value' };
  if (result.effect !== 'submit' || !readCommands(text).isOpen) return result;

  // Outside of a value, a line end would make two commands.
  const isInValue = cursor === text.length || readCommands(text.slice(0, cursor)).isOpen;
  return withoutEffect(insert(moveTo(result.state, isInValue ? cursor : text.length), '\n'));
}

const DELETING_KEYS = ['backspace', 'ctrl-h', 'ctrl-u', 'ctrl-w', 'alt-backspace'];

/**
 * Edits a field whose cursor stays at its end. Null unless the key types or deletes; a paste does
 * neither.
 */
export function editAtEnd(text: string, key: LineEditorInputEvent): string | null {
  if (key.type === 'text') return text + stripControls(key.text);
  if (key.type === 'paste' || !DELETING_KEYS.includes(key.name)) return null;
  return EDITS[key.name]?.(replaceEditorText(EMPTY_LINE_EDITOR_STATE, text)).text ?? null;
}

const PAGE_LINES = 10;
const LINE_MOVES: Readonly<Record<string, number>> = {
  up: -1,
  down: 1,
  'page-up': -PAGE_LINES,
  'page-down': PAGE_LINES,
};

/**
 * Applies one input to a value that was `stored` before the edit. A paste is taken literally, and
 * Tab is a tab.
 */
export function applyValueEditorInput(
  state: LineEditorState,
  key: LineEditorInputEvent,
  stored = '',
): LineEditorState {
  if (key.type === 'text') return insert(state, stripControls(key.text));
  if (key.type === 'paste') {
    return insert(state, restoreLineEnds(key.text, lineEndOf(state.text, stored)));
  }
  if (key.name === 'enter' || key.name === 'ctrl-n') {
    return insert(state, lineEndOf(state.text, stored));
  }
  if (key.name === 'tab') return insert(state, '\t');
  const lines = LINE_MOVES[key.name];
  return lines === undefined ? (EDITS[key.name]?.(state) ?? state) : moveByLines(state, lines);
}

export const hasMixedLineEnds = (text: string): boolean =>
  text.includes('\r\n') && /(?<!\r)\n/.test(text);

/**
 * A new line ends as all lines of `text` do. If they differ, as after a paste, the first line of
 * the stored value decides.
 */
export function lineEndOf(text: string, stored: string): string {
  const model = hasMixedLineEnds(text) ? stored : text;
  return model[model.indexOf('\n') - 1] === '\r' ? '\r\n' : '\n';
}

/** The bounds of the line that contains `at`, without its line end. */
export function lineAround(
  text: string,
  at: number,
): { readonly start: number; readonly end: number } {
  const start = at === 0 ? 0 : text.lastIndexOf('\n', at - 1) + 1;
  const feed = text.indexOf('\n', at);
  if (feed < 0) return { start, end: text.length };
  return { start, end: feed > start && text[feed - 1] === '\r' ? feed - 1 : feed };
}

const lineStart = ({ text, cursor }: LineEditorState): number => lineAround(text, cursor).start;
const lineEnd = ({ text, cursor }: LineEditorState): number => lineAround(text, cursor).end;

/** Stands for a control character, such as a tab, whose escape takes two cells. */
const WIDE_SPACE = '\u3000';

/** Keeps the column on the screen. Returns `state` itself if there is no line in that direction. */
function moveByLines(state: LineEditorState, count: number): LineEditorState {
  const { text, cursor } = state;
  const from = lineStart(state);
  let start = from;
  for (let i = 0; i < Math.abs(count); i += 1) {
    start =
      count < 0
        ? lineAround(text, Math.max(0, start - 1)).start
        : text.indexOf('\n', start) + 1 || start;
  }

  if (start === from) return state;
  const column = measureTextWidth(text.slice(from, cursor).replace(/\p{Cc}/gu, WIDE_SPACE));
  const line = text.slice(start, lineAround(text, start).end).replace(/\p{Cc}/gu, WIDE_SPACE);
  return moveTo(
    state,
    boundaryFrom(text, start + (column === 0 ? 0 : textPrefixOfWidth(line, column).length)),
  );
}

const withoutEffect = (state: LineEditorState): LineEditorResult => ({ state, effect: null });

function effectOf(state: LineEditorState, name: string): LineEditorEffect {
  if (name === 'enter' || name === 'ctrl-j' || name === 'ctrl-m') return 'submit';
  if (name === 'tab' || name === 'ctrl-i') return 'complete';
  if (name === 'ctrl-c') return 'cancel';
  if (name === 'ctrl-l') return 'redraw';
  if (name === 'ctrl-d' && state.text === '') return 'end-of-input';
  return null;
}

export const isEditingKey = (name: string): boolean => Object.hasOwn(EDITS, name);

const EDITS: Readonly<Record<string, (state: LineEditorState) => LineEditorState>> = {
  'ctrl-a': (state) => moveTo(state, lineStart(state)),
  home: (state) => moveTo(state, lineStart(state)),
  'ctrl-e': (state) => moveTo(state, lineEnd(state)),
  end: (state) => moveTo(state, lineEnd(state)),
  'ctrl-b': (state) => moveTo(state, previousGraphemeBoundary(state.text, state.cursor)),
  left: (state) => moveTo(state, previousGraphemeBoundary(state.text, state.cursor)),
  'ctrl-f': (state) => moveTo(state, nextGraphemeBoundary(state.text, state.cursor)),
  right: (state) => moveTo(state, nextGraphemeBoundary(state.text, state.cursor)),
  'alt-b': (state) => moveTo(state, previousWordStart(state.text, state.cursor)),
  'ctrl-left': (state) => moveTo(state, previousWordStart(state.text, state.cursor)),
  'alt-left': (state) => moveTo(state, previousWordStart(state.text, state.cursor)),
  'alt-right': (state) => moveTo(state, nextWordEnd(state.text, state.cursor)),
  'ctrl-home': (state) => moveTo(state, 0),
  'ctrl-end': (state) => moveTo(state, state.text.length),
  'alt-f': (state) => moveTo(state, nextWordEnd(state.text, state.cursor)),
  'ctrl-right': (state) => moveTo(state, nextWordEnd(state.text, state.cursor)),
  backspace: (state) =>
    remove(state, previousGraphemeBoundary(state.text, state.cursor), state.cursor),
  'ctrl-h': (state) =>
    remove(state, previousGraphemeBoundary(state.text, state.cursor), state.cursor),
  delete: (state) => remove(state, state.cursor, nextGraphemeBoundary(state.text, state.cursor)),
  'ctrl-d': (state) => remove(state, state.cursor, nextGraphemeBoundary(state.text, state.cursor)),
  'ctrl-k': (state) =>
    kill(
      state,
      state.cursor,
      Math.max(lineEnd(state), nextGraphemeBoundary(state.text, state.cursor)),
    ),
  'ctrl-u': (state) => kill(state, lineStart(state), state.cursor),
  'ctrl-w': (state) =>
    kill(state, previousWhitespaceWordStart(state.text, state.cursor), state.cursor),
  'alt-backspace': (state) =>
    kill(state, previousWordStart(state.text, state.cursor), state.cursor),
  'alt-d': (state) => kill(state, state.cursor, nextWordEnd(state.text, state.cursor)),
  'ctrl-y': (state) => insert(state, state.killed),
  'ctrl-t': transpose,
};

function moveTo(state: LineEditorState, cursor: number): LineEditorState {
  return { ...state, cursor };
}

function insert(state: LineEditorState, text: string): LineEditorState {
  if (text === '' || state.text.length + text.length > MAX_UNITS) return state;
  const joined = state.text.slice(0, state.cursor) + text + state.text.slice(state.cursor);
  return {
    ...state,
    text: joined,
    cursor: boundaryFrom(joined, state.cursor + text.length),
    recalled: null,
  };
}

/**
 * Moves `at` to the end of its grapheme, since inserted text may combine with the text around it.
 */
function boundaryFrom(text: string, at: number): number {
  return at === 0
    ? 0
    : Math.max(at, nextGraphemeBoundary(text, previousGraphemeBoundary(text, at)));
}

function remove(state: LineEditorState, from: number, to: number): LineEditorState {
  const text = state.text.slice(0, from) + state.text.slice(to);
  return { ...state, text, cursor: boundaryFrom(text, from), recalled: null };
}

function kill(state: LineEditorState, from: number, to: number): LineEditorState {
  return from === to ? state : { ...remove(state, from, to), killed: state.text.slice(from, to) };
}

function transpose(state: LineEditorState): LineEditorState {
  const end =
    state.cursor === state.text.length
      ? state.cursor
      : nextGraphemeBoundary(state.text, state.cursor);
  const middle = previousGraphemeBoundary(state.text, end);
  const start = previousGraphemeBoundary(state.text, middle);
  if (start === middle) return state;
  const swapped = state.text.slice(middle, end) + state.text.slice(start, middle);
  const text = state.text.slice(0, start) + swapped + state.text.slice(end);
  return { ...state, text, cursor: boundaryFrom(text, end), recalled: null };
}

function stripControls(text: string): string {
  return text.replace(/\p{Cc}/gu, '').toWellFormed();
}

function recallKey(
  state: LineEditorState,
  name: string,
  history: readonly string[],
): LineEditorState | null {
  if (name === 'ctrl-r') {
    return { ...state, search: { query: '', found: null, before: state.text } };
  }
  if (name === 'up' || name === 'ctrl-p') {
    return recall(state, state.recalled === null ? 0 : state.recalled + 1, history);
  }
  if (name !== 'down' && name !== 'ctrl-n') return null;
  if (state.recalled === null) return state;
  if (state.recalled === 0) {
    return { ...state, text: state.draft, cursor: state.draft.length, recalled: null };
  }

  return recall(state, state.recalled - 1, history);
}

function recall(
  state: LineEditorState,
  recalled: number,
  history: readonly string[],
): LineEditorState {
  const text = history[history.length - 1 - recalled];
  if (text === undefined) return state;
  return {
    ...state,
    text,
    cursor: text.length,
    recalled,
    draft: state.recalled === null ? state.text : state.draft,
  };
}

export const hasNoMatch = ({ query, found }: NonNullable<LineEditorState['search']>): boolean =>
  query !== '' && found === null;

function editSearch(
  state: LineEditorState,
  search: NonNullable<LineEditorState['search']>,
  key: LineEditorInputEvent,
  history: readonly string[],
): LineEditorResult {
  if (key.type !== 'key') {
    return withoutEffect(seek(state, search.query + stripControls(key.text), 0, history));
  }

  const query = editAtEnd(search.query, key);
  if (query !== null) return withoutEffect(seek(state, query, 0, history));

  switch (key.name) {
    case 'ctrl-r':
    case 'up':
      return withoutEffect(
        seek(state, search.query, search.found === null ? 0 : search.found + 1, history),
      );
    case 'ctrl-g':
    case 'ctrl-c':
      return withoutEffect(replaceEditorText(state, search.before));
    case 'escape':
      return withoutEffect({ ...state, search: null });
    default:
      if (hasNoMatch(search) && effectOf(state, key.name) === 'submit') return withoutEffect(state);
      // Any other key ends the Ctrl-R search: it accepts the found line and then has its normal
      // effect.
      return applyLineEditorInput({ ...state, search: null }, key, history);
  }
}

/**
 * Shows the newest history line that contains the query, going back from line `from` (0 is the
 * newest).
 */
function seek(
  state: LineEditorState,
  query: string,
  from: number,
  history: readonly string[],
): LineEditorState {
  const before = state.search?.before ?? '';
  for (let age = from; query !== '' && age < history.length; age += 1) {
    const text = history[history.length - 1 - age] ?? '';
    const at = text.indexOf(query);
    if (at >= 0) {
      return {
        ...state,
        text,
        cursor: boundaryFrom(text, at),
        recalled: null,
        search: { query, found: age, before },
      };
    }
  }

  // The oldest match stays if there is none before it. The match of another query must not stay.
  if (from > 0) return state;
  return { ...replaceEditorText(state, before), search: { query, found: null, before } };
}
