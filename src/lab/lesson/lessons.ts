/** All lessons, in the recommended order. */

import { didYouMean } from '../../base/text/suggest.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findLessonFaqEntries } from '../../explain/lesson-topics.ts';
import type { Lesson } from './lesson.ts';
import { CAP_LESSON } from './lessons/cap.ts';
import { FENCING_TOKEN_LESSON } from './lessons/fencing-token.ts';
import { RAFT_FIGURE_8_LESSON } from './lessons/figure-8.ts';
import { FIRST_ELECTION_LESSON } from './lessons/first-election.ts';
import { JOINT_CONSENSUS_LESSON } from './lessons/joint-consensus.ts';
import { MINORITY_WRITE_LESSON } from './lessons/minority-write.ts';
import { RPC_LESSON } from './lessons/rpc.ts';
import { SKIP_LIST_LESSON } from './lessons/skip-list.ts';
import { SPLIT_VOTE_LESSON } from './lessons/split-vote.ts';
import { STALE_READ_LESSON } from './lessons/stale-read.ts';

export const LESSONS: readonly Lesson[] = [
  FIRST_ELECTION_LESSON,
  SPLIT_VOTE_LESSON,
  MINORITY_WRITE_LESSON,
  STALE_READ_LESSON,
  RAFT_FIGURE_8_LESSON,
  CAP_LESSON,
  JOINT_CONSENSUS_LESSON,
  FENCING_TOKEN_LESSON,
  SKIP_LIST_LESSON,
  RPC_LESSON,
];

/** `learn 10` to `learn 12` open the exercises, so the numbers of the lessons skip these. */
export const EXERCISE_NUMBERS: readonly number[] = [10, 11, 12];

/** The number under which the lists show a lesson, and which `learn` accepts instead of its name. */
export function lessonNumber(lesson: Lesson): number {
  const place = LESSONS.indexOf(lesson) + 1;
  return place < Math.min(...EXERCISE_NUMBERS) ? place : place + EXERCISE_NUMBERS.length;
}

/** `others` are further valid words to suggest. */
export function findLesson(word: string, others: readonly string[] = []): Lesson {
  const wanted = word.toLowerCase();
  const found = LESSONS.find(
    (each) => each.name === wanted || String(lessonNumber(each)) === wanted,
  );
  if (found !== undefined) return found;
  const names = LESSONS.map(({ name }) => name);
  const [topic] = findLessonFaqEntries(word);
  const hint =
    topic === undefined ? null : `the lesson ${topic.lesson} answers: ${topic.question.en}`;
  throw new UsageError(`there is no lesson "${word}"`, {
    next: didYouMean(word, [...names, ...others]) ?? hint ?? `one of ${names.join(', ')}`,
  });
}
