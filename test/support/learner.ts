/** Goes through a lesson by a rule, as quickly as the cluster allows. */
import type { Lesson } from '../../src/lab/lesson/lesson.ts';
import {
  INITIAL_LESSON_PROGRESS,
  type LessonProgressState,
} from '../../src/lab/lesson/progress.ts';
import { LessonRun } from '../../src/lab/lesson/run.ts';
import type { LessonPage, LessonUserInput } from '../../src/lab/lesson/shown.ts';
import type { LessonLanguage } from '../../src/lab/lesson/text.ts';
import type { ScenarioEnvironment } from '../../src/lab/scenario/environment.ts';

export interface Learner {
  /** What to do on a page; null only looks. */
  readonly react: (page: LessonPage) => LessonUserInput | null;
  /** Runs before the reaction is given, and may let time pass. */
  readonly read?: (page: LessonPage) => Promise<void>;
  readonly language?: LessonLanguage;
  readonly progress?: LessonProgressState;
  readonly signal?: AbortSignal;
  /** How often a part may be done again that a busy machine has spoilt. Default 0. */
  readonly repeats?: number;
}

export interface Learned {
  /** Each page as it was when it was left. */
  readonly pages: readonly LessonPage[];
  readonly progress: readonly LessonProgressState[];
}

/** Goes on at every page and predicts the choice of this number everywhere. */
export const choosing =
  (choice: number, guess = 700) =>
  (page: LessonPage): LessonUserInput | null => {
    switch (page.kind) {
      case 'ask':
        return { type: 'choose', choice: Math.min(choice, page.choices.length - 1) };
      case 'guess':
        return { type: 'guess', value: guess };
      case 'busy':
      case 'trouble':
        return null;
      default:
        return { type: 'next' };
    }
  };

export async function learn(
  lesson: Lesson,
  env: ScenarioEnvironment,
  learner: Learner,
): Promise<Learned> {
  const pages = new Map<number, LessonPage>();
  const progress: LessonProgressState[] = [];
  let answered = '';
  let repeats = learner.repeats ?? 0;
  const leaving = new AbortController();
  const signal =
    learner.signal === undefined
      ? leaving.signal
      : AbortSignal.any([leaving.signal, learner.signal]);

  const run = new LessonRun({
    lesson,
    env,
    language: learner.language ?? 'en',
    progress: learner.progress ?? INITIAL_LESSON_PROGRESS,
    signal,
    onProgress: (now) => progress.push(now),
    onShown: (page) => {
      pages.set(page.page, page);
      if (page.kind === 'trouble' && answered !== `${page.page} trouble`) {
        answered = `${page.page} trouble`;
        repeats -= 1;
        if (repeats < 0) {
          leaving.abort(new Error(`${lesson.name}, step ${page.step}: ${page.text}`));
        } else {
          setImmediate(() => run.input({ type: 'repeat' }));
        }
      }

      const turn = `${page.page} ${page.kind}`;
      if (turn === answered) return;

      const input = learner.react(page);
      if (input !== null) answered = turn;
      if (input !== null) {
        setImmediate(async () => {
          await learner.read?.(page);
          run.input(input);
        });
      }
    },
  });

  await run.run();
  return { pages: [...pages.values()], progress };
}
