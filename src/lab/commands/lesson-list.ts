/** Lists the lessons and the user's progress, as text and as JSON. */

import {
  measureTextWidth,
  padEndToWidth,
  wrapMultilingualText,
} from '../../base/text/cell-width.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import { LESSON_FAQ_ENTRIES } from '../../explain/lesson-topics.ts';
import type { Lesson } from '../lesson/lesson.ts';
import { EXERCISE_NUMBERS, LESSONS, lessonNumber } from '../lesson/lessons.ts';
import { isLessonStarted } from '../lesson/progress.ts';
import { type BilingualText, bilingual, type LessonLanguage } from '../lesson/text.ts';
import type { LessonProgressStore } from './lesson-progress-store.ts';
import { EXERCISES } from './scenario-files.ts';

const DONE = bilingual('done', '已完成');
const NEW = bilingual('not started', '未开始');

const MAX_CELLS = 74;

const LESSONS_HEAD = bilingual(
  'Lessons: predict what real nodes will do, then watch them.',
  '课程：先预测真实节点的行为，再看结果。',
);
const EXERCISES_HEAD = bilingual(
  'Exercises: control a virtual cluster, step by step.',
  '练习（英文）：一步一步操纵一个虚拟集群。',
);
const EXERCISE_SUMMARIES: Readonly<Record<(typeof EXERCISES)[number], BilingualText>> = {
  'try-split-vote': bilingual('Cause a split vote, and end it.', '制造一次选票瓜分，再结束它。'),
  'try-log-repair': bilingual('Repair logs that have diverged.', '让不一致的日志重新一致。'),
  'try-figure-8': bilingual('Build figure 8 of the paper yourself.', '亲手搭出论文的图 8。'),
};

/** Formats the lessons and exercises to choose from, one a line, so that all fit 80x24. */
export function formatLessonMenu(
  progress: LessonProgressStore,
  language: LessonLanguage,
): readonly string[] {
  const names = Math.max(...LESSONS.map(({ name }) => name.length));
  const line = (number: number | undefined, name: string, text: string): string =>
    `${String(number).padStart(2)} ${name.padEnd(names)}  ${text}`;
  const lessons = LESSONS.map((lesson) => {
    const state = stateOf(lesson, progress, language);
    const summary = lesson.summary[language];
    return line(
      lessonNumber(lesson),
      lesson.name,
      state === NEW[language] ? summary : `${summary} (${state.replace(/^\S+ /, '')})`,
    );
  });

  const exercises = EXERCISES.map((name, i) =>
    line(EXERCISE_NUMBERS[i], name, EXERCISE_SUMMARIES[name][language]),
  );

  return [LESSONS_HEAD[language], ...lessons, '', EXERCISES_HEAD[language], ...exercises, ''];
}

/** Finds an exercise by its name or by its number in the menu. */
export const findExercise = (word: string): string | undefined =>
  EXERCISES.find((name, i) => name === word || String(EXERCISE_NUMBERS[i]) === word);

export function formatLessonList(
  progress: LessonProgressStore,
  language: LessonLanguage,
): readonly string[] {
  const names = Math.max(...LESSONS.map(({ name }) => name.length));
  const states = LESSONS.map((lesson) => stateOf(lesson, progress, language));
  const widest = Math.max(...states.map(measureTextWidth));
  const numbers = LESSONS.map((lesson) => String(lessonNumber(lesson)).padStart(2));
  return LESSONS.flatMap(({ name, title, summary, nodes }, i) => [
    `${numbers[i]} ${name.padEnd(names)}  ${padEndToWidth(states[i] ?? '', widest)}  ${title[language]} (${sizeOf(nodes)[language]})`,
    ...wrapMultilingualText(summary[language], MAX_CELLS, '').map((line) => `     ${line}`),
    ...LESSON_FAQ_ENTRIES.filter(({ lesson }) => lesson === name).map(
      ({ question }) => `     ? ${question[language]}`,
    ),
  ]);
}

const sizeOf = (nodes: number): BilingualText =>
  bilingual(formatCountWithNoun(nodes, 'node'), `${nodes} 个节点`);

function stateOf(lesson: Lesson, progress: LessonProgressStore, language: LessonLanguage): string {
  const { done } = progress.of(lesson);
  const at = positionOf(lesson, progress);
  if (at !== null) return bilingual(`at ${at.step}/${at.of}`, `到 ${at.step}/${at.of}`)[language];
  return (done ? DONE : NEW)[language];
}

/**
 * The page at which an interrupted lesson continues, for the lesson list; null if the lesson was
 * not begun.
 */
function positionOf(
  lesson: Lesson,
  progress: LessonProgressStore,
): { readonly step: number; readonly of: number } | null {
  const now = progress.of(lesson);
  if (!isLessonStarted(now)) return null;
  const lengths = lesson.parts.map(({ steps }) => steps.length);
  const sum = (some: readonly number[]): number => some.reduce((all, each) => all + each, 0);
  return { step: sum(lengths.slice(0, now.part)) + now.step + 1, of: sum(lengths) };
}

export function lessonListJson(
  progress: LessonProgressStore,
  language: LessonLanguage,
): readonly object[] {
  return LESSONS.map((lesson) => {
    const { name, title, summary, nodes, minutes } = lesson;
    const { done, verdicts } = progress.of(lesson);
    const common = { name, title: title[language], summary: summary[language], nodes, minutes };
    return { ...common, done, goesOnAt: positionOf(lesson, progress), predictions: verdicts };
  });
}

/** Suggests a lesson. It prefers one that was begun, then the first that was never completed. */
export function suggestNextLesson(progress: LessonProgressStore): Lesson {
  const begun = LESSONS.find((lesson) => isLessonStarted(progress.of(lesson)));
  const first = begun ?? LESSONS.find((lesson) => !progress.of(lesson).done) ?? LESSONS[0];
  if (first === undefined) throw new Error('there are no lessons');
  return first;
}
