/**
 * Key bindings of lessons. They work in addition to the keys of the view, except while text is
 * being typed.
 */

import type { LessonPageKind } from '../../../lab/lesson/shown.ts';
import { type BilingualText, bilingual } from '../../../lab/lesson/text.ts';
import { ownActionOf } from '../../actions/keys.ts';
import type { State } from '../../state/state.ts';

export interface LessonKeyBinding {
  readonly key: string;
  readonly hint: BilingualText;
  readonly summary: string;
  /** Kinds of lesson pages on which this lesson key works; null: all. */
  readonly on: readonly LessonPageKind[] | null;
}

const LESSON_KEY_BINDINGS: readonly LessonKeyBinding[] = [
  {
    key: 'a-d',
    hint: bilingual('predict', '预测'),
    summary: 'Predict: choose this answer.',
    on: ['ask'],
  },
  {
    key: '0-9 Enter',
    hint: bilingual('predict', '预测'),
    summary: 'Predict a number; Tab goes to other views meanwhile.',
    on: ['guess'],
  },
  {
    key: 'Enter',
    hint: bilingual('run', '执行'),
    summary: 'Run the step on the cluster.',
    on: ['ready'],
  },
  {
    key: 'Enter',
    hint: bilingual('continue', '继续'),
    summary: 'Continue; in an animation, go to its end.',
    on: ['explain', 'done', 'outcome', 'end'],
  },
  {
    key: 'Enter',
    hint: bilingual('skip', '跳过'),
    summary: 'Continue without a prediction.',
    on: ['ask'],
  },
  {
    key: 'r',
    hint: bilingual('repeat', '重做'),
    summary: 'Repeat this part from its beginning.',
    on: ['outcome', 'trouble'],
  },
  { key: 'Backspace', hint: bilingual('back', '上一页'), summary: 'Previous page.', on: null },
  {
    key: 'X',
    hint: bilingual('try it yourself', '自己试试'),
    summary: 'Leave the lesson, and open its exercise in the debugger.',
    on: null,
  },
  {
    key: 'z',
    hint: bilingual('hide', '折叠'),
    summary: 'Hide the lesson, or show it again.',
    on: null,
  },
  {
    key: 'Q',
    hint: bilingual('leave', '退出本课'),
    summary: 'Leave the lesson: all faults are healed, and your place is saved.',
    on: null,
  },
];

/**
 * A letter that the user has bound to an action keeps that action, and the lesson takes it with
 * Alt.
 */
export const lessonKey = (state: State, letter: string): string =>
  ownActionOf(state, letter) === undefined ? letter : `alt-${letter.toLowerCase()}`;

export const LESSON_LETTERS: readonly string[] = [...'abcdrzQX'];

/** `labelOf` returns the label of the key that is bound to a letter. */
export function lessonKeys(
  kind: LessonPageKind,
  past: boolean,
  choices = 4,
  labelOf = (letter: string): string => letter,
  hasExercise = false,
): readonly LessonKeyBinding[] {
  const shown: LessonPageKind = past ? 'explain' : kind;
  const answers = LESSON_LETTERS.slice(0, choices).map(labelOf);
  const range = answers.every(({ length }) => length === 1)
    ? `a-${answers.at(-1) ?? 'd'}`
    : answers.join(' ');

  const labelFor = (key: string): string => (key.length === 1 ? labelOf(key) : key);
  return LESSON_KEY_BINDINGS.filter(
    ({ key, on }) => (key !== 'X' || hasExercise) && (on === null || on.includes(shown)),
  ).map(({ key, ...binding }) => ({
    ...binding,
    key: key === 'a-d' ? range : labelFor(key),
  }));
}
