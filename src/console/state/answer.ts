/**
 * The last command of the prompt. It stays below the view with its answer, and leaves the status
 * line to the cluster.
 */

import {
  measureTextWidth,
  sanitizeUntrustedText,
  wrapTextByWord,
} from '../../base/text/cell-width.ts';
import { ERROR_MARK } from '../../commands/failure.ts';
import { overlayOf } from './pane.ts';
import { slot } from './slot.ts';
import type { State, TranscriptEntry } from './state.ts';

/**
 * `id` is that of an entry of the transcript, and `fault` the fault that the command has injected.
 */
export const lastAnswer = slot<{ readonly id: number | null; readonly fault: number | null }>({
  id: null,
  fault: null,
});

/** The rows for an answer below its command. A longer one opens a page. */
export const ANSWER_ROWS = 2;
export const ANSWER_INDENT = '   ';
/** A lower terminal needs all of its rows for the view. */
const MIN_SCREEN_ROWS = 20;

/**
 * The debugger lists commands and their answers among its messages, where a step back takes them
 * away.
 */
export const keepsAnswers = ({ debug, size }: State): boolean =>
  debug === null && size.rows >= MIN_SCREEN_ROWS;

export function shownAnswer(state: State): TranscriptEntry | undefined {
  const { id } = lastAnswer.get(state);
  return id === null || !keepsAnswers(state)
    ? undefined
    : state.transcript.findLast((entry) => entry.id === id);
}

/**
 * An answer goes when a key or a click leads from `before` to another view. A success also goes
 * when a page replaces the view, but an error stays, since that page may be the help about it.
 */
export function dropSeenAnswer(state: State, before: State): State {
  const hasNewView = state.view !== before.view;
  const hasNewPage = overlayOf(state)?.isFull && state.overlay?.type !== before.overlay?.type;
  const seen = hasNewView || hasNewPage ? shownAnswer(before) : undefined;
  if (seen?.result == null || seen.id !== lastAnswer.get(state).id) return state;
  return hasNewView || seen.result.exit === 0 ? lastAnswer.reset(state) : state;
}

/**
 * The lines of an answer as one text. Null if it does not fit into `ANSWER_ROWS`, or wrapping would
 * change it.
 */
export function wrapAnswer(lines: readonly string[], columns: number): readonly string[] | null {
  if (lines.length > ANSWER_ROWS) return null;
  const room = columns - ANSWER_INDENT.length - 1;
  // A refusal names itself as one, and without the mark it fits into a row.
  const plain = lines.map((line, i) =>
    i === 0 ? line.replace(`${ERROR_MARK}Refused`, 'Refused') : line.trimStart(),
  );
  const texts = plain.map((line) => sanitizeUntrustedText(line, columns * (ANSWER_ROWS + 1)));
  if (texts.every((text) => measureTextWidth(text) <= room)) return texts;
  const whole = joinLines(texts, /^ +[a-z]/.test(lines[1] ?? ''));
  const rows = wrapTextByWord(whole, room, '');
  return rows.length <= ANSWER_ROWS && rows.join(' ') === whole ? rows : null;
}

/** Advice begins in lower case, so it continues the sentence before it. */
function joinLines([first = '', ...rest]: readonly string[], hasAdvice: boolean): string {
  const start = hasAdvice ? first.replace(/(?<!\.)\.$/, '') : first;
  return [start, ...rest].join(/[.!?]$/.test(start) ? ' ' : '; ');
}
