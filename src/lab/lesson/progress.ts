/** A learner's progress in a lesson, stored as JSON. Invalid data count as not started. */
import type { Lesson } from './lesson.ts';

export type PredictionVerdict = 'right' | 'close' | 'wrong' | 'other';

export interface LessonProgressState {
  readonly part: number;
  readonly step: number;
  readonly predictions: Readonly<Record<string, string>>;
  readonly verdicts: Readonly<Record<string, PredictionVerdict>>;
  readonly done: boolean;
}

export const INITIAL_LESSON_PROGRESS: LessonProgressState = {
  part: 0,
  step: 0,
  predictions: {},
  verdicts: {},
  done: false,
};

const VERDICTS: readonly string[] = [
  'right',
  'close',
  'wrong',
  'other',
] satisfies readonly PredictionVerdict[];

export function parseLessonProgress(json: unknown, lesson: Lesson): LessonProgressState {
  if (typeof json !== 'object' || json === null) return INITIAL_LESSON_PROGRESS;
  const found = new Map<string, unknown>(Object.entries(json));
  const part = parsePosition(found.get('part'), lesson.parts.length);
  const step = parsePosition(found.get('step'), lesson.parts[part]?.steps.length ?? 0);
  const verdicts = Object.entries(parseStrings(found.get('verdicts'))).filter(
    (pair): pair is [string, PredictionVerdict] => isVerdict(pair[1]),
  );

  return {
    part,
    step,
    predictions: parseStrings(found.get('predictions')),
    verdicts: Object.fromEntries(verdicts),
    done: found.get('done') === true,
  };
}

export function isLessonStarted({ part, step }: LessonProgressState): boolean {
  return part > 0 || step > 0;
}

const isVerdict = (word: string): word is PredictionVerdict => VERDICTS.includes(word);

function parsePosition(value: unknown, count: number): number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < count
    ? value
    : 0;
}

function parseStrings(value: unknown): Readonly<Record<string, string>> {
  if (typeof value !== 'object' || value === null) return {};
  const words = Object.entries(value).filter(
    (pair): pair is [string, string] => typeof pair[1] === 'string',
  );
  return Object.fromEntries(words);
}
