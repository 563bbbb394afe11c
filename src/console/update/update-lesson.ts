/** Shows a lesson below the console's views, and passes the learner's keys to the lesson. */
import type { LessonPage, LessonUserInput } from '../../lab/lesson/shown.ts';
import { LESSON_PANE_TEXTS } from '../../lab/lesson/wording.ts';
import type { ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleState, LessonPaneState } from '../state/state.ts';
import { showFlashMessage } from './flash.ts';

const MAX_DIGITS = 6;

/** Shows a lesson page. A new page switches once to the view that it describes; the learner may then leave that view. */
export function applyLessonPageToConsoleState(state: ConsoleState, shown: LessonPage | null): ConsoleState {
  const before = state.lesson;
  if (shown === null) return over({ ...state, lesson: null }, before);
  if (before?.shown.page === shown.page) return { ...state, lesson: { ...before, shown } };
  const lesson: LessonPaneState = { shown, typed: '', folded: false };
  const opens = shown.scene !== null && !shown.past && state.overlay === null && state.moment === null;
  if (!opens || shown.scene === null || shown.scene === state.view) return { ...state, lesson };
  return { ...state, lesson, view: shown.scene, previous: state.view };
}

/** After a lesson's last page, shows a notice that tells how to continue. */
function over(state: ConsoleState, before: LessonPaneState | null): ConsoleState {
  if (before?.shown.kind !== 'end') return state;
  return showFlashMessage(state, LESSON_PANE_TEXTS.over[before.shown.language], 'info');
}

/** Handles a key press during a lesson; returns null if the lesson does not use the key. */
export function handleLessonKey(state: ConsoleState, name: string | null): ConsoleUpdateResult<ConsoleState> | null {
  const { lesson } = state;
  if (lesson === null || name === null || state.view === 'shell') return null;
  if (name === 'z') return still({ ...state, lesson: { ...lesson, folded: !lesson.folded } });
  if (name === 'Q') return { state, effects: [{ type: 'lesson', input: null }] };
  if (name === 'backspace') {
    if (lesson.typed === '') return told(state, { type: 'back' });
    return still(withTyped(state, lesson, lesson.typed.slice(0, -1)));
  }
  const { shown } = lesson;
  if (name === 'enter')
    return told(state, lesson.typed === '' ? { type: 'next' } : { type: 'guess', value: Number(lesson.typed) });
  if (name === 'r' && shown.repeats) return told(state, { type: 'repeat' });
  if (shown.past) return null;
  if (shown.kind === 'ask') {
    const choice = name.length === 1 ? 'abcd'.indexOf(name) : -1;
    return choice < 0 || choice >= shown.choices.length ? null : told(state, { type: 'choose', choice });
  }
  if (shown.kind === 'guess' && /^[0-9]$/.test(name)) {
    return still(withTyped(state, lesson, `${lesson.typed}${name}`.slice(0, MAX_DIGITS)));
  }
  return null;
}

const still = (state: ConsoleState): ConsoleUpdateResult<ConsoleState> => ({ state, effects: [] });

function told(state: ConsoleState, input: LessonUserInput): ConsoleUpdateResult<ConsoleState> {
  return { state, effects: [{ type: 'lesson', input }] };
}

function withTyped(state: ConsoleState, lesson: LessonPaneState, typed: string): ConsoleState {
  return { ...state, lesson: { ...lesson, typed } };
}
