/** The user's progress in the lessons, stored beside the preferences. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import Conf from 'conf';
import { findJsonFileProblem, userConfigDir } from '../../ops/terminal/settings-file.ts';
import type { Lesson, LessonName } from '../lesson/lesson.ts';
import { type LessonProgressState, parseLessonProgress } from '../lesson/progress.ts';

export class LessonProgressStore {
  /** The file with the user's lesson progress. Null when it is damaged: the file is left unchanged, and no progress is saved. */
  readonly #store: Conf<Record<string, unknown>> | null;
  readonly problem: string | null;

  constructor(env: Readonly<Record<string, string | undefined>>) {
    const path = join(userConfigDir(env), 'lessons.json');
    const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
    this.problem = findJsonFileProblem(path, text);
    if (text.trim() === '') rmSync(path, { force: true });
    this.#store =
      this.problem === null
        ? new Conf({ projectName: 'raftkv-tui', cwd: userConfigDir(env), configName: 'lessons', configFileMode: 0o600 })
        : null;
  }

  of(lesson: Lesson): LessonProgressState {
    return parseLessonProgress(this.#store?.get(lesson.name), lesson);
  }

  /** Saves the user's progress in a lesson. Errors are ignored: without the file, a lesson begins at its first page. */
  save(name: LessonName, progress: LessonProgressState): void {
    try {
      this.#store?.set(name, progress);
    } catch {
      // An error while saving the lesson progress is ignored: only the progress is lost, and the lesson continues.
    }
  }
}
