/** Shows a lesson below the console's views, and passes the learner's keys to the lesson. */

import { LESSON_FAQ_ENTRIES } from '../../../explain/lesson-topics.ts';
import type { LessonPage, LessonUserInput } from '../../../lab/lesson/shown.ts';
import { LESSON_PANE_TEXTS } from '../../../lab/lesson/wording.ts';
import { runLine } from '../../actions/commands.ts';
import { bodyRows } from '../../drawing/layout.ts';
import { withoutTextCursor } from '../../drawing/rows.ts';
import { keyLabel } from '../../input/keymap.ts';
import { emit } from '../../state/messages.ts';
import { type Dock, type HelpEntry, isInField } from '../../state/pane.ts';
import { goTo, type LessonState, notify, type State } from '../../state/state.ts';
import { LESSON_LETTERS, lessonKey, lessonKeys } from './keys.ts';
import { renderLessonPane } from './view.ts';

const MAX_DIGITS = 6;

const labelsOf =
  (state: State) =>
  (letter: string): string =>
    keyLabel(lessonKey(state, letter));

/** The steps of an election take the lesson's place, and the lesson waits. */
const isCovered = ({ moment }: State): boolean => moment?.election !== undefined;

export const lessonDock: Dock = {
  render: (state, glyphs) => {
    if (state.lesson === null || isCovered(state)) return [];
    const rows = renderLessonPane(
      state.lesson,
      state.size.columns,
      bodyRows(state.size),
      glyphs,
      labelsOf(state),
    );
    const takesGuess = state.overlay === null && !isInField(state) && !state.lesson.shown.past;
    return takesGuess ? rows : rows.map(withoutTextCursor);
  },
  onKey,
  hints: (state) => {
    if (state.lesson === null || isCovered(state)) return [];
    const { kind, past, language, choices, exercise } = state.lesson.shown;
    return lessonKeys(
      kind,
      past || isQuestionHidden(state.lesson),
      choices.length,
      labelsOf(state),
      exercise !== undefined,
    ).map(({ key, hint }) => [key, hint[language]]);
  },
  isChinese: (state) => state.lesson?.shown.language === 'zh' && !isCovered(state),
  help: (state) => [...keyEntries(state), ...questionEntries(state)],
  update: (state, message) => (message.type === 'lesson' ? showPage(state, message.shown) : state),
};

/**
 * Shows a lesson page. A new page switches once to the view that it describes; the learner may then
 * leave that view.
 */
function showPage(state: State, shown: LessonPage | null): State {
  const before = state.lesson;
  if (shown === null) return over({ ...state, lesson: null }, before);
  if (before?.shown.page === shown.page) return { ...state, lesson: { ...before, shown } };
  const lesson: LessonState = { shown, typed: '', folded: false };
  const opens =
    shown.scene !== null && !shown.past && state.overlay === null && state.moment === null;
  // The narration may still say that the previous lesson has ended.
  const next = { ...state, lesson, narration: null };
  return opens && shown.scene !== null
    ? goTo(next, shown.scene === 'log' ? 'messages' : shown.scene)
    : next;
}

/** After a lesson's last page, shows a notice that says how to continue. */
function over(state: State, before: LessonState | null): State {
  if (before?.shown.kind !== 'end') return state;
  return notify(state, LESSON_PANE_TEXTS.over[before.shown.language]);
}

const isQuestionHidden = ({ folded, shown: { kind } }: LessonState): boolean =>
  folded && (kind === 'ask' || kind === 'guess');

const send = (state: State, input: LessonUserInput | null): State =>
  emit(state, { type: 'lesson', input });

const withTyped = (state: State, lesson: LessonState, typed: string): State => ({
  ...state,
  lesson: { ...lesson, typed },
});

function onKey(state: State, pressed: string): State | null {
  const { lesson } = state;
  if (lesson === null || isCovered(state)) return null;
  const letter = LESSON_LETTERS.find((each) => lessonKey(state, each) === pressed);
  if (letter === undefined && LESSON_LETTERS.includes(pressed)) return null;
  const name = letter ?? pressed;
  return onControlKey(state, lesson, name) ?? onAnswerKey(state, lesson, name);
}

/** Handles the keys that fold the lesson, leave it, or move through its pages. */
function onControlKey(state: State, lesson: LessonState, name: string): State | null {
  const { shown, typed } = lesson;
  switch (name) {
    case 'z':
      return { ...state, lesson: { ...lesson, folded: !lesson.folded } };
    case 'Q':
      return send(state, null);
    case 'X':
      return shown.exercise === undefined
        ? null
        : emit(send(state, { type: 'exercise' }), { type: 'quit', detach: false });
    case 'backspace':
      return typed === ''
        ? send(state, { type: 'back' })
        : withTyped(state, lesson, typed.slice(0, -1));
    case 'ctrl-u':
      return typed === '' ? null : withTyped(state, lesson, '');
    case 'enter':
      return send(state, typed === '' ? { type: 'next' } : { type: 'guess', value: Number(typed) });
    case 'r':
      return shown.repeats ? send(state, { type: 'repeat' }) : null;
    default:
      return null;
  }
}

/** Handles the letter of a choice or a digit of a guess, while the question is open and visible. */
function onAnswerKey(state: State, lesson: LessonState, name: string): State | null {
  const { shown, typed } = lesson;
  if (shown.past || isQuestionHidden(lesson)) return null;
  if (shown.kind === 'ask') {
    const choice = ['a', 'b', 'c', 'd'].indexOf(name);
    return choice < 0 || choice >= shown.choices.length
      ? null
      : send(state, { type: 'choose', choice });
  }
  if (shown.kind !== 'guess' || !/^[0-9]$/.test(name)) return null;
  return withTyped(state, lesson, `${typed}${name}`.slice(0, MAX_DIGITS));
}

function keyEntries(current: State): readonly HelpEntry[] {
  const { lesson } = current;
  if (lesson === null) return [];

  return lessonKeys(
    lesson.shown.kind,
    lesson.shown.past,
    4,
    labelsOf(current),
    lesson.shown.exercise !== undefined,
  ).map(({ key, summary, hint }) => ({
    group: 'in this lesson',
    left: key,
    right: summary,
    short: { keys: key, label: hint.en },
    place: 'first',
    run: (state) => onKey(state, key.length === 1 ? key : key.toLowerCase()) ?? state,
  }));
}

function questionEntries({ replay, torture }: State): readonly HelpEntry[] {
  if (replay || torture !== null) return [];
  return LESSON_FAQ_ENTRIES.map(({ lesson, question }) => ({
    group: 'questions, and the lessons that answer them',
    left: `:lesson ${lesson}`,
    right: question.en,
    place: 'last',
    run: (state) => runLine(state, `lesson ${lesson}`, 'key'),
  }));
}
