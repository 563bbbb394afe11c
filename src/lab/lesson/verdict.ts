/** Judges whether a learner's prediction in a lesson was right. */
import type { LessonActualOutcome } from './lesson.ts';
import type { PredictionVerdict } from './progress.ts';

/** A learner's predicted number counts as close if it is at most this many times as large or as small as the measured one. */
const CLOSE = 1.5;

/** Judges a learner's prediction. `none`: nothing was predicted. `other`: what happened was none of the offered answers. */
export function judgeLessonPrediction(
  { choice, value }: LessonActualOutcome,
  predicted: string | null,
): PredictionVerdict | 'none' {
  if (predicted === null) return 'none';
  if (value !== undefined) {
    const guessed = Number(predicted);
    if (guessed === value) return 'right';
    return guessed <= value * CLOSE && guessed >= value / CLOSE ? 'close' : 'wrong';
  }
  if (choice === null) return 'other';
  return predicted === choice ? 'right' : 'wrong';
}
