import { join } from 'node:path';
import Conf from 'conf';
import { errorMessageOf } from '../../base/cluster-error.ts';
import {
  findJsonFileProblem,
  readPreferenceFile,
  userConfigDir,
} from '../../commands/terminal/settings-file.ts';
import type { Lesson, LessonName } from '../lesson/lesson.ts';
import { type LessonProgressState, parseLessonProgress } from '../lesson/progress.ts';

export class LessonProgressStore {
  readonly #dir: string;
  readonly #path: string;
  /** Why the file cannot be used. It is then left unchanged, and no progress is saved. */
  readonly problem: string | null;

  constructor(env: Readonly<Record<string, string | undefined>>) {
    this.#dir = userConfigDir(env);
    this.#path = join(this.#dir, 'lessons.json');
    try {
      this.problem = findJsonFileProblem(this.#path, readPreferenceFile(this.#path));
    } catch (error) {
      this.problem = errorMessageOf(error);
    }
  }

  /** A power failure can leave the file empty. */
  #read(): Record<string, unknown> {
    return JSON.parse(readPreferenceFile(this.#path).trim() || '{}') ?? {};
  }

  of(lesson: Lesson): LessonProgressState {
    return parseLessonProgress(
      this.problem === null ? this.#read()[lesson.name] : undefined,
      lesson,
    );
  }

  save(name: LessonName, progress: LessonProgressState): void {
    if (this.problem !== null) return;
    try {
      const file = {
        projectName: 'raftkv-tui',
        cwd: this.#dir,
        configName: 'lessons',
        configFileMode: 0o600,
      };
      new Conf({ ...file, deserialize: () => this.#read() }).set(name, progress);
    } catch {
      // Only the progress is lost, and the lesson continues.
    }
  }
}
