/**
 * Runs lessons in the console, one at a time, on the console's cluster. Their modules are loaded
 * with the first one.
 */

import { toError } from '../../base/cluster-error.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import type { ProgramFlags } from '../../commands/program-commands.ts';
import type { CliCommandInvocation } from '../../commands/terminal/io.ts';
import { readUserSettings } from '../../commands/terminal/settings-file.ts';
import { listVoters } from '../../explain/connectivity.ts';
import type { Lesson } from '../../lab/lesson/lesson.ts';
import type { LessonRun } from '../../lab/lesson/run.ts';
import type { LessonPage, LessonUserInput } from '../../lab/lesson/shown.ts';
import { detectUserLanguage, type LessonLanguage } from '../../lab/lesson/text.ts';
import { assertClusterSize, assertVoterCount } from '../../lab/scenario/cast.ts';
import type { LessonController } from '../terminal/options.ts';
import { assertPlayable, assertSuitable, environmentOf } from './own-cluster.ts';
import type { ConsoleScenarioPlayer } from './scenario-player.ts';

type ShowPage = (shown: LessonPage | null) => void;

const onOwnCluster = (name: string): string =>
  `start it on a cluster of its own: raftkv-tui learn ${name}`;

interface ActiveLesson {
  readonly run: LessonRun;
  readonly leaving: AbortController;
  /** The size of the cluster before the lesson. */
  readonly voters: number;
  /** Resolves when the lesson has ended and its faults are healed. */
  readonly over: Promise<void>;
}

export interface LessonControllerOptions {
  /**
   * Called when a lesson in the console has ended, with the error that stopped it; null if it was
   * not stopped by one.
   */
  readonly onOver?: (lesson: Lesson, error: Error | null) => void;
  readonly scenarios?: ConsoleScenarioPlayer | null;
  /**
   * Called when the learner chooses a lesson's exercise, just before the console quits. Without it,
   * none is offered.
   */
  readonly onExercise?: (name: string) => void;
}

export class ConsoleLessonController implements LessonController {
  readonly #invocation: LessonInvocation;
  readonly #driver: ClusterDriver;
  readonly #onOver: (lesson: Lesson, error: Error | null) => void;
  readonly #scenarios: ConsoleScenarioPlayer | null;
  readonly #onExercise: ((name: string) => void) | undefined;
  #show: ShowPage = () => {};
  #shown: LessonPage | null = null;
  #class: ActiveLesson | null = null;

  constructor(
    invocation: LessonInvocation,
    driver: ClusterDriver,
    { onOver = () => {}, scenarios = null, onExercise }: LessonControllerOptions = {},
  ) {
    this.#invocation = invocation;
    this.#driver = driver;
    this.#onOver = onOver;
    this.#scenarios = scenarios;
    this.#onExercise = onExercise;
  }

  #player(): ConsoleScenarioPlayer {
    if (this.#scenarios === null) {
      throw new UsageError(
        'scenarios are not available in a cluster that was started for a lesson',
        {
          next: 'raftkv-tui scenario ls',
        },
      );
    }
    return this.#scenarios;
  }

  readonly preview: LessonController['preview'] = async (kind, name) => {
    if (kind === 'scenario') return this.#player().preview(name);
    const lesson = (await import('../../lab/lesson/lessons.ts')).findLesson(name);
    assertSuitable(this.#driver, 'lesson', onOwnCluster(lesson.name));
    // A running lesson may have added a node, which leaves with it.
    if (this.#class === null) {
      this.#assertSize(lesson);
    } else if (lesson.anySize !== true) {
      assertClusterSize(this.#class.voters, lesson.nodes, 'the lesson', onOwnCluster(lesson.name));
    }
    return `may inject faults into ${this.#driver.status().name}, write and delete keys that begin with lesson:, and add and remove a member (raftkv-tui learn ${lesson.name} uses a cluster of its own)`;
  };

  #assertSize({ name, nodes, anySize }: Lesson): void {
    if (anySize !== true) {
      assertVoterCount(this.#driver.status(), nodes, 'the lesson', onOwnCluster(name));
    }
  }

  readonly playScenario = async (name: string | null): Promise<string> => {
    const player = this.#player();
    if (name !== 'ls') await this.leave();
    if (name !== null) return player.play(name);
    await player.stop();
    return 'scenario ended';
  };

  readonly show = (show: ShowPage): (() => void) => {
    this.#show = show;
    if (this.#shown !== null) show(this.#shown);
    return () => {
      this.#show = () => {};
    };
  };

  readonly input = (input: LessonUserInput): void => {
    if (input.type !== 'exercise') this.#class?.run.input(input);
    else if (this.#shown?.exercise !== undefined) this.#onExercise?.(this.#shown.exercise);
  };

  readonly leave = async (): Promise<void> => {
    const left = this.#class;
    this.#class = null;
    if (left === null) return;
    left.leaving.abort();
    await left.over;
  };

  readonly open = async (name: string): Promise<string> => {
    const { findLesson } = await import('../../lab/lesson/lessons.ts');
    const { LessonProgressStore } = await import('../../lab/commands/lesson-progress-store.ts');
    const progress = new LessonProgressStore(this.#invocation.io.env);
    const language = resolveLessonLanguage(this.#invocation);
    if (name === 'ls') {
      return (await import('../../lab/commands/lesson-list.ts'))
        .formatLessonList(progress, language)
        .join('\n');
    }

    const lesson = findLesson(name);
    await this.leave();
    await this.#scenarios?.stop();
    await this.#begin(lesson, progress, language);
    return '';
  };

  async #begin(
    lesson: Lesson,
    progress: InstanceType<ProgressStore>,
    language: LessonLanguage,
  ): Promise<void> {
    const leaving = new AbortController();
    assertPlayable(this.#driver, 'lesson', onOwnCluster(lesson.name));
    this.#assertSize(lesson);
    const env = await environmentOf(this.#driver, leaving.signal);
    const { LessonRun } = await import('../../lab/lesson/run.ts');
    const { INITIAL_LESSON_PROGRESS } = await import('../../lab/lesson/progress.ts');
    const saved = progress.of(lesson);
    const run = new LessonRun({
      lesson,
      env,
      language,
      progress: this.#invocation.flags.restart
        ? { ...INITIAL_LESSON_PROGRESS, done: saved.done }
        : saved,
      signal: leaving.signal,
      onShown: (shown) =>
        this.#publish({
          ...shown,
          ...(this.#onExercise && lesson.debug && { exercise: lesson.debug }),
        }),
      onProgress: (updated) => progress.save(lesson.name, updated),
    });

    const voters = listVoters(this.#driver.status()).length;
    this.#class = { run, leaving, voters, over: this.#runLesson(lesson, run, leaving.signal) };
  }

  async #runLesson(lesson: Lesson, run: LessonRun, signal: AbortSignal): Promise<void> {
    const error = await run.run().then(
      () => null,
      (reason: unknown) => toError(reason),
    );
    this.#publish(null);
    await run.restoreCluster();
    if (this.#class?.run === run) this.#class = null;
    if (!signal.aborted) this.#onOver(lesson, error);
  }

  #publish(shown: LessonPage | null): void {
    this.#shown = shown;
    this.#show(shown);
  }
}

type LessonInvocation = CliCommandInvocation & { readonly flags: Partial<ProgramFlags['learn']> };
type ProgressStore =
  typeof import('../../lab/commands/lesson-progress-store.ts').LessonProgressStore;

export function resolveLessonLanguage({ io, flags }: LessonInvocation): LessonLanguage {
  return detectUserLanguage(flags.lang ?? readUserSettings(io.env).lang, io.env);
}
