/** Computes the area of the console that remains for a view above a lesson's text. */

import type { TerminalSize } from '../state/screen.ts';
import type { ConsoleState } from '../state/state.ts';
import { renderLessonPane } from '../views/lesson-pane.ts';
import { type ConsoleViewArea, consoleViewBodyRows } from './layout.ts';
import type { TerminalRow } from './rows.ts';
import { type TerminalGlyphs, UTF8_GLYPHS } from './theme.ts';

export function renderActiveLesson(
  { lesson, size }: Pick<ConsoleState, 'lesson' | 'size'>,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  return lesson === null ? [] : renderLessonPane(lesson, size.columns, consoleViewBodyRows(size), glyphs);
}

/** Returns the terminal size without the rows that the lesson's text takes. */
export function subtractLessonHeight({ columns, rows }: TerminalSize, pane: readonly TerminalRow[]): TerminalSize {
  return { columns, rows: rows - pane.length };
}

export function computeViewArea(state: Pick<ConsoleState, 'lesson' | 'size'>): ConsoleViewArea {
  const size = subtractLessonHeight(state.size, renderActiveLesson(state, UTF8_GLYPHS));
  return { width: size.columns, height: consoleViewBodyRows(size) };
}
